package page

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// alertCache caches the alerts and silences of Alertmanager while a page is open. A
// page never waits for Alertmanager.
type alertCache struct {
	webhookAlerts Alerts
	alertmanager  Alertmanager // nil for none

	mu        sync.Mutex // guards what follows
	fetchedAt time.Time
	active    []alert.Active
	silences  []alert.Silence
	err       error
}

const (
	alertsInterval = 5 * time.Second
	// maxAlertsAge is how long a page keeps showing a cached response from Alertmanager.
	maxAlertsAge = 30 * time.Second
)

// refresh fetches the alerts and silences, and returns the delay until the next refresh. It must be called
// only if an Alertmanager is configured.
func (a *alertCache) refresh(ctx context.Context) (pause time.Duration) {
	active, err := a.alertmanager.Alerts()
	var silences []alert.Silence
	if err == nil && ctx.Err() == nil {
		silences, err = a.alertmanager.Silences()
	}
	a.mu.Lock()
	a.fetchedAt, a.active, a.silences, a.err = time.Now(), active, silences, err
	a.mu.Unlock()
	return alertsInterval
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

	var p alertsPart
	if a.alertmanager == nil || err != nil || now.Sub(at) > maxAlertsAge {
		if err != nil {
			p.Problem = "Alertmanager does not respond. These are the alerts that it sent earlier."
		}
		for _, f := range a.webhookAlerts.Firing() {
			if f.Cluster == cluster {
				row := alertRowOf(f, false, now)
				row.Since += ", not confirmed since " + formatTime(f.ReceivedAt, now)
				p.Firing = append(p.Firing, row)
			}
		}
		return p
	}

	for _, f := range active {
		if f.Cluster == cluster {
			p.Firing = append(p.Firing, alertRowOf(f.Alert, len(f.SilencedBy) > 0, now))
		}
	}
	for _, s := range silences {
		if s.Status.State == "active" && s.AppliesTo(cluster) {
			p.Silences = append(p.Silences, silenceText(s, now))
		}
	}
	return p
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
	var what []string
	for _, m := range s.Conditions() {
		what = append(what, m.Name+" "+m.Value)
	}
	return "Silenced until " + formatTime(s.EndsAt, now) + " by " + s.CreatedBy + ": " + cmp.Or(display.List(what), "everything") + ". " + s.Comment
}
