package api

import (
	"bytes"
	_ "embed"
	"net/http"
	"runtime"
	"time"

	"github.com/prometheus/common/version"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

//go:embed openapi.yaml
var openAPI []byte

// serveOpenAPI serves the OpenAPI description, from which clients can be generated.
func (a *api) serveOpenAPI(*apiRequest) (any, error) {
	key := func(path string) []byte { return []byte("\n  " + path + ":") }
	body := bytes.Replace(openAPI, key(config.DefaultTelemetryPath), key(a.Settings.MetricsPath()), 1)
	return typedBody{contentType: "application/yaml", body: body}, nil
}

// health reports the health of this process, not of the clusters, because restarting etcd-monitor does not
// help if etcd is down.
func (a *api) health(w http.ResponseWriter, r *http.Request) error {
	status := "healthy"
	if !a.Fleet.Ready() {
		status = "degraded" // not every cluster has been observed yet
	}
	e, err := encode(object{
		known("status", status),
		known("service", "etcd-monitor-api"),
		known("version", version.Version),
		known("uptime_seconds", time.Since(a.startTime).Truncate(time.Second).Seconds()),
		known("timestamp", toUTCMillis(time.Now())),
	})
	if err != nil {
		return err
	}
	e.write(w, r)
	return nil
}

func (a *api) version(*apiRequest) (any, error) {
	answer := object{
		known("version", version.Version),
		known("revision", version.GetRevision()),
		known("build_date", version.BuildDate),
		known("go_version", version.GoVersion),
		known("platform", runtime.GOOS+"/"+runtime.GOARCH),
	}
	if f := a.Configuration(); f != nil {
		answer = append(answer, known("configuration_hash", f.Hash()))
	}
	return answer, nil
}

// configuration returns the active configuration, with secrets masked.
func (a *api) configuration(*apiRequest) (any, error) {
	list := []object{}
	if f := a.Configuration(); f != nil {
		for _, v := range f.Values() {
			list = append(list, object{known("key", v.Key), known("value", v.Text), known("origin", v.Origin.String())})
		}
	}
	return object{known("settings", list)}, nil
}

// thresholds returns the alert thresholds that the bundled rules use, named as in etcd_monitor_threshold.
func (a *api) thresholds(_ *apiRequest, view *fleet.View) (any, error) {
	var origins map[string]config.Origin
	if f := a.Configuration(); f != nil {
		origins = f.ThresholdOrigins(view.Verdict.Cluster)
	}
	list := lists.MapNonNil(view.Thresholds, func(t config.Threshold) object {
		return object{known("name", t.Name), known("value", t.Value), known("origin", origins[t.Name].String())}
	})
	return object{known("cluster", view.Verdict.Cluster), known("thresholds", list)}, nil
}
