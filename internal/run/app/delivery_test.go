package app

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestAlertsAreDeliveredToCorrectChannels breaks real clusters and waits for the correct notifications on each channel,
// and no others. It does not run in parallel with other tests, because a slow etcd causes
// alerts as well.
func TestAlertsAreDeliveredToCorrectChannels(t *testing.T) {
	suite.Alone(t)
	breakAndMend(t, quick)
}

// TestSoakAlertsArriveWithinDocumentedTimes repeats the delivery test with the unmodified rules, and checks
// the documented delays. make soak runs it.
func TestSoakAlertsArriveWithinDocumentedTimes(t *testing.T) {
	suite.Soak(t, "takes half an hour")
	breakAndMend(t, real)
}

// The documented times from fault to notification, with scrapes and evaluations every 5 s.
const (
	quorumWithin  = 100 * time.Second
	noSpaceWithin = 40 * time.Second
	memberWithin  = 4 * time.Minute
	monitorWithin = 6 * time.Minute
)

// The channels of critical alerts and of warnings. The webhook in the bundled configuration is
// that of etcd-monitor itself.
var (
	onCritical = []string{"pagerduty", "slack", "email", "console"}
	onWarning  = []string{"slack", "email", "console"}
)

func breakAndMend(t *testing.T, p pace) {
	one := etcdtest.New(t, etcdtest.Options{})
	two := etcdtest.New(t, etcdtest.Options{})
	full := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 16 << 20})
	calm := etcdtest.New(t, etcdtest.Options{Members: 1}) // It has no fault, so no alert about it is ever excused.
	a := startAlerting(t, p, map[string]*etcdtest.Cluster{"one": one, "two": two, "full": full, "calm": calm})

	a.quiet(3 * time.Minute)
	a.nothingElse("start", nil)
	a.restartAll(one)
	a.nothingElse("rolling restart", a.slow("one"))

	leader, err := one.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	down := one.Member((leader + 1) % 3)
	fault := time.Now()
	etcdtest.OK(t, full.RaiseNoSpace(t.Context()))
	etcdtest.OK(t, down.Kill())
	etcdtest.OK(t, two.Member(0).Kill())
	etcdtest.OK(t, two.Member(1).Kill())

	took := func(what string, at time.Time, promised time.Duration) {
		t.Helper()
		t.Logf("%s: %.0f s after the fault", what, at.Sub(fault).Seconds())
		if p == real && at.Sub(fault) > promised {
			t.Errorf("%s: %s after the fault, documented are %s", what, at.Sub(fault), promised)
		}
	}
	took("EtcdAlarmActive", a.notified(a.scaled(2*time.Minute), "EtcdAlarmActive", "full", false, onCritical...), noSpaceWithin)
	took("EtcdQuorumLost", a.notified(a.scaled(4*time.Minute), "EtcdQuorumLost", "two", false, onCritical...), quorumWithin)
	took("EtcdMemberDown", a.notified(a.scaled(8*time.Minute), "EtcdMemberDown", "one", false, onWarning...), memberWithin)
	a.notified(a.scaled(8*time.Minute), "EtcdMemberDown", "two", false, onWarning...)
	// Notifications that are suppressed because of another alert.
	a.muted("EtcdNoFaultTolerance", "one")
	a.muted("EtcdServerMemberDown", "one")
	// No page is muted, so the native rules send theirs too.
	a.notified(a.scaled(4*time.Minute), "EtcdServerQuorumLost", "two", false, onCritical...)
	a.notified(a.scaled(4*time.Minute), "EtcdServerAlarmActive", "full", false, onCritical...)
	faults := []string{
		"EtcdAlarmActive full", "EtcdQuorumLost two", "EtcdMemberDown one", "EtcdMemberDown two",
		"EtcdServerAlarmActive full", "EtcdServerDatabaseNearQuota full", "EtcdServerQuorumLost two",
	}
	slow := a.slow("one", "two", "full", "")
	a.nothingElse("faults", slow, faults...)

	etcdtest.OK(t, down.Restart(t.Context()))
	etcdtest.OK(t, two.Member(0).Launch())
	etcdtest.OK(t, two.Member(1).Restart(t.Context()))
	a.clear(full)
	resolution := a.scaled(20 * time.Minute)
	a.notified(resolution, "EtcdAlarmActive", "full", true, onCritical...)
	a.notified(resolution, "EtcdQuorumLost", "two", true, onCritical...)
	a.notified(resolution, "EtcdMemberDown", "one", true, onWarning...)
	a.notified(resolution, "EtcdMemberDown", "two", true, onWarning...)
	a.notified(resolution, "EtcdServerAlarmActive", "full", true, onCritical...)
	a.notified(resolution, "EtcdServerQuorumLost", "two", true, onCritical...)
	a.nothingElse("resolution", slow, faults...)
	a.oneIncidentEach()

	a.killExporter(took, &fault, slow)
}

