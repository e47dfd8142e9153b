package cluster

import "testing"

func TestQuotaComesFromStatusBeforeMetrics(t *testing.T) {
	withQuota, without := &Status{Quota: Known(8.0)}, &Status{}
	for _, c := range []struct {
		name       string
		status     *Status
		metrics    Opt[float64]
		configured int64
		want       Opt[Quota]
	}{
		{"status before all others", withQuota, Known(4.0), 2, Known(Quota{8, "status"})},
		{"metrics before the configuration", without, Known(4.0), 2, Known(Quota{4, "metrics"})},
		{"configuration", without, Opt[float64]{}, 2, Known(Quota{2, "config"})},
		{"unknown", without, Opt[float64]{}, 0, Opt[Quota]{}},
		{"no answer", nil, Known(4.0), 2, Opt[Quota]{}},
	} {
		if got := QuotaOf(c.status, c.metrics, c.configured); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}
