package runner

import (
	"io/fs"
	"os"
)

// Windows runs the steps that talk to a cluster. A database counts as in use there, so no step changes one.

func ownerOf(fs.FileInfo) (user, group int) { return -1, -1 }
func allocated(info fs.FileInfo) int64      { return info.Size() }
func deviceOf(fs.FileInfo) any              { return nil }
func mayWrite(string) bool                  { return true }
func tryLock(*os.File) bool                 { return true }
func isLocked(database string) bool         { return exists(database) }
