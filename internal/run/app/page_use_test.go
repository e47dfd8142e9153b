package app

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPageIsSteadyAndItsStepsWorkWithoutQuorum loses the quorum together with the only configured endpoint.
func TestPageIsSteadyAndItsStepsWorkWithoutQuorum(t *testing.T) {
	suite.Alone(t) // The browser keeps the processors busy.
	program := buildtest.Program(t, buildtest.Exporter)
	b := openBrowser(t)
	e := etcdtest.New(t, etcdtest.Options{Names: []string{"a", "b", "c"}, LogLevel: "error"})
	b.open(startWithDefaults(t, e.Endpoints()[:1]).url)
	b.await(".facts", "3 of 3")

	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(1).Kill())
	b.await(".summary", "The quorum is lost")
	b.await("#m-c", "responding, but cannot serve")
	b.await(".facts", "0 of 3")

	b.record(strings.Join([]string{"document.title", "(" + textOf("#m-c td:nth-of-type(2)") + ")", "(" + textOf(".facts b") + ")"}, "+ '; ' +"))
	letPass(t, 12*time.Second) // several rounds
	if shown := eval[[]string](b, "recorded"); len(shown) != 1 {
		t.Errorf("while nothing happened, the page showed in turn: %q", shown)
	}

	commands := eval[[]string](b, "[...document.querySelectorAll('.steps code')].map(code => code.innerText)")
	for words, want := range map[string]string{"repair quorum": "running member", "endpoint status": e.Member(2).Endpoint()} {
		i := slices.IndexFunc(commands, func(command string) bool { return strings.Contains(command, words) })
		if i < 0 {
			t.Fatalf("no step runs %s: %q", words, commands)
		}
		shell := suite.Command(t, "sh", "-c", commands[i])
		shell.Env = append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))
		if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v, want %q in:\n%s", commands[i], err, want, out)
		}
	}
}

// TestPageDrawsAndListsShortOutage loses the quorum between two points of the history.
func TestPageDrawsAndListsShortOutage(t *testing.T) {
	suite.Alone(t) // The browser keeps the processors busy.
	b := openBrowser(t)
	e := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	s := startWithDefaults(t, e.Endpoints(), func(o *Options) { o.Watch.MetricsInterval, o.Watch.Probe.Samples = time.Hour, 3600 })
	b.open(s.url + "/?last=1m")
	b.await("#availability", "Availability: 100 %")

	killed := time.Now()
	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(1).Kill())
	b.await("#outages", "ongoing")
	launched := time.Now()
	etcdtest.OK(t, e.Member(0).Launch())
	b.await(".events", "The quorum is restored")
	b.awaitTrue(`!document.querySelector('#outages').innerText.includes('ongoing')`)

	timeOf := func(event string) time.Time {
		return eval[time.Time](b, `[...document.querySelectorAll('.events li')].find(li => li.innerText.includes('`+event+`')).firstChild.dateTime`)
	}
	lost, restored := timeOf("quorum is lost"), timeOf("quorum is restored")
	if lost.Sub(killed).Abs() > 5*time.Second || restored.Before(launched.Truncate(time.Second)) || strings.Contains(b.text(".events"), "restored: 1 of") {
		t.Errorf("killed at %v and started at %v, but the events are:\n%s", killed, launched, b.text(".events"))
	}
	b.await("#outages", lost.Format(time.TimeOnly))

	// Its link selects the outage and a minute on each side. Only the outage is a wide area of translucent red.
	b.click("#outages a")
	b.await(".windows [aria-current]", " to ")
	b.awaitTrue(`(() => {
		const canvas = document.querySelector('#charts canvas')
		const row = canvas?.getContext('2d').getImageData(0, canvas.height >> 1, canvas.width, 1).data ?? []
		return row.filter((alpha, i) => i % 4 === 3 && alpha > 25 && alpha < 45 && row[i - 3] > row[i - 2] + 50).length > 10
	})()`)
	b.accessible("outages")
}

