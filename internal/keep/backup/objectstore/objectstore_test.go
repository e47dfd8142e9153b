package objectstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func at(t *testing.T, address string, c config.ObjectStore) *Backend {
	t.Helper()
	b, err := At(address, c)
	etcdtest.OK(t, err)
	return b
}

func put(t *testing.T, p *Backend, names ...string) {
	t.Helper()
	for _, name := range names {
		etcdtest.OK(t, p.Put(t.Context(), name, strings.NewReader(name), int64(len(name))))
	}
}

func names(t *testing.T, p *Backend) []string {
	t.Helper()
	files, err := p.List(t.Context())
	etcdtest.OK(t, err)
	var all []string
	for _, f := range files {
		if f.Size != int64(len(f.Name)) && p.root == "" || f.Time.IsZero() {
			t.Errorf("%+v", f)
		}
		name := f.Name
		if f.Named {
			name += "!"
		}
		all = append(all, name)
	}
	return all
}

func TestBackendListsReadsAndRemovesObjects(t *testing.T) {
	suite.Integration(t)
	s3test.Start(t, "etcd")
	all := at(t, "s3://etcd", config.ObjectStore{})
	put(t, all, "east/a-1.db", "east/a-1.db.json", "east/2026/b.db", "east/.metadata/a", "eastern.db", "west/a-1.db")
	for address, want := range map[string]string{
		"s3://etcd":                "east/.metadata/a east/2026/b.db east/a-1.db east/a-1.db.json eastern.db west/a-1.db",
		"s3://etcd/east":           ".metadata/a 2026/b.db a-1.db a-1.db.json",
		"s3://etcd/east/":          ".metadata/a 2026/b.db a-1.db a-1.db.json",
		"s3://etcd/east/a-*":       "a-1.db! a-1.db.json",
		"s3://etcd/east*":          "east/.metadata/a east/2026/b.db east/a-1.db east/a-1.db.json eastern.db!",
		"s3://etcd/*/a-?.db":       "east/a-1.db! east/a-1.db.json west/a-1.db!",
		"s3://etcd/**/*.db":        "east/2026/b.db! east/a-1.db! east/a-1.db.json eastern.db! west/a-1.db!",
		"s3://etcd/eastern.db":     "",
		"s3://etcd/nowhere/*/x.db": "",
	} {
		if got := strings.Join(names(t, at(t, address, config.ObjectStore{})), " "); got != want {
			t.Errorf("%s: %s, want %s", address, got, want)
		}
	}
	if _, err := at(t, "s3://etcd/[", config.ObjectStore{}).List(t.Context()); err == nil {
		t.Error("an invalid pattern was accepted")
	}
	east, name, err := Of("s3://etcd/east/a-1.db", config.ObjectStore{})
	etcdtest.OK(t, err)
	f, err := east.Open(t.Context(), name)
	etcdtest.OK(t, err)
	text, err := io.ReadAll(f)
	etcdtest.OK(t, err)
	end := make([]byte, 3)
	_, err = f.ReadAt(end, int64(len(text)-3))
	if string(text) != "east/a-1.db" || string(end) != ".db" || err != nil && !errors.Is(err, io.EOF) || f.Close() != nil {
		t.Errorf("%q, %q, %v", text, end, err)
	}
	etcdtest.OK(t, backup.Remove(t.Context(), east, name))
	etcdtest.OK(t, backup.Remove(t.Context(), east, name)) // it is gone already
	if _, err := east.Open(t.Context(), name); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after it was removed: %v", err)
	}
}

// killer kills the server after the first n bytes were read.
type killer struct {
	io.ReadSeeker

	n      int
	server *s3test.Server
}

func (k *killer) Read(p []byte) (int, error) {
	n, err := k.ReadSeeker.Read(p)
	if k.n -= n; k.n < 0 {
		k.server.Kill()
	}
	return n, err
}

// A server that dies in the middle of an upload has no half backup afterwards, and the
// backup from before is still the newest.
func TestInterruptedUploadKeepsOldBackup(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	p := at(t, "s3://etcd/east", config.ObjectStore{})
	put(t, p, "old.db")
	etcdtest.OK(t, backup.WriteRecord(t.Context(), p, "old.db", backup.Record{TakenAt: time.Unix(1, 0), Size: 6}))
	before, err := new(backup.Finder).Scan(t.Context(), p, backup.Owner{})
	etcdtest.OK(t, err)
	for _, size := range []int{5 << 20, 40 << 20} { // in one request, and in parts
		content := &killer{bytes.NewReader(make([]byte, size)), size / 2, server}
		for _, name := range []string{"old.db", "new.db"} {
			if err := p.Put(t.Context(), name, content, int64(size)); err == nil {
				t.Errorf("%d bytes: no error", size)
			}
		}
		server.Restart()
		after, err := new(backup.Finder).Scan(t.Context(), p, backup.Owner{})
		if err != nil || after.Count != 1 || !after.Last.Equal(before.Last) || after.Size != before.Size {
			t.Errorf("%d bytes: %+v, %v, want %+v", size, after, err, before)
		}
	}
	put(t, p, "new.db")
	if got := names(t, p); !slices.Equal(got, []string{"new.db", "old.db", "old.db.json"}) {
		t.Errorf("after the next upload: %v", got)
	}
}

// A list of many objects comes in many responses.
func TestListReadsAllPages(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	const count = 10_000
	for i := range count {
		etcdtest.OK(t, os.WriteFile(filepath.Join(server.Dir, "etcd", fmt.Sprintf("backup-%05d", i)), []byte("x"), 0o600))
	}
	files, err := at(t, "s3://etcd", config.ObjectStore{}).List(t.Context())
	if err != nil || len(files) != count || files[count-1].Name != "backup-09999" {
		t.Errorf("%d objects, %v", len(files), err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := at(t, "s3://etcd", config.ObjectStore{}).List(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled: %v", err)
	}
}
