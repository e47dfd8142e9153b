package snapshot

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// A snapshot with extra bytes or a truncated hash must not be mistaken for a copied database, which has no
// hash to verify.
func TestReadRejectsExtraBytesOrTruncatedHash(t *testing.T) {
	db := make([]byte, 4*4096)
	copy(db[16:], "\xed\xda\x0c\xed\x02\x00\x00\x00\x00\x10") // magic, version, page size
	db[56] = 4                                                // pages
	copy(db[100:], "key lease")
	sum := sha256.Sum256(db)

	for want, end := range map[string][]byte{
		"6 extra bytes":             append(sum[:], "saved\n"...),
		"last 12 bytes of its hash": sum[:20],
	} {
		file := filepath.Join(t.TempDir(), "a.db")
		etcdtest.OK(t, os.WriteFile(file, slices.Concat(db, end), 0o600))
		if _, err := Read(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
