// Package rulefile renders the bundled rule files with the links, labels and limits of a site.
// Package rules embeds those files, and passes them in.
package rulefile

import (
	"fmt"
	"io/fs"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// Names of the rule files. Exporter needs only the exporter's metrics, Native
// only etcd's own, and APIServer only those of Kubernetes' API server, and Quotas.
const (
	Exporter  = "exporter"
	Native    = "native"
	APIServer = "apiserver"
)

// Names lists the rule files.
var Names = []string{Exporter, Native, APIServer}

// Options are the settings of a rule file. The zero value gives the bundled file.
type Options struct {
	Links Links
	Site  promql.Site
	// Quotas are for the rule file APIServer, and an error for the others.
	Quotas Quotas
	// StatusPage is the URL at which people reach etcd-monitor, "" if it is unknown.
	StatusPage string
	// ConfigFile is the path of the exporter's configuration on its host, for the commands of alerts.
	ConfigFile string
	// ExporterURL is where those commands reach the exporter, "" for its default address.
	ExporterURL string
	// NoHelpers leaves out the alerts of severity none, for an Alertmanager that has no route to discard them.
	NoHelpers bool
	// Watchdog keeps the dead man's switch in spite of NoHelpers, because it has a receiver.
	Watchdog bool
}

// Render returns a rule file for Prometheus.
func Render(files fs.FS, name string, o Options) ([]byte, error) {
	text, err := bundled(files, name)
	if !o.Site.IsDefault() || o.StatusPage != "" {
		text, err = forSite(files, name, o.Site, o.StatusPage)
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
	if err != nil || len(o.Quotas) == 0 {
		return text, err
	}
	return o.Quotas.Apply(text)
}

// FileName returns the usual name of a rule file, "" if there is no such file.
func FileName(name string) string {
	return map[string]string{
		Exporter: "etcd-monitor.rules.yml", Native: "etcd-native.rules.yml", APIServer: "etcd-apiserver.rules.yml",
	}[name]
}

func bundled(files fs.FS, name string) ([]byte, error) {
	if FileName(name) == "" {
		return nil, fmt.Errorf("unknown rule set %q: use one of %s", name, strings.Join(Names, ", "))
	}
	return fs.ReadFile(files, FileName(name))
}
