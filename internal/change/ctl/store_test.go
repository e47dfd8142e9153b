package ctl

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// storeLab is a cluster with two backups of its own and one of another tool, as objects.
type storeLab struct {
	endpoint string
	objects  map[string][]byte
	older    string // key of the older of its own
}

func newStoreLab(t *testing.T) storeLab {
	t.Helper()
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	_, err := c.Client(t).Put(t.Context(), "tree", strings.Repeat("pear", 30_000)) // more than one request reads
	etcdtest.OK(t, err)
	store := s3test.NewMemory(nil)
	server := httptest.NewServer(store)
	defer server.Close()
	s3test.SetAWSEnv(t, server.URL)
	t.Chdir(t.TempDir())

	l := storeLab{endpoint: c.Member(0).ClientURL()}
	for range 2 {
		etcdtest.Eventually(t, time.Minute, "a backup", func() bool {
			_, err := l.snapshot(t.Context(), t, server.URL, "save", "--no-proof", "--keep=2", "s3://etcd/east/")
			return err == nil
		})
	}
	l.objects = store.Objects()
	l.older = slices.Sorted(maps.Keys(l.objects))[0]
	l.objects["east/other.db"] = l.objects[l.older]
	return l
}

// snapshot runs ctl snapshot with a store, and returns all output, in the error too.
func (l storeLab) snapshot(ctx context.Context, t *testing.T, url string, args ...string) (string, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, fmt.Appendf(nil, "etcd: {name: east, endpoints: ['%s']}\nbackup: {s3: {endpoint: '%s'}}", l.endpoint, url), 0o600))
	var out bytes.Buffer
	if code := Run(ctx, append([]string{"--config.file=" + file, "snapshot"}, args...), &out, &out); code != 0 {
		return out.String(), fmt.Errorf("exit code %d: %s", code, &out)
	}
	return out.String(), nil
}

func wholeSnapshot(content []byte) bool {
	end := max(0, len(content)-sha256.Size)
	sum := sha256.Sum256(content[:end])
	return bytes.Equal(sum[:], content[end:])
}

