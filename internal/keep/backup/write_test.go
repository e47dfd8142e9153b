package backup

import (
	"os"
	"sync"
	"testing"
)

// TestTempDirsAtOnce: a directory that is not locked yet looks stale to the other callers.
func TestTempDirsAtOnce(t *testing.T) {
	parent := t.TempDir()
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() {
			for range 300 {
				path, done, err := TempDir(parent, "work")
				if err == nil {
					_, err = os.Stat(path)
					done()
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	callers.Wait()
}
