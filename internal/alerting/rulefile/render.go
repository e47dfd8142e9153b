// Package rulefile renders the bundled rule files with the links, labels and limits of a site.
// Package rules embeds those files, and passes them in.
package rulefile

import (
	"bytes"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Names of the rule files. Exporter needs only the exporter's metrics, and Native only etcd's own metrics.
// APIServer needs only the Kubernetes API server's metrics, but must be rendered with Quotas.
const (
	Exporter  = "exporter"
	Native    = "native"
	APIServer = "apiserver"
)

// Names lists the rule files.
var Names = []string{Exporter, Native, APIServer}

// Options controls how a rule file is rendered. The zero value produces the bundled file unchanged.
type Options struct {
	Links Links
	Site  promql.Site
	// Quotas applies only to the APIServer rule file. Setting it for another file is an error.
	Quotas Quotas
	// StatusPage is the URL at which users reach etcd-monitor, or "" if it is unknown.
	StatusPage string
	// ConfigFile is the path of the exporter's configuration on its host. It appears in the commands that
	// alerts suggest.
	ConfigFile string
	// ExporterURL is the exporter's URL in the commands that alerts suggest, or "" for the default address.
	ExporterURL string
	// NoHelpers omits the helper alerts (severity none). Use it if Alertmanager has no route that discards them.
	NoHelpers bool
	// Watchdog keeps the watchdog alert even if NoHelpers is set. Use it if that alert has a receiver.
	Watchdog bool

	volumes     []config.DataVolume
	customRules []config.CustomRule
	platforms   clustersByPlatform
	warn        func(string)
}

// Render returns a rule file for Prometheus.
func Render(files fs.FS, name string, o Options) ([]byte, error) {
	text, err := renderFile(files, name, o)
	if err != nil || name != Exporter || len(o.volumes) == 0 {
		return text, err
	}

	ofVolumes, err := renderFile(files, DataVolume, o)
	_, groups, _ := bytes.Cut(ofVolumes, []byte("\ngroups:\n"))
	return slices.Concat(text, []byte("\n"), groups), err
}

func renderFile(files fs.FS, name string, o Options) ([]byte, error) {
	text, err := readForSite(files, name, o.Site, o.StatusPage)
	if err != nil {
		return nil, err
	}
	if text, err = o.replaceTexts(text); err != nil {
		return nil, err
	}

	var ofVolumes map[string]string
	if name == DataVolume && len(o.volumes) > 0 {
		if ofVolumes, err = volumeExpressions(files, o); err != nil {
			return nil, err
		}
	}

	adaptsCommands := (name == Native || name == DataVolume) && o.platforms.needOwnCommands()
	if !o.NoHelpers && !adaptsCommands && ofVolumes == nil && len(o.customRules) == 0 {
		return text, nil
	}

	// The site's own texts, names and selectors go in last, so that nothing is replaced in them.
	return editRules(text, func(rule *yaml.Node) bool {
		if adaptsCommands {
			o.platforms.adapt(yamlnode.Get(rule, "annotations"), o.Site.Label())
		}
		keep := !o.omitsHelper(rule) && applyCustomRules(rule, o.customRules)
		if expr, ok := ofVolumes[nameOf(rule)]; ok {
			yamlnode.Get(rule, "expr").Value = expr
		}
		return keep
	})
}

// replaceTexts puts the site's paths, addresses and quotas into a rule file.
func (o Options) replaceTexts(text []byte) ([]byte, error) {
	if o.ConfigFile != "" {
		text = replaceWord(text, defaultConfigPath, o.ConfigFile)
	}
	if o.ExporterURL != "" {
		text = replaceWord(text, defaultExporterURL+eventsPath, strings.TrimSuffix(o.ExporterURL, "/")+eventsPath)
	}

	text, err := o.Links.replace(text)
	if err != nil || len(o.Quotas) == 0 {
		return text, err
	}
	return o.Quotas.Apply(text)
}

// FileName returns the conventional file name for a rule set, or "" if the set is unknown.
func FileName(name string) string {
	return map[string]string{
		Exporter: "etcd-monitor.rules.yml", Native: "etcd-native.rules.yml", APIServer: "etcd-apiserver.rules.yml",
		DataVolume: "data-volume.yml",
	}[name]
}

func readBundled(files fs.FS, name string) ([]byte, error) {
	if FileName(name) == "" {
		return nil, fmt.Errorf("unknown rule set %q: use one of %s", name, strings.Join(Names, ", "))
	}
	return fs.ReadFile(files, FileName(name))
}
