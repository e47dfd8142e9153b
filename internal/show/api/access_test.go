package api

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// closedAccess has the permissions of the callers if reading requires a binding.
func closedAccess() config.Access {
	bind := func(role config.Role, user string, clusters ...string) config.Binding {
		return config.Binding{Role: role, Users: []string{"token:" + user}, Clusters: clusters}
	}
	return config.Access{Reading: config.Bound, Bindings: []config.Binding{
		bind(config.Viewer, "viewer"), bind(config.Viewer, "lab-viewer", "lab"), bind(config.Operator, "operator"),
		bind(config.Operator, "lab-operator", "lab"), bind(config.Admin, "admin"), bind(config.Admin, "lab-admin", "lab"),
	}}
}

// expected has the response for each kind of caller, in this order: anonymous from another
// host, anonymous from this host, then the named callers. + means allowed, 1 means 401, 3
// means 403, 4 means 404.
//
//	anonymous, from here, stranger, lab-viewer, viewer, lab-operator, operator, lab-admin, admin
const (
	free     = "+++++++++"
	readAll  = "1133+3+3+"
	readLab  = "113++++++"
	readProd = "1134+4+4+"
	loadLab  = "11333++++"
	loadProd = "113334+4+"
	audit    = "1133333++"
	reload   = "3+333333+"
	webhook  = "3+3333+3+"
)

// matrix has every route, with the responses for the cluster lab, and for the hidden
// cluster, which only some callers may see.
var matrix = map[string][2]string{
	"GET /health": {free, free}, "GET /-/healthy": {free, free}, "GET /-/ready": {free, free},
	"GET /login": {free, free}, "GET /login/callback": {free, free}, "POST /logout": {free, free},
	"GET /metrics": {readAll, readAll}, "GET /probe": {readAll, readAll}, "GET /sd": {readAll, readAll}, "GET /proxy": {readAll, readAll},
	"GET /api/v1/config": {readAll, readAll},
	// These show only the clusters that the caller may see.
	"GET /{$}": {readLab, readLab}, "GET /live": {readLab, readLab}, "GET /static/{file}": {readLab, readLab},
	"GET /runbooks/{$}": {readLab, readLab}, "GET /runbooks/{name}": {readLab, readLab}, "GET /dashboards/{$}": {readLab, readLab}, "GET /dashboards/{file}": {readLab, readLab},
	"GET /api/v1/clusters": {readLab, readLab}, "GET /api/v1/silences": {readLab, readLab}, "GET /api/v1/performance/benchmark": {readLab, readLab},
	"GET /api/v1/version": {readLab, readLab}, "GET /api/v1/openapi.yaml": {readLab, readLab},
	// These are about one cluster.
	"GET /clusters/{cluster}": {readLab, readProd}, "GET /clusters/{cluster}/history": {readLab, readProd}, "GET /clusters/{cluster}/live": {readLab, readProd},
	"GET /clusters/{cluster}/members/{member}": {readLab, readProd}, "GET /clusters/{cluster}/members/{member}/live": {readLab, readProd},
	"GET /api/v1/cluster/status": {readLab, readProd}, "GET /api/v1/cluster/members": {readLab, readProd},
	"GET /api/v1/cluster/members/{id}": {readLab, readProd}, "GET /api/v1/cluster/leader": {readLab, readProd},
	"GET /api/v1/metrics/current": {readLab, readProd}, "GET /api/v1/metrics/latency": {readLab, readProd}, "GET /api/v1/metrics/history": {readLab, readProd},
	"GET /api/v1/availability": {readLab, readProd},
	"GET /api/v1/backups":      {readLab, readProd}, "GET /api/v1/remedies": {readLab, readProd}, "POST /api/v1/remedies/{policy}": {loadLab, loadProd},
	"GET /api/v1/thresholds": {readLab, readProd}, "GET /api/v1/alerts": {readLab, readProd}, "GET /api/v1/alerts/history": {readLab, readProd},
	"GET /api/v1/events": {readLab, readProd}, "GET /api/v1/events/stream": {readLab, readProd},
	"GET /api/v1/clusters/{cluster}": {readLab, readProd}, "GET /api/v1/performance/benchmark/{id}": {readLab, readProd},
	"POST /api/v1/performance/benchmark": {loadLab, loadProd}, "DELETE /api/v1/performance/benchmark/{id}": {loadLab, loadProd},
	"GET /api/v1/operations": {readLab, readLab}, "GET /api/v1/operations/{id}": {readLab, readProd},
	"POST /api/v1/operations": {loadLab, loadProd}, "POST /api/v1/operations/{id}/start": {loadLab, loadProd}, "DELETE /api/v1/operations/{id}": {loadLab, loadProd},
	"GET /api/v1/audit": {audit, audit}, "POST /-/reload": {reload, reload}, "POST " + WebhookPath: {webhook, webhook},
}

