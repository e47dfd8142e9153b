package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const changes = "[aria-labelledby=operations]" // their part of the page

// buttons counts what a user can click to change the cluster.
func (b *browser) buttons() int {
	b.t.Helper()
	return eval[int](b, "document.querySelectorAll('#operation, [data-start], [data-stop]').length")
}

// plan requests a plan on the page.
func (b *browser) plan(operation string) {
	b.t.Helper()
	b.do("the form", chromedp.WaitVisible(chromedp.CSS("#operation")))
	eval[bool](b, "document.querySelector('#operation').elements.operation.value = '"+operation+"'; true")
	b.click("#operation button")
}

// TestOperatorCanRunOperationsFromBrowser defragments a real cluster from the page: as an operator who sees the
// plan first and then the progress, on a desktop and on a phone. Then the operator approves what a
// policy proposes. A viewer only sees the results, and an admin sees in the audit log who did it.
func TestOperatorCanRunOperationsFromBrowser(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	b := openBrowser(t)
	e := etcdtest.New(t, etcdtest.Options{Names: []string{"etcd-a", "etcd-b", "etcd-c"}, LogLevel: "error"})
	etcdtest.OK(t, e.Fragment(t.Context(), 16))
	single := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	etcdtest.OK(t, single.Fragment(t.Context(), 4))
	fragmented := etcdtest.New(t, etcdtest.Options{QuotaBytes: 64 << 20, LogLevel: "error"})
	etcdtest.OK(t, fragmented.Fragment(t.Context(), 24))
	backups := t.TempDir()
	_, err := snapshot.Save(t.Context(), snapshot.Options{Cluster: clusterAt("fragmented", fragmented.Endpoints())}, filepath.Join(backups, "a.db"))
	etcdtest.OK(t, err)
	address := freeport.For(t)
	_, port, _ := strings.Cut(address, ":")
	base := "http://localhost:" + port
	p := newProvider(t, "operations", "hush", base+"/login/callback")
	file := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(`
maintenance: {defragment: {min_gain: 1MiB, pause: 3s}}
remediation:
  enabled: true
  policies: [{name: often, trigger: fragmentation, when: reclaimable > 0.2 for 1m}]
`), 0o600))
	settings, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)
	start(t, nil, func(o *Options) {
		o.Clusters, o.File = []config.Cluster{clusterAt("lab", e.Endpoints()), clusterAt("single", single.Endpoints()), clusterAt("fragmented", fragmented.Endpoints())}, settings
		o.Clusters[2].Backups = config.Backups{Place: backups, Watched: true, Proven: true}
		o.Remedies = SettingsOf(settings, nil).Remedies
		o.Remedies.DryRun, o.Remedies.Policies[0].Mode, o.Remedies.Interval = false, config.Approve, time.Second
		for i := range o.Clusters {
			o.Clusters[i].Operations.Enabled = true
		}
		// A remedy is refused unless metrics of the last two intervals show that no backup is being
		// taken. Those keep their usual interval, which a busy machine does not miss.
		o.Watch.HealthInterval, o.Watch.Digest = time.Second, true
		o.Web.ListenAddresses = []string{address}
		o.Identity = p.identity(t, base, "hush")
		o.Identity.OIDC.ClientID, o.Identity.OIDC.Audience = "operations", "operations"
		o.API = config.API{Admin: true}
		o.Access = config.Access{Reading: config.Bound, Bindings: []config.Binding{
			{Role: config.Operator, Groups: []string{"oidc:sre"}},
			{Role: config.Viewer, Groups: []string{"oidc:dev"}},
			{Role: config.Admin, Groups: []string{"oidc:boss"}},
		}}
	})
	enter := func(group string) {
		t.Helper()
		p.set(group, false)
		if group != "sre" {
			b.click("header form button")
			b.await("body", "You are logged out of etcd-monitor.")
		}
		b.open(base + "/clusters/lab")
		b.logIn()
		b.await("h1", "lab")
	}

	enter("sre")
	if n := b.buttons(); n != 1 {
		t.Errorf("before there is a plan, the page has %d buttons for operations", n)
	}
	b.plan("defragment")
	b.await(changes, "Run this plan")
	plan := b.text(changes)
	for _, says := range []string{"etcd-a frees at least", "etcd-b frees at least", "etcd-c frees at least"} {
		if at := strings.Index(plan, says); at < 0 || at > strings.Index(plan, "Run this plan") {
			t.Errorf("above the button, the plan does not say %q: %s", says, plan)
		}
	}
	b.accessible("a plan")
	b.picture("page-plan")
	b.click("[data-start]")
	b.await(changes, "(done)")
	b.await(changes, "defragment: running")
	b.accessible("an operation in progress")
	b.picture("page-operation")
	b.await(changes, "defragment: done")
	if done := b.text(changes); strings.Count(done, "(done)") != 3 || !strings.Contains(done, "MiB freed") {
		t.Errorf("after the defragmentation: %s", done)
	}

	b.scheme("dark")
	b.size(390, 844)
	b.open(base + "/clusters/lab")
	b.plan("compact")
	b.await(changes, "compact: planned")
	if wide := eval[int](b, "document.documentElement.scrollWidth"); wide > 390 {
		t.Errorf("on a phone the page is %d pixels wide", wide)
	}
	b.accessible("operations on a phone in the dark")
	b.picture("page-operations-phone")

	b.open(base + "/clusters/single")
	b.plan("defragment")
	b.await(changes, "all clients have to wait")
	b.click("[name=outage]")
	b.plan("defragment")
	b.await(changes, "Run this plan")
	b.accessible("an outage to accept")
	b.picture("page-operations-single")

	// The only button belongs to the newest plan, and comes into view with it.
	b.plan("defragment")
	b.awaitTrue(`{
		const plans = document.querySelectorAll('article.operation'), buttons = document.querySelectorAll('[data-start]')
		const box = buttons[0].getBoundingClientRect(), inView = box.top >= 0 && box.bottom <= innerHeight
		plans.length === 3 && buttons.length === 1 && plans[0].contains(buttons[0]) && inView
	}`)
	b.await("[data-start]", "Run this plan: defragment")

	b.scheme("light")
	b.size(1200, 900)
	b.open(base + "/clusters/fragmented")
	b.await("[aria-labelledby=remedies]", "Do it now")
	b.accessible("a remedy to approve")
	b.picture("page-remedy")
	b.click("[data-approve]")
	b.await(changes, "defragment: done")
	if after := b.text(changes); !strings.Contains(after, "id1") {
		t.Errorf("after the approval, the page does not say who gave it: %s", after)
	}

	enter("dev")
	b.await(changes, "defragment: done")
	if n := b.buttons(); n != 0 {
		t.Errorf("a viewer sees %d buttons for operations", n)
	}
	enter("boss")
	audit := eval[string](b, "fetch('/api/v1/audit').then(r => r.text())")
	for _, says := range []string{`"action":"POST /api/v1/operations/{id}/start"`, `"user":"id1"`, `"cluster":"lab"`, `"outcome":"done"`} {
		if !strings.Contains(strings.ReplaceAll(audit, `": "`, `":"`), says) {
			t.Errorf("the audit log has no %s: %s", says, audit)
		}
	}
}
