package faults

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The delays that docs/notifications.md promises, from the start of an outage until an incident is open.
const (
	delayIfObserved = 4 * time.Minute
	delayIfBlind    = 9 * time.Minute
	// delayAtMost also holds while members or observers come and go.
	delayAtMost = 15 * time.Minute
	// groupInterval is added where an alert may join a group that has been sent or silenced.
	groupInterval = 5 * time.Minute

	closedAfter = 30 * time.Minute
)

// TestNights replays generated nights on call through Prometheus and Alertmanager. It judges the
// incidents by what was staged, and knows nothing of how the rules work.
func TestNights(t *testing.T) {
	suite.Rules(t)
	drawNights(t, 36)
}

func TestSoakNights(t *testing.T) {
	suite.Soak(t, "takes half an hour")
	drawNights(t, 1000)
}

func drawNights(t *testing.T, count int) {
	seed := suite.Seed(t)
	for i := range count {
		t.Run(strconv.Itoa(i), drawNight(rand.New(rand.NewPCG(seed, uint64(i)))).test)
	}
}

func (n night) test(t *testing.T) {
	t.Parallel()
	end := n.lastRepair() + closedAfter
	posts := n.evaluate(t, end)
	p := n.page(t, posts)

	for _, cluster := range nightClusters {
		n.checkOutagesPage(t, p, cluster)
		n.checkLockoutsPage(t, p, cluster)
	}
	for _, f := range n.faults {
		f.checkResolvedMeansRepaired(t, p)
	}
	for _, a := range p.ringing(end) {
		t.Errorf("never closed: %v", a.Labels)
	}
	n.checkClustersAreIndependent(t, p, posts, end)

	if t.Failed() {
		n.describe(t, p)
	}
}

func (n night) evaluate(t *testing.T, end time.Duration) []byte {
	in := evaluation{
		First: epoch.Add(-nightPast), From: epoch.Add(-2 * evaluateEvery), Until: epoch.Add(end), Limit: epoch.Add(end),
		Scrape: scrapeEvery, Evaluation: evaluateEvery, Past: 70 * time.Minute, Shuffle: n.shuffle,
		Series: pauses{}.stretch(n.scrapes(end)),
	}

	files := ruleFiles()
	if !n.nativeRules {
		files = files[:1]
	} else if !n.exporterRules {
		files = files[1:]
	}
	return in.posts(t, files...)
}

func (n night) page(t *testing.T, posts []byte) pager {
	presses, err := json.Marshal(n.presses)
	etcdtest.OK(t, err)

	config := ourRoutes()
	if n.plain {
		config = "testdata/plain-alertmanager.yml"
	}
	return newPager(t, route(t, posts, config, "-presses="+string(presses)))
}

// situation is why clients cannot write, and who could tell.
type situation struct {
	noQuorum, noSpace, observed bool
	running, exporters          int
	seeing, scraped             int
}

func (m moment) situation() situation {
	return situation{
		noQuorum: !m.hasQuorum(), noSpace: m.anyHas(full), observed: m.observed(),
		running: howMany(m.runs), exporters: howMany(m.exporterRuns), seeing: howMany(m.exporterSees), scraped: howMany(m.scraped),
	}
}

// statedBy reports whether a page of this kind is for that very fault, or for the only observer left.
func (s situation) statedBy(kind string) bool {
	switch kind {
	case "quorum_lost":
		return s.noQuorum
	case "alarm_active":
		return s.noSpace
	case "cluster_unreachable", "monitor_down", "quorum_unknown":
		return !s.observed
	}
	return false
}

func (n night) checkOutagesPage(t *testing.T, p pager, cluster string) {
	var last situation
	var began, changed time.Duration
	for m := (moment{night: &n, cluster: cluster}); m.at < n.lastRepair(); m.at += scrapeEvery {
		now, dismissed := m.situation(), p.dismissed(cluster, m.at)
		// A silence since the last scrape was meant for the situation of that scrape.
		excused := slices.ContainsFunc(dismissed, now.statedBy) || slices.ContainsFunc(dismissed, last.statedBy)
		if now != last {
			last, changed = now, m.at
		}
		if m.writable() || excused {
			began = m.at
			continue
		}

		due := min(changed+delayIfBlind, began+delayAtMost)
		if now.observed {
			due = min(due, changed+delayIfObserved)
		}
		if n.plain {
			due += groupInterval
		}
		if m.at >= due && !anyNames(p.ringing(m.at), cluster) {
			t.Errorf("no page: at %v, clients of %s have been unable to write for %v", m.at, cluster, m.at-began)
			return
		}
	}
}

