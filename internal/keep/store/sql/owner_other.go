//go:build !unix

package sql

import "os"

// chownToDirOwner does nothing: files inherit the permissions of their directory.
func chownToDirOwner(*os.File) error { return nil }
