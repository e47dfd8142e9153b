package app

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// pageProxy is a reverse proxy in front of the exporter that can fail in several ways.
type pageProxy struct {
	*httptest.Server

	buffers atomic.Bool  // streams deliver nothing
	drops   atomic.Int64 // raising it silences the streams that are open, without closing them
	gone    atomic.Bool  // connections are closed without a response
	failing atomic.Bool  // every response is 502
}

func newPageProxy(t *testing.T, exporter string) *pageProxy {
	t.Helper()
	target, err := url.Parse(exporter)
	etcdtest.OK(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)

	p := &pageProxy{}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch drops := p.drops.Load(); {
		case p.gone.Load():
			panic(http.ErrAbortHandler)
		case p.failing.Load():
			w.WriteHeader(http.StatusBadGateway)
		case strings.HasSuffix(r.URL.Path, "/live"):
			forward.ServeHTTP(lossyWriter{w, func() bool { return p.buffers.Load() || p.drops.Load() != drops }}, r)
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(p.Close)
	return p
}

// lossyWriter discards the body while loses returns true.
type lossyWriter struct {
	http.ResponseWriter

	loses func() bool
}

func (w lossyWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w lossyWriter) Write(b []byte) (int, error) {
	if w.loses() {
		return len(b), nil
	}
	return w.ResponseWriter.Write(b)
}

// look is what a glance at a page or its tab tells.
type look struct{ Headline, Mark, Title, Icon string }

// lookScript returns a look. It loads the icon as the tab does, so the icon is "broken" if that fails.
const lookScript = `(async () => {
	const icon = Object.assign(new Image(), { src: document.getElementById('icon').href })
	const name = await icon.decode().then(() => icon.src.match(/(\w+)\.svg/)[1], () => 'broken')
	const summary = document.querySelector('.summary')
	return { Headline: summary.innerText.trim(), Mark: summary.querySelector('.mark').ariaLabel, Title: document.title, Icon: name }
})()`

// TestPageWithoutUpdatesDoesNotLookHealthy takes the updates away from each kind of page, in each way, and checks
// that the page comes back without a reload.
func TestPageWithoutUpdatesDoesNotLookHealthy(t *testing.T) {
	suite.Alone(t) // The browser keeps the processors busy.
	clusters := fake.Fleet(t, 2, 3)
	s := start(t, nil, func(o *Options) {
		o.Clusters = []config.Cluster{clusterAt("orders", clusters[0].Endpoints()), clusterAt("billing", clusters[1].Endpoints())}
	})
	proxy := newPageProxy(t, s.url)
	b := openBrowser(t, "net::ERR_", "status of 502")

	b.open(proxy.URL + "/")
	b.await(".summary", "All 2 clusters are healthy.")
	tabs := map[string]*browser{"/": b, "/clusters/orders": b.tab(), "/clusters/orders/members/" + clusters[0].Server(0).Name: b.tab()}
	healthy := map[string]look{}
	for path, tab := range tabs {
		tab.open(proxy.URL + path)
		tab.await("#connection", "live")
		tab.awaitTrue("!!document.querySelector('.summary .healthy')")
		healthy[path] = eval[look](tab, lookScript)
	}

	allUnknown := func(when string) {
		t.Helper()
		for path, tab := range tabs {
			tab.await(".summary", "No updates from etcd-monitor")
			if got := eval[look](tab, lookScript); got.Mark != "unknown" || got.Icon != "unknown" || !strings.Contains(got.Title, "No updates") {
				t.Errorf("%s, %s shows %+v", when, path, got)
			}
		}
	}
	allHealthy := func(when string) {
		t.Helper()
		for path, tab := range tabs {
			tab.await(".summary", healthy[path].Headline)
			if got := eval[look](tab, lookScript); got != healthy[path] || got.Icon != "healthy" {
				t.Errorf("%s, %s shows %+v, want %+v", when, path, got, healthy[path])
			}
		}
	}

	for when, fault := range map[string]*atomic.Bool{"without an exporter": &proxy.gone, "with a proxy's error": &proxy.failing} {
		fault.Store(true)
		proxy.CloseClientConnections()
		allUnknown(when)
		fault.Store(false)
		allHealthy("no longer " + when)
	}

	proxy.buffers.Store(true)
	for path, tab := range tabs {
		tab.open(proxy.URL + path)
	}
	allUnknown("behind a buffering proxy")
	b.accessible("a page without updates")
	proxy.drops.Add(1) // Those streams stay silent, so only a new one can help.
	proxy.buffers.Store(false)
	allHealthy("after the proxy was corrected")

	// The warning is gone as soon as the page has reconnected, so it is recorded.
	for _, tab := range tabs {
		tab.record("document.title")
	}
	proxy.drops.Add(1)
	for _, tab := range tabs {
		tab.awaitTrue("recorded.length === 3 && recorded[1].includes('No updates') && recorded[2] === recorded[0]")
	}
	allHealthy("after a dropped stream")

	// Many proxies end a stream after a time, which is no reason for a warning.
	b.record("document.title + (document.querySelector('.lost') ? ', reconnecting' : '')")
	proxy.CloseClientConnections()
	b.awaitTrue("recorded.length >= 3 && recorded.at(-1) === recorded[0]")
	if titles := eval[string](b, "recorded.join('; ')"); strings.Contains(titles, "No updates") {
		t.Errorf("while a stream was opened again, the titles were: %s", titles)
	}
}

func TestPageWithoutUpdatesKeepsLastKnownFault(t *testing.T) {
	suite.Integration(t)
	clusters := fake.Fleet(t, 2, 3)
	s := start(t, nil, func(o *Options) {
		o.Clusters = []config.Cluster{clusterAt("orders", clusters[0].Endpoints()), clusterAt("billing", clusters[1].Endpoints())}
	})
	proxy := newPageProxy(t, s.url)
	b := openBrowser(t, "net::ERR_")
	b.open(proxy.URL + "/clusters/orders")
	b.await(".facts", "3 of 3")

	clusters[0].Server(1).Kill()
	clusters[0].Server(2).Kill()
	pages := []struct {
		tab         *browser
		path, fault string
	}{
		{b, "/clusters/orders", "The quorum is lost"},
		{b.tab(), "/", "1 of 2 clusters needs attention."},
		{b.tab(), "/clusters/orders/members/" + clusters[0].Server(1).Name, "refused"},
	}
	for _, p := range pages {
		p.tab.open(proxy.URL + p.path)
		p.tab.await("#connection", "live")
		p.tab.await(".summary", p.fault)
	}

	proxy.gone.Store(true)
	proxy.CloseClientConnections()
	for _, p := range pages {
		p.tab.await(".summary", "No updates from etcd-monitor")
		if next := p.tab.text(".summary + *"); !strings.Contains(next, p.fault) || !strings.Contains(next, p.tab.text("#seen")) {
			t.Errorf("%s: the warning is followed by %q, want %q and its time", p.path, next, p.fault)
		}
		if title := eval[string](p.tab, "document.title"); !strings.HasPrefix(title, "No updates") || !strings.Contains(title, p.fault) {
			t.Errorf("%s: the title is %q", p.path, title)
		}
	}

	proxy.gone.Store(false)
	for _, p := range pages {
		p.tab.await(".summary", p.fault)
		if text := p.tab.text("main"); strings.Contains(text, "Last known") {
			t.Errorf("%s: with updates, the page still says:\n%s", p.path, text)
		}
	}
}
