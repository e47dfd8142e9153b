package ctl

import (
	"bytes"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var (
	savedFile      = regexp.MustCompile(`Snapshot saved at (.*)`)
	removalCommand = regexp.MustCompile(`run: etcd-monitor ctl (.*)`)
)

// A job shares its location with a former job and a manual backup. Its cluster is named as the operator does it.
func TestKeepRemovesOnlyTheBackupsOfItsJob(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	_, err := c.Client(t).Put(t.Context(), "tree", "pear")
	etcdtest.OK(t, err)

	store := s3test.NewMemory(nil)
	server := httptest.NewServer(store)
	defer server.Close()
	s3test.SetAWSEnv(t, server.URL)

	dir := t.TempDir()
	for directory, list := range map[string]func() []string{
		"s3://etcd": func() []string { return slices.Collect(maps.Keys(store.Objects())) },
		dir: func() []string {
			files, err := filepath.Glob(filepath.Join(dir, "billing", "orders", "*"))
			etcdtest.OK(t, err)
			return files
		},
	} {
		run := func(code int, args ...string) string {
			t.Helper()
			var out bytes.Buffer
			if got := Run(t.Context(), args, &out, &out); got != code {
				t.Fatalf("%q exits with %d: %s", args, got, &out)
			}
			return out.String()
		}

		file := filepath.Join(t.TempDir(), "monitor.yml")
		etcdtest.OK(t, os.WriteFile(file, fmt.Appendf(nil, "clusters: [{name: billing/orders, endpoints: ['%s']}]\nbackup: {directory: '%s', s3: {endpoint: '%s'}}",
			c.Member(0).ClientURL(), directory, server.URL), 0o600))
		var said string
		save := func(flags ...string) string {
			said = run(0, append([]string{"--config.file=" + file, "snapshot", "save", "--min-free=0"}, flags...)...)
			return savedFile.FindStringSubmatch(said)[1]
		}
		wantLeft := func(backups ...string) {
			t.Helper()
			var got, want []string
			for _, name := range list() {
				got = append(got, filepath.Base(name))
			}
			for _, name := range backups {
				want = append(want, filepath.Base(name), filepath.Base(name)+".json")
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Fatalf("%s has %q, want %q", directory, got, want)
			}
		}

		former, alsoFormer, manual := save("--keep=30"), save("--keep=30"), save()
		run(0, "--config.file="+file, "snapshot", "check", "--min-free=0", former, manual)
		save("--keep=1")
		newest := save("--keep=1")
		wantLeft(former, alsoFormer, manual, newest)

		printed := strings.Fields(removalCommand.FindStringSubmatch(said)[1])
		run(0, printed...)
		wantLeft(manual, newest)

		refusal := run(1, "--config.file="+file, "snapshot", "remove", manual+".json")
		if wantLeft(manual, newest); !strings.Contains(refusal, "no record") {
			t.Errorf("the refusal is %q", refusal)
		}
	}
}

func TestUnknownStoreIsNotTakenForADirectory(t *testing.T) {
	for _, command := range []string{"save", "check", "status", "remove"} {
		var out bytes.Buffer
		code := Run(t.Context(), []string{"--endpoints=127.0.0.1:1", "snapshot", command, "gs://bucket/etcd/"}, &out, &out)
		if code == 0 || !strings.Contains(out.String(), "s3://") {
			t.Errorf("%s exits with %d: %s", command, code, &out)
		}
	}
}
