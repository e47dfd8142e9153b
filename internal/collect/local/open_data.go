package local

import (
	"os"
	"path/filepath"
	"strings"
)

// OpenData is a data directory in which a process has a file open. Unlike [Look], it covers programs of any name.
type OpenData struct {
	// Dir is its path as the process sees it, which a container may map to any other.
	Dir string
	// FromHere is a path by which we reach it, for as long as the process lives.
	FromHere string
	// IsDatabase is true if the file is etcd's database.
	IsDatabase bool
}

// OpenDataDirs returns an entry for each open file below a directory named member, even if the file has been deleted.
// It omits the processes that we may not inspect.
func OpenDataDirs() (open []OpenData) {
	for _, p := range allProcesses() {
		descriptors, _ := os.ReadDir(p.path("fd")) // The process may have exited.
		for _, descriptor := range descriptors {
			file, _ := os.Readlink(p.path("fd/" + descriptor.Name())) // It may have closed the file.
			if dir, below, found := strings.CutLast(file, "/member/"); found {
				open = append(open, OpenData{Dir: dir, FromHere: p.path("root") + dir, IsDatabase: below == "snap/db"})
			}
		}
	}
	return open
}

// MountPoint returns the mount point that contains an existing path, or "" if that is unknown.
func MountPoint(path string) string {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return ""
	}

	point, _, _ := mountOf(resolved)
	return point
}

// SameDirectory reports whether two paths lead to one directory, through links or a bind mount. It need not exist.
func SameDirectory(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return os.SameFile(first, second)
	}
	return ResolvePath(a) == ResolvePath(b)
}

// ResolvePath returns the absolute path of dir, with symbolic links resolved in the part that exists.
func ResolvePath(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target
	}
	if parent := filepath.Dir(dir); parent != dir {
		return filepath.Join(ResolvePath(parent), filepath.Base(dir))
	}
	return dir
}
