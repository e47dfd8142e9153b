package app

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	oidcstorage "github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// provider is a third-party OpenID Connect provider with a login form. Tests set the group of
// its user.
type provider struct {
	*oidcstorage.Storage
	issuer string

	mu    sync.Mutex // guards what follows
	group string
	down  bool
}

func newProvider(t *testing.T, clientID, secret, callback string) *provider {
	t.Helper()
	l, err := freeport.Listen()
	etcdtest.OK(t, err)
	_, port, _ := net.SplitHostPort(l.Addr().String())
	p := &provider{issuer: "http://localhost:" + port + "/"}
	oidcstorage.RegisterClients(oidcstorage.WebClient(clientID, secret, callback))
	p.Storage = oidcstorage.NewStorage(oidcstorage.NewUserStore(p.issuer))
	whole := exampleop.SetupServer(p.issuer, p, slog.New(slog.DiscardHandler), false)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, down := p.state()
		switch {
		case down:
			panic(http.ErrAbortHandler)
		case r.URL.Path == "/favicon.ico": // the browser logs an error if there is none
			w.WriteHeader(http.StatusNoContent)
		default:
			whole.ServeHTTP(w, r)
		}
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	return p
}

func (p *provider) state() (group string, down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.group, p.down
}

func (p *provider) set(group string, down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.group, p.down = group, down
}

// SetUserinfoFromRequest implements op.CanSetUserinfoFromRequest.
func (p *provider) SetUserinfoFromRequest(ctx context.Context, info *oidc.UserInfo, r op.IDTokenRequest, scopes []string) error {
	group, _ := p.state()
	info.AppendClaims("groups", []string{group})
	return p.Storage.SetUserinfoFromRequest(ctx, info, r, scopes)
}

// identity returns a configuration with a login at the provider.
func (p *provider) identity(t *testing.T, external, secret string) config.Identity {
	t.Helper()
	u, err := url.Parse(external)
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "secret")
	etcdtest.OK(t, os.WriteFile(file, []byte(secret), 0o600))
	return config.Identity{
		UserClaim: "sub", GroupsClaim: "groups", MaxLifetime: 24 * time.Hour, Leeway: time.Minute, ExternalURL: u,
		OIDC: config.OIDC{
			IssuerURL: p.issuer, ClientID: "monitor", ClientSecretFile: file, Audience: "monitor",
			Algorithms: []string{"RS256"}, Login: true, Scopes: []string{"openid"}, Session: time.Hour,
		},
	}
}

