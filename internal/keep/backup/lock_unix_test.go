//go:build unix

package backup

import (
	"os"
	"testing"
)

func TestNothingIsClaimedWhereLocksExcludeNobody(t *testing.T) {
	grantAlways := func(*os.File) error { return nil }
	if f, err := claimWith(grantAlways, t.TempDir()); err == nil {
		f.Close()
		t.Error("a directory that may be in use was claimed for removal")
	}
}
