package bundle

import (
	"bytes"
	_ "embed"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/promcheck"
)

//go:embed settings.tmpl
var settingsText string

// settingsFiles lists the templates in settings.tmpl that are each rendered to a file of the same name.
var settingsFiles = []string{
	"prometheus/scrape.yml", "prometheus/scrape-members.yml", "prometheus/series.txt",
	"prometheus/remote-write.yml", "prometheus/federate.yml", "grafana/provisioning/dashboards/etcd-monitor.yml",
}

// diskSizeMetric is the series with which the chart's _disks.tpl tells a pull of images from a disk that is filling.
const diskSizeMetric = "node_filesystem_size_bytes"

func (b Bundle) renderSettings() ([]File, error) {
	// The chart's presets have disk alerts without a data_volume, so the filters always keep their series.
	series, err := promcheck.Series(append(slices.Clip(b.RuleSets()), rulefile.DataVolume)...)
	if err != nil {
		return nil, err
	}
	series = append(series, diskSizeMetric)
	slices.Sort(series)

	files := make([]File, len(settingsFiles))
	for i, name := range settingsFiles {
		files[i].Name = name
		if files[i].Text, err = executeTemplate(name, templateData{Bundle: b, Series: series}); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// Instructions returns instructions for adding the bundle to an existing Prometheus, Alertmanager and
// Grafana. check is the command that verifies the result.
func (b Bundle) Instructions(check string) ([]byte, error) {
	job, err := executeTemplate("job", templateData{Bundle: b})
	if err != nil {
		return nil, err
	}
	return executeTemplate("instructions", templateData{Bundle: b, Check: check, Job: strings.Split(string(job), "\n")})
}

// templateData is the input of the templates in settings.tmpl.
type templateData struct {
	Bundle

	Series []string
	Check  string
	Job    []string // the lines of the scrape job
}

func executeTemplate(name string, d templateData) ([]byte, error) {
	// A Go-quoted string is also a valid YAML string with the same value.
	all, err := template.New("").Funcs(template.FuncMap{"quote": strconv.Quote, "join": strings.Join}).Parse(settingsText)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	err = all.ExecuteTemplate(&text, name, d)
	return text.Bytes(), err
}

// Route returns the path at which Prometheus reaches one of the exporter's routes, including any prefix.
func (d templateData) Route(name string) string {
	return strings.TrimSuffix(d.Exporter.Path, "/") + name
}

// NeedsLogin reports whether Prometheus needs credentials to scrape the exporter.
func (d templateData) NeedsLogin() bool { return d.Config.Access().Reading != config.Everybody }

// SecretsDir returns the shell-quoted directory from which Alertmanager reads the bundle's secrets, or "" if
// there are no secrets.
func (d templateData) SecretsDir() string {
	for file := range d.Delivery.Secrets {
		return display.ShellQuote(filepath.Dir(file))
	}
	return ""
}

// BundledRouteKeys returns the keys that the user has set, and that only the bundled routes follow.
func (d templateData) BundledRouteKeys() []string {
	keys := []string{"alerts.dedup_window", "alerts.repeat_interval", "alerts.routes.critical", "alerts.routes.warning", "alerts.routes.info"}
	if d.Config.Alerts().Console.Enabled {
		keys = append(keys, "alerts.console.enabled", "alertmanager.webhook_token_file")
	}

	var set []string
	for _, v := range d.Config.Values() {
		if v.Origin.Source != config.Default && slices.Contains(keys, v.Key) {
			set = append(set, v.Key)
		}
	}
	return set
}

// TargetLabels returns the keep_labels that have the same value in all clusters. Setting them on the scrape
// target also adds them to alerts about the exporter itself, which have no cluster to inherit them from.
func (d templateData) TargetLabels() map[string]string {
	labels, clusters := map[string]string{}, d.Config.Clusters()
	for _, name := range d.Rules.Site.OfClusters {
		value := clusters[0].Labels[name]
		if !slices.ContainsFunc(clusters, func(c config.Cluster) bool { return c.Labels[name] != value }) {
			labels[name] = value
		}
	}
	return labels
}
