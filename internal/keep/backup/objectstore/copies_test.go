package objectstore

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
)

// snapshotAt returns a snapshot whose only change has this revision, and a value that cannot be compressed.
func snapshotAt(t *testing.T, revision uint64, valueSize int) []byte {
	t.Helper()
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bolt.Options{NoSync: true})
	etcdtest.OK(t, err)
	defer func() { _ = db.Close() }()

	etcdtest.OK(t, db.Update(func(tx *bolt.Tx) error {
		for _, name := range []string{"key", "lease", "meta"} {
			_, err := tx.CreateBucket([]byte(name))
			etcdtest.OK(t, err)
		}
		return tx.Bucket([]byte("key")).Put(binary.BigEndian.AppendUint64(nil, revision), noise(valueSize))
	}))

	var b bytes.Buffer
	etcdtest.OK(t, db.View(func(tx *bolt.Tx) error { _, err := tx.WriteTo(&b); return err }))
	sum := sha256.Sum256(b.Bytes())
	return append(b.Bytes(), sum[:]...)
}

func gzipNamed(name string, content []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Name = name
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
}

func inTar(_ string, content []byte) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	_ = w.WriteHeader(&tar.Header{Name: "etcd.db", Size: int64(len(content))})
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
}

func TestCopiesAreRecognisedWithoutADownload(t *testing.T) {
	const size = 2 << 20
	day := func(n int) time.Time { return time.Date(2026, 5, n, 3, 0, 0, 0, time.UTC) }
	plain := func(_ string, content []byte) []byte { return content }
	large, small := snapshotAt(t, 20, size), snapshotAt(t, 20, 100)
	movedOn, idle := backup.Owner{Revision: 40, Seen: day(9)}, backup.Owner{Revision: 20, Seen: day(9)}
	afterWeekend := movedOn
	afterWeekend.Idle = []backup.IdlePeriod{{Revision: 20, From: day(0), Until: day(3)}}

	var uploads atomic.Int64
	byUpload := func([]byte) []byte { return fmt.Appendf(nil, `<ETag>"%d-2"</ETag>`, uploads.Add(1)) }
	constant := func([]byte) []byte { return []byte(`<ETag>"0-1"</ETag>`) }

	for name, c := range map[string]struct {
		first, second []byte
		pack          func(name string, content []byte) []byte
		etag          func([]byte) []byte // replaces those in the listing
		of            backup.Owner
		newest        int
	}{
		"plain, uploaded in parts": {first: large, pack: plain, etag: byUpload, of: movedOn, newest: 1},
		"plain, idle":              {first: large, pack: plain, of: idle, newest: 2},
		"gzip with two names":      {first: large, pack: gzipNamed, etag: byUpload, of: movedOn, newest: 1},
		"gzip, after a weekend":    {first: large, pack: gzipNamed, of: afterWeekend, newest: 2},
		"gzip, small and idle":     {first: small, pack: gzipNamed, of: idle, newest: 2},
		"gzip, new data":           {first: large, second: snapshotAt(t, 30, size), pack: gzipNamed, of: movedOn, newest: 2},
		"tar":                      {first: large, pack: inTar, of: movedOn, newest: 1},
		"tar, new data, one ETag": {
			first: large, second: slices.Concat(large[:64], []byte{9}, large[65:]), // another transaction
			pack: inTar, etag: constant, of: movedOn, newest: 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.second == nil {
				c.second = c.first
			}
			store := s3test.NewMemory(map[string][]byte{
				"20260501T030000Z": c.pack("friday", c.first), "20260502T030000Z": c.pack("saturday", c.second),
			})

			var sent atomic.Int64
			bucket := served(t, func(w http.ResponseWriter, r *http.Request) {
				through(w, r, store, func(header http.Header, body []byte) []byte {
					if s3test.Key(r) == "" && c.etag != nil {
						header.Del("Content-Length")
						body = regexp.MustCompile(`<ETag>.*?</ETag>`).ReplaceAllFunc(body, c.etag)
					}
					sent.Add(int64(len(body)))
					return body
				})
			})

			s, err := new(backup.Finder).Scan(t.Context(), bucket, c.of)
			if err != nil || s.Count != 2 || !s.Last.Equal(day(c.newest)) || sent.Load() > size/2 {
				t.Errorf("after %d bytes, %d backups, the newest of %v: %v", sent.Load(), s.Count, s.Last, err)
			}
		})
	}
}
