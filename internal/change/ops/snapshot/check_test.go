package snapshot

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// nextCopies writes a key, and returns the database as a snapshot and in the forms whose size and tail stay the same.
func nextCopies(t *testing.T, c *etcdtest.Cluster) map[string][]byte {
	t.Helper()
	etcdtest.OK(t, c.Put(t.Context(), 1, 10))
	file := filepath.Join(t.TempDir(), "a.db")
	_, err := Save(t.Context(), Options{Cluster: config.Cluster{Endpoints: []string{c.Member(0).ClientURL()}, DialTimeout: time.Minute}}, file)
	etcdtest.OK(t, err)
	saved, err := os.ReadFile(file)
	etcdtest.OK(t, err)

	copied := make([]byte, 1<<20)
	copy(copied, saved[:len(saved)-backup.HashSize])

	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	etcdtest.OK(t, w.AddFS(fstest.MapFS{"db": {Data: copied}}))
	etcdtest.OK(t, w.Close())
	return map[string][]byte{"snapshot.db": saved, "nightly.db": copied, "nightly.tar": archive.Bytes()}
}

func TestProofPassesToACopyButNotToASuccessor(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	first, second := nextCopies(t, c), nextCopies(t, c)
	taken := time.Now().Add(-72 * time.Hour).Truncate(time.Second)

	for name := range first {
		at := backup.At(t.TempDir())
		var finder backup.Finder
		place := func(content []byte, modified time.Time) backup.State {
			etcdtest.OK(t, os.WriteFile(at.Path(name), content, 0o600))
			etcdtest.OK(t, os.Chtimes(at.Path(name), modified, modified))
			s, err := finder.Scan(t.Context(), at, backup.Owner{})
			etcdtest.OK(t, err)
			return s
		}

		place(first[name], taken)
		r, err := Check(t.Context(), at.Path(name), t.TempDir(), -1)
		etcdtest.OK(t, err)
		etcdtest.OK(t, backup.UpdateRecord(t.Context(), at, name, r))

		if s := place(first[name], taken.Add(time.Hour)); !s.Proven.Equal(taken) {
			t.Errorf("a copy of %s has lost its proof: %+v", name, s)
		}
		next := taken.Add(24 * time.Hour)
		if s := place(second[name], next); s.CountProven != 0 || !s.Last.Equal(next) {
			t.Errorf("the next %s is dated %v, with %d proofs", name, s.Last, s.CountProven)
		}

		successor, err := Check(t.Context(), at.Path(name), t.TempDir(), -1)
		if err != nil || successor.Revision <= r.Revision || !successor.TakenAt.Equal(next) {
			t.Errorf("the test of the next %s: %+v, %v", name, successor, err)
		}
		etcdtest.OK(t, backup.UpdateRecord(t.Context(), at, name, successor))

		// Only the record can show that a copy has changed since, because it has no hash.
		for _, position := range []int{len(second[name]) / 2, 3000} { // The second is unused space in the first page.
			changed := bytes.Clone(second[name])
			changed[position] ^= 1
			place(changed, next)

			r, err := Check(t.Context(), at.Path(name), t.TempDir(), -1)
			if err == nil || successor.Copied && (!errors.Is(err, ErrRecordMismatch) || r.SHA256 != successor.SHA256) {
				t.Errorf("the test of %s with a change at %d: %+v, %v", name, position, r, err)
			}
		}
	}
}