// bothRuns has a running benchmark on each cluster.
type bothRuns struct{}

func (bothRuns) Defaults() benchmark.Config { return benchmark.Default() }
func (bothRuns) Start(cluster, by string, _ benchmark.Config) (jobs.Run, error) {
	return jobs.Run{ID: cluster, Cluster: cluster, State: "running", By: by}, nil
}

func (bothRuns) Runs() []jobs.Run {
	return []jobs.Run{{ID: "lab", Cluster: "lab", State: "running"}, {ID: "hidden", Cluster: "hidden", State: "running"}}
}
func (bothRuns) Cancel(string) bool           { return true }
func (bothRuns) Ended(string) <-chan struct{} { return nil }

// changing is a running operation on a cluster.
func changing(name string) ops.Job {
	return ops.Job{ID: name, Cluster: name, State: ops.Running, Plan: ops.Plan{
		Cluster: name, Steps: []ops.Step{}, LeftOut: []ops.LeftOut{}, Refusals: []string{}, Advice: []string{},
		KeyUsage: ops.KeyUsage{
			Prefixes:  []ops.Prefix{{Prefix: "/secrets/of-" + name}},
			KeyGroups: []ops.UsageGroup{{Name: "/groups/of-" + name}},
			Omitted:   &ops.KeyAmount{},
		},
	}}
}

// bothChanged has a running operation on each cluster.
type bothChanged struct{}

func (bothChanged) Plan(_ context.Context, c config.Cluster, by string, o ops.Operation) (ops.Job, error) {
	job := changing(c.Name)
	job.State, job.By, job.Plan.Operation = ops.Planned, by, o.Name()
	return job, nil
}

func (bothChanged) StartThen(c config.Cluster, id, by string, _ func(error)) (ops.Job, error) {
	job := changing(c.Name)
	job.ID, job.By = id, by
	return job, nil
}

func (bothChanged) List() []ops.Job {
	return []ops.Job{changing("lab"), changing("hidden")}
}

func (bothChanged) Cancel(string) bool { return true }

// bothSilenced is an Alertmanager with an alert and a silence for each cluster.
type bothSilenced struct{}

func (bothSilenced) Alerts() (list []alert.Active, _ error) {
	for _, name := range []string{"lab", "hidden"} {
		list = append(list, alert.Active{Cluster: name, Labels: map[string]string{"cluster": name}, Annotations: map[string]string{}, Firing: true, State: "active"})
	}
	return list, nil
}

func (bothSilenced) Silences() ([]alert.Silence, error) {
	var hidden alert.Silence
	hidden.Status.State, hidden.Comment = "active", "about hidden"
	return []alert.Silence{hidden}, nil
}

