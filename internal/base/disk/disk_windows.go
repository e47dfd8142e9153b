package disk

import "golang.org/x/sys/windows"

// Of returns the space of the file system that contains dir. ok is false if it cannot be determined.
func Of(dir string) (space Space, ok bool) {
	name, err := windows.UTF16PtrFromString(dir)
	if err != nil {
		return Space{}, false
	}
	var free, size uint64
	if windows.GetDiskFreeSpaceEx(name, &free, &size, nil) != nil {
		return Space{}, false
	}
	return Space{Free: int64(free), Size: int64(size)}, true
}

// access always succeeds on Windows, where permissions depend on ACLs that the system evaluates only when the
// file is opened.
func access(string) error { return nil }
