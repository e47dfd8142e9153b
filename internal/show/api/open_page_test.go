package api

import (
	"context"
	"html"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// changingFleet is a fleet whose clusters can be replaced while pages are open. Its rounds take a second.
type changingFleet struct {
	stub

	current atomic.Pointer[stub]
}

func (f *changingFleet) Names() []string { return f.current.Load().Names() }

func (f *changingFleet) Latest() []fleet.View {
	views := slices.Clone(f.current.Load().views)
	for i := range views {
		if !views[i].Verdict.Start.IsZero() {
			views[i].Verdict.Start = time.Now().Add(-time.Second)
		}
	}
	return views
}

func (f *changingFleet) View(ctx context.Context, name string) (fleet.View, error) {
	return (&stub{views: f.Latest()}).View(ctx, name)
}

// withMembers returns a healthy cluster whose members have the IDs 1, 2 and so on.
func withMembers(name string, members ...string) fleet.View {
	v := seen(name)
	v.Health.Members = map[string]cluster.HealthState{}
	for i, label := range members {
		id := cluster.ID(i + 1)
		v.Verdict.Members = append(v.Verdict.Members, cluster.Member{ID: id, Label: label, Started: true, Listed: true, Up: cluster.Known(true)})
		v.Verdict.List = append(v.Verdict.List, cluster.ListedMember{ID: id, Name: label})
		v.Health.Members[label] = cluster.Healthy
	}
	return v
}

// openPage follows the updates of a page, as its script does.
type openPage struct {
	mu      sync.Mutex // guards content
	content string
}

func (*openPage) Header() http.Header              { return http.Header{} }
func (*openPage) WriteHeader(int)                  {}
func (*openPage) Flush()                           {}
func (*openPage) SetWriteDeadline(time.Time) error { return nil }

func (p *openPage) Write(update []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if part := textBetween(string(update), "event: part\n", "\n\n"); part != "" {
		p.content = withSingleSpaces(strings.ReplaceAll(part, "data: ", ""))
	}
	return len(update), nil
}

func (p *openPage) shown() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.content
}

func (p *openPage) follow(ctx context.Context, h http.Handler, stream string) {
	for ctx.Err() == nil {
		h.ServeHTTP(p, httptest.NewRequestWithContext(ctx, http.MethodGet, stream, nil))
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func textBetween(text, start, end string) string {
	_, text, _ = strings.Cut(text, start)
	text, _, _ = strings.Cut(text, end)
	return text
}

func withSingleSpaces(text string) string { return strings.Join(strings.Fields(text), " ") }

// silencing is an Alertmanager with one alert of prod, which a silence for all clusters mutes.
type silencing struct{ delay time.Duration }

func (s silencing) Alerts() ([]alert.Active, error) {
	time.Sleep(s.delay)
	a := alert.Alert{Cluster: "prod", StartsAt: time.Now().Add(-250 * time.Hour), Labels: map[string]string{"alertname": "Invented"}}
	return []alert.Active{{Alert: a, SilencedBy: []string{"everywhere"}}}, nil
}

func (silencing) Silences() ([]alert.Silence, error) {
	list := []alert.Silence{
		{ID: "everywhere", Matchers: []alert.Matcher{{Name: "alertname", Value: "Inv.*", IsRegex: true}}},
		{ID: "minor", Matchers: []alert.Matcher{{Name: "cluster", Value: "prod"}, {Name: "severity", Value: "critical", IsEqual: new(false)}}},
	}
	for i := range list {
		list[i].Status.State = "active"
	}
	return list, nil
}

func TestOpenPageEqualsPageLoadedAnew(t *testing.T) {
	t.Parallel()
	labelled, silent := withMembers("prod", "a", "b"), withMembers("prod", "a", "b")
	labelled.Labels = map[string]string{"env": "eu"}
	silent.Verdict.Members[1].Up, silent.Health.Members["b"] = cluster.Known(false), cluster.Unhealthy
	steps := []struct {
		name  string
		views []fleet.View
	}{
		{name: "at first", views: []fleet.View{withMembers("prod", "a", "2"), seen("lab")}},
		{name: "member started", views: []fleet.View{withMembers("prod", "a", "b"), seen("lab")}},
		{name: "label added", views: []fleet.View{labelled, seen("lab")}},
		{name: "member removed", views: []fleet.View{withMembers("prod", "a"), seen("lab")}},
		{name: "member replaced", views: []fleet.View{withMembers("prod", "a", "c", "b"), seen("lab")}},
		{name: "member silent", views: []fleet.View{silent, seen("lab")}},
		{name: "rounds stuck", views: []fleet.View{named("prod"), named("lab")}},
		{name: "cluster added", views: []fleet.View{labelled, seen("lab"), seen("new")}},
		{name: "cluster removed", views: []fleet.View{seen("lab")}},
		{name: "no cluster"},
		{name: "cluster back", views: []fleet.View{labelled}},
	}

	for path, stream := range map[string]string{
		"/": "/live", "/?q=new": "/live?q=new", "/?q=env=eu": "/live?q=env=eu", "/clusters/prod": "/clusters/prod/live",
		"/clusters/prod/members/b": "/clusters/prod/members/b/live", "/clusters/prod/members/2": "/clusters/prod/members/2/live",
	} {
		t.Run(path, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, open := &changingFleet{}, &openPage{}
				f.current.Store(&stub{views: steps[0].views})
				o := options(t, f)
				o.Alertmanager = silencing{}
				h := forEverybody(newAPI(o)) // Its requests share no cache.
				go open.follow(t.Context(), h, stream)

				for _, step := range steps {
					f.current.Store(&stub{views: step.views})
					time.Sleep(10 * time.Second)

					code, page, _ := get(h, path)
					_, anew, _ := strings.Cut(textBetween(page, "<main", "</main>"), ">")
					shown := open.shown()
					if code == http.StatusOK && shown != withSingleSpaces(anew) {
						t.Errorf("%s: the open page shows\n%s\nand a new one\n%s", step.name, shown, withSingleSpaces(anew))
					}
					if code != http.StatusOK && !strings.Contains(shown, `data-state="unknown"`) {
						t.Errorf("%s: a new page has status %d, but the open one shows\n%s", step.name, code, shown)
					}
				}
			})
		})
	}
}

func TestPageWithoutScriptsShowsAlertsAndSilences(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for delay, texts := range map[time.Duration][]string{
			time.Millisecond: {"Invented", `severity!="critical"`, `alertname=~"Inv.*"`},
			time.Minute:      {"Alertmanager has not responded yet"},
		} {
			o := options(t, &stub{views: []fleet.View{seen("prod")}})
			o.Alertmanager = silencing{delay: delay}
			_, page, _ := get(forEverybody(newAPI(o)), "/clusters/prod")
			for _, want := range texts {
				if !strings.Contains(html.UnescapeString(page), want) {
					t.Errorf("Alertmanager takes %v: the page lacks %s", delay, want)
				}
			}
			time.Sleep(delay)
		}
	})
}
