package fleet

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func labelled(confirmed bool, names map[cluster.ID]string) cluster.Verdict {
	v := cluster.Verdict{MembershipStale: cluster.Known(!confirmed)}
	for id, label := range names {
		v.Members = append(v.Members, cluster.Member{ID: id, Label: label})
	}
	return v
}

// TestLabelRemovalNeedsConfirmedMemberList: a member counts as removed only according to a
// confirmed member list.
func TestLabelRemovalNeedsConfirmedMemberList(t *testing.T) {
	t.Parallel()
	var l memberLabels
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

// TestMemberLabelCountIsBounded: a server that returns a different member ID each time
// does not fill the memory, even without a confirmed member list.
func TestMemberLabelCountIsBounded(t *testing.T) {
	t.Parallel()
	var l memberLabels
	for id := range cluster.ID(3 * maxLabels) {
		l.update(cluster.Verdict{Members: []cluster.Member{{ID: id, Label: id.String()}}})
		if _, ok := l.get(id); !ok {
			t.Fatalf("member %v has no label", id)
		}
	}
	if n := len(l.all()); n > maxLabels {
		t.Errorf("%d labels", n)
	}
}

func TestOutOfOrderRoundKeepsMemberLabels(t *testing.T) {
	t.Parallel()
	var l memberLabels
	late, newer := labelled(true, map[cluster.ID]string{1: "old"}), labelled(true, map[cluster.ID]string{2: "new"})
	newer.Start = late.Start.Add(time.Second)
	l.update(newer)

	gone := l.update(late)
	if _, restored := l.get(1); restored || len(gone) > 0 {
		t.Errorf("the labels are %v, and %q are gone", l.all(), gone)
	}
}

// preemptedSink is a Sink that is interrupted just before it records a sample.
type preemptedSink struct {
	recorder

	meanwhile func()
}

func (p *preemptedSink) Record(name, member, op string, took, limit time.Duration, failure cluster.Reason) {
	p.meanwhile()
	p.recorder.Record(name, member, op, took, limit, failure)
}

func TestNoSampleIsRecordedAfterMemberRemoval(t *testing.T) {
	t.Parallel()
	sink := &preemptedSink{}
	f := New(Options{Sink: sink})
	defer f.Stop()
	m, err := f.newMonitor(config.Cluster{Name: "c", Endpoints: []string{"http://127.0.0.1:1"}}, config.History{})
	etcdtest.OK(t, err)
	defer m.close()
	m.labels.update(labelled(true, map[cluster.ID]string{1: "m1"}))

	var removal sync.WaitGroup
	sink.meanwhile = func() {
		removal.Go(func() { m.record(observe.Round{Verdict: labelled(true, nil)}) })
		<-time.After(50 * time.Millisecond) // Simulated time would stand still while the round waits for a lock.
	}
	m.recordProbe(observe.ProbeResult{Member: 1, Op: observe.OpWrite, Ended: time.Now(), Latencies: []time.Duration{time.Millisecond}})
	removal.Wait()

	if last := sink.of("c"); last != "without m1" {
		t.Errorf("the last call of the sink was %q", last)
	}
}