func isEmpty(t *testing.T, directory string) {
	t.Helper()
	if left, err := os.ReadDir(directory); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// Each request of each command to an object store fails in every way.
func TestSoakObjectStoreFaults(t *testing.T) {
	suite.Soak(t, "takes minutes")
	l := newStoreLab(t)
	limit, unit := objectstore.StallTimeout, minio.DefaultRetryUnit
	defer func() { objectstore.StallTimeout, minio.DefaultRetryUnit = limit, unit }()
	objectstore.StallTimeout, minio.DefaultRetryUnit = time.Second, time.Millisecond

	for name, run := range map[string]func(context.Context, *testing.T, string, *s3test.Memory) error{
		"serve": l.find, "save": l.save, "check": l.check, "restore": l.restore,
	} {
		parallel := 8
		if name == "restore" { // it writes to the current directory
			parallel = 1
		}
		t.Run(name, s3test.Sweep{Objects: l.objects, Parallel: parallel, Run: run}.Do)
	}
}

// find does what serve does every minute.
func (l storeLab) find(ctx context.Context, t *testing.T, url string, _ *s3test.Memory) error {
	t.Helper()
	backend, err := objectstore.Find("s3://etcd/east", config.ObjectStore{Endpoint: url})
	etcdtest.OK(t, err)
	state, err := new(backup.Finder).Scan(ctx, backend, backup.Owner{Name: "east"})
	if err != nil {
		return err
	}
	if len(state.Unread) > 0 {
		return fmt.Errorf("unread: %+v", state.Unread)
	}

	recorded := slices.DeleteFunc(state.All, func(f backup.Found) bool { return f.Record.Cluster == "" })
	if state.Count != 3 || len(recorded) != 2 {
		t.Errorf("%d backups instead of 3, %d records instead of 2, and no reason", state.Count, len(recorded))
	}
	return nil
}

var savedAt = regexp.MustCompile(`Snapshot saved at s3://etcd/(.*)`)

func (l storeLab) save(ctx context.Context, t *testing.T, url string, store *s3test.Memory) error {
	t.Helper()
	work := t.TempDir()
	out, err := l.snapshot(ctx, t, url, "save", "--no-proof", "--keep=2", "--work-dir="+work, "s3://etcd/east/")
	isEmpty(t, work)

	objects, backups := store.Objects(), 0
	for key, content := range objects {
		if strings.HasSuffix(key, ".db") {
			backups++
			if !wholeSnapshot(content) {
				t.Errorf("%s is half a backup", key)
			}
		}
	}
	said := savedAt.FindStringSubmatch(out)
	if backups < 3 || said == nil && err == nil || said != nil && (objects[said[1]] == nil || objects[said[1]+".json"] == nil) {
		t.Errorf("%v after: %s", slices.Sorted(maps.Keys(objects)), out)
	}
	if err == nil && objects[l.older] != nil { // a warning must say why
		return errors.New(out)
	}
	return err
}

func (l storeLab) check(ctx context.Context, t *testing.T, url string, store *s3test.Memory) error {
	t.Helper()
	work := t.TempDir()
	out, err := l.snapshot(ctx, t, url, "check", "--work-dir="+work, "--min-free=0", "s3://etcd/"+l.older)
	isEmpty(t, work)

	objects := store.Objects()
	if !bytes.Equal(objects[l.older], l.objects[l.older]) {
		t.Error("the backup has changed")
	}
	proven := slices.ContainsFunc(slices.Collect(maps.Values(objects)), func(b []byte) bool { return bytes.Contains(b, []byte(`"proven_at"`)) })
	if err == nil && !proven { // a warning must say why
		return errors.New(out)
	}
	return err
}

func (l storeLab) restore(ctx context.Context, t *testing.T, url string, _ *s3test.Memory) error {
	t.Helper()
	_, err := l.snapshot(ctx, t, url, "restore", "s3://etcd/"+l.older)
	if err != nil {
		isEmpty(t, ".")
	} else if got, err := os.ReadFile(filepath.Base(l.older)); err != nil || !bytes.Equal(got, l.objects[l.older]) {
		t.Errorf("downloaded %d bytes, %v", len(got), err)
	}

	left, failure := os.ReadDir(".")
	etcdtest.OK(t, failure)
	for _, e := range left {
		etcdtest.OK(t, os.Remove(e.Name()))
	}
	return err
}

// The commands' messages must match how the object store actually behaves.
func TestBackupMessagesMatchObjectStoreBehaviour(t *testing.T) {
	suite.Integration(t)
	l := newStoreLab(t)
	store := s3test.NewMemory(l.objects)
	store.Versioned = true
	var mayNotList atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, exists := store.Objects()[s3test.Key(r)]
		switch {
		case mayNotList.Load() && r.Method == http.MethodGet && !exists:
			s3test.Fail(w, http.StatusForbidden, "AccessDenied", "denied")
		case s3test.Key(r) == "endless.db" && r.Header.Get("Range") != "bytes=0-0":
			w.Header().Set("Last-Modified", s3test.ObjectModTime.Format(http.TimeFormat))
			for err := error(nil); err == nil; {
				_, err = w.Write(make([]byte, 4096))
			}
		default:
			store.ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	run := func(ok bool, want string, args ...string) {
		t.Helper()
		if out, err := l.snapshot(t.Context(), t, server.URL, args...); (err == nil) != ok || !strings.Contains(out, want) {
			t.Errorf("%s: want %q: %s", args, want, out)
		}
	}

	run(true, "removed s3://etcd/"+l.older+", but nothing was freed", "save", "--no-proof", "--keep=2", "s3://etcd/east")
	run(false, "contains a pattern", "save", "s3://etcd/east-*")
	run(true, "saved at s3://etcd/[a] b+%/c.db", "save", "--no-proof", "s3://etcd/[a] b+%/c.db")
	if !wholeSnapshot(store.Objects()["[a] b+%/c.db"]) {
		t.Errorf("it is elsewhere: %v", slices.Sorted(maps.Keys(store.Objects())))
	}
	store.Set("endless.db", make([]byte, 100_000))
	run(false, "wrote 100001 bytes instead of 100000", "restore", "s3://etcd/endless.db")
	isEmpty(t, ".")

	mayNotList.Store(true)
	store.Set("east//night.db", l.objects[l.older])
	run(true, "can be restored", "check", "s3://etcd/east//night.db")
	run(true, `"backup":{"file":"other.db"`, "restore", "s3://etcd/east/other.db")
	run(false, "or it does not exist", "check", "s3://etcd/east/none.db")
}

// The upgrade notes tell users to remove the record that the error names, so it must name the real one.
func TestCheckOfReplacedBackupNamesRecordToRemove(t *testing.T) {
	suite.Integration(t)
	l, other := newStoreLab(t), newStoreLab(t)
	first, second := l.objects[l.older], other.objects[other.older]
	store := s3test.NewMemory(nil)
	server := httptest.NewServer(store)
	defer server.Close()

	for file, place := range map[string]struct {
		write  func(content []byte)
		remove func(record string)
	}{
		"s3://etcd/nightly.db": {
			write: func(content []byte) { store.Set("nightly.db", content) },
			remove: func(record string) {
				request := httptest.NewRequestWithContext(t.Context(), http.MethodDelete, strings.TrimPrefix(record, "s3:/"), nil)
				store.ServeHTTP(httptest.NewRecorder(), request)
			},
		},
		"nightly.db": {
			write:  func(content []byte) { etcdtest.OK(t, os.WriteFile("nightly.db", content, 0o600)) },
			remove: func(record string) { etcdtest.OK(t, os.Remove(record)) },
		},
	} {
		// Another tool may reuse a name, but nothing may replace a backup that we have saved.
		for _, content := range [][]byte{first, second} {
			place.write(content)
			_, err := l.snapshot(t.Context(), t, server.URL, "check", file)
			etcdtest.OK(t, err)
		}
		_, err := l.snapshot(t.Context(), t, server.URL, "save", "--no-proof", file)
		etcdtest.OK(t, err)

		place.write(second)
		out, err := l.snapshot(t.Context(), t, server.URL, "check", file)
		_, record, advised := strings.Cut(strings.TrimSpace(out), "if this is the right backup, remove ")
		if err == nil || !advised {
			t.Fatalf("%s: the replacement was not reported: %s", file, out)
		}

		place.remove(record)
		if _, err := l.snapshot(t.Context(), t, server.URL, "check", file); err != nil {
			t.Errorf("%s: the check still fails after removing %s: %v", file, record, err)
		}
	}
}
