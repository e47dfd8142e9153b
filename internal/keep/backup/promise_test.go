package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: scripts read the record beside a backup, and so do later versions.
func TestPromise(t *testing.T) {
	fields := promise.Offer{}
	fields.AddJSON("record", Record{})
	promise.Check(t, "backups", fields)

	for _, file := range promise.Samples(t, "backup.db"+RecordSuffix, func() []byte { return written(t, sample) }) {
		r, err := ReadRecord(t.Context(), At(filepath.Dir(file)), File{Name: "backup.db"})
		if err != nil {
			t.Errorf("a released version wrote this record: %v", err)
			continue
		}
		before, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if err := promise.CheckJSONPreserved(before, written(t, r)); err != nil {
			t.Errorf("%s: a released version wrote this record, and %v", file, err)
		}
	}
}

// TestPromiseScanStillRecognisesOldBackups: what a release counted as a backup, or as a tested one, still counts.
func TestPromiseScanStillRecognisesOldBackups(t *testing.T) {
	root := usualDirectories(t)
	kinds, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}

	counted := promise.Offer{}
	for _, kind := range kinds {
		state, err := new(Finder).Scan(t.Context(), At(filepath.Join(root, kind.Name())), usualOwner)
		if err != nil || state.Count != 1 {
			t.Errorf("%s: %+v, %v", kind.Name(), state, err)
			continue
		}
		counted.Add(kind.Name()+" counts", "")
		if state.CountProven == 1 {
			counted.Add(kind.Name()+" is tested", "")
		}
	}
	promise.Check(t, "counted", counted)
}

// sample is a record with all fields.
var sample = Record{
	Cluster: "prod", ClusterID: "cdf818194e3a8c32", Endpoint: "http://127.0.0.1:2379", Version: "3.7.3", TakenAt: time.Unix(1.7e9, 0).UTC(), By: "root@host",
	Size: 4096, SHA256: strings.Repeat("0", 64), Revision: 7, Keys: 5, ProvenAt: time.Unix(1.7e9, 0).UTC(),
	MemberID: "8e9e05c52164694d", Job: &Job{Keep: 14, Home: Home{Host: "host", Address: ":2379", Listener: "5d41402abc4b2a76"}},
	Members: []Member{{Name: "etcd-1", PeerURLs: []string{"http://127.0.0.1:2380"}}},
}

// written returns a record as this version writes it.
func written(t *testing.T, r Record) []byte {
	t.Helper()
	dir := t.TempDir()
	if err := WriteRecord(t.Context(), At(dir), "backup.db", r); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "backup.db"+RecordSuffix))
	if err != nil {
		t.Fatal(err)
	}
	return text
}
