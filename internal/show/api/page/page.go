// Package page serves the status page: an overview of all clusters, a page for each cluster with its problems
// and next steps, a page for each member, and the runbooks. Templates render everything except the history
// charts. Updates arrive as server-sent events, and a short script inserts them. If scripts are disabled, the
// page reloads itself. The page is needed during etcd incidents, possibly without internet access, so its
// libraries (idiomorph, uPlot) are vendored in this repository.
//
// The page shows partial results before an observation round ends: a refused connection is detected within a
// millisecond, but its effect on the quorum only after two seconds. The page may therefore briefly show less
// than /metrics will.
//
// States and problem descriptions come from check.Health; this package does not assess health.
package page

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"html/template"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// Fleet provides the state of the live clusters. *fleet.Fleet implements it.
type Fleet interface {
	Names() []string
	Latest() []fleet.View
	View(ctx context.Context, name string) (fleet.View, error)
	PartialView(name string) (fleet.View, bool)
	AwaitDisconnect(ctx context.Context, name string)
	History(name string, since time.Time) ([]store.Point, error)
	Periods(name string) ([]cluster.Period, error)
}

// Events provides events. *store.Events implements it.
type Events interface {
	List(store.EventFilter) (events []store.Event, more <-chan struct{})
	Last() uint64
}

// Alerts provides the alerts that Alertmanager has sent to the webhook.
// *alert.Receiver implements it.
type Alerts interface {
	HasReceived() bool
	Firing() []alert.Alert
}

// Alertmanager returns alerts and silences. *alert.Alertmanager implements it.
type Alertmanager interface {
	Alerts() ([]alert.Active, error)
	Silences() ([]alert.Silence, error)
}

// Options are the data sources and settings of the pages.
type Options struct {
	Fleet      Fleet
	Events     Events
	Logger     *slog.Logger
	Version    string
	Dashboards bool // /dashboards/ exists
	Login      bool // users can log in at /login, and log out at /logout

	Alerts       Alerts       // alerts received by the webhook
	Alertmanager Alertmanager // client for Alertmanager's API; nil if none is configured

	Archive    store.Archive                      // history that is no longer in memory; nil for none
	Benchmarks func() []jobs.Run                  // recent benchmark runs, newest first
	Operations func() []ops.Job                   // recent operations, newest first
	Remedies   func(cluster string) remedy.Report // state of the remediation policies
	Findings   func(*fleet.View) []check.Finding  // the cluster's findings, with their steps
	// AwaitTurn waits until charts may be built, from memory or also from the archive. The caller must end the turn.
	AwaitTurn func(ctx context.Context, archived bool) (end func(), err error)
	// Metrics reports whether the user may read the metrics.
	Metrics func(r *http.Request) bool
	// MetricsLink is the path of the metrics, relative to the start page.
	MetricsLink string
	// MayChange reports whether the user may start and cancel benchmarks and operations.
	MayChange func(r *http.Request, cluster string) bool
}

type pages struct {
	Options
	live   *liveViews
	alerts *alertCache
}

//go:embed templates/*.tmpl
var templateFiles embed.FS

// templates are parsed on first use: a server that is only scraped does not need the memory.
var templates = sync.OnceValue(func() *template.Template {
	functions := template.FuncMap{"asset": assetURL, "instruction": instructionIn}
	return template.Must(template.New("").Funcs(functions).ParseFS(templateFiles, "templates/*.tmpl"))
})

// contentSecurityPolicy is the Content-Security-Policy, which lets a page load files only from this server.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// handler serves a request, or returns the error to send.
type handler = func(http.ResponseWriter, *http.Request) error

