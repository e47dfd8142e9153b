package benchmark

import (
	"bytes"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
)

// storedReports have the same schema, to which releases have only added.
var storedReports = []string{"testdata/result-first.json", "testdata/result-1.8.0.json"}

func TestStoredReportsOpenWhole(t *testing.T) {
	for _, file := range storedReports {
		storedtest.OpensWhole(t, file, func(text []byte) (Report, error) { return ReadReport(bytes.NewReader(text)) })
	}
}
