package app

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// screen is how much of a page a picture in docs/ shows, in pixels.
const screen = 900

// TestStatusPageFollowsFailingCluster checks the pages in a real browser while a real cluster fails. It loads the page of the
// cluster once, so later changes must arrive as updates.
func TestStatusPageFollowsFailingCluster(t *testing.T) {
	suite.Alone(t) // The browser keeps the processors busy.
	wanted := pictured(t)
	b := openBrowser(t)
	e := etcdtest.New(t, etcdtest.Options{Proxied: true, Fsync: wanted, QuotaBytes: 64 << 20, Names: []string{"etcd-a", "etcd-b", "etcd-c"}})
	etcdtest.OK(t, e.Put(t.Context(), 100, 100_000))
	s := start(t, nil, func(o *Options) {
		prod := clusterAt("prod-eu", e.Endpoints())
		prod.Labels = map[string]string{"env": "prod"}
		for _, disk := range []string{"wal_fsync_p99_seconds_warning", "wal_fsync_p99_seconds_critical", "backend_commit_p99_seconds"} {
			prod.Thresholds[disk] = 60 // the disk of a busy machine is sometimes slow
		}
		if !wanted {
			prod.Thresholds[config.ThresholdMaxLatency] = 60 // and so are its reads
		}
		o.Clusters = []config.Cluster{prod, clusterAt("edge", []string{"http://127.0.0.1:1"})}
		o.Watch.HealthInterval, o.Watch.MetricsInterval = time.Second, time.Second
		o.Watch.Digest, o.Watch.Probe.Enabled = true, true
		o.History.Points = 1000 // more than the charts show
	})

	if wanted {
		fillCharts(t, e)
	}
	charts := s.url + "/clusters/prod-eu?last=10m"
	b.open(charts)
	b.await(".summary", "There is a quorum, and every member is responding.")
	b.do("charts", chromedp.WaitVisible(chromedp.CSS("#charts canvas")))
	b.light()
	b.accessible("a healthy cluster")
	b.picture("page-healthy", b.bottomOf("#charts"))

	follower := e.Member((leaderOf(t, e) + 1) % 3)
	etcdtest.OK(t, e.Isolate(follower.Index(), etcdtest.Cut))
	b.await(".reasons", "appears to be cut off from its peers")
	b.accessible("a partition")
	linger(t)
	b.picture("page-fault", b.bottomOf(".top")) // for the README
	e.Heal()
	b.await(".summary", "There is a quorum, and every member is responding.")

	leader := e.Member(leaderOf(t, e))
	etcdtest.OK(t, leader.KillWithProxy())
	t.Logf("killed: said after %v", b.await(".reasons", "Member "+leader.Name()+" is not responding."))
	b.await(".summary", "The cluster has a quorum, but cannot afford to lose another member.")
	second := e.Member(leaderOf(t, e))
	etcdtest.OK(t, second.KillWithProxy())
	b.await(".summary", "The quorum is lost")
	b.await(".next", "until one more voting member is back.")
	b.accessible("a lost quorum")
	linger(t)
	b.picture("page-lost-quorum", b.bottomOf(".steps"))
	etcdtest.OK(t, second.Launch())
	etcdtest.OK(t, leader.Restart(t.Context()))
	b.await(".summary", "There is a quorum, and every member is responding.")

	// A member that stands still for four seconds leaves the cluster degraded for minutes, and a busy
	// machine may take that long to show it. So nothing below waits for a healthy cluster.
	if !wanted { // The next pictures are to show one fault.
		follower = e.Member((leaderOf(t, e) + 1) % 3)
		etcdtest.OK(t, follower.Freeze())
		t.Logf("frozen: said after %v", b.await(".says", "no answer"))
		letPass(t, 3*time.Second)
		etcdtest.OK(t, follower.Thaw())
		b.await("#m-"+follower.Name(), "serving")
	}

	etcdtest.OK(t, e.RaiseNoSpace(t.Context()))
	b.await(".summary", "the cluster is rejecting writes")
	b.accessible("a full database")
	linger(t)
	b.picture("page-full", b.bottomOf(".facts"))

	b.scheme("dark")
	b.size(390, 844)
	b.open(charts)
	b.do("charts", chromedp.WaitVisible(chromedp.CSS("#charts canvas")))
	b.fits(390)
	b.accessible("a phone in the dark")

	b.scheme("light")
	b.size(1200, 900)
	b.open(s.url + "/clusters/prod-eu/members/etcd-a")
	b.await(".groups", "File descriptors")
	b.accessible("a member")
	b.picture("page-member", screen)
	b.open(s.url + "/runbooks/EtcdAlarmActive")
	b.accessible("a runbook")
}

