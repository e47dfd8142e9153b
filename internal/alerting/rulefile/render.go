// Package rulefile renders the bundled rule files with the links, labels and limits of a site.
// Package rules embeds those files, and passes them in.
package rulefile

import (
	"fmt"
	"io/fs"
	"strings"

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
	switch {
	case err != nil || len(o.volumes) == 0:
		return text, err
	case name == Exporter:
		return appendVolumeRules(text, files, o)
	case name == DataVolume:
		return applyVolumes(text, files, o)
	}
	return text, nil
}

func renderFile(files fs.FS, name string, o Options) ([]byte, error) {
	text, err := readBundled(files, name)
	if !o.Site.IsDefault() || o.StatusPage != "" {
		text, err = renderForSite(files, name, o.Site, o.StatusPage)
	}
	if err == nil && o.NoHelpers {
		text, err = withoutHelpers(text, o.Watchdog)
	}
	if err != nil {
		return nil, err
	}

	if o.ConfigFile != "" {
		text = withConfigFile(text, o.ConfigFile)
	}
	if o.ExporterURL != "" {
		text = withExporterURL(text, o.ExporterURL)
	}
	text, err = o.Links.replace(text)
	if err == nil && len(o.Quotas) > 0 {
		text, err = o.Quotas.Apply(text)
	}
	runsOnMembers := name == Native || name == DataVolume
	if err == nil && runsOnMembers && o.platforms.needOwnCommands() {
		text, err = o.platforms.apply(text, o.Site.Label())
	}
	if err != nil || len(o.customRules) == 0 {
		return text, err
	}

	// This comes last, so that the replacements above cannot alter the site's own texts.
	return applyCustomRules(text, o.customRules)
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
