package page

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestStaleMemoryUsageIsShownAsUnknown(t *testing.T) {
	for failure, want := range map[cluster.Reason]string{"": "1.0 GiB", cluster.ReasonTimeout: unknown} {
		view := checktest.Of(checktest.Healthy).Metrics(1, map[string]float64{cluster.DigestResidentMemory: checktest.GiB}).CheckedView()
		view.Digests[0].Failure = failure

		m := &view.Verdict.Members[0]
		if got := memberRowOf(m, &view, view.Evidence(checktest.Now).Digests[m.ID]).Memory; got != want {
			t.Errorf("after the failure %q: %s, want %s", failure, got, want)
		}
	}
}
