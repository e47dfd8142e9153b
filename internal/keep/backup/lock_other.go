//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package backup

import "os"

// lock does nothing on systems without flock. An open file cannot be removed
// there either.
func lock(*os.File) error { return nil }

// InUse is always false on systems without flock.
func InUse(string) bool { return false }
