//go:build unix

package disk

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
)

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func update(ctx context.Context, files ...File) error {
	var batch Batch
	defer batch.Close()

	for _, f := range files {
		f.Mode = 0o644
		if err := batch.Update(ctx, f); err != nil {
			return err
		}
	}
	return batch.Commit()
}

// withOldFile changes to a directory that contains only the file "file".
func withOldFile(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	ok(t, os.WriteFile("file", []byte("old text"), 0o600))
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

func TestUpdateKeepsLinks(t *testing.T) {
	for name, tt := range map[string]struct {
		link           func(from, to string) error
		target, want   string
		breakHardLinks bool
	}{
		"symbolic":     {link: os.Symlink, target: "file", want: "file=new, link=new"},
		"dangling":     {link: os.Symlink, target: "missing", want: "file=old text, link=new, missing=new"},
		"hard":         {link: os.Link, target: "file", want: "file=new, link=new"},
		"hard, broken": {link: os.Link, target: "file", breakHardLinks: true, want: "file=old text, link=new"},
	} {
		t.Run(name, func(t *testing.T) {
			withOldFile(t)
			ok(t, tt.link(tt.target, "link"))

			ok(t, update(t.Context(), File{Path: "link", Text: []byte("new"), BreakHardLinks: tt.breakHardLinks}))
			wantFiles(t, tt.want)
		})
	}
}

func TestUpdateKeepsOwnerAndMode(t *testing.T) {
	for _, dirMode := range []os.FileMode{0o700, 0o500} {
		withOldFile(t)
		_ = os.Chown("file", 1234, 1234) // Only root can give a file away.
		ok(t, os.Chmod("file", 0o660))
		ok(t, os.Chmod(".", dirMode))

		var before, after syscall.Stat_t
		ok(t, syscall.Stat("file", &before))
		ok(t, update(t.Context(), File{Path: "file", Text: []byte("a longer text")}))
		ok(t, syscall.Stat("file", &after))
		ok(t, os.Chmod(".", 0o700))

		wantFiles(t, "file=a longer text")
		if before.Uid != after.Uid || before.Gid != after.Gid || before.Mode != after.Mode {
			t.Errorf("%+v became %+v", before, after)
		}
	}
}

func TestUpdateWithoutRoomChangesNothing(t *testing.T) {
	withOldFile(t)
	var limit syscall.Rlimit
	ok(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	ok(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 1 << 20, Max: limit.Max}))
	defer syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)
	large := File{Path: "large", Text: make([]byte, 2<<20)}

	err := update(t.Context(), File{Path: "file", Text: []byte("new")}, large)
	if err == nil || !strings.HasPrefix(err.Error(), "write large: ") {
		t.Errorf("the error does not name the file: %v", err)
	}
	wantFiles(t, "file=old text")

	ok(t, os.Link("file", "large"))
	if err := update(t.Context(), large); err == nil {
		t.Error("overwriting succeeded")
	}
	wantFiles(t, "file=old text, large=old text")
}

func TestUpdateRemovesOnlyAbandonedDrafts(t *testing.T) {
	withOldFile(t)
	ok(t, os.WriteFile(".etcd-monitor-notes.tmp", []byte("mine"), 0o600))

	var running, killed Batch
	defer running.Close()
	ok(t, running.Update(t.Context(), File{Path: "file", Text: []byte("last")}))
	ok(t, killed.Update(t.Context(), File{Path: "file", Text: []byte("never")}))
	ok(t, killed.drafts[0].file.Close())

	ok(t, update(t.Context(), File{Path: "file", Text: []byte("first")}))
	ok(t, running.Commit())
	wantFiles(t, ".etcd-monitor-notes.tmp=mine, file=last")
}

func TestUpdateWritesIntoPipe(t *testing.T) {
	t.Chdir(t.TempDir())
	ok(t, syscall.Mkfifo("pipe", 0o600))
	file := File{Path: "pipe", Text: []byte("new")}
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()

	if err := update(interrupted, file); err == nil {
		t.Error("writing without a reader succeeded")
	}

	reader, err := os.OpenFile("pipe", os.O_RDONLY|syscall.O_NONBLOCK, 0)
	ok(t, err)
	defer reader.Close()
	ok(t, update(interrupted, file))
	if text, err := io.ReadAll(reader); string(text) != "new" {
		t.Errorf("read %q, %v", text, err)
	}
}

func TestUpdateAppendsToDescriptor(t *testing.T) {
	withOldFile(t)
	log, err := os.OpenFile("file", os.O_WRONLY|os.O_APPEND, 0)
	ok(t, err)
	defer log.Close()

	ok(t, update(t.Context(), File{Path: fmt.Sprint("/dev/fd/", log.Fd()), Text: []byte(" and new")}))
	wantFiles(t, "file=old text and new")
}
