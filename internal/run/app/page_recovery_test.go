package app

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPageSeeksNoCauseForOutageThatItLists loses the quorum of a real cluster together with its leader.
func TestPageSeeksNoCauseForOutageThatItLists(t *testing.T) {
	suite.Alone(t) // The browser keeps the processors busy.
	b := openBrowser(t)
	e := etcdtest.New(t, etcdtest.Options{Names: []string{"a", "b", "c"}, LogLevel: "error"})
	b.open(startWithDefaults(t, e.Endpoints()).url)
	b.await(".facts", "3 of 3")

	leader := e.Member(leaderOf(t, e))
	follower := e.Member((leader.Index() + 1) % 3)
	etcdtest.OK(t, leader.Kill())
	etcdtest.OK(t, follower.Kill())
	b.await("#outages", "ongoing")
	etcdtest.OK(t, leader.Launch())
	etcdtest.OK(t, follower.Launch())
	b.await(".events", "The quorum is restored")
	b.await(".facts", "3 of 3")

	// A busy machine may make reads slow, but only the outage accounts for these words.
	b.record(textOf("main") + ".replace(/\\d+/g, '')")
	letPass(t, 12*time.Second) // The members' metrics are read again.
	for _, shown := range eval[[]string](b, "recorded") {
		for line := range strings.Lines(shown) {
			aboutOutage := strings.Contains(line, "elected") || strings.Contains(line, "timed out") || strings.Contains(line, "no leader")
			if aboutOutage && strings.Contains(line, "cause is unknown") {
				t.Fatalf("after the recovery, the page says:\n%s", shown)
			}
		}
	}
}

// outage is a fault that a cluster of three recovers from. The first member leads at the beginning.
type outage struct {
	members        []int
	begin, end     func(*fake.Server)
	startsExporter bool // the exporter starts during the outage
}

var ordinaryOutages = map[string]outage{
	"a killed leader":      {members: []int{0}, begin: (*fake.Server).Kill, end: (*fake.Server).Restart},
	"a killed follower":    {members: []int{1}, begin: (*fake.Server).Kill, end: (*fake.Server).Restart},
	"a lost quorum":        {members: []int{1, 2}, begin: (*fake.Server).Kill, end: (*fake.Server).Restart},
	"a power cut":          {members: []int{0, 1, 2}, begin: (*fake.Server).Kill, end: (*fake.Server).Restart},
	"a frozen leader":      {members: []int{0}, begin: (*fake.Server).Freeze, end: (*fake.Server).Thaw},
	"a frozen follower":    {members: []int{1}, begin: (*fake.Server).Freeze, end: (*fake.Server).Thaw},
	"a frozen majority":    {members: []int{0, 1}, begin: (*fake.Server).Freeze, end: (*fake.Server).Thaw},
	"a broken network":     {members: []int{0, 1, 2}, begin: (*fake.Server).Isolate, end: func(*fake.Server) {}},
	"a late exporter":      {members: []int{0, 1}, begin: (*fake.Server).Kill, end: (*fake.Server).Restart, startsExporter: true},
	"a very late exporter": {members: []int{0, 1, 2}, begin: (*fake.Server).Kill, end: (*fake.Server).Restart, startsExporter: true},
}

// play returns the exporter and its cluster at the end of an outage of the given length.
func (o outage) play(t *testing.T, length time.Duration) (*scraped, *fake.Cluster) {
	t.Helper()
	members := fake.New(t, 3)
	members.SetMetricsText(new(fake.Activity).Metrics())

	var s *scraped
	if !o.startsExporter {
		s = startWithDefaults(t, members.Endpoints())
		time.Sleep(time.Minute)
	}
	for _, i := range o.members {
		o.begin(members.Server(i))
	}
	if o.startsExporter {
		s = startWithDefaults(t, members.Endpoints())
	}

	time.Sleep(length)
	for _, i := range o.members {
		o.end(members.Server(i))
	}
	members.Heal()
	return s, members
}

// unknownCauses returns the lines of the page and of the API that call a cause unknown.
func (s *scraped) unknownCauses() []string {
	_, page, _ := s.get("/")
	_, status, _ := s.get("/api/v1/cluster/status")
	return slices.DeleteFunc(strings.Split(page+status, "\n"), func(line string) bool {
		return !strings.Contains(line, "cause is unknown") && !strings.Contains(line, "EtcdLatencySLOBurn")
	})
}

func TestNoCauseIsUnknownAfterOrdinaryOutage(t *testing.T) {
	for name, o := range ordinaryOutages {
		for _, length := range []time.Duration{3 * time.Second, 14 * time.Second, 87 * time.Second} {
			t.Run(name+" for "+length.String(), func(t *testing.T) {
				simulated.Run(t, func(t *testing.T) {
					s, _ := o.play(t, length)
					for wait := 2 * time.Second; wait < time.Minute; wait += wait / 2 {
						time.Sleep(wait)
						if said := s.unknownCauses(); len(said) > 0 {
							t.Fatalf("after a wait of %v: %.400q", wait, said)
						}
					}
				})
			})
		}
	}
}

func TestUnexplainedElectionIsReportedAfterOutage(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s, members := ordinaryOutages["a lost quorum"].play(t, 20*time.Second)
		time.Sleep(time.Minute)
		members.Elect(2)
		time.Sleep(15 * time.Second)
		if len(s.unknownCauses()) == 0 {
			t.Error("the outage excuses a later election")
		}
	})
}
