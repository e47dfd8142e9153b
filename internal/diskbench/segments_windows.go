package diskbench

import (
	"crypto/rand"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// segments creates WAL segment files that Windows deletes when they are closed, even if the process is killed.
type segments struct{ dir string }

func newSegments(dir string, _ volume) (s *segments, warning string) { return &segments{dir: dir}, "" }

func (s *segments) create() (*os.File, error) {
	path := filepath.Join(s.dir, ".etcd-monitor-benchmark-"+rand.Text())
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, err
	}

	handle, err := windows.CreateFile(name, windows.GENERIC_WRITE, 0, nil, windows.CREATE_NEW,
		windows.FILE_ATTRIBUTE_NORMAL|windows.FILE_FLAG_DELETE_ON_CLOSE, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(handle), path), nil
}

func (*segments) remove(file *os.File) error { return file.Close() }

func (*segments) close() {}