// closed serves two clusters, lab and hidden, with the permissions in closedAccess.
func closed(t *testing.T, alter ...func(*Options)) (http.Handler, *Options) {
	t.Helper()
	events := store.NewEvents(0, time.Now(), nil)
	events.Add(store.Event{Type: store.MemberDown, Severity: store.Info, Cluster: "lab"}, store.Event{Type: store.MemberDown, Severity: store.Info, Cluster: "hidden"},
		store.Event{Type: store.ConfigReloaded, Severity: store.Info, Message: "with hidden"})
	login := httpserver.NewAuthenticator(config.Identity{ExternalURL: &url.URL{Scheme: "https"}, OIDC: config.OIDC{IssuerURL: "http://127.0.0.1:1", ClientID: "x", Login: true}}, "", slog.New(slog.DiscardHandler)).Login()
	var used *Options
	h := serve(t, &stub{views: []fleet.View{seen("hidden"), seen("lab")}}, append([]func(*Options){func(o *Options) {
		o.Access, o.Events, o.Benchmarks, o.Alertmanager, o.Login = closedAccess, events, bothRuns{}, bothSilenced{}, login
		o.Operations = bothChanged{}
		o.Settings.Admin, o.Settings.MaxBenchmarkOps, o.Dashboards = true, 1e6, true
		used = o
	}}, alter...)...)
	return h, used
}

// TestRoutePermissions tests every route with every kind of caller, for a visible and a hidden
// cluster. No response may mention a hidden cluster.
func TestRoutePermissions(t *testing.T) {
	t.Parallel()
	h, o := closed(t)
	tested := map[string]bool{}
	for _, rt := range newAPI(*o).routes() {
		plain := strings.Replace(rt.pattern, apiRoot+"/clusters/{cluster}/", apiRoot+"/", 1)
		want, ok := matrix[plain]
		if !ok {
			t.Errorf("%s is missing in the matrix", rt.pattern)
			continue
		}
		tested[plain] = true
		for i, name := range []string{"lab", "hidden"} {
			if rt.perCluster && !strings.Contains(rt.pattern, "{") {
				w := askBy(h, "lab-viewer", http.MethodHead, strings.TrimPrefix(rt.pattern, "GET "), there, "")
				if strings.Contains(w.Body.String(), "hidden") {
					t.Errorf("%s about all clusters reveals the hidden one: %s", rt.pattern, w.Body)
				}
			}
			got := ""
			for _, caller := range append([]string{"", "here"}, callers...) {
				w := visit(h, &rt, caller, name)
				got += verdictOf(w)
				if strings.HasPrefix(caller, "lab-") && (strings.Contains(w.Body.String(), "hidden") || strings.Contains(w.Body.String(), `"count":2}`)) {
					t.Errorf("%s reveals the hidden cluster to %s: %s", rt.pattern, caller, w.Body)
				}
			}
			if got != want[i] {
				t.Errorf("%s about %s: %s, want %s", rt.pattern, name, got, want[i])
			}
		}
	}
	for pattern := range matrix {
		if !tested[pattern] {
			t.Errorf("%s is in the matrix, but there is no such route", pattern)
		}
	}
}

// visit sends a request to a route, for a cluster.
func visit(h http.Handler, rt *route, caller, name string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(rt.pattern, " ")
	one := rt.perCluster && !strings.Contains(path, "{cluster}")
	run := strings.Contains(path, "benchmark/{id}")
	path = strings.Replace(path, "operations/{id}", "operations/"+name, 1)
	path = strings.NewReplacer("{$}", "", "{cluster}", name, "{file}", "fleet.json", "{member}", "m", "{name}", "EtcdMemberDown").Replace(path)
	if path = strings.Replace(path, "{id}", "1", 1); run {
		path = strings.TrimSuffix(path, "1") + name
	}
	switch {
	case one:
		path += "?cluster=" + name
	case path == "/probe":
		path += "?target=" + name
	case path == "/proxy":
		path += "?member=2&cluster=" + name
	}
	if strings.Contains(path, "/stream") {
		method = http.MethodHead // the stream does not end
	}
	from := there
	if caller == "here" {
		caller, from = "", here
	}
	return askBy(h, caller, method, path, from, `{"cluster":"`+name+`"}`)
}

