// Package rules contains the alerts of etcd-monitor: rule files for Prometheus,
// and a configuration with templates for Alertmanager. The files can be used
// directly. The package embeds them, renders them with other settings, and
// checks such files.
package rules

import (
	"embed"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

//go:embed *.rules.yml alertmanager.yml templates/*.tmpl
var files embed.FS

// Names of the rule files. Exporter needs only the exporter's metrics, Native
// only etcd's own, and APIServer only those of Kubernetes' API server, and Quotas.
const (
	Exporter  = "exporter"
	Native    = "native"
	APIServer = "apiserver"
)

// Names lists the rule files.
var Names = []string{Exporter, Native, APIServer}

// RunbookBaseURL is the URL that runbook links in the rules start with.
const RunbookBaseURL = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/"

// Links replaces the links in alerts, for sites that cannot reach ours. Empty
// fields change nothing: runbooks then link to our repository, and dashboard
// links have no host, because we do not know the address of your Grafana.
type Links struct {
	Runbooks   string // URL of the directory of runbooks
	Dashboards string // URL of Grafana
}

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
	// NoHelpers leaves out the alerts of severity none, for an Alertmanager that has no route to discard them.
	NoHelpers bool
	// Watchdog keeps the dead man's switch in spite of NoHelpers, because it has a receiver.
	Watchdog bool
}

// Rules returns a rule file for Prometheus, with the default labels.
func Rules(name string, l Links) ([]byte, error) { return Render(name, Options{Links: l}) }

// Render returns a rule file for Prometheus.
func Render(name string, o Options) ([]byte, error) {
	text, err := bundled(name)
	if !o.Site.IsDefault() || o.StatusPage != "" {
		text, err = forSite(name, o.Site, o.StatusPage)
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

func bundled(name string) ([]byte, error) {
	if FileName(name) == "" {
		return nil, fmt.Errorf("unknown rules %q: use one of %s", name, strings.Join(Names, ", "))
	}
	return files.ReadFile(FileName(name))
}

// replace puts the links into a rule file.
func (l Links) replace(text []byte) ([]byte, error) {
	var pairs []string
	if l.Runbooks != "" {
		base, err := baseURL(l.Runbooks)
		if err != nil {
			return nil, fmt.Errorf("--runbook-base-url: %w", err)
		}
		pairs = append(pairs, RunbookBaseURL, base)
	}
	if l.Dashboards != "" {
		base, err := baseURL(l.Dashboards)
		if err != nil {
			return nil, fmt.Errorf("--dashboard-base-url: %w", err)
		}
		pairs = append(pairs, "dashboard_url: /d/", "dashboard_url: "+base+"d/")
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(text))), nil
}

// baseURL returns the URL with a slash at the end. It rejects characters with a
// special meaning in YAML or templates.
func baseURL(s string) (string, error) {
	u, err := url.Parse(s)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", u.RawQuery != "", u.Fragment != "":
		return "", fmt.Errorf("%s is not a URL like https://host.example.com/path/", config.Quote(s))
	case u.User != nil:
		return "", errors.New("the URL must not contain a user name or password, which everyone could see")
	case strings.ContainsAny(s, " \t\r\n\"'`{}#&*!|>%@\\"):
		return "", fmt.Errorf("%s contains characters that are not allowed in a rule file", config.Quote(s))
	}
	return strings.TrimSuffix(s, "/") + "/", nil
}

// Templates returns the templates for Alertmanager, by file name.
func Templates() (map[string][]byte, error) {
	entries, err := files.ReadDir("templates")
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for _, e := range entries {
		all[e.Name()], err = files.ReadFile("templates/" + e.Name())
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// RenderTemplates is Templates for the labels of a site.
func RenderTemplates(site promql.Site) (map[string][]byte, error) {
	all, err := Templates()
	if err != nil {
		return nil, err
	}
	for name, text := range all {
		form, err := promql.TemplateForm(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all[name] = []byte(site.Fill(form))
	}
	return all, nil
}
