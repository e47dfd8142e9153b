//go:build unix

package disk

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
)

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withOldFile changes to a directory that contains only the file "file".
func withOldFile(t *testing.T) *os.Root {
	t.Helper()
	t.Chdir(t.TempDir())
	ok(t, os.WriteFile("file", []byte("old text"), 0o600))

	root, err := os.OpenRoot(".")
	ok(t, err)
	t.Cleanup(func() { _ = root.Close() })
	return root
}

// wantFiles compares the working directory with a list of names and contents.
func wantFiles(t *testing.T, want string) {
	t.Helper()
	entries, err := os.ReadDir(".")
	ok(t, err)

	var files []string
	for _, entry := range entries {
		text, err := os.ReadFile(entry.Name())
		ok(t, err)
		files = append(files, fmt.Sprintf("%s=%.20s", entry.Name(), text))
	}
	if got := strings.Join(files, ", "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReplaceKeepsOwnerAndNeverWidensMode(t *testing.T) {
	for _, c := range []struct {
		secret    bool
		old, want os.FileMode
	}{
		{old: 0o600, want: 0o600},
		{old: 0o640, want: 0o640},
		{old: 0o664, want: 0o664},
		{secret: true, old: 0o400, want: 0o400},
		{secret: true, old: 0o660, want: 0o640},
		{secret: true, old: 0o644, want: 0o600},
	} {
		root := withOldFile(t)
		_ = os.Chown("file", 1234, 1234) // Only root can give a file away.
		ok(t, os.Chmod("file", c.old))

		var before, after syscall.Stat_t
		ok(t, syscall.Stat("file", &before))
		ok(t, Replace(root, []File{{Path: "file", Text: []byte("new"), Secret: c.secret}}))
		ok(t, syscall.Stat("file", &after))

		wantFiles(t, "file=new")
		if mode := os.FileMode(after.Mode).Perm(); before.Uid != after.Uid || before.Gid != after.Gid || mode != c.want {
			t.Errorf("%+v: it belongs to %d:%d, with mode %o", c, after.Uid, after.Gid, mode)
		}
	}
}

func TestReplaceTakesOverOnlyFilesThatAllCanRead(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	root := withOldFile(t)
	ok(t, errors.Join(os.Chown("file", 1234, 1234), os.Chmod(".", 0o777)))
	files := []File{{Path: "file", Text: []byte("new")}}

	if err := Replace(root, files); !errors.Is(err, ErrReadersLost) {
		t.Errorf("a private file: %v", err)
	}
	wantFiles(t, "file=old text")

	ok(t, os.Chmod("file", 0o644))
	ok(t, Replace(root, files))
	wantFiles(t, "file=new")
}

// limitFileSize stands in for a full disk.
func limitFileSize(t *testing.T, bytes uint64) {
	t.Helper()
	var limit syscall.Rlimit
	ok(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	ok(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: bytes, Max: limit.Max}))
	t.Cleanup(func() { ok(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)) })
}

func TestReplaceWithoutRoomChangesNothing(t *testing.T) {
	root := withOldFile(t)
	limitFileSize(t, 1<<20)

	err := Replace(root, []File{{Path: "file", Text: []byte("new")}, {Path: "large", Text: make([]byte, 2<<20)}})
	if err == nil || !strings.HasPrefix(err.Error(), "write large: ") {
		t.Errorf("the error does not name the file: %v", err)
	}
	wantFiles(t, "file=old text")
}

func TestConcurrentRunsClearTheDraftOfAKilledOne(t *testing.T) {
	root := withOldFile(t)
	file := File{Path: "file", Text: []byte("new")}
	ok(t, os.WriteFile(file.draft(), []byte("half of a longer text"), 0o600))

	var runs sync.WaitGroup
	for range 8 {
		runs.Go(func() {
			if err := Replace(root, []File{file}); err != nil {
				t.Error(err)
			}
		})
	}
	runs.Wait()
	wantFiles(t, "file=new")
}
