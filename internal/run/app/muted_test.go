package app

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const muting = `
route:
  receiver: us
  group_by: [alertname]
  group_wait: 100ms
  group_interval: 500ms
  repeat_interval: 1s
  routes:
    - matchers: [alertname="EtcdMemberDown"]
      mute_time_intervals: [%s]
receivers:
  - name: us
    webhook_configs: [{url: %s/api/v1/alerts/webhook}]
time_intervals:
  - {name: always, time_intervals: [{times: [{start_time: "00:00", end_time: "24:00"}]}]}
  - {name: never, time_intervals: [{years: ["1999"]}]}
`

// TestMutedAlertStopsFiringOnceResolved ends two alerts while a real Alertmanager mutes them, one by a silence and one by
// a time interval. It never sends their ends. Nothing may claim afterwards that they fire.
func TestMutedAlertStopsFiringOnceResolved(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var apps []*App
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for _, a := range apps {
			r.Body = io.NopCloser(bytes.NewReader(body))
			a.server.ServeHTTP(httptest.NewRecorder(), r)
		}
	}))
	defer hook.Close()
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	write(t, file, fmt.Sprintf(muting, "never", hook.URL))
	am := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), file)
	start := func(urls ...string) *App {
		a := newApp(t, func(o *Options) {
			o.Clusters, o.Alertmanagers = append(o.Clusters, clusterAt("prod", []string{"http://127.0.0.1:1"})), urls
			o.Watch = fleet.Schedule{HealthInterval: time.Hour, MetricsInterval: time.Hour}
		})
		apps = append(apps, a)
		return a
	}
	hears, asks := start(), start(am.URL)

	alerts := make([]alerttest.Alert, 2)
	for i, name := range []string{"EtcdQuorumLost", "EtcdMemberDown"} {
		alerts[i].Labels = map[string]string{"alertname": name, "cluster": "prod", "severity": "critical", "origin": "exporter"}
	}
	am.Post(alerts...)
	etcdtest.Eventually(t, time.Minute, "both alerts", func() bool { return len(hears.alerts.Firing()) == 2 })

	now := time.Now()
	var silence struct{ SilenceID string }
	am.Send(http.MethodPost, "/api/v2/silences", map[string]any{
		"matchers": []map[string]any{{"name": "alertname", "value": "EtcdQuorumLost", "isRegex": false}},
		"startsAt": now, "endsAt": now.Add(time.Hour), "createdBy": "test", "comment": "test",
	}, &silence)
	write(t, file, fmt.Sprintf(muting, "always", hook.URL))
	am.Send(http.MethodPost, "/-/reload", nil, nil)
	muted := func() (by [2]string) {
		for i, reason := range []string{"silence", "mute_time_interval"} {
			if m := regexp.MustCompile(`notifications_suppressed_total\{.*reason="` + reason + `".*\} ([1-9]\S*)`).FindStringSubmatch(am.Metrics()); m != nil {
				by[i] = m[1]
			}
		}
		return by
	}
	etcdtest.Eventually(t, time.Minute, "both alerts to be muted", func() bool { by := muted(); return by[0] != "" && by[1] != "" })
	ended := time.Now()
	for i := range alerts {
		alerts[i].EndsAt = &ended
	}
	am.Post(alerts...)
	etcdtest.Eventually(t, time.Minute, "the end of the last group", func() bool {
		before := muted()
		time.Sleep(1500 * time.Millisecond)
		return muted() == before
	})
	am.Send(http.MethodDelete, "/api/v2/silence/"+silence.SilenceID, nil, nil)
	time.Sleep(1500 * time.Millisecond)
	if n := len(hears.alerts.Firing()); n != 2 {
		t.Fatalf("Alertmanager has sent the end of %d alerts; it is not expected to", 2-n)
	}

	get := func(a *App, path string) string {
		w := httptest.NewRecorder()
		a.server.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, http.NoBody))
		return w.Body.String()
	}
	if got := get(asks, "/api/v1/alerts"); !strings.Contains(got, `"count":0`) || !strings.Contains(got, `"name":"alertmanager","ok":true`) {
		t.Errorf("with Alertmanager's API: %s", got)
	}
	if got := get(hears, "/api/v1/alerts"); strings.Count(got, `"not_confirmed_since":"2`) != 2 {
		t.Errorf("without Alertmanager's API: %s", got)
	}
	for _, a := range apps {
		if page := get(a, "/clusters/prod"); !strings.Contains(page, "History") || strings.Count(page, "<b>Etcd") != strings.Count(page, "not confirmed since") {
			t.Errorf("the page claims that alerts fire: %s", page)
		}
	}

	again := time.Now()
	alerts[0].StartsAt, alerts[0].EndsAt = &again, nil
	am.Post(alerts[0])
	etcdtest.Eventually(t, time.Minute, "a new alert", func() bool { return len(hears.alerts.Changes()) == 3 })
}

// EtcdFaultKnown repeats another alert, and outlasts it. Listed, it would double each fault.
func TestAlertsAPIOmitsDuplicateFaultAlert(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	write(t, file, "{route: {receiver: nobody}, receivers: [{name: nobody}]}")
	am := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), file)
	am.Post(alerttest.Alert{Labels: map[string]string{"alertname": "EtcdMemberDown", "origin": "exporter"}},
		alerttest.Alert{Labels: map[string]string{"alertname": "EtcdFaultKnown", "origin": "exporter", "fault_severity": "warning"}})
	a := newApp(t, func(o *Options) {
		o.Alertmanagers, o.Watch = []string{am.URL}, fleet.Schedule{HealthInterval: time.Hour, MetricsInterval: time.Hour}
	})

	etcdtest.Eventually(t, time.Minute, "only the alert itself", func() bool {
		w := httptest.NewRecorder()
		a.server.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/api/v1/alerts", http.NoBody))
		return strings.Contains(w.Body.String(), "EtcdMemberDown") && !strings.Contains(w.Body.String(), "EtcdFaultKnown")
	})
}
