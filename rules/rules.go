// Package rules contains etcd-monitor's Prometheus rule files, and its Alertmanager configuration and
// templates. The files can be used directly. The package embeds them, renders them with custom settings, and
// checks files of both kinds. The implementation is in the packages under internal/alerting.
package rules

import (
	"embed"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
)

//go:embed *.rules.yml data-volume.yml alertmanager.yml templates/*.tmpl
var files embed.FS

// These are the names of the rule files. The Exporter rules need only the exporter's metrics, and the Native
// rules only etcd's own metrics. The APIServer rules need only the Kubernetes API server's metrics, but must
// be rendered with Quotas.
const (
	Exporter  = rulefile.Exporter
	Native    = rulefile.Native
	APIServer = rulefile.APIServer
)

// Names lists the rule files.
var Names = rulefile.Names

// WatchdogAlert is the name of the dead man's switch, the only alert of severity none that may have a receiver.
const WatchdogAlert = rulefile.WatchdogAlert

// Options controls how a rule file is rendered. The zero value produces the bundled file unchanged.
type Options = rulefile.Options

// Links overrides the base URLs of the runbook and dashboard links in alerts. An empty field keeps the default.
type Links = rulefile.Links

// Quotas maps each value of the cluster label to that cluster's database quota in bytes. The key "" holds the
// default for all other clusters.
type Quotas = rulefile.Quotas

// ParseQuotas reads quotas that are written as SIZE or CLUSTER=SIZE.
func ParseQuotas(values []string) (Quotas, error) { return rulefile.ParseQuotas(values) }

// FileName returns the conventional file name for a rule set, or "" if the set is unknown.
func FileName(name string) string { return rulefile.FileName(name) }

// Render returns a rule file for Prometheus.
func Render(name string, o Options) ([]byte, error) { return rulefile.Render(files, name, o) }

// Form returns a rule file with placeholders for all site-specific values, which the Helm chart fills in.
func Form(name string) ([]byte, error) { return rulefile.Form(files, name) }

// Manifest is the metadata of a Kubernetes object.
type Manifest rulefile.Manifest

// Render wraps a rule file in a PrometheusRule object for the Prometheus Operator, and changes only its
// indentation. If the rules are too large for kubectl apply, it returns them as several objects.
func (m Manifest) Render(name string, o Options) ([]byte, error) {
	return rulefile.Manifest(m).Render(files, name, o)
}

// CheckRules checks a rule file, or the PrometheusRule objects in a manifest file, for problems that promtool
// does not find. metric reports whether a given etcd_monitor_* metric exists. The warnings are about templates
// that may not expand.
func CheckRules(file string, metric func(name string) bool) (warnings []error, _ error) {
	recorded := map[string]bool{}
	for _, set := range append([]string{rulefile.DataVolume}, Names...) {
		text, err := files.ReadFile(FileName(set))
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if name, ok := strings.CutPrefix(strings.TrimSpace(line), "- record: "); ok {
				recorded[name] = true
			}
		}
	}

	return filecheck.Rules(file, func(name string) bool {
		if strings.Contains(name, ":") {
			return recorded[name]
		}
		return metric(name)
	})
}
