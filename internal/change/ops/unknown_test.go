package ops

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestBestTransfereePrefersKnownLag(t *testing.T) {
	f := healthy(3)
	f.Member(3).Lag = cluster.Known[uint64](2)
	if got := f.bestTransferee(1); got.Label != "m3" {
		t.Errorf("the leadership goes to %s, whose lag is unknown", got.Label)
	}
}

func TestMemberWithUnknownReadResultIsUnhealthy(t *testing.T) {
	f := healthy(3)
	f.Member(2).Confirmed = cluster.Opt[bool]{}
	if got := unhealthyReason(f.Member(2)); !strings.Contains(got, "unknown") {
		t.Errorf("got %q, want a trouble that is called unknown", got)
	}
}

func TestCompactIsRefusedIfRevisionIsUnknown(t *testing.T) {
	f := healthy(1)
	f.Member(1).Status.Revision = cluster.Opt[int64]{}
	if got := in(CompactHistory{}.Plan(f)); got != "refused: no member reports the cluster's revision" {
		t.Errorf("got %q", got)
	}
}

func TestFreedBytesAreUnknownIfDBSizeIsUnknown(t *testing.T) {
	f, s := healthy(1), Step{Gain: new(int64(1)), member: 1, sizeBefore: 400 << 20}
	if got := f.freedBytes(&s); got != cluster.Known[int64](100<<20) {
		t.Errorf("got %v, want 100 MiB", got)
	}

	f.Member(1).Status.DBSize = cluster.Opt[int64]{}
	if got := f.freedBytes(&s); got.OK {
		t.Errorf("got %v, want unknown", got)
	}
}

func TestCheckSnapshotSpaceFallsBackToFileSize(t *testing.T) {
	f := healthy(1)
	st := f.Member(1).Status
	st.DBSize, st.DBInUse = cluster.Known[int64](399<<20), cluster.Opt[int64]{}
	if f.CheckSnapshotSpace() == nil {
		t.Error("a database that may be full can be copied")
	}
}

func TestLivenessWarningIsGivenIfKubernetesIsUnknown(t *testing.T) {
	f := healthy(3)
	f.KubernetesUnknown = true
	st := f.Member(2).Status
	st.DBSize, st.DBInUse = cluster.Known[int64](8<<30), cluster.Known[int64](6<<30)
	if advice := strings.Join(Defragment{}.Plan(f).Advice, " "); !strings.Contains(advice, "liveness probes") {
		t.Errorf("got %q", advice)
	}
}
