package page

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// alertCache caches the alerts and silences of Alertmanager. It fetches them in the background, so that a
// failing Alertmanager does not hold up the pages.
type alertCache struct {
	webhookAlerts Alerts
	alertmanager  Alertmanager // nil for none

	mu        sync.Mutex    // guards what follows
	fetching  chan struct{} // closed when the running fetch ends; nil if there is none
	fetchedAt time.Time
	active    []alert.Active
	silences  []alert.Silence
	err       error
}

const (
	alertsInterval = 5 * time.Second
	// maxAlertsAge is how long a page keeps showing a cached response from Alertmanager.
	maxAlertsAge = 30 * time.Second
	// maxAlertsWait is how long a new page waits for Alertmanager.
	maxAlertsWait = 500 * time.Millisecond
)

// refresh starts a fetch if one is due. It returns a channel that is closed when the running fetch ends, or
// nil if none is running.
func (a *alertCache) refresh() <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.alertmanager != nil && a.fetching == nil && time.Since(a.fetchedAt) >= alertsInterval {
		a.fetching = make(chan struct{})
		go a.fetch() // It outlasts the request, so that a reload finds the result. The client's timeout ends it.
	}
	return a.fetching
}

// refreshAndWait is like refresh, but waits briefly for the result.
func (a *alertCache) refreshAndWait(ctx context.Context) {
	fetched := a.refresh()
	if fetched == nil {
		return
	}
	select {
	case <-fetched:
	case <-ctx.Done():
	case <-time.After(maxAlertsWait):
	}
}

func (a *alertCache) fetch() {
	active, err := a.alertmanager.Alerts()
	var silences []alert.Silence
	if err == nil {
		silences, err = a.alertmanager.Silences()
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.fetchedAt, a.active, a.silences, a.err = time.Now(), active, silences, err
	close(a.fetching)
	a.fetching = nil
}

// alertsPart is the section of a cluster's page that lists its alerts and silences.
type alertsPart struct {
	Firing   []alertRow
	Silences []string
	Problem  string // why there is no response from Alertmanager
}

// alertRow is a firing alert.
type alertRow struct {
	Name, Severity, Summary, Since, Runbook string
	Silenced                                bool
}

// forCluster returns the alerts and silences of one cluster from Alertmanager's API. Without a recent API
// response, it falls back to the alerts received by the webhook, which may already be resolved; see
// alert.Receiver.Firing.
func (a *alertCache) forCluster(cluster string, now time.Time) alertsPart {
	a.mu.Lock()
	at, active, silences, err := a.fetchedAt, a.active, a.silences, a.err
	a.mu.Unlock()

	switch {
	case a.alertmanager == nil:
		return alertsPart{Firing: a.notified(cluster, now)}
	case now.Sub(at) > maxAlertsAge:
		return alertsPart{Firing: a.notified(cluster, now), Problem: "Alertmanager has not responded yet. These are the alerts that it sent earlier."}
	case err != nil:
		return alertsPart{Firing: a.notified(cluster, now), Problem: "Alertmanager does not respond. These are the alerts that it sent earlier."}
	}

	var p alertsPart
	var muting []string // These silences matter even if they name no cluster.
	for _, f := range active {
		if f.Cluster == cluster {
			p.Firing = append(p.Firing, alertRowOf(f.Alert, len(f.SilencedBy) > 0, now))
			muting = append(muting, f.SilencedBy...)
		}
	}
	for _, s := range silences {
		if s.Status.State == "active" && (s.AppliesTo(cluster) || slices.Contains(muting, s.ID)) {
			p.Silences = append(p.Silences, silenceText(s, now))
		}
	}
	return p
}

// notified returns the firing alerts of one cluster that the webhook has received.
func (a *alertCache) notified(cluster string, now time.Time) (rows []alertRow) {
	for _, f := range a.webhookAlerts.Firing() {
		if f.Cluster == cluster {
			row := alertRowOf(f, false, now)
			row.Since += ", not confirmed since " + formatTime(f.ReceivedAt, now)
			rows = append(rows, row)
		}
	}
	return rows
}

func alertRowOf(a alert.Alert, silenced bool, now time.Time) alertRow {
	name := a.Labels["alertname"]
	return alertRow{
		Name: name, Severity: a.Labels["severity"], Runbook: runbookOf(name),
		Summary: cmp.Or(a.Annotations["summary"], strings.TrimSpace(a.Annotations["description"])),
		Since:   "for " + display.Duration(now.Sub(a.StartsAt)), Silenced: silenced,
	}
}

func silenceText(s alert.Silence, now time.Time) string {
	what := lists.Map(s.Conditions(), alert.Matcher.String)
	return "Silenced until " + formatTime(s.EndsAt, now) + " by " + s.CreatedBy + ": " + cmp.Or(display.List(what), "everything") + ". " + s.Comment
}