// verdictOf returns a response in the notation of the matrix.
func verdictOf(w *httptest.ResponseRecorder) string {
	body := w.Body.String()
	switch {
	case w.Code == http.StatusUnauthorized, w.Code == http.StatusFound && strings.HasPrefix(w.Header().Get("Location"), "/login?to="):
		return "1"
	case w.Code == http.StatusForbidden:
		return "3"
	case w.Code == http.StatusNotFound && (strings.Contains(body, "no cluster with this name") || strings.Contains(body, "no such run") || strings.Contains(body, "no such operation") || body == ""):
		return "4"
	}
	return "+"
}

// A hidden cluster gets the same responses as one that does not exist.
func TestHiddenClusterLooksNonexistent(t *testing.T) {
	t.Parallel()
	h, _ := closed(t)
	answer := func(name string) string {
		w := askBy(h, "lab-viewer", http.MethodGet, "/api/v1/clusters/"+name+"/cluster/status", there, "")
		text, _, _ := strings.Cut(w.Body.String(), `"request_id"`)
		return w.Result().Status + text
	}
	if hidden, none := answer("hidden"), answer("none"); hidden != none {
		t.Errorf("%s\n%s", hidden, none)
	}
	// If the default cluster is hidden from a caller, another one is its default.
	if got := answerAs(t, h, "lab-viewer", "/api/v1/cluster/status"); !strings.Contains(got, `"cluster":"lab"`) {
		t.Errorf("the default cluster: %s", got)
	}
}

func answerAs(t *testing.T, h http.Handler, caller, path string) string {
	t.Helper()
	w := askBy(h, caller, http.MethodGet, path, there, "")
	if w.Code != http.StatusOK {
		t.Errorf("%s for %s: %d %s", path, caller, w.Code, w.Body)
	}
	return w.Body.String()
}

// TestReadAccessFollowsConfiguredMode tests who may read without a binding.
func TestReadAccessFollowsConfiguredMode(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reading              string
		anonymous, strangers int
	}{{config.Everybody, 200, 200}, {config.Authenticated, 401, 200}, {config.Bound, 401, 403}, {"", 401, 403}} {
		h, _ := closed(t, func(o *Options) {
			o.Access = func() config.Access {
				access := closedAccess()
				access.Reading = c.reading
				return access
			}
		})
		for _, path := range []string{"/metrics", "/sd", "/api/v1/clusters"} {
			if w := ask(h, http.MethodGet, path, here, ""); w.Code != c.anonymous {
				t.Errorf("%q: %s without credentials: %d", c.reading, path, w.Code)
			}
			if w := askBy(h, "stranger", http.MethodGet, path, there, ""); w.Code != c.strangers {
				t.Errorf("%q: %s for a stranger: %d", c.reading, path, w.Code)
			}
		}
	}
}

// TestMutationsRequireAdminAPIAndOperatorRole tests that changes require four conditions.
func TestMutationsRequireAdminAPIAndOperatorRole(t *testing.T) {
	t.Parallel()
	const path = "/api/v1/performance/benchmark"
	for _, c := range []struct {
		name, caller, says string
		alter              func(*Options)
		code               int
	}{
		{"all conditions are met", "operator", `"running"`, func(*Options) {}, 202},
		{"no --web.enable-admin-api", "operator", "writes_disabled", func(o *Options) { o.Settings.Admin = false }, 403},
		{"no credentials", "", "unauthenticated", func(*Options) {}, 401},
		{"no binding", "viewer", "operator role", func(*Options) {}, 403},
		{"no login for operations", "operator", "no_operations", func(o *Options) { o.Fleet = noOperations{o.Fleet} }, 403},
	} {
		h, _ := closed(t, c.alter)
		if w := askBy(h, c.caller, http.MethodPost, path, here, `{"cluster":"lab"}`); w.Code != c.code || !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%s: %d %s, want %d %s", c.name, w.Code, w.Body, c.code, c.says)
		}
	}
}

