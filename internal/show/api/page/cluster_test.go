package page

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestSlowestReadsAreALowerBoundIfAMemberHasNoPercentile(t *testing.T) {
	view := checktest.ThreeHealthy().CheckedView()
	view.Latency = nil
	for i, m := range view.Verdict.Members {
		reads := cluster.LatencyOf(slices.Repeat([]float64{0.01 * float64(i+1)}, cluster.MinLatencySamples))
		view.Latency = append(view.Latency, fleet.Latency{Member: m.Label, Op: "read_linearizable", Latency: reads})
	}
	all := view.Latency
	second, third := all[1].Member, all[2].Member
	fewSamples := fleet.Latency{Member: third, Op: "read_linearizable", Latency: cluster.LatencyOf([]float64{0.03})}

	bound := "≥ 20 ms, p95 via " + second + ", unknown for " + third
	for name, tt := range map[string]struct {
		latency []fleet.Latency
		want    string
	}{
		"all members":     {all, "30 ms, p95 via " + third},
		"a dead member":   {all[:2], bound},
		"too few samples": {[]fleet.Latency{all[0], all[1], fewSamples}, bound},
		"no samples":      {nil, unknown + ", too few samples yet"},
	} {
		view.Latency = tt.latency
		if f := readFact(&view); f.Value+", "+f.Note != tt.want {
			t.Errorf("%s: %s, %s, want %s", name, f.Value, f.Note, tt.want)
		}
	}
}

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
