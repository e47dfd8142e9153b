package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// alertJSON is the JSON form of an alert or of a change in its state.
type alertJSON struct {
	Level       string            `json:"level"`
	Type        string            `json:"type"`
	Name        string            `json:"name"`
	Check       check.ID          `json:"check"` // empty for an alert that is not bundled
	Cluster     string            `json:"cluster"`
	Member      string            `json:"member"`
	Message     string            `json:"message"`
	Details     string            `json:"details"`
	StartsAt    time.Time         `json:"starts_at"`
	EndsAt      *time.Time        `json:"ends_at"`
	Resolved    bool              `json:"resolved"`
	LastSeen    time.Time         `json:"last_seen"`
	State       string            `json:"state"`
	SilencedBy  []string          `json:"silenced_by"`
	InhibitedBy []string          `json:"inhibited_by"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	Fingerprint string            `json:"fingerprint"`
	RunbookURL  string            `json:"runbook_url"`
	Source      string            `json:"source"`
	// NotConfirmedSince is set if the alert may have ended; see alert.Receiver.Firing.
	NotConfirmedSince *time.Time `json:"not_confirmed_since"`
}

// alertSource reports whether one source of alerts was available.
type alertSource struct {
	Name  string `json:"name"` // alertmanager, webhook
	OK    bool   `json:"ok"`
	Error string `json:"error"`
}

func alertOf(a *alert.Alert, from string) alertJSON {
	line := alertJSON{
		Level: a.Labels["severity"], Type: a.Labels["type"], Name: a.Labels["alertname"], Cluster: a.Cluster, Member: a.Labels["member"],
		Message: a.Annotations["summary"], Details: a.Annotations["description"], StartsAt: toUTCMillis(a.StartsAt), EndsAt: nullableTime(a.EndsAt), Resolved: !a.Firing,
		LastSeen: toUTCMillis(a.ReceivedAt), State: "active", SilencedBy: []string{}, InhibitedBy: []string{}, Labels: a.Labels, Annotations: a.Annotations,
		Fingerprint: a.Fingerprint, RunbookURL: a.Annotations["runbook_url"], Source: from, Check: check.IDForAlertKind(a.Labels["kind"]),
	}
	if line.Resolved {
		line.State = "resolved"
	}
	return line
}

// firingAlerts returns the firing alerts from Alertmanager's API or, if that does not respond, the alerts received
// by the webhook. available is false if neither source can be used.
func (a *api) firingAlerts(ctx context.Context) (list []alertJSON, sources []alertSource, available bool) {
	if a.Alertmanager != nil {
		active, err := a.Alertmanager.Alerts()
		if err == nil {
			for i := range active {
				line := alertOf(&active[i].Alert, "alertmanager")
				line.State, line.SilencedBy, line.InhibitedBy = active[i].State, orEmpty(active[i].SilencedBy), orEmpty(active[i].InhibitedBy)
				list = append(list, line)
			}
			return list, []alertSource{{Name: "alertmanager", OK: true}}, true
		}
		a.Logger.DebugContext(ctx, "cannot read alerts from alertmanager", "err", err)
		sources = append(sources, alertSource{Name: "alertmanager", Error: "no usable response; see the etcd-monitor log for the reason"})
	}

	hook := alertSource{Name: "webhook", OK: a.Alerts.HasReceived()}
	if !hook.OK {
		hook.Error = "Alertmanager has sent nothing since etcd-monitor started"
	}
	for _, f := range a.Alerts.Firing() {
		line := alertOf(&f, "webhook")
		line.NotConfirmedSince = &line.LastSeen
		list = append(list, line)
	}
	return list, append(sources, hook), hook.OK
}

// alertFilter parses the parameters that select alerts.
func (q *apiRequest) alertFilter() (clusters []string, wants func(*alertJSON) bool) {
	severities, types, names, clusters := q.listParam("severity"), q.listParam("type"), q.listParam("name"), q.clusters()
	return clusters, func(l *alertJSON) bool {
		return matchesFilter(severities, l.Level) && matchesFilter(types, l.Type) && matchesFilter(names, l.Name) && matchesFilter(clusters, l.Cluster)
	}
}

// activeAlerts lists the firing alerts of the requested clusters, or of all clusters by default.
func (a *api) activeAlerts(q *apiRequest) (any, error) {
	_, wants := q.alertFilter()
	state := q.enumParam("state", "all", "active", "suppressed")
	list, sources, _ := a.firingAlerts(q.Context())
	list = slices.DeleteFunc(list, func(l alertJSON) bool { return !wants(&l) || state != "all" && l.State != state })
	slices.SortStableFunc(list, func(x, y alertJSON) int {
		return cmp.Or(cmp.Compare(severityRank(x.Level), severityRank(y.Level)), y.StartsAt.Compare(x.StartsAt), strings.Compare(x.Fingerprint, y.Fingerprint))
	})
	return counted("active_alerts", list, known("sources", sources)), nil
}

// severityRank returns the sort order of a severity, with the most severe first.
func severityRank(severity string) int {
	if i := slices.Index([]string{"critical", "warning", "info"}, severity); i >= 0 {
		return i
	}
	return 3
}

// alertHistory lists the most recent alert state changes received by the webhook, newest first. With a
// database, it includes those that other replicas received.
func (a *api) alertHistory(q *apiRequest) (any, error) {
	clusters, wants := q.alertFilter()
	since, until := q.timeParam("since"), q.timeParam("until")
	limit := q.intParam("limit", 100, 1000)
	if err := q.validateParams(); err != nil {
		return nil, err
	}

	list := []alertJSON{}
	collect := func(c alert.Alert) {
		at := c.StartsAt
		if !c.Firing {
			at = c.EndsAt
		}
		line := alertOf(&c, "webhook")
		if wants(&line) && !at.Before(since) && (until.IsZero() || at.Before(until)) {
			list = append(list, line)
		}
	}

	listed := map[string]bool{}
	for _, c := range a.Alerts.Changes() {
		listed[c.ChangeID()] = true
		collect(c)
	}

	inMemory := len(list)
	collectStored := func(c alert.Alert) (done bool) {
		if !listed[c.ChangeID()] {
			collect(c)
		}
		return len(list)-inMemory == limit
	}
	filter := store.RecordFilter{Kind: store.AlertKind, Since: since, Clusters: clusters}
	if inMemory >= limit {
		filter.Since = list[limit-1].LastSeen
		scanForReplicas(q, filter, collectStored)
	} else if err := scanArchive(q, filter, !since.IsZero() || !until.IsZero(), inMemory, collectStored); err != nil {
		return nil, err
	}

	slices.SortStableFunc(list, func(x, y alertJSON) int { return y.LastSeen.Compare(x.LastSeen) })
	list = list[:min(len(list), limit)]

	var whyEmpty string
	if len(list) == 0 && !a.Alerts.HasReceived() {
		whyEmpty = a.explainSilentWebhook()
	}
	return counted("history", list, known("source", "webhook"), known("why_empty", whyEmpty)), nil
}

// explainSilentWebhook says why the webhook may have received nothing, and which settings are missing. Without
// it, an empty history would read as proof that no alert has fired.
func (a *api) explainSilentWebhook() string {
	text := "Alertmanager has sent nothing to " + WebhookPath + " since etcd-monitor started, and only that fills this history. " +
		"Either no alert has fired, or Alertmanager has no working route to that webhook."

	console := config.Console{Enabled: true}
	if f := a.Configuration(); f != nil {
		console = f.Alerts().Console
	}
	if console.TokenFile == "" {
		text += " Set alertmanager.webhook_token_file: without a token or a login, alerts are accepted only at localhost."
	}
	if !console.Enabled {
		text += " Set alerts.console.enabled to true: without it, the generated configuration has no such route."
	}
	return text + " See " + docs.URL + "api.md#history-of-alerts"
}

// silenceOf returns the JSON form of an Alertmanager silence.
func silenceOf(s alert.Silence) object {
	return object{
		known("id", s.ID),
		known("state", s.Status.State),
		known("matchers", lists.MapNonNil(s.Matchers, alert.Matcher.String)),
		known("comment", s.Comment),
		known("created_by", s.CreatedBy),
		known("starts_at", toUTCMillis(s.StartsAt)),
		known("ends_at", toUTCMillis(s.EndsAt)),
	}
}

func (a *api) silences(q *apiRequest) (any, error) {
	states := q.listParam("state", "active", "pending", "expired")
	if len(states) == 0 {
		states = []string{"active", "pending"}
	}
	if a.Alertmanager == nil {
		return nil, newProblem(http.StatusNotFound, "not_configured", "no Alertmanager is configured (alertmanager.urls)")
	}

	all, err := a.Alertmanager.Silences()
	if err != nil {
		return nil, newProblem(http.StatusBadGateway, "", "Alertmanager is not responding").withCause(err)
	}

	wanted := lists.Filter(all, func(s alert.Silence) bool { return slices.Contains(states, s.Status.State) })
	return counted("silences", lists.Map(wanted, silenceOf)), nil
}
