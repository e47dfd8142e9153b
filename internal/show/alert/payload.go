package alert

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Alert is an alert reported by Alertmanager, or a change of its state.
type Alert struct {
	Fingerprint string // hash of the labels, as in Alertmanager
	Cluster     string // the affected etcd cluster, or ""; see config.Naming.Cluster
	Firing      bool
	StartsAt    time.Time
	EndsAt      time.Time // zero while it is firing
	ReceivedAt  time.Time
	Labels      map[string]string
	Annotations map[string]string
	Generator   string // URL of the rule's expression in Prometheus
	Receiver    string // name of the receiver in Alertmanager
	// Cut is set if labels or annotations were truncated or dropped because they were too large.
	Cut bool
}

// UnmarshalJSON decodes a stored alert. If the record has no Cluster field, its "cluster" label is used.
func (a *Alert) UnmarshalJSON(text []byte) error {
	type fields Alert
	var stored struct {
		fields

		Cluster *string
	}
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}

	*a = Alert(stored.fields)
	a.Cluster = a.Labels["cluster"]
	if stored.Cluster != nil {
		a.Cluster = *stored.Cluster
	}
	return nil
}

// These limits bound the size of a stored alert, so that a thousand alerts need at most 16 MiB.
const (
	maxAlertBytes = 16 << 10
	maxNameBytes  = 128
	maxValueBytes = 4 << 10
)

// maxTruncatedAlerts caps the number of truncated alerts that a notification may report, because the number is
// untrusted input and is added to a counter.
const maxTruncatedAlerts = 100_000

// notification is the request body from Alertmanager, without the fields that we do not need. The
// version is ignored. An invalid alert does not affect the others.
type notification struct {
	Receiver        string            `json:"receiver"`
	TruncatedAlerts uint64            `json:"truncatedAlerts"`
	Alerts          []json.RawMessage `json:"alerts"`
}

// rawAlert is an alert in a notification.
type rawAlert struct {
	Status       string            `json:"status"`
	Labels       map[string]string `json:"labels"`
	Annotations  map[string]string `json:"annotations"`
	StartsAt     time.Time         `json:"startsAt"`
	EndsAt       time.Time         `json:"endsAt"`
	GeneratorURL string            `json:"generatorURL"`
}

// parseNotification parses a notification. It returns its alerts, and how many are missing because Alertmanager
// truncated them or because they are invalid. It returns an error if the whole body is invalid.
func parseNotification(body []byte, naming *config.Naming, now time.Time) (alerts []Alert, missing uint64, err error) {
	var n notification
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, 0, fmt.Errorf("not a notification from Alertmanager: %w", err)
	}
	if n.Alerts == nil {
		return nil, 0, errors.New("not a notification from Alertmanager: the alerts field is missing")
	}

	missing = min(n.TruncatedAlerts, maxTruncatedAlerts)
	for _, raw := range n.Alerts {
		var t rawAlert
		if json.Unmarshal(raw, &t) != nil || t.Labels["alertname"] == "" || t.Status != "firing" && t.Status != "resolved" {
			missing++
			continue
		}
		alerts = append(alerts, t.alert(naming, n.Receiver, now))
	}
	return alerts, missing, nil
}

// alert converts t to an Alert, truncating it to the size limits for stored alerts.
func (t *rawAlert) alert(naming *config.Naming, receiver string, now time.Time) Alert {
	a := Alert{
		Fingerprint: fingerprint(t.Labels), Firing: t.Status == "firing",
		StartsAt: t.StartsAt.UTC(), ReceivedAt: now.UTC(),
	}
	if !a.Firing {
		a.EndsAt = t.EndsAt.UTC()
		if a.EndsAt.IsZero() || a.EndsAt.After(now) {
			a.EndsAt = a.ReceivedAt // the end cannot be missing or in the future
		}
	}
	budget := maxAlertBytes
	a.Cluster = a.truncate(naming.Cluster(t.Labels), &budget)
	a.Labels = a.copyWithinBudget(t.Labels, &budget)
	a.Generator = a.truncate(t.GeneratorURL, &budget)
	a.Receiver = a.truncate(receiver, &budget)
	a.Annotations = a.copyWithinBudget(t.Annotations, &budget)
	return a
}

// fingerprint computes the same fingerprint as Alertmanager.
func fingerprint(labels map[string]string) string {
	return model.Fingerprint(model.LabelsToSignature(labels)).String()
}

// identityLabels lists the labels that identify an alert. They are copied first, so that they survive truncation.
var identityLabels = []string{"alertname", "cluster", "member", "severity", "kind", "type", "origin"}

func labelRank(name string) int {
	if i := slices.Index(identityLabels, name); i >= 0 {
		return i
	}
	return len(identityLabels)
}

// copyWithinBudget copies labels or annotations until the byte budget is used up, and sets a.Cut if any do not fit.
func (a *Alert) copyWithinBudget(from map[string]string, budget *int) map[string]string {
	names := slices.SortedFunc(maps.Keys(from), func(x, y string) int {
		return cmp.Or(cmp.Compare(labelRank(x), labelRank(y)), strings.Compare(x, y))
	})
	kept := make(map[string]string, min(len(names), 32))
	for _, name := range names {
		if len(name) > maxNameBytes || *budget < len(name) {
			a.Cut = true
			continue
		}
		*budget -= len(name)
		kept[name] = a.truncate(from[name], budget)
	}
	return kept
}

// truncate shortens s to fit both maxValueBytes and the remaining byte budget, and deducts its length from
// the budget.
func (a *Alert) truncate(s string, budget *int) string {
	if limit := min(maxValueBytes, *budget); len(s) > limit {
		s, a.Cut = display.Truncate(s, limit, ""), true
	}
	*budget -= len(s)
	return s
}
