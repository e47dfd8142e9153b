package check_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestThrottlingReportedOnlyIfItExplainsProbes(t *testing.T) {
	explained := SlowProbesAt("m1", time.Second, 0, 10, 30)
	for _, c := range []struct {
		name string
		slow []check.SlowProbes
		want bool
	}{
		{name: "no slow probes"},
		{name: "lasting throttling", slow: explained, want: true},
		{name: "no throttling", slow: SlowProbesAt("m1", 0, 0, 10, 30)},
		{name: "half of their time", slow: SlowProbesAt("m1", 100*time.Millisecond, 0, 10, 30), want: true},
		{name: "less than half", slow: SlowProbesAt("m1", 99*time.Millisecond, 0, 10, 30)},
		{name: "one burst", slow: SlowProbesAt("m1", time.Second, 0, 10, 20)},
		{name: "two intervals", slow: SlowProbesAt("m1", time.Second, 0, 0, 60, 60)},
		{name: "most have another cause", slow: slices.Concat(explained, SlowProbesAt("m1", 0, 40, 50, 60, 70))},
		{name: "another member is slow", slow: slices.Concat(explained, SlowProbesAt("m2", 0, 40, 50, 60, 70)), want: true},
	} {
		if got := check.ThrottlingFindings(c.slow); len(got) > 0 != c.want {
			t.Errorf("%s: found %+v", c.name, got)
		}
	}
}

func TestAlertExplanationMentionsCPUThrottling(t *testing.T) {
	const possible = "Possible cause (monitor_throttled)"
	for _, c := range []struct {
		cluster     Cluster
		alert, want string // its kind and member, and the start of its text; "" for no text
		second      bool   // the throttling is named after another cause
	}{
		{cluster: ThreeHealthy().Throttled(), alert: "latency_slo_burn", want: possible},
		{cluster: ThreeHealthy().Throttled(), alert: "latency_high m2", want: possible},
		{cluster: ThreeHealthy().Throttled(), alert: "grpc_error_budget_burn"},
		{cluster: ThreeHealthy().Throttled(), alert: "proposals_pending m1"},
		{cluster: ThreeHealthy().Throttled("m2"), alert: "latency_high m2"},
		{cluster: ThreeHealthy().Throttled("m2"), alert: "latency_slo_burn", want: possible},
		{cluster: ThreeHealthy().Throttled("m2", "m3"), alert: "latency_slo_burn"},
		{cluster: ThreeHealthy().Throttled().WithSlownessCause(0, cause.Disk, "m1", ""), alert: "latency_high m3", want: "Probable cause (slow_disk", second: true},
		{cluster: Of(Leaderless, Killed, Killed).Throttled(), alert: "latency_slo_burn", want: "Cause (member_down", second: true},
	} {
		var got check.Explanation
		for _, e := range explanationsOf(c.cluster) {
			if strings.TrimSpace(e.Kind+" "+e.Member) == c.alert {
				got = e
			}
		}

		second := strings.HasSuffix(got.Text, "Also found: monitor_throttled.")
		if !strings.HasPrefix(got.Text, c.want) || c.want == "" && got.Text != "" || second != c.second || got.Deeper != c.second {
			t.Errorf("%s has %+v, want %q", c.alert, got, c.want)
		}
	}
}

func TestThrottlingDoesNotAffectHealthOrOtherCauses(t *testing.T) {
	for _, e := range Examples {
		before, after := e.Cluster.CheckedView().Health, e.Cluster.Throttled().CheckedView().Health
		if before.State != after.State || before.Summary() != after.Summary() || before.Caution() != after.Caution() {
			t.Errorf("%s: the cluster became %s: %s", e.ID, after.State, after.Summary())
		}

		throttled := explanationsOf(e.Cluster.Throttled())
		for _, old := range explanationsOf(e.Cluster) {
			same := func(x check.Explanation) bool {
				return x.Kind == old.Kind && x.Member == old.Member && x.Cause == old.Cause
			}
			if old.Deeper && !slices.ContainsFunc(throttled, same) {
				t.Errorf("%s: %+v is gone", e.ID, old)
			}
		}
	}
}
