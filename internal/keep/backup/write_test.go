package backup

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

// TestConcurrentTempDirCallsAllSucceed: a directory that is not locked yet looks stale to the other callers.
func TestConcurrentTempDirCallsAllSucceed(t *testing.T) {
	parent := t.TempDir()
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() {
			for range 300 {
				path, done, err := TempDir(parent, "work")
				if err == nil {
					_, err = os.Stat(path)
					done()
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	callers.Wait()
}

// Nobody has the files in a directory open all the time, so its lock must protect them.
func TestTempDirLastsUntilDone(t *testing.T) {
	parent := t.TempDir()
	first, firstDone, err := TempDir(parent, "work")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(first, "db")
	put(t, file, 500, time.Now())

	_, secondDone, err := TempDir(parent, "work")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(file); err != nil {
		t.Errorf("the second caller has removed the work of the first: %v", err)
	}

	firstDone()
	secondDone()
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestOpenBackupCanBeReplacedOrRemoved(t *testing.T) {
	at := At(t.TempDir())
	for name, change := range map[string]func() error{
		"replace": func() error { return at.Put(t.Context(), "a.db", strings.NewReader("new"), 3) },
		"remove":  func() error { return at.Remove(t.Context(), "a.db") },
	} {
		put(t, at.Path("a.db"), 500, time.Now())
		content, err := at.Open(t.Context(), "a.db")
		if err != nil {
			t.Fatal(err)
		}

		var reader sync.WaitGroup
		reader.Go(func() {
			time.Sleep(100 * time.Millisecond)
			content.Close()
		})
		if err := change(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		reader.Wait()
	}
}

func TestFailedPutLeavesNoFiles(t *testing.T) {
	at := At(t.TempDir())
	if err := os.Mkdir(at.Path("taken"), 0o700); err != nil {
		t.Fatal(err)
	}

	if err := at.Put(t.Context(), "taken", strings.NewReader("new"), 3); err == nil {
		t.Error("a directory was replaced")
	}
	if left, err := os.ReadDir(at.root); err != nil || len(left) != 1 {
		t.Errorf("want only the directory: %v, %v", left, err)
	}
}

func TestInUseDetectsOpenDatabase(t *testing.T) {
	file := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(file, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	if !InUse(file) {
		t.Error("an open database is not in use")
	}

	db.Close()
	if InUse(file) {
		t.Error("a closed database is in use")
	}

	db, err = bbolt.Open(file, 0o600, &bbolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if InUse(file) {
		t.Error("another reader was mistaken for a member")
	}
}

// Without a record, a backup would never be removed by --keep.
func TestNewBackupHasRecordAsSoonAsItAppears(t *testing.T) {
	const name = "prod-20260102T030405.000Z.db"
	for _, c := range []struct {
		mishap            string
		published, killed bool
		filesLeft         int
	}{
		{mishap: "none", published: true, filesLeft: 2},
		{mishap: "failed rename"},
		{mishap: "killed before the rename", killed: true},
		{mishap: "killed after the rename", published: true, killed: true, filesLeft: 2},
	} {
		at := At(t.TempDir())
		part, err := NewPart(at.Path(name))
		if err != nil {
			t.Fatal(err)
		}

		publish := func() error {
			if c.killed {
				defer runtime.Goexit()
			}
			if c.published {
				return part.Publish()
			}
			part.Close()
			return os.ErrPermission
		}
		var process sync.WaitGroup
		process.Go(func() { _ = Store(t.Context(), at, name, Record{Cluster: "prod"}, publish) })
		process.Wait()

		RemoveStale(at.root, "next.db")
		if _, err := ReadRecord(t.Context(), at, File{Name: name}); (err == nil) != c.published {
			t.Errorf("%s: reading the record: %v", c.mishap, err)
		}
		if left, _ := os.ReadDir(at.root); len(left) != c.filesLeft {
			t.Errorf("%s: left %v", c.mishap, left)
		}
	}
}

func TestMakeDirectoryCreatesOnlyWhatTheNameStandsFor(t *testing.T) {
	root := t.TempDir()
	for path, created := range map[string]bool{"eu/billing/orders/": true, "unmounted/eu/billing/orders": false, "billing/orders": false} {
		if err := MakeDirectory(root+"/"+path, "eu/billing/orders"); (err == nil) != created {
			t.Errorf("%s: %v", path, err)
		}
	}
}