type noOperations struct{ Fleet }

func (f noOperations) Configs() []config.Cluster {
	list := slices.Clone(f.Fleet.Configs())
	for i := range list {
		list[i].Operations = config.Operations{}
	}
	return list
}

// TestOnlyOperatorsSeeKeyPrefixes tests that only users who may change a cluster see names of keys.
func TestOnlyOperatorsSeeKeyPrefixes(t *testing.T) {
	t.Parallel()
	h, _ := closed(t)
	for caller, want := range map[string]int{"viewer": 0, "lab-viewer": 0, "lab-operator": 1, "operator": 2} {
		for _, name := range []string{"/secrets/", "/groups/"} {
			if got := strings.Count(answerAs(t, h, caller, "/api/v1/operations"), name); got != want {
				t.Errorf("%s sees %s of %d clusters, want %d", caller, name, got, want)
			}
			if got := strings.Count(answerAs(t, h, caller, "/api/v1/operations/lab"), name); got != min(want, 1) {
				t.Errorf("%s sees %s of lab %d times", caller, name, got)
			}
		}
	}
}

// TestPageLinksToMetricsOnlyIfPermitted tests that only users who may read /metrics get a link to it.
func TestPageLinksToMetricsOnlyIfPermitted(t *testing.T) {
	t.Parallel()
	h, _ := closed(t)
	for caller, want := range map[string]bool{"lab-viewer": false, "viewer": true} {
		if got := strings.Contains(answerAs(t, h, caller, "/runbooks/"), `href="../metrics"`); got != want {
			t.Errorf("%s has the link: %v", caller, got)
		}
	}
}

