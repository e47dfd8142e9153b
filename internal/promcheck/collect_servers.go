package promcheck

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	match "github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// maxResendDelay is the maximum time that Prometheus takes to resend a firing alert, at the longest supported
// evaluation interval.
const maxResendDelay = 5 * time.Minute

// serverState holds a server's version and the result of its last configuration reload.
type serverState struct {
	version      answer[string]
	reloadFailed answer[bool]
}

// silence is an element of Alertmanager's /api/v2/silences.
type silence struct {
	ID       string
	Matchers []*match.Matcher
	EndsAt   time.Time
	Status   struct{ State string }
}

// alertmanagerStatus is the response of /api/v2/status.
type alertmanagerStatus struct {
	Config      struct{ Original string }
	VersionInfo struct{ Version string }
	Started     time.Time `json:"uptime"`
}

func (p *prometheus) state(ctx context.Context) (s serverState) {
	var build struct{ Version string }
	s.version.err = p.api(ctx, "/api/v1/status/buildinfo", nil, &build)
	s.version.value = build.Version

	var runtime struct{ ReloadConfigSuccess *bool }
	switch err := p.api(ctx, "/api/v1/status/runtimeinfo", nil, &runtime); {
	case err != nil:
		s.reloadFailed.err = err
	case runtime.ReloadConfigSuccess == nil:
		s.reloadFailed.err = errNotReported
	default:
		s.reloadFailed.value = !*runtime.ReloadConfigSuccess
	}
	return s
}

func (f *facts) collectAlertmanager(ctx context.Context, c *client, p *prometheus) {
	var status alertmanagerStatus
	if err := c.apiV2(ctx, "status", nil, &status); err != nil {
		f.routing = &answer[routing]{err: err}
		return
	}

	f.routing = new(answerOf(parseRunningRouting(status.Config.Original)))
	f.alertmanagerURL = c.base
	f.alertmanager = serverState{version: answerOf(status.VersionInfo.Version, nil), reloadFailed: answerOf(c.reloadFailed(ctx))}
	f.silences = answerOf(c.silences(ctx))
	notOurs := url.Values{"filter": {fmt.Sprintf("origin!~%q", strings.Join(rules.Names, "|"))}}
	f.foreignAlerts.err = c.apiV2(ctx, "alerts", notOurs, &f.foreignAlerts.value)

	// Alertmanager loses its alerts when it restarts, so check delivery only once Prometheus has had time to
	// resend them.
	if !status.Started.IsZero() && f.now.Sub(status.Started) > maxResendDelay {
		f.alertDelivery = answerOf(fetchDeliveryState(ctx, p, c))
	}
}

// apiV2 reads an endpoint of Alertmanager's API.
func (c *client) apiV2(ctx context.Context, name string, parameters url.Values, into any) error {
	path := "/api/v2/" + name
	body, err := c.read(ctx, path, parameters)
	if err != nil {
		return fmt.Errorf("%s%s: %w", c.base, path, err)
	}
	if json.Unmarshal(body, into) != nil {
		return fmt.Errorf("%s%s: not a valid Alertmanager API response", c.base, path)
	}
	return nil
}

var reloadMetric = lazyregexp.New(`(?m)^alertmanager_config_last_reload_successful ([01])$`)

// reloadFailed reports whether Alertmanager's last configuration reload failed. It reads /metrics, because
// the API shows only the configuration in use.
func (c *client) reloadFailed(ctx context.Context) (bool, error) {
	body, err := c.read(ctx, "/metrics", nil)
	if err != nil { // Treat any error as "not reported", because a proxy may forward only the API.
		return false, fmt.Errorf("%w: /metrics: %w", errNotReported, err)
	}

	found := reloadMetric.FindSubmatch(body)
	if found == nil {
		return false, errNotReported
	}
	return string(found[1]) == "0", nil
}

func (c *client) silences(ctx context.Context) ([]silence, error) {
	var all []silence
	if err := c.apiV2(ctx, "silences", nil, &all); err != nil {
		return nil, err
	}

	for i, s := range all {
		all[i].Matchers = filter(s.Matchers, func(m *match.Matcher) bool { return m != nil })
	}
	return filter(all, func(s silence) bool { return s.Status.State == "active" }), nil
}

// receivedAlert is an element of Alertmanager's /api/v2/alerts.
type receivedAlert struct{ Labels labels }

// deliveryState holds the bundled alerts that have been firing long enough to reach Alertmanager, and the alerts
// that Alertmanager has received.
type deliveryState struct {
	firing   []sample
	received []receivedAlert
}

func fetchDeliveryState(ctx context.Context, p *prometheus, alertmanager *client) (t deliveryState, err error) {
	firing := fmt.Sprintf(`ALERTS{alertname=~"Etcd.+",origin=~%q,alertstate="firing"}`, strings.Join(rules.Names, "|"))
	query := fmt.Sprintf("%[1]s and %[1]s offset %s", firing, model.Duration(maxResendDelay))
	if t.firing, err = p.query(ctx, query); err != nil || len(t.firing) == 0 {
		return t, err
	}
	if err := alertmanager.apiV2(ctx, "alerts", nil, &t.received); err != nil {
		return t, err
	}

	// Query again at the current time, because an alert that has resolved since the check began is expected
	// to be missing.
	t.firing, err = (&prometheus{client: p.client}).query(ctx, query)
	return t, err
}
