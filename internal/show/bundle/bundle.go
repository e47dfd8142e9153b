// Package bundle generates the files that one site needs for Prometheus, Alertmanager and Grafana.
package bundle

import (
	"errors"
	"net/url"
	"path"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// A File is one file of a bundle.
type File struct {
	Name   string // slash-separated path relative to the bundle's directory
	Text   []byte
	Secret bool
}

// Bundle holds the settings from which a site's files are generated.
type Bundle struct {
	Dir      string   // output directory; absolute, because the files refer to each other
	Exporter *url.URL // where Prometheus reaches etcd-monitor
	Config   *config.File
	Rules    rules.Options
	Delivery *rules.Delivery
	// Omitted is AlertmanagerConfig or AlertmanagerAdditions, for a site where that file would lose pages.
	Omitted string
}

// AlertmanagerDir is the subdirectory of a bundle that contains the files returned by [Alertmanager].
const AlertmanagerDir = "alertmanager"

// The names in a bundle of the configuration for a new Alertmanager, and of the entries for an existing one.
const (
	AlertmanagerConfig    = AlertmanagerDir + "/alertmanager.yml"
	AlertmanagerAdditions = AlertmanagerDir + "/additions.yml"
)

// Files returns all files of the bundle.
func (b Bundle) Files() ([]File, error) {
	var all []File
	for _, part := range []func() ([]File, error){b.ruleFiles, b.alertmanagerFiles, b.dashboardFiles, b.renderSettings} {
		files, err := part()
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

// RuleSets returns the names of the bundle's rule sets. The API server rules are included only if a quota is
// given, because they cannot work without one.
func (b Bundle) RuleSets() []string {
	if len(b.Rules.Quotas) > 0 {
		return rules.Names
	}
	return []string{rules.Exporter, rules.Native}
}

// Path returns where a file of the bundle is written.
func (b Bundle) Path(name string) string { return filepath.Join(b.Dir, filepath.FromSlash(name)) }

func (b Bundle) ruleFiles() ([]File, error) {
	var files []File
	for _, set := range b.RuleSets() {
		options := b.Rules
		if set != rules.APIServer {
			options.Quotas = nil
		}
		text, err := rules.Render(set, options)
		if err != nil {
			return nil, err
		}
		files = append(files, File{Name: "prometheus/" + rules.FileName(set), Text: text})
	}
	return files, nil
}

// HasChannels reports whether a notification channel is configured, so that the additions take all bundled alerts.
func (b Bundle) HasChannels() bool { return b.Config.Alerts().HasChannels() }

// HasCustomRoutes reports whether alerts.custom_routes_file has a route.
func (b Bundle) HasCustomRoutes() bool { return len(b.Config.Alerts().CustomRoutes().Used) > 0 }

func (b Bundle) alertmanagerAdditions() ([]byte, error) {
	templates := b.Path(AlertmanagerDir + "/templates/*.tmpl")
	if b.HasChannels() {
		return b.Delivery.Additions(templates)
	}
	return b.Delivery.AdditionsWithoutChannel(templates, !b.Rules.NoHelpers)
}

func (b Bundle) alertmanagerFiles() ([]File, error) {
	files, err := Alertmanager(b.Delivery, b.Rules.Site)
	additions, failed := b.alertmanagerAdditions()

	for i := range files {
		files[i].Name = path.Join(AlertmanagerDir, files[i].Name)
	}
	files = append(files, File{Name: AlertmanagerAdditions, Text: additions})
	return slices.DeleteFunc(files, func(f File) bool { return f.Name == b.Omitted }), errors.Join(err, failed)
}

// Alertmanager returns the files of a new Alertmanager: its configuration, templates and secrets.
func Alertmanager(d *rules.Delivery, site promql.Site) ([]File, error) {
	templates, err := rules.RenderTemplates(site)
	if err != nil {
		return nil, err
	}

	files := []File{{Name: "alertmanager.yml", Text: d.Config}}
	for name, text := range templates {
		files = append(files, File{Name: "templates/" + name, Text: text})
	}
	for name, secret := range d.Secrets {
		text := secret.Reveal()
		if filepath.Base(name) != "smtp_password" { // Alertmanager before 0.27 would treat the newline as part of the password.
			text += "\n"
		}
		files = append(files, File{Name: "secrets/" + filepath.Base(name), Text: []byte(text), Secret: true})
	}
	return files, nil
}

func (b Bundle) dashboardFiles() ([]File, error) {
	all, err := dashboards.All()
	if err != nil {
		return nil, err
	}

	var files []File
	for _, d := range all {
		if d.Name == rules.APIServer && len(b.Rules.Quotas) == 0 { // This dashboard needs the API server recording rules.
			continue
		}
		text, err := dashboards.Render(d.Name, b.Rules.Links.Runbooks, b.Rules.Site)
		if err != nil {
			return nil, err
		}
		files = append(files, File{Name: "grafana/dashboards/" + d.Name + ".json", Text: text})
	}
	return files, nil
}
