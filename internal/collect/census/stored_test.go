package census

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
)

func TestStoredResultsOpenWhole(t *testing.T) {
	storedtest.OpensWhole(t, "testdata/format1.json", Parse)
	storedtest.OpensWhole(t, "testdata/format2.json", Parse)
	storedtest.OpensWhole(t, "testdata/live1.json", storedtest.Decode[Live])
	storedtest.OpensWhole(t, "testdata/diff1.json", storedtest.Decode[Diff])
}
