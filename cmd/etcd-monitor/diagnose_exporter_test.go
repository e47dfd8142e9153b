package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/run/app"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// exportOnSimulatedNetwork starts an exporter without probes on port 9379, and returns the flag for its configuration.
// keys are further keys of the section etcd.
func exportOnSimulatedNetwork(t *testing.T, members *fake.Cluster, prefix string, keys ...string) string {
	path := filepath.Join(t.TempDir(), "monitor.yml")
	text := fmt.Sprintf("etcd: {name: team/main, endpoints: [%s], %s}\napi: {port: 9379, external_url: 'http://localhost%s'}",
		strings.Join(members.Endpoints(), ", "), strings.Join(keys, ", "), prefix)
	etcdtest.OK(t, os.WriteFile(path, []byte(text), 0o600))
	file, _, err := config.Load(path, config.Overrides{LookupEnv: func(string) (string, bool) { return "", false }})
	etcdtest.OK(t, err)

	settings := app.SettingsOf(file, map[string]bool{"digest": true})
	settings.Clusters[0].Network, settings.Watch.Probe.Enabled = simulated.Network(t), false
	exporter, err := app.New(app.Options{
		Settings: settings, File: file, API: file.API(), Prefix: prefix, Logger: slog.New(slog.DiscardHandler),
		Web: httpserver.Options{ListenAddresses: []string{"127.0.0.1:9379"}, Listen: simulated.Listener(t)},
	})
	etcdtest.OK(t, err)

	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- exporter.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		etcdtest.OK(t, <-done)
	})

	time.Sleep(15 * time.Second)
	return "--config.file=" + path
}

func TestDiagnoseShowsStallsThatOnlyTheExporterSaw(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		members, activity := fake.New(t, 1), new(fake.Activity)
		activity.AddSyncs(2000, 3*time.Millisecond, 6*time.Millisecond)
		members.SetMetricsText(activity.Metrics())
		asInAlerts := exportOnSimulatedNetwork(t, members, "")
		for range 3 {
			activity.AddSyncs(1, 3*time.Second, 6*time.Millisecond)
			activity.AddSyncs(2000, 3*time.Millisecond, 6*time.Millisecond)
			members.SetMetricsText(activity.Metrics())
			time.Sleep(time.Minute)
		}

		const stalled = "Member fake-0 stalled 3 times"
		diagnosis(t, exitDegraded, asInAlerts, stalled, "(3 such events since 00:00:", "NEXT STEPS")

		underAnotherName := "--endpoints=" + members.Server(0).URL
		diagnosis(t, exitDegraded, underAnotherName+" --web.listen-address=:9379", stalled)
		diagnosis(t, cli.ExitOK, underAnotherName, "Caution: Member fake-0 has had 3 long disk syncs", "no exporter responds there")
	})
}

func TestDiagnoseMentionsPastOutageForOneHour(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 1)
		asInAlerts := exportOnSimulatedNetwork(t, members, "/etcd")

		members.Server(0).Kill()
		time.Sleep(time.Minute)
		if out := diagnosis(t, exitUnhealthy, asInAlerts, "critical  00:00:20 UTC"); strings.Count(out, "[unreachable]") != 1 {
			t.Error("a finding that both have is not shown once")
		}

		members.Server(0).Restart()
		time.Sleep(55 * time.Minute)
		diagnosis(t, cli.ExitOK, asInAlerts, "Caution: The exporter saw this at 00:00:20 UTC")

		time.Sleep(10 * time.Minute)
		if out := diagnosis(t, cli.ExitOK, asInAlerts, "no changes in the last hour"); strings.Contains(out, "Caution") {
			t.Error("the caution outlasts the hour")
		}
	})
}

func TestDiagnoseMatchesDownClusterByTargetFile(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 1)
		exportOnSimulatedNetwork(t, members, "")
		members.Server(0).Kill()
		time.Sleep(time.Minute)

		dir := t.TempDir()
		targets, path := filepath.Join(dir, "targets.yml"), filepath.Join(dir, "monitor.yml")
		etcdtest.OK(t, os.WriteFile(targets, fmt.Appendf(nil, "- targets: [%q]", members.Server(0).URL), 0o600))
		etcdtest.OK(t, os.WriteFile(path, fmt.Appendf(nil, "etcd: {name: team/main, file: %q}\napi: {port: 9379}", targets), 0o600))

		diagnosis(t, exitUnhealthy, "--config.file="+path, "critical  00:00:20 UTC")
	})
}

func TestDiagnoseToleratesBadExporterResponses(t *testing.T) {
	for reason, handle := range map[string]http.HandlerFunc{
		"it requires a login":        func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) },
		"status page: https://":      func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) },
		"the HTTP status is 302":     func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/elsewhere", http.StatusFound) },
		"it did not respond in time": func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"not that of etcd-monitor":   func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") },
		"the response is not": func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, strings.Repeat(" ", 5<<20), `{"clusters":[]}`)
		},
		"none of its clusters": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"clusters":[{"name":"default"}]}`) },
	} {
		t.Run(reason, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				address := strings.TrimPrefix(simulated.WebServer(t, handle), "http://")
				args, began := "--web.listen-address="+address+" --endpoints="+fake.New(t, 1).Server(0).URL, time.Now()

				out := diagnosis(t, cli.ExitOK, args, reason, "Recent events are on")
				if took := time.Since(began); took > 3*time.Second || strings.Contains(out, "Caution") {
					t.Errorf("a look of 2 s took %v, or has a caution", took)
				}
			})
		})
	}
}

func TestServiceEnvFileOverridesListenAddress(t *testing.T) {
	for defaults, want := range map[string]string{
		`ARGS="--config.file=a.yml"`:                            "0.0.0.0:8080",
		`ARGS="--config.file=a.yml --web.listen-address=:9379"`: ":9379",
		"#ARGS=--api-port=1\r\nARGS='--api-port 2'\r\n":         "0.0.0.0:2",
		`ETCD_MONITOR_API_HOST="::1"`:                           "[::1]:8080",
		"ARGS=--api-port=1\nARGS=--api-port=2":                  "0.0.0.0:2",
		"ARGS=--api-port=1\nARGS=\nOLD_ARGS=--api-port=2":       "0.0.0.0:8080",
		"ARGS=\"--config.file=a.yml \\\n  --api-port=2\"":       "0.0.0.0:2",
		"ETCD_MONITOR_API_PORT=1\nARGS=--api-port=2":            "0.0.0.0:2",
		"ETCD_MONITOR_WEB_LISTEN_ADDRESS=:1":                    ":1",
		"ETCD_MONITOR_WEB_LISTEN_ADDRESS=:1\nARGS=--api-port=2": "0.0.0.0:2",
	} {
		if got := unitSettings(defaults).listenAddress("0.0.0.0:8080", config.Default); got != want {
			t.Errorf("%q gives %s, want %s", defaults, got, want)
		}
	}
}

func TestServiceEnvFileOverridesExternalURL(t *testing.T) {
	configured := &url.URL{Scheme: "http", Host: "configured"}
	for defaults, want := range map[string]string{
		`ARGS="--config.file=a.yml"`:                      "http://configured",
		`ARGS="--web.external-url=https://monitor/etcd"`:  "https://monitor/etcd",
		`ETCD_MONITOR_WEB_EXTERNAL_URL="https://monitor"`: "https://monitor",
	} {
		if got := unitSettings(defaults).externalURL(configured).String(); got != want {
			t.Errorf("%q gives %s, want %s", defaults, got, want)
		}
	}
}
