package remedy

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

func TestGuardsBlockWhenDataIsMissing(t *testing.T) {
	for want, hide := range map[string]change{
		"the maximum backup age is unknown": func(v *fleet.View) { v.Thresholds = nil },
		"the metrics of m3 cannot be read":  func(v *fleet.View) { v.Digests = v.Digests[:2] },
		"the metrics of m1 cannot be read":  func(v *fleet.View) { v.Digests[0].Truncated = true },
	} {
		p, _ := Decide(Case{View: healthy(3, fragmented, hide), Policy: bundled(t, "fragmentation"), Since: noon.Add(-time.Hour), Now: noon})
		if got := strings.Join(p.Held, "; "); !strings.Contains(got, want) {
			t.Errorf("held by %q, want %q", got, want)
		}
	}
}

func TestMissingMetricsDoNotCountAsResolved(t *testing.T) {
	policy := bundled(t, "fragmentation")
	if err := checkResolved(new(healthy(3)), policy); err != nil {
		t.Errorf("a healthy cluster: %v", err)
	}

	view := healthy(3, fragmented, func(v *fleet.View) { v.Quotas = nil })
	if err := checkResolved(&view, policy); err == nil || !strings.Contains(err.Error(), "unknown whether the steps helped") {
		t.Errorf("without quotas: %v", err)
	}
}
