package faulttest

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// requirement is what must hold in every night to which it applies.
type requirement string

const (
	pageHasReason      requirement = "a page has a staged reason"
	seenOutagePages    requirement = "an observed outage pages"
	blindOutagePages   requirement = "an unobserved outage pages"
	downtimePages      requirement = "accumulated downtime pages"
	lockoutPages       requirement = "a lockout of new clients pages"
	splitBrainPages    requirement = "a split brain pages"
	otherDataPages     requirement = "differing data pages"
	slowDiskPages      requirement = "a slow disk pages"
	openUntilRepair    requirement = "an incident is open until the repair"
	outlastsSilence    requirement = "an incident outlasts the silence of another fault"
	outlastsVanishing  requirement = "a page stays when the exporter vanishes"
	outlastsMove       requirement = "a page stays when the exporter moves"
	incidentsClose     requirement = "all incidents close"
	independent        requirement = "clusters are independent"
	endsWithMember     requirement = "a page ends when its member is replaced"
	endsWithCluster    requirement = "a page ends when the exporter lacks the cluster"
	endsWithSuccessor  requirement = "a page ends when the successor lacks the cluster"
	secondOutageWakes  requirement = "a second outage opens a new incident"
	relapseWakesNobody requirement = "a short recovery keeps the incident"
	fillingPages       requirement = "a filling database pages before writes stop"
	noWarningFollows   requirement = "no warning repeats an open page"
	textsAreTrue       requirement = "titles and texts are true"
)

var requirements = []requirement{
	pageHasReason, seenOutagePages, blindOutagePages, downtimePages, lockoutPages, splitBrainPages, otherDataPages, slowDiskPages,
	openUntilRepair, outlastsSilence, outlastsVanishing, outlastsMove, incidentsClose, independent, endsWithMember, endsWithCluster,
	endsWithSuccessor, secondOutageWakes, relapseWakesNobody, fillingPages, noWarningFollows, textsAreTrue,
}

// fewestNights is the number of nights to which each requirement must apply.
const fewestNights = 3

// TestNights replays generated nights on call through Prometheus and Alertmanager. It judges the
// incidents by what was staged, and knows nothing of how the rules work.
func TestNights(t *testing.T) {
	suite.Rules(t)
	drawNights(t, 36)
}

func TestSoakAlertingHandlesRandomOnCallNights(t *testing.T) {
	suite.Soak(t, "takes an hour")
	drawNights(t, 1000)
}

func drawNights(t *testing.T, count int) {
	var mu sync.Mutex // guards judged and applied
	judged := 0
	applied := map[requirement]int{}

	t.Cleanup(func() {
		// With a selection of nights, or with another seed, a requirement may be rare by chance.
		usual := judged == count && os.Getenv(suite.SeedVariable) == ""
		for _, r := range requirements {
			t.Logf("%4d of %d nights: %s", applied[r], judged, r)
			if usual && applied[r] < fewestNights {
				t.Errorf("fewer than %d nights require that %s: change the plots", fewestNights, r)
			}
		}
	})

	seed := suite.Seed(t)
	for i := range count {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			t.Parallel()
			outcomes := drawNight(seed, i).test(t)

			mu.Lock()
			defer mu.Unlock()
			judged++
			for r := range outcomes {
				applied[r]++
			}
		})
	}
}

// judge compares the incidents of a night with what was staged.
type judge struct {
	night
	pager
	posts  []byte // from Prometheus to Alertmanager
	t      *testing.T
	broken map[requirement]bool // has a key for each requirement that applied
}

// require notes that a requirement applies, and reports its first violation.
func (j judge) require(r requirement, holds bool, format string, args ...any) {
	if j.broken[r] {
		return
	}

	j.broken[r] = !holds
	if !holds {
		j.t.Errorf("violated: %s: %s", r, fmt.Sprintf(format, args...))
	}
}

// test returns the requirements that applied, and whether each was broken.
func (n night) test(t *testing.T) map[requirement]bool {
	j := n.replay(t)
	j.checkClustersAreIndependent()
	return j.broken
}

// replay checks all that a single replay can show.
func (n night) replay(t *testing.T) judge {
	posts := n.evaluate(t, n.end())
	j := judge{night: n, pager: n.page(t, posts), posts: posts, t: t, broken: map[requirement]bool{}}
	t.Cleanup(func() {
		if t.Failed() {
			n.describe(t, j.pager)
		}
	})

	j.checkPagesHaveReasons()
	for _, cluster := range nightClusters {
		j.checkOutagesPage(cluster)
		j.checkDowntimePages(cluster)
		j.checkDeadlines(cluster)
		j.checkSecondOutages(cluster)
		j.checkReplacementEndsPages(cluster)
		j.checkRemovalEndsPages(cluster)
	}
	for _, f := range n.faults {
		j.checkResolvedMeansRepaired(f)
		j.checkPageOutlastsExporter(f)
		j.checkFillingPages(f)
	}
	j.checkIncidentsClose()
	j.checkNoWarningFollowsPage()
	j.checkTextsAreTrue()
	return j
}

func (n night) evaluate(t *testing.T, end time.Duration) []byte {
	return n.input(end).posts(t, n.loaded(ruleFiles())...)
}

func (n night) input(end time.Duration) evaluation {
	series := map[string][]run{}
	for name, values := range n.scrapes(end) {
		series[name] = runsOf(values)
	}

	return evaluation{
		First: epoch.Add(-nightPast), From: epoch.Add(-2 * evaluateEvery), Until: epoch.Add(end), Limit: epoch.Add(end),
		Scrape: n.scrapeInterval(), Evaluation: evaluateEvery, Past: 70 * time.Minute, Shuffle: n.shuffle, Series: series,
	}
}

// loaded takes the exporter's rule file and the native one, and returns those that Prometheus has.
func (s setup) loaded(files []string) []string {
	switch {
	case !s.nativeRules:
		return files[:1]
	case !s.exporterRules:
		return files[1:]
	}
	return files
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

// checkClustersAreIndependent uses our routes, because with others the messages of both clusters are the same ones.
func (j judge) checkClustersAreIndependent() {
	n, together := j.night, j.pager
	if n.plain {
		n.plain = false
		together = n.page(j.t, j.posts)
	}

	for i, cluster := range nightClusters {
		alone := n.without(nightClusters[1-i])
		if len(alone.faults) == len(n.faults) {
			continue
		}

		var want []string
		if len(alone.faults) > 0 {
			want = alone.page(j.t, alone.evaluate(j.t, n.end())).pages(cluster)
		}
		got := together.pages(cluster)
		j.require(independent, slices.Equal(got, want), "%s pages %v, but %v if nothing happens in the other cluster", cluster, got, want)
	}
}

func (n night) describe(t *testing.T, p pager) {
	t.Logf("%+v", n.setup)
	for _, f := range n.faults {
		t.Log(f)
	}
	for _, c := range n.changes {
		t.Log(c)
	}
	for _, s := range p.silences {
		t.Logf("%v silenced: %s", s.At.Sub(epoch), s.Matchers)
	}
	for _, m := range p.events {
		if m.At.Sub(epoch) > n.end() {
			break // Prometheus has stopped, so all alerts expire.
		}
		t.Logf("%v %s: %v %s", m.At.Sub(epoch).Round(time.Second), m.Status, m, m.Alerts[0].Labels["cluster"])
	}
}