// TestPageShowsThatEveryMemberRejectsWrites raises an alarm for one member, which etcd applies to all.
func TestPageShowsThatEveryMemberRejectsWrites(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t)
	e := etcdtest.New(t, etcdtest.Options{Names: []string{"a", "b", "c"}, LogLevel: "error"})
	leader := e.Member(leaderOf(t, e))
	full := e.Member((leader.Index() + 1) % 3)
	etcdtest.OK(t, e.RaiseAlarm(t.Context(), pb.AlarmType_NOSPACE, full.ID()))
	s := start(t, e.Endpoints())

	b.open(s.url)
	for _, m := range e.Members() {
		b.await("#m-"+m.Name(), "rejects writes")
	}
	if facts := b.text(".facts"); strings.Contains(facts, "serving") {
		t.Errorf("the key figures say: %s", facts)
	}

	etcdtest.OK(t, full.Kill())
	b.await("#m-"+full.Name(), "refused")

	b.open(s.url + "/clusters/test/members/" + leader.Name())
	b.await(".summary", "ejects writes.")
}

// TestDragAcrossChartSelectsTimeRange drags across less than a second, and then while the charts are due to be
// drawn again.
func TestDragAcrossChartSelectsTimeRange(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t)
	s := start(t, fake.Fleet(t, 1, 3)[0].Endpoints())

	drag := func(last string, pixels float64, meanwhile func()) {
		t.Helper()
		b.open(s.url + "/?last=" + last)
		b.await("#connection", "live")
		b.do("charts", chromedp.WaitVisible(chromedp.CSS("#charts canvas")))
		at := eval[struct{ X, Y float64 }](b, `{
			const chart = document.querySelector('.u-over')
			chart.scrollIntoView({ block: 'center', behavior: 'instant' })
			const box = chart.getBoundingClientRect();
			({ X: box.x + box.width / 2, Y: box.y + box.height / 2 })
		}`)
		b.do("press", chromedp.MouseEvent(chromedp.MouseMoved, at.X, at.Y),
			chromedp.MouseEvent(chromedp.MousePressed, at.X, at.Y, chromedp.ButtonLeft, chromedp.ClickCount(1)),
			chromedp.MouseEvent(chromedp.MouseMoved, at.X+pixels/2, at.Y, chromedp.ButtonLeft))
		meanwhile()
		b.do("release", chromedp.MouseEvent(chromedp.MouseMoved, at.X+pixels, at.Y, chromedp.ButtonLeft),
			chromedp.MouseEvent(chromedp.MouseReleased, at.X+pixels, at.Y, chromedp.ButtonLeft, chromedp.ClickCount(1)))
		b.await(".windows [aria-current]", " to ")
	}

	t.Log("a narrow drag")
	drag("1s", 8, func() {})
	b.do("charts", chromedp.WaitVisible(chromedp.CSS("#charts canvas")))

	t.Log("a slow drag")
	drag("1m", 300, func() {
		const loads = "performance.getEntriesByType('resource').filter(e => e.name.includes('/history')).length"
		eval[bool](b, "document.querySelector('main').style.paddingBottom = '5rem'; true") // as when an event is added
		b.awaitTrue(fmt.Sprint(loads, " > ", eval[int](b, loads)))
		letPass(t, time.Second) // for drawing them
	})
	seconds := eval[int](b, "{ const at = name => Date.parse(new URLSearchParams(location.search).get(name)); (at('to') - at('from')) / 1000 }")
	if seconds < 15 || seconds > 20 {
		t.Errorf("a drag across two sevenths of a minute selects %d s", seconds)
	}
}

// TestOverviewFindsLabelsAndPagesFitLongNames follows the overview's own link for a label with a space.
func TestOverviewFindsLabelsAndPagesFitLongNames(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t)
	const long = "ip-10-120-200-101.eu-central-1.compute.internal-0123456789abcdef"
	e := etcdtest.New(t, etcdtest.Options{Members: 1, Names: []string{long}, LogLevel: "error"})
	etcdtest.OK(t, e.Put(t.Context(), 10, 10))
	s := startWithDefaults(t, e.Endpoints(), func(o *Options) {
		o.Clusters = []config.Cluster{clusterAt("lake", e.Endpoints()), clusterAt("shop", fake.Fleet(t, 1, 1)[0].Endpoints())}
		o.Clusters[0].Labels, o.Clusters[1].Labels = map[string]string{"team": "Data Platform"}, map[string]string{"team": "Data"}
	})

	b.open(s.url)
	b.click("#search a[href*=Platform]")
	b.awaitTrue("location.search !== '' && document.querySelectorAll('[id^=c-]').length === 1 && !!document.getElementById('c-lake')")

	b.open(s.url + "/clusters/lake")
	b.await("[aria-labelledby=members]", "serving")
	if hidden := eval[int](b, "Math.max(...[...document.querySelectorAll('.scroll')].map(e => e.scrollWidth - e.clientWidth))"); hidden > 0 {
		t.Errorf("on a desktop, %d pixels of a table are out of sight", hidden)
	}

	b.size(320, 700)
	b.open(s.url + "/clusters/lake/members/" + long)
	b.await("[aria-labelledby=calls]", "KV/Put")
	b.fits(320)
	b.accessible("a member on a phone")
}