// TestFleetPageShowsManyClusters checks the page of a hundred clusters, some of them with problems.
func TestFleetPageShowsManyClusters(t *testing.T) {
	suite.Alone(t) // The browser keeps the processors busy.
	pictured(t)
	b := openBrowser(t)
	fleet := append(fake.Fleet(t, 2, 3), fake.Fleet(t, 98, 1)...)
	regions := []string{"eu-west", "eu-north", "us-east", "us-west", "ap-south"}
	s := start(t, nil, func(o *Options) {
		o.Clusters = nil
		for i, f := range fleet {
			c := clusterAt(fmt.Sprintf("%s-%02d", regions[i%5], i/5), f.Endpoints())
			c.Labels = map[string]string{"env": []string{"prod", "prod", "staging"}[i%3], "region": regions[i%5]}
			o.Clusters = append(o.Clusters, c)
		}
	})
	etcdtest.OK(t, fleet[0].Server(1).SetConnMode(fake.Refuse))
	for _, m := range fleet[1].Servers() {
		etcdtest.OK(t, m.SetConnMode(fake.Refuse))
	}
	etcdtest.Eventually(t, time.Minute, "a first look at all clusters", func() bool { code, _, _ := s.get("/-/ready"); return code == 200 })

	b.open(s.url + "/")
	b.await("h1 span", "\n2 of 100 clusters need attention.")
	if first := b.text(".clusters tbody tr"); !strings.Contains(first, "eu-north-00") {
		t.Errorf("the first cluster is %q, want the worst one", first)
	}
	b.light()
	b.accessible("the fleet")
	b.picture("page-fleet", screen)

	b.do("search", chromedp.SendKeys(chromedp.CSS("[name=q]"), "us- env=prod"))
	b.await("h1", "All 26 clusters are healthy.")
	if address := eval[string](b, "location.search"); address != "?q=us-+env%3Dprod" {
		t.Errorf("the address is %q, without the search", address)
	}
	if typed := eval[string](b, "document.activeElement.value"); typed != "us- env=prod" {
		t.Errorf("an update changed the search field to %q", typed)
	}
}

// linger gives the lines of the charts some time, for pictures.
func linger(t *testing.T) {
	t.Helper()
	if os.Getenv("ETCD_MONITOR_PICTURES") != "" {
		letPass(t, 40*time.Second)
	}
}

func leaderOf(t *testing.T, e *etcdtest.Cluster) int {
	t.Helper()
	i, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	return i
}

// bottomOf returns the height of a picture that ends just below an element.
func (b *browser) bottomOf(selector string) int {
	b.t.Helper()
	const margin = 16
	return margin + eval[int](b, fmt.Sprintf("Math.ceil(document.querySelector(%q).getBoundingClientRect().bottom)", selector))
}

// light checks the size of the page.
func (b *browser) light() {
	b.t.Helper()
	loaded := eval[struct{ Bytes, Paint float64 }](b, `(() => {
		const all = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]
		return { Bytes: all.reduce((sum, e) => sum + e.encodedBodySize, 0), Paint: performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? 0 }
	})()`)
	b.t.Logf("%.0f kB, first paint after %.0f ms", loaded.Bytes/1000, loaded.Paint)
	if loaded.Bytes > 150_000 || loaded.Bytes == 0 {
		b.t.Errorf("the page takes %.0f bytes, want at most 150000", loaded.Bytes)
	}
}

// fits checks that the page needs no scrolling to the side, even with a long word in each text. A
// command with its endpoints is such a word, but the page shows one only in some states.
func (b *browser) fits(width int) {
	b.t.Helper()
	wide := eval[int](b, `(() => {
		const texts = [...document.querySelectorAll('main :is(h1, h3, p, li > span)')]
		const words = texts.map(text => text.appendChild(document.createTextNode('m'.repeat(100))))
		const wide = document.documentElement.scrollWidth
		words.forEach(word => word.remove())
		return wide
	})()`)
	if wide > width {
		b.t.Errorf("on a screen of %d pixels, the page is %d pixels wide", width, wide)
	}
}

// accessible checks the page with axe-core for accessibility problems.
func (b *browser) accessible(what string) {
	b.t.Helper()
	path, err := suite.Command(b.t, "../../../tools/axe.sh").Output()
	if err != nil {
		b.t.Run("axe-core", func(t *testing.T) {
			t.Skipf("*** NO AXE-CORE: the accessibility of %s is not tested: %v ***", what, err)
		})
		return
	}
	script, err := os.ReadFile(strings.TrimSpace(string(path)))
	etcdtest.OK(b.t, err)
	b.do("axe-core", chromedp.Evaluate[chromedp.Void](string(script)))
	type violation struct{ ID, Help, HTML string }
	for _, v := range eval[[]violation](b, `axe.run({ resultTypes: ['violations'] }).then(r => r.violations.flatMap(v => v.nodes.map(n => ({ ID: v.id, Help: v.help, HTML: n.html + ' ' + n.failureSummary }))))`) {
		b.t.Errorf("%s: %s: %s: %s", what, v.ID, v.Help, v.HTML)
	}
}
