package dashboards

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// TestProvisioningFilesMatchScrapeConfig: Grafana can read the provisioning files, and they match our
// scrape configuration.
func TestProvisioningFilesMatchScrapeConfig(t *testing.T) {
	var sources struct {
		APIVersion  int `yaml:"apiVersion"`
		Datasources []struct {
			Name, Type, Access, URL string
			IsDefault               bool `yaml:"isDefault"`
			JSONData                struct {
				HTTPMethod   string `yaml:"httpMethod"`
				TimeInterval string `yaml:"timeInterval"`
			} `yaml:"jsonData"`
		}
	}
	strict(t, "../deploy/grafana/provisioning/datasources/etcd-monitor.yml", &sources)
	var scrape struct {
		Global struct {
			Interval string `yaml:"scrape_interval"`
		}
	}
	if err := yaml.Unmarshal([]byte(text(t, "../deploy/prometheus/exporter.yml")), &scrape); err != nil {
		t.Fatal(err)
	}
	if s := sources.Datasources; sources.APIVersion != 1 || len(s) != 1 || s[0].Type != "prometheus" || s[0].JSONData.TimeInterval != scrape.Global.Interval {
		t.Errorf("data sources: %+v, and Prometheus scrapes every %s", sources, scrape.Global.Interval)
	}
	for _, source := range sources.Datasources {
		if source.IsDefault {
			t.Errorf("%s is the default, so a Grafana that provisions another default does not start", source.Name)
		}
		if !strings.Contains(source.Name, "etcd-monitor") {
			t.Errorf("a site may have a data source called %s, which Grafana would overwrite", source.Name)
		}
	}
	var providers struct {
		APIVersion int `yaml:"apiVersion"`
		Providers  []struct {
			Name, Folder, Type    string
			AllowUIUpdates        bool `yaml:"allowUiUpdates"`
			UpdateIntervalSeconds int  `yaml:"updateIntervalSeconds"`
			Options               struct{ Path string }
		}
	}
	strict(t, "../deploy/grafana/provisioning/dashboards/etcd-monitor.yml", &providers)
	if p := providers.Providers; providers.APIVersion != 1 || len(p) != 1 || p[0].Type != "file" || p[0].Options.Path == "" {
		t.Errorf("providers: %+v", providers)
	}
}

func TestDashboardsOpenOnDefaultDataSource(t *testing.T) {
	for _, name := range []string{"apiserver", "benchmark", "cluster", "fleet", "member", "native"} {
		var d struct {
			Templating struct {
				List []struct{ Current struct{ Text, Value any } }
			}
		}
		if err := json.Unmarshal([]byte(text(t, name+".json")), &d); err != nil {
			t.Fatal(err)
		}
		if saved := d.Templating.List[0].Current; saved.Text != "default" || saved.Value != "default" {
			t.Errorf("%s: the saved data source is %+v", name, saved)
		}
	}
}

func strict(t *testing.T, file string, into any) {
	t.Helper()
	dec := yaml.NewDecoder(bytes.NewReader([]byte(text(t, file))))
	dec.KnownFields(true)
	if err := dec.Decode(into); err != nil {
		t.Errorf("%s: %v", file, err)
	}
}