// TestAuthenticatedLocalCallerStillNeedsRole tests that a user without the role gets no permission from the
// address of this host.
func TestAuthenticatedLocalCallerStillNeedsRole(t *testing.T) {
	t.Parallel()
	h, _ := closed(t)
	for path, want := range map[string]string{"/-/reload": "+333333+", WebhookPath: "+3333+3+"} {
		got := ""
		for _, caller := range append([]string{""}, callers...) {
			got += verdictOf(askBy(h, caller, http.MethodPost, path, here, "{}"))
		}
		if got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

// TestWebhookTokenWorksWithoutRoleBinding tests that the token of the webhook is sufficient if there are bindings.
func TestWebhookTokenWorksWithoutRoleBinding(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("opensesame"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, o := closed(t)
	server, err := httpserver.New(httpserver.Options{
		ListenAddresses: []string{"127.0.0.1:0"}, Authenticator: badges(t), Tokens: []httpserver.Token{{Name: "alertmanager", File: file, Path: WebhookPath}},
	}, New(*o), o.Logger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	for caller, want := range map[string]int{"opensesame": 202, "operator": 202, "viewer": 401, "": 401} {
		if w := askBy(server, caller, http.MethodPost, WebhookPath, here, `{"version":"4","alerts":[]}`); w.Code != want {
			t.Errorf("%q: %d %s, want %d", caller, w.Code, w.Body, want)
		}
	}
}

// TestAuditLogRecordsChangesAndRejections tests that changes and all rejected attempts are recorded.
func TestAuditLogRecordsChangesAndRejections(t *testing.T) {
	t.Parallel()
	h, _ := closed(t)
	const path = "/api/v1/performance/benchmark"
	askBy(h, "operator", http.MethodPost, path, there, `{"cluster":"hidden"}`)
	askBy(h, "lab-operator", http.MethodPost, path, there, `{"cluster":"lab"}`)
	askBy(h, "viewer", http.MethodDelete, path+"/lab", there, "")
	ask(h, http.MethodPost, "/-/reload", there, "")
	send(h, http.MethodPost, path, "Origin", "https://evil.example")
	all := answerAs(t, h, "admin", "/api/v1/audit")
	for _, want := range []string{
		`"user":"operator","auth":"token","action":"POST /api/v1/performance/benchmark","cluster":"hidden","from":"192.0.2.1","outcome":"done","status":202`,
		`"user":"viewer","auth":"token","action":"DELETE /api/v1/performance/benchmark/{id}","cluster":"","from":"192.0.2.1","outcome":"refused","status":403,"reason":"changing a cluster requires the operator role`,
		`"user":"","auth":"","action":"POST /-/reload"`, `cross-origin requests are not allowed from this page`, `"count":5`,
	} {
		if !strings.Contains(all, want) {
			t.Errorf("the audit log lacks %s\n%s", want, all)
		}
	}
	if got := answerAs(t, h, "lab-admin", "/api/v1/audit"); !strings.Contains(got, `"count":1}`) || !strings.Contains(got, `"user":"lab-operator"`) {
		t.Errorf("the admin of lab sees %s", got)
	}
}

// changed is an archive of changes.
type changed struct {
	recorded
	list []store.Change
}

func (a changed) Records(_ context.Context, f store.RecordFilter) ([]store.Record, error) {
	var records []store.Record
	for _, c := range a.list {
		if f.Kind != store.ChangeKind || !c.Time.Before(f.Before) {
			continue
		}
		r, err := store.NewRecord(f.Kind, c.Action, c.Time, c.Cluster, c.User, c)
		if err != nil {
			return nil, err
		}
		records = append(records, r)
	}
	return records, nil
}

// TestAuditLogMergesMemoryAndArchive tests that older changes are listed even if memory still has a
// rejected request from before, and that those in both places are listed once.
func TestAuditLogMergesMemoryAndArchive(t *testing.T) {
	t.Parallel()
	at := func(ago time.Duration, user, action string) store.Change {
		return store.Change{Time: time.Now().Add(-ago), User: user, Way: "token", Cluster: "lab", Action: action, Outcome: store.Done, Status: 202}
	}
	both, stored := at(time.Second, "ann", "both"), at(time.Minute, "ann", "stored")
	h, o := closed(t, func(o *Options) { o.Archive = changed{list: []store.Change{both, stored}} })
	o.Auditor.changes.Add(store.Change{Time: time.Now().Add(-time.Hour), Action: "rejected", Outcome: store.Refused, Status: 403})
	o.Auditor.changes.Add(both)
	if got := answerAs(t, h, "lab-admin", "/api/v1/audit"); !strings.Contains(got, `"count":2`) || !strings.Contains(got, "stored") {
		t.Errorf("the admin of lab sees %s", got)
	}
	got := answerAs(t, h, "admin", "/api/v1/audit")
	if first, second, third := strings.Index(got, "both"), strings.Index(got, "stored"), strings.Index(got, "rejected"); !strings.Contains(got, `"count":3`) || first > second || second > third {
		t.Errorf("the admin sees %s", got)
	}
}

// A stream ends when its client loses the permission.
func TestStreamEndsWhenPermissionIsRevoked(t *testing.T) {
	t.Parallel()
	access := closedAccess()
	a := newAPI(options(t, &stub{}))
	a.Access = func() config.Access { return access }
	still := a.stillAuthorized(newRights(access, httpserver.Caller{Name: "viewer", Method: httpserver.ByToken, Known: true}))
	if !still() {
		t.Error("the stream ended without a change")
	}
	if access.Bindings = access.Bindings[1:]; still() {
		t.Error("the stream continues without the binding")
	}
}

// With an empty configuration, no user has the role viewer.
func TestEmptyAccessConfigGrantsNothing(t *testing.T) {
	t.Parallel()
	if may := newRights(config.Access{}, httpserver.Caller{Name: "x", Known: true}); may.canReadAll || may.hasRoleOnAll(config.Viewer) || may.hasRoleOnAny(config.Viewer) {
		t.Errorf("%+v", may)
	}
	if _, _, err := config.Load(filepath.Join(t.TempDir(), "none"), config.Overrides{}); err == nil {
		t.Error("there is a configuration without a file")
	}
}