// Routes registers the pages, their update streams and the static files by calling get for each route. The
// paths are http.ServeMux patterns.
func Routes(o Options, get func(path string, serve handler)) {
	p := &pages{Options: o, live: newLiveViews(o.Fleet), alerts: &alertCache{webhookAlerts: o.Alerts, alertmanager: o.Alertmanager}}
	get("/{$}", p.fleetPage)
	get("/clusters/{cluster}", p.orNotFoundPage("../", p.clusterPage))
	get("/clusters/{cluster}/history", p.history)
	get("/clusters/{cluster}/members/{member}", p.orNotFoundPage("../../../", p.memberPage))
	get("/runbooks/{$}", p.runbooks)
	get("/runbooks/{name}", p.orNotFoundPage("../", p.runbook))
	get("/static/{file}", serveAsset)
	if o.Dashboards {
		get("/dashboards/{$}", p.dashboards)
	}
	// Streams are not compressed.
	get("/live", p.fleetStream)
	get("/clusters/{cluster}/live", p.clusterStream)
	get("/clusters/{cluster}/members/{member}/live", p.memberStream)
}

// frame is the template data for the page layout that surrounds the live-updated content.
type frame struct {
	Status  int    // HTTP status; 0 for success
	Root    string // relative path from this page to the root, which may have a prefix
	Part    string // name of the template for the part that is updated
	Title   string
	Stream  string    // URL of the update stream, relative to Root; "" for a static page
	Seen    time.Time // start time of the oldest observation shown; zero if there is none
	Site    *Options
	Metrics bool
	User    string // the logged-in user; "" if unknown
	Several bool   // there is more than one cluster
	State   cluster.HealthState
	Model   any
	Body    template.HTML // the rendered Part
}

// sendPage sends a whole page.
func (p *pages) sendPage(w http.ResponseWriter, r *http.Request, f frame) error {
	f.Seen = cmp.Or(f.Seen, time.Now())
	f.Site, f.Metrics = &p.Options, p.Metrics(r)
	if caller := httpserver.CallerOf(r.Context()); caller.Known {
		f.User = caller.Name
	}
	f.Several = len(p.Fleet.Names()) > 1

	body, err := render(f.Part, f)
	if err != nil {
		return err
	}
	f.Body = template.HTML(body) // html/template has already escaped the body.
	whole, err := render("frame", f)
	if err != nil {
		return err
	}

	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
	w.Header().Set("Cache-Control", "no-cache")
	if f.Status != 0 {
		w.WriteHeader(f.Status)
		_, _ = w.Write(whole) // This fails only if the client is gone.
		return nil
	}
	return httpserver.Send(w, r, whole)
}

// orNotFoundPage answers a wrong name in the path with a page that leads back. root is the relative path from the
// page to the site's root.
func (p *pages) orNotFoundPage(root string, serve handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		err := serve(w, r)
		if e, ok := errors.AsType[*httpserver.Error](err); ok && e.Status == http.StatusNotFound {
			return p.sendPage(w, r, frame{Status: e.Status, Root: root, Part: "not found", Title: "Not found", Model: e.Message})
		}
		return err
	}
}

// renderPart renders the live-updated content of a page without the surrounding layout.
func renderPart(name, root string, model any) ([]byte, error) {
	return render(name, frame{Root: root, Model: model})
}

// render executes a template. It escapes bidirectional control characters, so that remote input cannot
// reorder the surrounding text.
func render(name string, f frame) ([]byte, error) {
	var b strings.Builder
	err := templates().ExecuteTemplate(&b, name, f)
	return []byte(textfile.Visible(b.String())), err
}

var errNoCluster = &httpserver.Error{Status: http.StatusNotFound, Message: "there is no cluster with this name"}

// fleetPage shows all clusters, or those that match the parameter q. If there is
// only one cluster, it shows the page of that cluster.
func (p *pages) fleetPage(w http.ResponseWriter, r *http.Request) error {
	if only := p.selectOnlyCluster(r); only {
		return p.showCluster(w, r, "", "live")
	}
	query := r.URL.Query().Get("q")
	views := filterViews(p.Fleet.Latest(), query)
	model := p.fleetModel(views, query)
	return p.sendPage(w, r, frame{
		Seen: oldestRoundStart(views), Part: "fleet", Title: model.Summary, State: model.State, Model: model, Stream: "live?" + url.Values{"q": {query}}.Encode(),
	})
}

