//go:build unix

package disk

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
)

func TestSaveWithoutRoomChangesNothing(t *testing.T) {
	withOldFile(t)
	ok(t, os.Symlink("file", "link"))
	limitFileSize(t, 1<<20)

	for path, named := range map[string]string{"file": "file", "link": "file", "new": "new"} {
		if err := Save(path, make([]byte, 2<<20)); !strings.HasPrefix(fmt.Sprint(err), "write "+named+": ") {
			t.Errorf("%s: the error does not name the file: %v", path, err)
		}
		wantFiles(t, "file=old text, link=old text")
	}
}

func TestSaveWritesThroughLinks(t *testing.T) {
	withOldFile(t)
	ok(t, os.Symlink("file", "link"))
	ok(t, os.Symlink("absent", "dangling"))

	ok(t, Save("link", []byte("one")))
	ok(t, Save("dangling", []byte("two")))
	wantFiles(t, "absent=two, dangling=two, file=one, link=one")

	// The parent of a link is that of its target.
	ok(t, os.MkdirAll("parent/child", 0o700))
	ok(t, os.Symlink("parent/child", "child"))
	ok(t, Save("child/../new", nil))
	_, err := os.Stat("parent/new")
	ok(t, err)
}

func TestSaveWritesToAPipe(t *testing.T) {
	reader, writer, err := os.Pipe()
	ok(t, err)
	defer reader.Close()

	ok(t, Save(fmt.Sprint("/dev/fd/", writer.Fd()), []byte("text")))
	ok(t, writer.Close())
	if text, err := io.ReadAll(reader); string(text) != "text" {
		t.Errorf("the pipe has %q: %v", text, err)
	}
}

func TestSaveWritesInALockedOrUnwritableDirectory(t *testing.T) {
	withOldFile(t)
	dir, err := os.Open(".")
	ok(t, err)
	defer dir.Close()

	Lock(dir)
	ok(t, Save("file", []byte("one")))
	wantFiles(t, "file=one")

	ok(t, dir.Chmod(0o500))
	defer dir.Chmod(0o700)
	ok(t, Save("file", []byte("two")))
	wantFiles(t, "file=two")
}
