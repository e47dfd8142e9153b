// Package rules contains the alerts of etcd-monitor: rule files for Prometheus,
// and a configuration with templates for Alertmanager. The files can be used
// directly. The package embeds them, renders them with other settings, and
// checks such files. The packages below internal/alerting do the work.
package rules

import (
	"embed"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
)

//go:embed *.rules.yml alertmanager.yml templates/*.tmpl
var files embed.FS

// Names of the rule files. Exporter needs only the exporter's metrics, Native
// only etcd's own, and APIServer only those of Kubernetes' API server, and Quotas.
const (
	Exporter  = rulefile.Exporter
	Native    = rulefile.Native
	APIServer = rulefile.APIServer
)

// Names lists the rule files.
var Names = rulefile.Names

// RunbookBaseURL is the URL that runbook links in the rules start with.
const RunbookBaseURL = rulefile.RunbookBaseURL

// WatchdogAlert is the name of the dead man's switch, the only alert of severity none that may have a receiver.
const WatchdogAlert = rulefile.WatchdogAlert

// Options are the settings of a rule file. The zero value gives the bundled file.
type Options = rulefile.Options

// Links replaces the links to runbooks and dashboards in alerts. Empty fields change nothing.
type Links = rulefile.Links

// Quotas are the database quotas in bytes, by the label cluster. The key "" stands for all other clusters.
type Quotas = rulefile.Quotas

// ParseQuotas reads quotas that are written as SIZE or CLUSTER=SIZE.
func ParseQuotas(values []string) (Quotas, error) { return rulefile.ParseQuotas(values) }

// FileName returns the usual name of a rule file, "" if there is no such file.
func FileName(name string) string { return rulefile.FileName(name) }

// Rules returns a rule file for Prometheus, with the default labels.
func Rules(name string, l Links) ([]byte, error) { return Render(name, Options{Links: l}) }

// Render returns a rule file for Prometheus.
func Render(name string, o Options) ([]byte, error) { return rulefile.Render(files, name, o) }

// Form returns a rule file with a slot wherever sites differ, for the Helm chart to fill.
func Form(name string) ([]byte, error) { return rulefile.Form(files, name) }

// Manifest is the metadata of a Kubernetes object.
type Manifest struct {
	Name      string // "": etcd-monitor, etcd-monitor-native or etcd-monitor-apiserver
	Namespace string // "" for none
	Labels    map[string]string
}

// PrometheusRule returns a rule file as an object for prometheus-operator. It
// contains the file itself, indented, so Prometheus gets the same rules either
// way.
func PrometheusRule(name string, l Links, m Manifest) ([]byte, error) {
	return m.Render(name, Options{Links: l})
}

// Render is PrometheusRule with all settings. If the exporter's rules are
// too large for kubectl apply, it returns them as two objects.
func (m Manifest) Render(name string, o Options) ([]byte, error) {
	return rulefile.Manifest(m).Render(files, name, o)
}

// CheckRules reports the problems that promtool does not find in a rule file, or in the PrometheusRule
// objects of a file of manifests. metric reports whether a metric exists whose name starts with etcd_monitor_.
func CheckRules(file string, metric func(name string) bool) error {
	return filecheck.Rules(file, metric)
}