func (p *pages) fleetModel(views []fleet.View, query string) fleetPage {
	events, _ := p.Events.List(store.EventFilter{})
	return fleetPageOf(views, events, query, time.Now())
}

// view returns the most recent View that is quickly available for the cluster named in the request path.
func (p *pages) view(r *http.Request) (fleet.View, error) {
	name := r.PathValue("cluster")
	if !slices.Contains(p.Fleet.Names(), name) {
		return fleet.View{}, errNoCluster
	}
	return p.live.viewForNewPage(r.Context(), name)
}

// selectOnlyCluster reports whether exactly one cluster is configured. If so, it sets the request's "cluster"
// path value to that cluster.
func (p *pages) selectOnlyCluster(r *http.Request) bool {
	names := p.Fleet.Names()
	if len(names) == 1 {
		r.SetPathValue("cluster", names[0])
	}
	return len(names) == 1
}

func (p *pages) clusterPage(w http.ResponseWriter, r *http.Request) error {
	return p.showCluster(w, r, "../", "clusters/"+url.PathEscape(r.PathValue("cluster"))+"/live")
}

// showCluster sends the page of the cluster named in the request path. root is the relative path from the
// page to the site's root, and stream is the URL of its update stream, without the query.
func (p *pages) showCluster(w http.ResponseWriter, r *http.Request, root, stream string) error {
	span, err := windowOf(r.URL.Query(), time.Now(), p.Archive != nil)
	if err != nil {
		return err
	}
	view, err := p.view(r)
	if err != nil {
		return err
	}

	p.alerts.refreshAndWait(r.Context())
	stored := p.readEventsPromptly(r.Context(), view.Verdict.Cluster, span, eventsToRead)
	model := p.clusterModel(r, &view, span, stored)
	return p.sendPage(w, r, frame{
		Seen: view.Verdict.Start, Root: root, Part: "cluster", Title: model.Name + ": " + model.Summary, State: model.State, Model: model,
		Stream: stream + "?" + span.Query,
	})
}

func (p *pages) clusterModel(r *http.Request, view *fleet.View, span window, stored *storedEvents) clusterPage {
	now, name := time.Now(), view.Verdict.Cluster
	events, _ := p.Events.List(store.EventFilter{Clusters: []string{name}})
	points, _ := p.Fleet.History(name, now.Add(-sparklineSpan)) // none if the cluster has just been removed
	model := clusterPageOf(view, points, events, now)
	model.Findings = findingsPartOf(p.Findings(view), events, now)
	model.Window = span
	listed, hasMore := eventRows(p.eventsWithin(name, span.movedTo(now), stored), now)
	model.Events, model.EventsNote = listed, eventsNote(hasMore, stored)
	model.Availability = availabilityPartOf(p.availability(name, span.movedTo(now), stored), stored.periodsPartial, now)
	model.Alerts = p.alerts.forCluster(name, now)
	model.MayChange = p.MayChange(r, name)
	model.Benchmarks = benchmarkRows(lists.Filter(p.Benchmarks(), func(r jobs.Run) bool { return r.Cluster == name }), now)
	model.Remedies = remediesOf(p.Remedies(name), now)
	model.Operations = operationRows(lists.Filter(p.Operations(), func(j ops.Job) bool { return j.Cluster == name }), now)
	return model
}

func (p *pages) history(w http.ResponseWriter, r *http.Request) error {
	now := time.Now()
	span, err := windowOf(r.URL.Query(), now, p.Archive != nil)
	if err != nil {
		return err
	}

	name := r.PathValue("cluster")
	points, err := p.Fleet.History(name, span.From)
	if err != nil { // The history is in memory, so only the name can be wrong.
		return errNoCluster
	}

	columns, err := p.encodeCharts(r.Context(), name, span, store.CoversSince(points, span.From))
	if err != nil {
		return err
	}

	w.Header().Set("Content-Type", "application/json")
	return httpserver.Send(w, r, columns)
}

