package observe

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// want checks how many samples and failures of a kind a fake member has.
func (s *samples) want(t *testing.T, m *fake.Server, op string, taken, failed int, reason cluster.Reason) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	p := probed{cluster.ID(m.ID), op}
	if len(s.at[p]) != taken || !slices.Equal(s.failed[p], slices.Repeat([]cluster.Reason{reason}, failed)) {
		t.Errorf("%s, %s: %d samples and the failures %v, want %d and %d times %q",
			m.Name, op, len(s.at[p]), s.failed[p], taken, failed, reason)
	}
}

// readyToProbe returns fake members and an observer that has found them through the first one.
func readyToProbe(t *testing.T, members int) (*fake.Cluster, *Observer) {
	t.Helper()
	f := fake.New(t, members)
	c := newObserver(t, f.Endpoints()[:1])
	wantHealthy(t, c, members)
	elapse(time.Second)
	return f, c
}

// probeFor probes for a number of slots. Stopping cancels the calls that still wait.
func probeFor(t *testing.T, c *Observer, o ProbeOptions, slots int) *samples {
	t.Helper()
	s, stop := probe(t, c, o)
	elapse(time.Duration(slots)*slot - trip)
	wantTakes(t, 0, stop)
	return s
}

func TestProbesFollowTheirSchedule(t *testing.T) {
	simulate(t, "spread", probesAreSpread)
	simulate(t, "configured only", probeConfigured)
	simulate(t, "beside scrapes", probesBesideScrapes)
	simulate(t, "write", probeWrites)
	simulate(t, "frozen", probeFrozen)
	simulate(t, "without a quorum", probeWithoutQuorum)
}

// probesAreSpread: each member gets one read of each kind per slot, in its own part of the slot.
func probesAreSpread(t *testing.T) {
	f, c := readyToProbe(t, 4)
	began, before := time.Now(), f.Calls()
	s := probeFor(t, c, often, 10)

	for i, m := range f.Servers() {
		for _, op := range []string{OpReadLinearizable, OpReadSerializable} {
			s.want(t, m, op, 10, 0, "")
			for turn, at := range s.at[probed{cluster.ID(m.ID), op}] {
				if want := time.Duration(4*turn+i) * slot / 4; at.Sub(began) != want {
					t.Errorf("%s, %s: a sample after %v, want %v", m.Name, op, at.Sub(began), want)
				}
			}
		}
	}
	if got := cost(f, before); !maps.Equal(got, map[string]int{callRange: 80}) {
		t.Errorf("80 samples cost %v", got)
	}
}

// probeConfigured: of three known members, only the one with a configured endpoint is probed.
func probeConfigured(t *testing.T) {
	f, c := readyToProbe(t, 3)
	o := often
	o.ConfiguredOnly = true
	s := probeFor(t, c, o, 5)

	for i, taken := range []int{5, 0, 0} {
		s.want(t, f.Server(i), OpReadSerializable, taken, 0, "")
		s.want(t, f.Server(i), OpReadLinearizable, taken, 0, "")
	}
}

// probesBesideScrapes: the probes keep their pace, however many rounds there are.
func probesBesideScrapes(t *testing.T) {
	f, c := readyToProbe(t, 3)
	wantHealthy(t, c, 3)
	s, _ := probe(t, c, often)
	for range 20 {
		elapse(slot/2 - 2*trip)
		wantHealthy(t, c, 3)
	}

	for _, m := range f.Servers() {
		s.want(t, m, OpReadSerializable, 10, 0, "")
		s.want(t, m, OpReadLinearizable, 10, 0, "")
	}
}

// probeWrites: the members take turns with one write per slot. Revoking the lease has a deadline.
func probeWrites(t *testing.T) {
	f, c := readyToProbe(t, 3)
	o := often
	o.Write = true
	s, stop := probe(t, c, o)
	elapse(9*slot - trip)
	for _, m := range f.Servers() {
		s.want(t, m, OpWrite, 3, 0, "")
	}

	scriptAll(f, fake.Script{Before: fake.Silent})
	wantTakes(t, 2*time.Second, stop)
}

// offBeat has slots of 300 ms, so that the last timeouts do not end just when a probe is due.
var offBeat = ProbeOptions{Interval: 3 * time.Second, Samples: 10}

// probeFrozen: a member that hangs does not delay the others or reduce their
// samples. Its own probes fail with the right reason, and no calls queue up.
func probeFrozen(t *testing.T) {
	f, c := readyToProbe(t, 3)
	f.Server(1).Freeze()
	before := c.Dialer().Calls()[callRange]
	s := probeFor(t, c, offBeat, 60)

	// A request fails for all probes that were due when it was sent: the last ones after 8 s and 5 s.
	s.want(t, f.Server(1), OpReadSerializable, 0, 1+26, cluster.ReasonTimeout)
	s.want(t, f.Server(1), OpReadLinearizable, 0, 1+16, cluster.ReasonTimeout)
	for _, op := range []string{OpReadLinearizable, OpReadSerializable} {
		s.want(t, f.Server(0), op, 40, 0, "")
		s.want(t, f.Server(2), op, 40, 0, "")
	}
	if n := c.Dialer().Calls()[callRange] - before - 4*40; n != 9 {
		t.Errorf("%d calls to the frozen member, want seven that failed and two that were cancelled", n)
	}

	f.Server(1).Thaw()
	wantHealthy(t, c, 3)
}

// probeWithoutQuorum: the survivor still serves serializable reads, and nothing else.
func probeWithoutQuorum(t *testing.T) {
	f, c := readyToProbe(t, 3)
	f.Server(1).Kill()
	f.Server(2).Kill()
	s := probeFor(t, c, offBeat, 60)
	sent := c.Dialer().Calls()
	elapse(time.Minute)

	s.want(t, f.Server(0), OpReadSerializable, 40, 0, "")
	s.want(t, f.Server(0), OpReadLinearizable, 0, 1+16, cluster.ReasonTimeout)
	s.want(t, f.Server(1), OpReadSerializable, 0, 40, cluster.ReasonRefused)
	if now := c.Dialer().Calls(); !maps.Equal(now, sent) {
		t.Errorf("calls after the end: %v, before it %v", now, sent)
	}
}
