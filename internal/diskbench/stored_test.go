package diskbench

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
)

func TestStoredReportKeepsItsFields(t *testing.T) {
	storedtest.OpensWhole(t, "testdata/result1.json", storedtest.Decode[Report])
}