// restartAll restarts the members one by one, as in an upgrade.
func (a *alerting) restartAll(c *etcdtest.Cluster) {
	a.t.Helper()
	for i := range c.Members() {
		m := c.Member(i)
		etcdtest.OK(a.t, m.Stop(a.t.Context()))
		etcdtest.OK(a.t, m.Restart(a.t.Context()))
	}
	a.quiet(2 * time.Minute)
}

// quiet waits for length, then for the next dead-man's switch. This proves that notifications
// are delivered, and that there was enough time for unexpected ones.
func (a *alerting) quiet(length time.Duration) {
	a.t.Helper()
	length /= time.Duration(a.pace.factor)
	after := time.Now().Add(length)
	a.sinks.Await(a.t, length+a.scaled(7*time.Minute), "the dead-man's switch", func(n alerttest.Notification) bool {
		return n.Channel == "watchdog" && n.At.After(after)
	})
}

// oneIncidentEach checks that PagerDuty can match each resolved alert to its incident.
func (a *alerting) oneIncidentEach() {
	a.t.Helper()
	keys := map[string]string{}
	for _, n := range a.sinks.Notifications() {
		if n.Channel != "pagerduty" {
			continue
		}
		what := n.Alert + " " + n.Cluster
		if before, known := keys[what]; known && before != n.Key {
			a.t.Errorf("pagerduty: %s has the keys %s and %s", what, before, n.Key)
		}
		keys[what] = n.Key
	}

	// This one needs five minutes, which the database may or may not have been full.
	delete(keys, "EtcdServerDatabaseNearQuota full")
	if len(keys) != 4 {
		a.t.Errorf("pagerduty: incidents %v, want two from each rule file", keys)
	}
}

// killExporter stops the exporter: this must cause one page, and no alerts about members.
func (a *alerting) killExporter(took func(string, time.Time, time.Duration), fault *time.Time, slow []string) {
	a.t.Helper()
	before := len(a.sinks.Notifications())
	*fault = time.Now()
	a.stop()
	took("EtcdMonitorDown", a.notified(a.scaled(12*time.Minute), "EtcdMonitorDown", "", false, "pagerduty", "slack", "email"), monitorWithin)
	a.muted("EtcdServerMemberDown", "one")
	a.quiet(2 * time.Minute)
	pages := 0
	for _, n := range a.sinks.Notifications()[before:] {
		switch {
		case n.Channel == "watchdog", n.Resolved, slices.Contains(slow, n.Alert+" "+n.Cluster):
		case n.Alert != "EtcdMonitorDown":
			a.t.Errorf("exporter killed: %s received %s %s: %.600s", n.Channel, n.Alert, n.Cluster, n.Text)
		case n.Channel == "pagerduty":
			pages++
		}
	}
	if pages != 1 {
		a.t.Errorf("exporter killed: %d pages", pages)
	}
}

// TestSoakHealthyClusterFiresNoAlerts runs the unmodified rules for a healthy cluster, idle for half an hour and
// under load for ten minutes. Only the dead-man's switch may fire, and no remedy is proposed.
func TestSoakHealthyClusterFiresNoAlerts(t *testing.T) {
	suite.Soak(t, "takes forty minutes")
	c := etcdtest.New(t, etcdtest.Options{Fsync: true})
	a := startAlerting(t, real, map[string]*etcdtest.Cluster{"quiet": c})
	a.quiet(30 * time.Minute)
	a.nothingElse("idle", nil)
	a.noRemedy("quiet")
	puts, reads := load(t, c, 200, 500, 10*time.Minute)
	t.Logf("%d puts and %d reads in ten minutes", puts, reads)
	if puts < 200*600*9/10 || reads < 500*600*9/10 {
		t.Errorf("the load was too low")
	}
	a.nothingElse("load", nil)
	a.noRemedy("quiet")
	dogs := a.sinks.Find(func(n alerttest.Notification) bool { return n.Channel == "watchdog" })
	if len(dogs) < 7 {
		t.Errorf("the dead-man's switch was received %d times in forty minutes", len(dogs))
	}
}

// load writes and reads values of 256 bytes at a rate per second, and returns how many of each
// succeeded.
func load(t *testing.T, c *etcdtest.Cluster, puts, reads int, length time.Duration) (put, read int64) {
	t.Helper()
	cl := c.Client(t)
	var done [2]atomic.Int64
	value := strings.Repeat("v", 256)
	end := time.After(length)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	slots := make(chan struct{}, 64)
	for n := 0; ; n++ {
		for i := range (puts + reads) / 10 {
			slots <- struct{}{}
			go func() {
				defer func() { <-slots }()
				key := fmt.Sprintf("load/%d", (n*100+i)%10_000)
				if i < puts/10 {
					if _, err := cl.Put(t.Context(), key, value); err == nil {
						done[0].Add(1)
					}
				} else if _, err := cl.Get(t.Context(), key); err == nil {
					done[1].Add(1)
				}
			}()
		}
		select {
		case <-end:
			for range cap(slots) {
				slots <- struct{}{}
			}
			return done[0].Load(), done[1].Load()
		case <-tick.C:
		}
	}
}