// maxChartWait is the time for all of a chart's reads from the storage. It ends before the response's write timeout.
const maxChartWait = 20 * time.Second

// encodeCharts builds the charts in its turn. It reads the points again, so that a request that waits holds none.
func (p *pages) encodeCharts(ctx context.Context, name string, span window, inMemory bool) ([]byte, error) {
	var stored *storedEvents
	if inMemory { // Charts from memory must not wait for a failing storage, nor hold their turn for it.
		stored = p.readEventsPromptly(ctx, name, span, maxChartEvents)
	}

	storageCtx, giveUpStorage := context.WithTimeout(ctx, maxChartWait)
	defer giveUpStorage()
	end, err := p.AwaitTurn(storageCtx, !inMemory && p.Archive != nil)
	if err != nil { // A failing storage holds its turns. Memory still has a part of the charts.
		giveUpStorage()
		end, err = p.AwaitTurn(ctx, false)
	}
	if err != nil {
		return nil, err
	}
	defer end()

	points, _ := p.Fleet.History(name, span.From) // none if the cluster has just been removed
	points, partial := p.withArchived(storageCtx, name, span, points)
	if !inMemory {
		stored = p.readEvents(storageCtx, name, span, maxChartEvents)
	}
	events := p.eventsWithin(name, span, stored)

	view, _ := p.live.newestView(name) // empty if the cluster has just been removed
	charts := chartDataOf(&view, withLatestRound(points, &view), events, span.From, span.To)
	charts.addOutages(p.availability(name, span, stored))
	charts.Partial = partial || stored.failed || stored.periodsPartial
	return json.Marshal(charts)
}

// withArchived adds history that is no longer in memory. If the archive fails, the charts
// show only what is in memory, and partial is set.
func (p *pages) withArchived(ctx context.Context, name string, span window, points []store.Point) (_ []store.Point, partial bool) {
	if p.Archive == nil || store.CoversSince(points, span.From) {
		return points, false
	}

	past, err := store.ReadWithoutGaps(ctx, p.Archive, store.Span{Cluster: name, From: span.From, To: span.To, Most: maxChartPoints}, points)
	if err != nil {
		p.Logger.Warn("cannot read the history from the storage, charts show only what is in memory", "cluster", name, "err", err)
		return points, true
	}
	return append(store.PointsOf(past.Rows), past.Newer(points)...), past.Partial
}

func (p *pages) memberPage(w http.ResponseWriter, r *http.Request) error {
	view, err := p.view(r)
	if err != nil {
		return err
	}
	m := memberOf(&view, r.PathValue("member"))
	if m == nil {
		return &httpserver.Error{Status: http.StatusNotFound, Message: "the cluster has no such member"}
	}
	model := memberPageOf(&view, m, time.Now())
	return p.sendPage(w, r, frame{
		Seen: view.Verdict.Start, Root: "../../../", Part: "member", Title: model.Name + ": " + model.Summary, State: model.State, Model: model,
		Stream: "clusters/" + model.ClusterPath + "/members/" + model.Path + "/live",
	})
}

// memberOf finds a member by its label, or else by its ID, which is its label until it has started.
func memberOf(view *fleet.View, label string) *cluster.Member {
	if m := lists.FirstInPlace(view.Verdict.Members, func(m *cluster.Member) bool { return m.Label == label }); m != nil {
		return m
	}
	if id, err := strconv.ParseUint(label, 16, 64); err == nil {
		return view.Verdict.Member(cluster.ID(id))
	}
	return nil
}

// dashboards lists the Grafana dashboards for download.
func (p *pages) dashboards(w http.ResponseWriter, r *http.Request) error {
	all, err := dashboards.All()
	if err != nil {
		return err
	}
	return p.sendPage(w, r, frame{Root: "../", Part: "dashboards", Title: "Dashboards for Grafana", Model: all})
}
