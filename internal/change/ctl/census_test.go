package ctl

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestCensusReadsPlainAndPackedBackups counts backups of a real cluster: plain, packed, and with an earlier census.
func TestCensusReadsPlainAndPackedBackups(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	client, endpoints := c.Client(t), "--endpoints="+strings.Join(c.Endpoints(), ",")
	dir := t.TempDir()
	run := func(code int, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		if got := Run(t.Context(), args, &out, &out); got != code {
			t.Errorf("%q: exit code %d: %s", args, got, &out)
		}
		return out.String()
	}
	put := func(key, value string) {
		_, err := client.Put(t.Context(), key, value)
		etcdtest.OK(t, err)
	}
	before, after := filepath.Join(dir, "before.db"), filepath.Join(dir, "after.db")
	put("/jobs/a/1", "topsecret")
	run(cli.ExitOK, endpoints, "snapshot", "save", before)
	text := run(cli.ExitOK, "census", before, "-w", "json")
	etcdtest.OK(t, os.WriteFile(filepath.Join(dir, "before.json"), []byte(text), 0o600))
	put("/jobs/b/2\nforged", strings.Repeat("topsecret", 1000))
	run(cli.ExitOK, endpoints, "snapshot", "save", after)
	text = run(cli.ExitOK, "census", after, "--since="+filepath.Join(dir, "before.json"))
	if !strings.Contains(text, "/jobs/b/  +9 KiB  +1") || !strings.Contains(text, `"/jobs/b/2\nforged"`) || strings.Contains(text, "topsecret") {
		t.Errorf("%s", text)
	}

	pushed := ""
	gateway := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		pushed += r.Method + " " + r.URL.Path + " " + string(body)
	}))
	defer gateway.Close()
	config := filepath.Join(dir, "monitor.yml")
	etcdtest.OK(t, os.WriteFile(config, fmt.Appendf(nil, "etcd: {name: east one, endpoints: [%q]}\nbenchmark: {pushgateway: {url: %q}}\n", c.Endpoints()[0], gateway.URL), 0o600))
	saved := run(cli.ExitOK, "--config.file="+config, "snapshot", "save", filepath.Join(dir, "counted.db"), "--census")
	if !strings.HasPrefix(saved, "Snapshot saved at ") || !strings.Contains(saved, "PREFIX") {
		t.Errorf("%s", saved)
	}
	for _, want := range []string{"PUT /metrics/job/etcd-monitor-census/cluster/east one ", "etcd_monitor_census_resource_bytes", "/jobs/b/", "old_revisions"} {
		if !strings.Contains(pushed, want) {
			t.Errorf("pushed %q, without %q", pushed, want)
		}
	}
	pushed = ""
	if run(cli.ExitOK, "--config.file="+config, "census", before); pushed != "" {
		t.Errorf("pushed without --push: %q", pushed)
	}
	if run(cli.ExitOK, "--config.file="+config, "census", before, "--push"); !strings.Contains(pushed, "/cluster/east one ") {
		t.Errorf("--push: %q", pushed)
	}

	packed, err := os.Create(after + ".gz")
	etcdtest.OK(t, err)
	plain, err := os.ReadFile(after)
	etcdtest.OK(t, err)
	z := gzip.NewWriter(packed)
	_, err = z.Write(plain)
	etcdtest.OK(t, err)
	etcdtest.OK(t, z.Close())
	etcdtest.OK(t, packed.Close())
	var counted census.Census
	etcdtest.OK(t, json.Unmarshal([]byte(run(cli.ExitOK, "census", after+".gz", "-w", "json")), &counted))
	if counted.Keys != 2 || counted.Revision != 3 || counted.TakenAt.IsZero() {
		t.Errorf("packed: %+v", counted)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, ".*")); len(left) > 0 {
		t.Errorf("left over: %q", left)
	}

	if out := run(cli.ExitUsage, "census", before, "--push"); !strings.Contains(out, "benchmark.pushgateway.url") {
		t.Error(out)
	}

	for want, args := range map[string][]string{
		"must be the older one, but it is at revision 3": {before, "--since=" + filepath.Join(dir, "after.json")},
		"after.db.json: not a census: expected":          {after, "--since=" + after + ".json"},
		"contains no etcd database":                      {filepath.Join(dir, "before.json")},
		"belongs to a running member":                    {filepath.Join(c.Dir(), "m0", "member", "snap", "db")},
	} {
		if strings.HasSuffix(args[1%len(args)], "after.json") {
			etcdtest.OK(t, os.WriteFile(filepath.Join(dir, "after.json"), []byte(run(cli.ExitOK, "census", after, "-w", "json")), 0o600))
		}
		if out := run(cli.ExitFailed, append([]string{"census"}, args...)...); !strings.Contains(out, want) {
			t.Errorf("%q: %s, want %q", args, out, want)
		}
	}
}

// TestCensusRemovesItsTemporarySnapshot checks that census counts a new snapshot and then removes it, even if the database is full.
func TestCensusRemovesItsTemporarySnapshot(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 16 << 20})
	work := t.TempDir()
	count := func() {
		t.Helper()
		var out bytes.Buffer
		code := Run(t.Context(), []string{"census", "--endpoints=" + c.Endpoints()[0], "--work-dir=" + work}, &out, &out)
		if left, _ := os.ReadDir(work); code != cli.ExitOK || !strings.Contains(out.String(), "of database at revision ") || len(left) > 0 {
			t.Errorf("exit code %d, left over: %v: %s", code, left, &out)
		}
	}
	count()
	etcdtest.OK(t, c.RaiseNoSpace(t.Context()))
	count()
}