// otherSite serves a page with a link to base, as in a chat, and a button that tries to log the
// user out. For browsers, 127.0.0.1 is another site than localhost.
func otherSite(t *testing.T, base string) (address string) {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<link rel="icon" href="data:,"><a href="%s/">Look</a><form method="post" action="%[1]s/logout"><button>Win</button></form>`, base)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

// logIn fills in the login form of the provider.
func (b *browser) logIn() {
	b.t.Helper()
	b.do("the provider's form", chromedp.WaitVisible(chromedp.CSS("#password")),
		chromedp.SendKeys(chromedp.CSS("#username"), "test-user@localhost"), chromedp.SendKeys(chromedp.CSS("#password"), "verysecure"),
		chromedp.Click(chromedp.CSS("button")))
}

// click waits until a button or link is visible and not covered, and clicks on it. One script does
// both, because an update of the page may move the element, and a click by position would miss it.
func (b *browser) click(selector string) {
	b.t.Helper()
	script := fmt.Sprintf(`(() => {
		const element = document.querySelector(%q)
		element?.scrollIntoView({block: 'center', behavior: 'instant'})
		const box = element?.getClientRects()[0]
		if (!box || document.readyState !== 'complete') return false
		if (!element.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))) return false
		element.click()
		return true
	})()`, selector)

	etcdtest.Eventually(b.t, time.Minute, "a click on "+selector, func() bool {
		clicked, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](script))
		return err == nil && clicked // A script fails while the browser goes to another page.
	})
}

const runs = "[aria-labelledby=benchmarks]" // their part of the page

// load starts a benchmark on the page.
func (b *browser) load(kind string, operations int) {
	b.t.Helper()
	b.do("the form", chromedp.WaitVisible(chromedp.CSS("#benchmark")))
	eval[bool](b, fmt.Sprintf("{ const { type, operations } = document.querySelector('#benchmark').elements; type.value = %q; operations.value = %d; true }", kind, operations))
	b.click("#benchmark button")
}

// TestBrowserLoginEnforcesRolesAndSessionExpiry tests a login in a real browser: as operator of one cluster who starts
// benchmarks, while the provider is down, when the session expires, as viewer, and as a user who
// has lost the last group.
func TestBrowserLoginEnforcesRolesAndSessionExpiry(t *testing.T) {
	suite.Integration(t)
	b := openBrowser(t, "status of 401", "status of 403") // once the session is over, and the last page
	e := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	address := freeport.For(t)
	_, port, _ := net.SplitHostPort(address)
	base := "http://localhost:" + port
	p := newProvider(t, "monitor", "hush", base+"/login/callback")
	start(t, nil, func(o *Options) {
		lab := clusterAt("lab", e.Endpoints())
		lab.Operations.Enabled = true
		o.Clusters = []config.Cluster{lab, clusterAt("hidden", []string{"http://127.0.0.1:1"})}
		o.Web.ListenAddresses = []string{address}
		o.Identity = p.identity(t, base, "hush")
		o.API = config.API{Admin: true, MaxBenchmarkOps: 1e6}
		o.Access = config.Access{Reading: config.Bound, Bindings: []config.Binding{
			{Role: config.Operator, Groups: []string{"oidc:sre"}, Clusters: []string{"lab"}},
			{Role: config.Viewer, Groups: []string{"oidc:dev"}, Clusters: []string{"lab"}},
		}}
	})

	p.set("sre", false)
	second := b.tab()
	b.open(base + "/clusters/lab?last=15m")
	second.open(base + "/clusters/lab?last=1h")
	b.logIn()
	second.logIn() // its form was open already
	second.await("h1", "lab")
	if query := eval[string](second, "location.search"); query != "?last=1h" {
		t.Errorf("after the login, the address of the second tab ends with %q", query)
	}
	b.await("h1", "lab")
	if query := eval[string](b, "location.search"); query != "?last=15m" {
		t.Errorf("after the login, the address ends with %q", query)
	}
	if who := b.text("header"); !strings.Contains(who, "id1") || strings.Contains(who, "All clusters") {
		t.Errorf("the page of a user who may see one cluster begins with %q", who)
	}
	if all := eval[string](b, "fetch('/api/v1/clusters').then(r => r.text())"); !strings.Contains(all, "lab") || strings.Contains(all, "hidden") {
		t.Errorf("a user who may see one cluster gets %s", all)
	}

	b.load("write", 1_000_000)
	b.await(runs, " left")
	b.click("[data-cancel]")
	b.await(runs, "cancelled")
	b.load("write", 200)
	b.await(runs, "finished")
	b.load("read", 300)
	etcdtest.Eventually(t, time.Minute, "two results side by side", func() bool { return strings.Count(b.text(runs), "finished") == 2 })

	p.set("dev", true)
	other := otherSite(t, base)
	b.open(other)
	b.click("a")
	b.await("h1", "lab") // the session needs no provider
	b.open(other)
	b.click("button")
	b.await("body", "cross-origin requests are not allowed")
	b.open(base + "/")
	b.await("h1", "lab") // still logged in
	p.set("dev", false)
	_, err := chromedp.Call(b.ctx, network.ClearBrowserCookies, cdp.Empty{}) // as at the end of a session
	etcdtest.OK(t, err)
	eval[bool](b, "document.dispatchEvent(new Event('visibilitychange'))") // back from lunch
	b.logIn()                                                              // to which the page redirected by itself
	b.await(runs, "finished")
	if n := eval[int](b, "document.querySelectorAll('#benchmark, [data-cancel]').length"); n != 0 {
		t.Errorf("a viewer sees %d controls for benchmarks", n)
	}

	p.set("", false)
	b.click("header form button")
	b.await("body", "You are logged out of etcd-monitor.")
	b.click("a")
	b.logIn()
	b.await("body", "You are logged in as id1, but have no role that allows you to see this page.")
	b.click("button")
	b.await("body", "You are logged out of etcd-monitor.")
}
