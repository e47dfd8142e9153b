package diagnose

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: scripts read the JSON of diagnose.
func TestPromise(t *testing.T) {
	fields := promise.Offer{}
	fields.AddJSON("report", Report{})
	promise.Check(t, "diagnose", fields)
}
