package disk

import (
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// Lock does nothing on Windows, where a lock would also keep readers out.
func Lock(*os.File) {}

// lockIfPresent has nothing to do on Windows, because [removeUnlessLocked] spares every open file.
func lockIfPresent(*os.File) bool { return true }

func removeUnlessLocked(path string) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return
	}

	const unshared = 0
	handle, err := windows.CreateFile(name, windows.DELETE, unshared, nil, windows.OPEN_EXISTING, windows.FILE_FLAG_DELETE_ON_CLOSE, 0)
	if err == nil {
		_ = windows.CloseHandle(handle)
	}
}

// closeWith closes a file and then renames it, because Windows does not rename an open file.
func closeWith(file *os.File, rename func() error) error {
	if err := file.Close(); err != nil {
		return err
	}
	return rename()
}

func linkCount(fs.FileInfo) int { return 1 }

// inheritAccess has nothing to do on Windows, where files inherit their permissions from the directory.
func (*draft) inheritAccess(fs.FileInfo) bool { return true }

// keepReaders has nothing to do either.
func (*draft) keepReaders(string) error { return nil }
