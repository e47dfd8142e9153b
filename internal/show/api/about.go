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
	e, err := encode(struct {
		Status    string    `json:"status"`
		Service   string    `json:"service"`
		Version   string    `json:"version"`
		Uptime    float64   `json:"uptime_seconds"`
		Timestamp time.Time `json:"timestamp"`
	}{status, "etcd-monitor-api", version.Version, time.Since(a.startTime).Truncate(time.Second).Seconds(), toUTCMillis(time.Now())})
	if err != nil {
		return err
	}
	e.write(w, r)
	return nil
}

func (a *api) version(*apiRequest) (any, error) {
	hash := ""
	if f := a.Configuration(); f != nil {
		hash = f.Hash()
	}
	return struct {
		Version   string `json:"version"`
		Revision  string `json:"revision"`
		BuildDate string `json:"build_date"`
		GoVersion string `json:"go_version"`
		Platform  string `json:"platform"`
		Hash      string `json:"configuration_hash,omitempty"`
	}{version.Version, version.GetRevision(), version.BuildDate, version.GoVersion, runtime.GOOS + "/" + runtime.GOARCH, hash}, nil
}

// setting is one configuration value and where it was set.
type setting struct {
	Key    string `json:"key"`
	Value  string `json:"value"`
	Origin string `json:"origin"`
}

// configuration returns the active configuration, with secrets masked.
func (a *api) configuration(*apiRequest) (any, error) {
	list := []setting{}
	if f := a.Configuration(); f != nil {
		for _, v := range f.Values() {
			list = append(list, setting{v.Key, v.Text, v.Origin.String()})
		}
	}
	return struct {
		Settings []setting `json:"settings"`
	}{list}, nil
}

// threshold is an alert threshold used by the bundled rules.
type threshold struct {
	Name   string  `json:"name"` // as in etcd_monitor_threshold
	Value  float64 `json:"value"`
	Origin string  `json:"origin"`
}

func (a *api) thresholds(_ *apiRequest, view *fleet.View) (any, error) {
	var origins map[string]config.Origin
	if f := a.Configuration(); f != nil {
		origins = f.ThresholdOrigins(view.Verdict.Cluster)
	}
	list := lists.MapNonNil(view.Thresholds, func(t config.Threshold) threshold { return threshold{t.Name, t.Value, origins[t.Name].String()} })
	return struct {
		Cluster    string      `json:"cluster"`
		Thresholds []threshold `json:"thresholds"`
	}{view.Verdict.Cluster, list}, nil
}
