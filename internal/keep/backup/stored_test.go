package backup

import (
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
)

func TestStoredRecordsOpenWhole(t *testing.T) {
	for _, name := range []string{"no-format.db", "format1.db"} {
		storedtest.OpensWhole(t, filepath.Join("testdata", name+RecordSuffix), func([]byte) (Record, error) {
			return ReadRecord(t.Context(), At("testdata"), File{Name: name})
		})
	}
}
