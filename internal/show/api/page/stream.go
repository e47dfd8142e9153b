package page

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// batchDelay returns how long to collect updates before a page is rendered again. The delay grows with the
// number of clusters shown, because their observation rounds finish at different times.
func batchDelay(clusters int) time.Duration {
	return min(50*time.Millisecond+time.Duration(clusters)*10*time.Millisecond, time.Second/2)
}

func (p *pages) fleetStream(w http.ResponseWriter, r *http.Request) error {
	if only := p.selectOnlyCluster(r); only {
		return p.streamCluster(w, r, "")
	}
	query := r.URL.Query().Get("q")
	var names []string
	for _, v := range filterViews(p.Fleet.Latest(), query) {
		names = append(names, v.Verdict.Cluster)
	}
	return p.stream(w, r, names, func(views []fleet.View) ([]byte, error) {
		return renderPart("fleet", "", p.fleetModel(views, query))
	})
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
	return p.streamOne(w, r, func(view *fleet.View) ([]byte, error) {
		return renderPart("cluster", root, p.clusterModel(r, view, span))
	})
}

func (p *pages) memberStream(w http.ResponseWriter, r *http.Request) error {
	label := r.PathValue("member")
	return p.streamOne(w, r, func(view *fleet.View) ([]byte, error) {
		m := memberOf(view, label)
		if m == nil {
			return nil, nil // the member is gone, so send no update
		}
		return renderPart("member", "../../../", memberPageOf(view, m, time.Now()))
	})
}

func (p *pages) streamOne(w http.ResponseWriter, r *http.Request, render func(*fleet.View) ([]byte, error)) error {
	name := r.PathValue("cluster")
	if !slices.Contains(p.Fleet.Names(), name) {
		return errNoCluster
	}
	return p.stream(w, r, []string{name}, func(views []fleet.View) ([]byte, error) { return render(&views[0]) })
}

// stream sends a "part" event whenever the output of render changes. After each round it also sends a "seen"
// event with the time, so that the page can show the age of its data. The stream ends when clusters are added
// or removed, and the browser then reconnects.
func (p *pages) stream(w http.ResponseWriter, r *http.Request, names []string, render func([]fleet.View) ([]byte, error)) error {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would buffer it

	return httpserver.Stream(w, r, func(ctx context.Context, out io.Writer) error {
		defer p.live.subscribe(names)()
		ctx, cancel := context.WithCancel(ctx)
		var refreshing sync.WaitGroup
		defer refreshing.Wait()
		defer cancel()
		if p.Alertmanager != nil {
			background.Repeat(ctx, &refreshing, 0, func() time.Duration { return p.alerts.refresh(ctx) })
		}

		var sent []byte
		var seen time.Time
		for configured := p.Fleet.Names(); slices.Equal(p.Fleet.Names(), configured); {
			views, changed := p.live.views(names)
			if newest := newestViewTime(views); newest.After(seen) {
				seen = newest
				if len(views) < len(names) {
					views = p.live.fillFromLatest(names, views)
				}
				html, err := render(views)
				if err != nil {
					return err
				}

				if bytes.Equal(html, sent) {
					html = nil
				} else if html != nil {
					sent = html
				}
				if _, err := out.Write(formatUpdateEvents(html, time.Now())); err != nil {
					return nil // the client has disconnected
				}
			}

			select {
			case <-ctx.Done():
				return nil
			case <-changed:
			}
			if !background.Sleep(ctx, batchDelay(len(names))) {
				return nil
			}
		}
		return nil
	})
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
func formatUpdateEvents(html []byte, now time.Time) []byte {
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
	fmt.Fprintf(&b, "event: seen\ndata: %s\n\n", now.UTC().Format(time.TimeOnly))
	return b.Bytes()
}
