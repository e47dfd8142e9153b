package app

import (
	"maps"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestMonitoringCausesNoRaftProposals tests that etcd commits nothing for the requests of scrapes and probes.
// TestMonitoringSendsOnlyExpectedRequests shows that there are no others.
func TestMonitoringCausesNoRaftProposals(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	s := startWithDefaults(t, e.Endpoints())
	s.scrape("10")

	committed, before := e.CommittedProposals(t), handled(e, t)
	etcdtest.Eventually(t, 2*time.Minute, "20 rounds and 20 probes", func() bool {
		s.scrape("10")
		now := handled(e, t)
		status, read := now.status-before.status, now.read-before.read
		return status >= 3*20 && read >= status+20
	})
	if grown := e.CommittedProposals(t) - committed; grown > 1 { // A new cluster may still commit its version.
		t.Errorf("%v proposals were committed in an idle cluster", grown)
	}
}

// TestMonitoringSendsOnlyExpectedRequests counts all requests to a healthy cluster in a minute, with default settings.
func TestMonitoringSendsOnlyExpectedRequests(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		c.SetMetricsText(new(fake.Activity).Metrics())
		s := startWithDefaults(t, c.Endpoints())
		time.Sleep(2345 * time.Millisecond) // At the start and at the end of the minute, no request is under way.

		const scrapes = int(time.Minute / watchInterval)
		before, ticks := c.Calls(), time.Tick(watchInterval)
		for range scrapes {
			s.scrape("4").want(t, "healthy", map[string]any{
				"cluster_has_quorum": 1, "cluster_voters_confirmed": 3, "cluster_leader_changes_total": 0,
				"cluster_split_brain{reason=cluster_id}": 0, "cluster_split_brain{reason=leaders}": 0,
				"member_partition_suspected{member=fake-0}": 0, "member_partition_suspected{member=fake-1}": 0,
				"member_partition_suspected{member=fake-2}": 0, "scrape_collector_success{collector=probes}": 1,
			})
			<-ticks
		}

		got := c.Calls()
		for method := range got {
			got[method] -= before[method]
		}
		want := map[string]int{
			"Maintenance/Status": 3 * scrapes, "Cluster/MemberList": scrapes, "GET /metrics": 3 * 6,
			"KV/Range": 3 * (2*60 + scrapes), // Each member gets two probes a second.
		}
		if !maps.Equal(got, want) {
			t.Errorf("requests %v, want %v", got, want)
		}
	})
}

// TestSoakMonitoringCausesNoRaftProposals counts proposals and requests on real etcd for ten minutes; make soak runs it.
func TestSoakMonitoringCausesNoRaftProposals(t *testing.T) {
	suite.Soak(t, "takes ten minutes")
	watchHealthy(t, 10*time.Minute)
}

// watchInterval is well below 5 s: if no scrape began within that time, a point of the history
// makes a round of its own.
const watchInterval = 3 * time.Second

func watchHealthy(t *testing.T, length time.Duration) {
	e := etcdtest.New(t, etcdtest.Options{})
	s := start(t, e.Endpoints(), func(o *Options) { o.Watch.Probe.Enabled = true })
	s.scrape("4") // connections are established
	// Counting takes time, which must not add to the pause between two scrapes.
	committed := e.CommittedProposals(t)
	s.scrape("4")
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	before := handled(e, t)
	began := time.Now()
	scrapes := 0
	for time.Since(began) < length {
		<-tick.C
		scrapes++
		s.scrape("4").want(t, "healthy", map[string]any{
			"cluster_has_quorum": 1, "cluster_voters_confirmed": 3, "cluster_leader_changes_total": 0,
			"cluster_split_brain{reason=cluster_id}": 0, "cluster_split_brain{reason=leaders}": 0,
			"member_partition_suspected{member=m0}": 0, "member_partition_suspected{member=m1}": 0,
			"member_partition_suspected{member=m2}": 0, "scrape_collector_success{collector=probes}": 1,
		})
	}
	watched := time.Since(began)
	after := handled(e, t)
	if grown := e.CommittedProposals(t) - committed; grown > watched.Minutes() {
		t.Errorf("%v proposals were committed in %v of an idle cluster", grown, watched)
	}
	// The first count is taken at about the time of a scrape, so it may include one round more
	// or less.
	status, read := after.status-before.status, after.read-before.read
	if most := float64(3 * (scrapes + 1)); status > most {
		t.Errorf("%v calls of Status for %d scrapes of 3 members", status, scrapes)
	}
	probes := 2 * 10 * (watched.Seconds()/10 + 1) * 3
	if most := float64(3*(scrapes+1)) + probes; read > most {
		t.Errorf("%v reads for %d scrapes of 3 members and at most %v probes", read, scrapes, probes)
	}
	if read < probes/2 {
		t.Errorf("%v reads: the probes did not run", read)
	}
	t.Logf("%v: %d scrapes, %v Status, %v reads, %v MemberList, %v proposals committed", watched.Round(time.Second),
		scrapes, status, read, after.list-before.list, e.CommittedProposals(t)-committed)
}

// calls returns how many requests etcd has counted.
type calls struct{ status, read, list float64 }

func handled(e *etcdtest.Cluster, t *testing.T) calls {
	return calls{e.HandledCalls(t, "Status"), e.HandledCalls(t, "Range"), e.HandledCalls(t, "MemberList")}
}