// TestPageShowsEachDeathWhenItHappened kills one member and freezes another, between two points of the history.
func TestPageShowsEachDeathWhenItHappened(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t)
	members := fake.New(t, 5)
	s := start(t, members.Endpoints(), func(o *Options) { o.Watch.MetricsInterval = time.Hour })
	b.open(s.url + "/?last=15m")

	awaitLegend := func(m *fake.Server, says string) {
		t.Helper()
		b.awaitTrue(fmt.Sprintf(`[...document.querySelectorAll('#charts figure:first-of-type .u-series')]
			.some(series => series.innerText.includes(%q) && series.lastChild.innerText.endsWith(%q))`, m.Name, says))
	}
	killed, frozen := members.Server(3), members.Server(4)
	awaitLegend(killed, "s")

	// Without its timer, the page must draw the charts again because of the news.
	eval[bool](b, `{
		const later = setTimeout
		for (let id = later(() => {}); id > 0; id--) clearTimeout(id)
		window.setTimeout = (f, delay) => f.name === 'chart' ? 0 : later(f, delay)
		true
	}`)
	killed.Kill()
	awaitLegend(killed, "–")
	letPass(t, time.Second) // The page gives times to the second.
	frozen.Freeze()
	t.Cleanup(frozen.Thaw)
	awaitLegend(frozen, "–")
	awaitLegend(members.Server(0), "s")

	frozen.Kill() // Both now fail in the same way, so that one sentence covers them.
	b.await(".verdict", "The same applies to "+frozen.Name)
	for _, m := range []*fake.Server{killed, frozen} {
		b.await(".events", m.Name+" is down")
		died := eval[string](b, `[...document.querySelectorAll('.events li')].findLast(li => li.innerText.includes('`+m.Name+` is down')).firstChild.innerText`)
		b.await(".verdict", "since "+died+" ("+m.Name+")")
	}
}

func TestOverviewHelpsToFindCluster(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t, "status of 404")
	clusters := fake.Fleet(t, 2, 1)
	s := start(t, nil, func(o *Options) {
		o.Clusters = []config.Cluster{clusterAt("lake", clusters[0].Endpoints()), clusterAt("shop", clusters[1].Endpoints())}
		o.Clusters[0].Labels, o.Clusters[1].Labels = map[string]string{"env": "prod"}, map[string]string{"env": "test"}
	})

	for _, path := range []string{"/clusters/pond", "/clusters/lake/members/nobody", "/runbooks/Nothing"} {
		b.open(s.url + path)
		b.click("main a")
		b.await("h1", "All 2 clusters are healthy.")
	}

	b.do("search", chromedp.SendKeys(chromedp.CSS("[name=q]"), "env=pro"))
	b.await("h1", "The cluster is healthy.")
	b.do("search", chromedp.SendKeys(chromedp.CSS("[name=q]"), "x"))
	b.await("h1", "No cluster matches.")
	if mark := eval[look](b, lookScript).Mark; mark != "unknown" {
		t.Errorf("no cluster has the mark %q", mark)
	}
}

func TestDoubleClickSendsOneRequest(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t)
	b.open(start(t, fake.New(t, 1).Endpoints()).url)
	b.await("#connection", "live")

	// The buttons are those of an operator's page, and the requests are only counted.
	requests := eval[int](b, `{
		let requests = 0
		window.fetch = async () => { requests++; return new Response() }
		document.querySelector('main').innerHTML = '<form id="operation"><output></output></form><button data-start="1"></button>' +
			'<form id="benchmark"><input name="type"><input name="operations"><button></button><output></output></form>'
		for (const button of document.querySelectorAll('main button')) {
			for (const detail of [1, 2]) button.dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true, detail }))
		}
		requests
	}`)
	if requests != 2 {
		t.Errorf("double clicks on two buttons send %d requests", requests)
	}
}
