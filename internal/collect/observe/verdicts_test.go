package observe

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// reasons returns why endpoints returned no Status, by endpoint.
func reasons(v cluster.Verdict) map[string]cluster.Reason {
	all := map[string]cluster.Reason{}
	for _, f := range v.Failed {
		all[f.Endpoint] = f.Failure.Reason
	}
	return all
}

// allFailed checks that no endpoint returned a Status, all for the same reason.
func allFailed(t *testing.T, v cluster.Verdict, endpoints []string, want cluster.Reason) {
	t.Helper()
	got := reasons(v)
	for _, e := range endpoints {
		if got[e] != want {
			t.Errorf("%s failed because of %q, want %q: %+v", e, got[e], want, v.Failed)
		}
	}
}

// wantAllUnknown checks that the verdict claims nothing about the cluster: neither
// that there is a quorum nor that it is lost, and no member is up or down.
func wantAllUnknown(t *testing.T, v cluster.Verdict, want cluster.Unknown) {
	t.Helper()
	unknownQuorum(t, v, want)
	for _, m := range v.Members {
		if m.Up.OK {
			t.Errorf("member %s up is %v, want it unknown", m.Label, m.Up.V)
		}
	}
}

func unknownQuorum(t *testing.T, v cluster.Verdict, want cluster.Unknown) {
	t.Helper()
	if v.HasQuorum.OK || v.QuorumUnknown != want {
		t.Errorf("has quorum is %v because of %q, want it unknown because of %q", v.HasQuorum, v.QuorumUnknown, want)
	}
}

// healthy reports whether a cluster with that many voters is completely healthy.
func healthy(v cluster.Verdict, voters int) bool {
	return v.Up && v.HasQuorum == cluster.Known(true) && v.Leader.Leader != 0 &&
		v.Voters == cluster.Known(voters) && v.VotersConfirmed == cluster.Known(voters) &&
		v.SplitBrain.Leaders == cluster.Known(false) && v.SplitBrain.ClusterID == cluster.Known(false)
}

// wantHealthy runs one round and fails the test unless the cluster is healthy.
func wantHealthy(t testing.TB, c *Observer, voters int) cluster.Verdict {
	t.Helper()
	v := judge(t, c)
	if !healthy(v, voters) {
		t.Fatalf("not healthy with %d voters: %s", voters, summary(v))
	}
	return v
}

// summary describes a verdict in the output of a failed test.
func summary(v cluster.Verdict) string {
	var b strings.Builder
	fmt.Fprintf(&b, "up %v, quorum %v %q, leader %+v, voters %v, up %v, confirmed %v, stale %v, split %+v",
		v.Up, v.HasQuorum, v.QuorumUnknown, v.Leader, v.Voters, v.VotersUp, v.VotersConfirmed, v.MembershipStale, v.SplitBrain)
	for _, m := range v.Members {
		fmt.Fprintf(&b, "\n  member %s: configured %v, up %v, confirmed %v, permissions %v, read %+v",
			m.Label, m.Configured, m.Up, m.Confirmed, m.Permissions, m.Read)
	}
	for _, f := range v.Failed {
		fmt.Fprintf(&b, "\n  failed %+v", f)
	}
	return b.String()
}
