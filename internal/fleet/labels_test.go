package fleet

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func labelled(confirmed bool, names map[cluster.ID]string) cluster.Verdict {
	v := cluster.Verdict{MembershipStale: cluster.Known(!confirmed)}
	for id, label := range names {
		v.Members = append(v.Members, cluster.Member{ID: id, Label: label})
	}
	return v
}

// TestLabelsOfMembersThatAreGone: a member counts as removed only according to a
// confirmed member list.
func TestLabelsOfMembersThatAreGone(t *testing.T) {
	t.Parallel()
	var l labels
	for _, step := range []struct {
		confirmed bool
		members   map[cluster.ID]string
		gone      []string
	}{
		{true, map[cluster.ID]string{1: "m1", 2: "m2"}, nil},
		{false, map[cluster.ID]string{1: "m1"}, nil},
		{true, map[cluster.ID]string{1: "m1", 2: "renamed"}, []string{"m2"}},
		{true, map[cluster.ID]string{1: "m1"}, []string{"renamed"}},
	} {
		if gone := l.update(labelled(step.confirmed, step.members)); !slices.Equal(gone, step.gone) {
			t.Errorf("after %v (confirmed: %v) %q are gone, want %q", step.members, step.confirmed, gone, step.gone)
		}
	}
}

// TestLabelsAreBounded: a server that returns a different member ID each time
// does not fill the memory, even without a confirmed member list.
func TestLabelsAreBounded(t *testing.T) {
	t.Parallel()
	var l labels
	for id := range cluster.ID(3 * maxLabels) {
		l.update(cluster.Verdict{Members: []cluster.Member{{ID: id, Label: id.String()}}})
		if _, ok := l.of(id); !ok {
			t.Fatalf("member %v has no label", id)
		}
	}
	if n := len(l.all()); n > maxLabels {
		t.Errorf("%d labels", n)
	}
}
