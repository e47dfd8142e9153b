package ctl

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSnapshotDiffComparesRealBackups compares backups of real clusters: plain, packed, in an object store and damaged.
func TestSnapshotDiffComparesRealBackups(t *testing.T) {
	suite.Integration(t)
	east, west := etcdtest.New(t, etcdtest.Options{Members: 1}), etcdtest.New(t, etcdtest.Options{Members: 1})
	server := httptest.NewServer(s3test.NewMemory(nil))
	defer server.Close()
	s3test.SetAWSEnv(t, server.URL)
	t.Chdir(t.TempDir())
	write(t, "east.yml", "etcd: {name: east, endpoints: ['"+east.Endpoints()[0]+"']}\nbackup: {s3: {endpoint: '"+server.URL+"'}}")
	write(t, "west.yml", "etcd: {name: west, endpoints: ['"+west.Endpoints()[0]+"']}")
	etcdtest.OK(t, os.Mkdir("work", 0o700))

	client := east.Client(t)
	for _, file := range []string{"old.db", "new.db", "s3://etcd/new.db", "west.db"} {
		configuration := "east.yml"
		if file == "west.db" {
			configuration = "west.yml"
		}
		_, err := client.Put(t.Context(), "/jobs/"+file, "topsecret")
		etcdtest.OK(t, err)
		if code, _, stderr := runLine(t.Context(), "snapshot save --no-proof --config.file="+configuration, file); code != cli.ExitOK {
			t.Fatal(stderr)
		}
	}

	content := func(file string) string {
		b, err := os.ReadFile(file)
		etcdtest.OK(t, err)
		return string(b)
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write([]byte(content("new.db")))
	etcdtest.OK(t, err)
	etcdtest.OK(t, z.Close())
	write(t, "new.db.gz", packed.String())
	write(t, "damaged.db", strings.ReplaceAll(content("new.db"), "topsecret", "topsecreT"))
	write(t, "overwritten.db", content("new.db"))
	write(t, "overwritten.db.json", content("west.db.json"))
	write(t, "unreadable.db", content("new.db"))
	write(t, "unreadable.db.json", "{")

	for _, c := range []struct {
		args           string
		code           int
		stdout, stderr string
	}{
		{"old.db new.db --keys", cli.ExitOK, "added - 21 B - - /jobs/new.db", ""},
		{"old.db old.db", cli.ExitOK, "No keys differ.", ""},
		{"old.db s3://etcd/new.db --config.file=east.yml --work-dir=work", cli.ExitOK, "NEW s3://etcd/new.db east (ID ", ""},
		{"old.db new.db.gz", cli.ExitOK, "/jobs/ 1 0 0 0 0 +21 B", "it is unknown whether the backups are from the same cluster"},
		{"old.db new.db --work-dir=work", cli.ExitOK, "added 1 ", "--work-dir: has no effect"},
		{"old.db new.db --prefix=/job/", cli.ExitOK, "Only keys with the prefix /job/", "neither backup has a key with the prefix /job/"},
		{"new.db old.db", cli.ExitOK, "deleted 1 ", "OLD is newer than NEW"},
		{"old.db west.db", cli.ExitOK, "NEW west.db west (ID ", "different clusters"},
		{"old.db overwritten.db", cli.ExitOK, "NEW overwritten.db unknown unknown", "it is unknown whether"},
		{"old.db unreadable.db", cli.ExitOK, "added 1 ", "the backup record for unreadable.db cannot be read"},
		{"old.db damaged.db", cli.ExitFailed, "", "damaged.db: "},
		{"damaged.db new.db", cli.ExitFailed, "", "damaged.db: "},
		{"damaged.db absent.db", cli.ExitFailed, "", "absent.db: no such file"},
		{"old.db", cli.ExitUsage, "", "NEW"},
	} {
		code, stdout, stderr := runLine(t.Context(), "snapshot diff "+c.args)
		has := func(text, want string) bool {
			return strings.Contains(strings.Join(strings.Fields(text), " "), want) && (text == "") == (want == "") && !strings.Contains(text, "topsecret")
		}
		if code != c.code || !has(stdout, c.stdout) || !has(stderr, c.stderr) {
			t.Errorf("%+v: exit code %d:\n%s\n%s", c, code, stdout, stderr)
		}
	}
	isEmpty(t, "work")

	_, stdout, _ := runLine(t.Context(), "snapshot diff old.db new.db --keys -w json")
	var got census.Diff
	etcdtest.OK(t, json.Unmarshal([]byte(stdout), &got))
	want := census.KeyDiff{Key: "/jobs/new.db", Change: "added", NewBytes: 21, NewRevision: 3}
	if got.Clusters != "same" || len(got.Keys) != 1 || got.Keys[0] != want {
		t.Error(stdout)
	}
}
