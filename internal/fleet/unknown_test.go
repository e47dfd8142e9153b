package fleet

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestEventsOmitUnknownValues(t *testing.T) {
	uncounted := func(v *cluster.Verdict) { v.Voters, v.VotersUp = cluster.Opt[int]{}, cluster.Opt[int]{} }
	connected := transition{after: round(0, quorumUnknown, uncounted)}.connectedEvents()
	lost := transition{after: round(1, noQuorum, uncounted), progress: turn(1, false)}.quorumEvents()
	if len(connected) != 1 || len(lost) != 1 {
		t.Fatalf("got %v and %v, want one event each", connected, lost)
	}

	for _, e := range slices.Concat(connected, lost) {
		for _, key := range []string{"quorum", "voters", "voters_up", ""} {
			if value, ok := e.Data[key]; ok {
				t.Errorf("%s has %q = %v, which is not known", e.Type, key, value)
			}
		}
	}
}
