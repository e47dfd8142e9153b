package page

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// batchDelay returns how long to collect updates before a page is rendered again. The delay grows with the
// number of clusters shown, because their observation rounds finish at different times.
func batchDelay(clusters int) time.Duration {
	return min(50*time.Millisecond+time.Duration(clusters)*10*time.Millisecond, time.Second/2)
}

// feed is what a stream sends.
type feed struct {
	clusters func() []string // returns the names of the clusters that the page would show now
	// render gets a View of each of these clusters that still exists.
	render func([]fleet.View) ([]byte, error)
}

// gonePage replaces the content of an open page whose subject no longer exists.
type gonePage struct{ Name, Summary string }

func (p *pages) fleetStream(w http.ResponseWriter, r *http.Request) error {
	if only := p.selectOnlyCluster(r); only {
		return p.streamCluster(w, r, "")
	}
	query := r.URL.Query().Get("q")
	return p.stream(w, r, feed{
		clusters: func() []string { return p.matchingClusters(query) },
		render:   func(views []fleet.View) ([]byte, error) { return renderPart("fleet", "", p.fleetModel(views, query)) },
	})
}

// matchingClusters returns the names of the clusters that match a search.
func (p *pages) matchingClusters(query string) []string {
	if query == "" {
		return p.Fleet.Names()
	}
	return lists.Map(filterViews(p.Fleet.Latest(), query), func(v fleet.View) string { return v.Verdict.Cluster })
}

func (p *pages) clusterStream(w http.ResponseWriter, r *http.Request) error {
	return p.streamCluster(w, r, "../")
}

// streamCluster streams the updates for a page served by showCluster.
func (p *pages) streamCluster(w http.ResponseWriter, r *http.Request, root string) error {
	span, err := windowOf(r.URL.Query(), time.Now(), p.Archive != nil)
	if err != nil {
		return err
	}
	name := r.PathValue("cluster")
	if !slices.Contains(p.Fleet.Names(), name) {
		return errNoCluster
	}

	ctx, cancel := context.WithCancel(r.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	var stored atomic.Pointer[storedEvents]
	stored.Store(p.readEventsPromptly(ctx, name, span, eventsToRead))
	background.Repeat(ctx, &reading, storageInterval, func() time.Duration {
		stored.Store(p.readEvents(ctx, name, span, eventsToRead))
		return storageInterval
	})

	p.alerts.refreshAndWait(ctx)
	return p.stream(w, r, feedOfCluster(name, func(view *fleet.View) ([]byte, error) {
		p.alerts.refresh()
		return renderPart("cluster", root, p.clusterModel(r, view, span, stored.Load()))
	}))
}

// memberStream continues after the member's removal, so that the page shows a replacement with the same name.
func (p *pages) memberStream(w http.ResponseWriter, r *http.Request) error {
	name, label := r.PathValue("cluster"), r.PathValue("member")
	if !slices.Contains(p.Fleet.Names(), name) {
		return errNoCluster
	}

	return p.stream(w, r, feedOfCluster(name, func(view *fleet.View) ([]byte, error) {
		if m := memberOf(view, label); m != nil {
			return renderPart("member", "../../../", memberPageOf(view, m, time.Now()))
		}
		if len(view.Verdict.List) == 0 {
			return renderPart("gone", "", gonePage{Name: label, Summary: "The members of " + name + " are not known at the moment."})
		}
		return renderPart("gone", "", gonePage{Name: label, Summary: "No longer in the member list of " + name + "."})
	}))
}

// feedOfCluster returns the feed of a page about one cluster.
func feedOfCluster(name string, render func(*fleet.View) ([]byte, error)) feed {
	return feed{
		clusters: func() []string { return []string{name} },
		render: func(views []fleet.View) ([]byte, error) {
			if len(views) == 0 {
				return renderPart("gone", "", gonePage{Name: name, Summary: "This cluster is no longer monitored."})
			}
			return render(&views[0])
		},
	}
}

// stream sends a "part" event whenever the content of the page changes. After each round it also sends a
// "seen" event, so that the page can show the time of its data.
func (p *pages) stream(w http.ResponseWriter, r *http.Request, f feed) error {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would buffer it

	return httpserver.Stream(w, r, func(ctx context.Context, out io.Writer) error {
		var sent []byte
		for views := range p.updates(ctx, f.clusters) {
			html, err := f.render(views)
			if err != nil {
				return err
			}

			if bytes.Equal(html, sent) {
				html = nil
			} else {
				sent = html
			}
			if _, err := out.Write(formatUpdateEvents(html, oldestRoundStart(views))); err != nil {
				return nil // the client has disconnected
			}
		}
		return nil
	})
}

// updates yields the Views of a page's clusters whenever there is a new one. It ends when clusters are added or
// removed, or when a search finds others. The browser then reconnects.
func (p *pages) updates(ctx context.Context, clusters func() []string) iter.Seq[[]fleet.View] {
	return func(yield func([]fleet.View) bool) {
		configured, names := p.Fleet.Names(), clusters()
		defer p.live.subscribe(names)()
		recheck := time.Tick(refreshInterval)

		var shown time.Time
		for {
			views, changed := p.live.views(names)
			reconfigured := !slices.Equal(p.Fleet.Names(), configured)
			if reconfigured {
				yield(p.live.fillFromLatest(names, nil)) // The page of a removed cluster cannot reconnect.
				return
			}

			// There is no time to compare if a search has no matches, or if no round can start.
			newest := newestViewTime(views)
			undated := newest.IsZero() && len(views) == len(names)
			if undated || newest.After(shown) {
				shown = newest
				if !yield(p.live.fillFromLatest(names, views)) {
					return
				}
			}
			if undated {
				changed = nil // The rounds of other pages would each cause an update.
			}

			select {
			case <-ctx.Done():
			case <-changed:
			case <-recheck:
				if !slices.Equal(clusters(), names) {
					return
				}
			}
			if !background.Sleep(ctx, batchDelay(len(names))) {
				return
			}
		}
	}
}

// oldestRoundStart returns the time that a page shows as that of its data. Without any round, it is the present.
func oldestRoundStart(views []fleet.View) time.Time {
	oldest := time.Now()
	for i := range views {
		if start := views[i].Verdict.Start; !start.IsZero() && start.Before(oldest) {
			oldest = start
		}
	}
	return oldest
}

// newestViewTime returns the time of the latest View.
func newestViewTime(views []fleet.View) time.Time {
	var newest time.Time
	for i := range views {
		if at := views[i].Verdict.Start.Add(views[i].SnapshotAge); at.After(newest) {
			newest = at
		}
	}
	return newest
}

// formatUpdateEvents formats the server-sent events for one update: a "part" event unless html is nil, and a "seen"
// event with the time.
func formatUpdateEvents(html []byte, seen time.Time) []byte {
	var b bytes.Buffer
	if html != nil {
		b.WriteString("event: part\n")
		for line := range bytes.Lines(html) {
			if line = bytes.TrimSpace(line); len(line) > 0 {
				fmt.Fprintf(&b, "data: %s\n", line)
			}
		}
		b.WriteByte('\n')
	}
	fmt.Fprintf(&b, "event: seen\ndata: %s\n\n", seen.UTC().Format(time.TimeOnly))
	return b.Bytes()
}