// checkLockoutsPage requires a page of its own if an exporter sees that no new client can connect.
func (n night) checkLockoutsPage(t *testing.T, p pager, cluster string) {
	const kind = "clients_locked_out"
	reports := func(a sentAlert) bool { return a.names(cluster) && a.Labels["kind"] == kind }

	var began time.Duration
	for m := (moment{night: &n, cluster: cluster}); m.at < n.lastRepair(); m.at += scrapeEvery {
		seen := n.exporterRules && howMany(m.exporterSees) > 0 && m.locksClientsOut()
		if !seen || slices.Contains(p.dismissed(cluster, m.at), kind) {
			began = m.at
		}

		overdue := m.at-began > delayIfObserved+groupInterval
		if overdue && !slices.ContainsFunc(p.ringing(m.at), reports) {
			t.Errorf("no page: at %v, new clients of %s have been locked out for %v", m.at, cluster, m.at-began)
			return
		}
	}
}

// reportedAs is the kind of the page that says that a trouble is there.
func (f fault) reportedAs() string {
	if slices.Contains([]trouble{killed, nodesLost, partitioned}, f.trouble) && len(f.hit) >= 2 {
		return "quorum_lost"
	}
	if f.trouble == refusing && len(f.hit) == 3 {
		return "clients_locked_out"
	}
	return map[trouble]string{
		full: "alarm_active", nearlyFull: "database_near_quota", slowSyncs: "wal_fsync_slow",
		otherData: "member_data_differs", twoLeaders: "split_brain", expiringSoon: "certificate_expiring",
	}[f.trouble]
}

// checkResolvedMeansRepaired requires an open incident from the page for a fault until its repair.
func (f fault) checkResolvedMeansRepaired(t *testing.T, p pager) {
	reports := func(a sentAlert) bool {
		member := a.Labels["member"] + a.Labels["instance"] + a.Labels["endpoint"]
		hit := member == "" || slices.ContainsFunc(f.hit, func(i int) bool {
			return strings.Contains(member, "m"+strconv.Itoa(i))
		})
		return hit && a.names(f.owner) && a.Labels["kind"] == f.reportedAs() && a.StartsAt.Sub(epoch) > f.from
	}

	paged := false
	for at := f.from; f.active(at) && len(p.dismissed(f.owner, at)) == 0; at += scrapeEvery {
		open := p.open(at)
		if paged = paged || slices.ContainsFunc(open, reports); paged && !anyNames(open, f.owner) {
			t.Errorf("resolved too soon: at %v, no incident is left for %v", at, f)
			return
		}
	}
}

// checkClustersAreIndependent uses our routes, because with others the messages of both clusters are the same ones.
func (n night) checkClustersAreIndependent(t *testing.T, together pager, posts []byte, end time.Duration) {
	if n.plain {
		n.plain = false
		together = n.page(t, posts)
	}

	for i, cluster := range nightClusters {
		alone := n.without(nightClusters[1-i])
		if len(alone.faults) == len(n.faults) {
			continue
		}

		var want []string
		if len(alone.faults) > 0 {
			want = alone.page(t, alone.evaluate(t, end)).pages(cluster)
		}
		if got := together.pages(cluster); !slices.Equal(got, want) {
			t.Errorf("not independent: %s pages %v, but %v if nothing happens in the other cluster", cluster, got, want)
		}
	}
}

func (n night) describe(t *testing.T, p pager) {
	t.Logf("%+v", n.setup)
	for _, f := range n.faults {
		t.Log(f)
	}
	for _, s := range p.silences {
		t.Logf("%v silenced: %s", s.At.Sub(epoch), s.Matchers)
	}
	for _, m := range p.events {
		t.Logf("%v %s: %v %s", m.At.Sub(epoch).Round(time.Second), m.Status, m, m.Alerts[0].Labels["cluster"])
	}
}
