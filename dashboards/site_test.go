package dashboards

import (
	"errors"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func rendered(t *testing.T, name string, site promql.Site) (*grafanatest.Dashboard, string) {
	t.Helper()
	text, err := Render(name, "", site)
	must(t, err)
	d, err := grafanatest.Read(text)
	must(t, err)
	return d, string(text)
}

func TestDefaultSiteValuesReproduceBundledJSON(t *testing.T) {
	for name := range bundled(t) {
		form, err := Form(name)
		must(t, err)
		if (promql.Site{}).Fill(form) != text(t, name+".json") {
			t.Errorf("%s: the filled form is not the bundled file", name)
		}
	}

	if _, err := Render("none", "", promql.Site{ClusterLabel: "etcd"}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an unknown dashboard: %v", err)
	}
}

// With another label, the word cluster is left only in prose, in UIDs and as the name of the variable.
func TestRenderRenamesClusterLabelEverywhere(t *testing.T) {
	allowed := regexp.MustCompile(`"(description|title|noValue|text|name)": "(\\.|[^"\\])*"|[$-]cluster`)
	label := regexp.MustCompile(`.*(\b|\\b)cluster\b.*`)
	for name := range bundled(t) {
		_, text := rendered(t, name, promql.Site{ClusterLabel: "etcd", Keep: []string{"team"}})
		for _, line := range label.FindAllString(allowed.ReplaceAllString(text, ""), -1) {
			t.Errorf("%s: %s", name, line)
		}
	}
}

func TestRenderAddsSiteMatchersToEveryQuery(t *testing.T) {
	site := promql.Site{ClusterLabel: "etcd", Keep: []string{"cluster", "team"}, Selector: `app=~"a\\.\"b"`}
	for name := range bundled(t) {
		d, _ := rendered(t, name, site)
		unselected := eachSelector(func(_ known, s selector) string {
			scraped := name == "native" && s.metric != "ALERTS" && !strings.Contains(s.metric, ":") &&
				!strings.HasPrefix(s.metric, "etcd_monitor_")
			pinned := strings.Contains(s.matchers, `cluster=~"$label_cluster`) && strings.Contains(s.matchers, `team=~"$label_team`)
			joined := strings.TrimPrefix(s.matchers, site.Selector+",") == lookup || strings.Contains(s.matchers, `"$instance",etcd=`)
			if strings.Contains(s.matchers, site.Selector) != scraped || !pinned && !joined {
				return s.matchers
			}
			return ""
		})
		for _, wrong := range unselected(known{}, d) {
			t.Errorf("%s: %s", name, wrong)
		}

		for _, p := range d.ContentPanels() {
			for _, q := range p.Targets {
				_, err := promql.Metrics(q.Expr)
				must(t, err)
			}
		}
	}
}

func TestRenderAppliesCustomNativeThresholds(t *testing.T) {
	panels := map[string]int{}
	for _, limits := range limitsByPanelTitle {
		for _, limit := range limits {
			panels[limit]++
		}
	}

	for limit, want := range panels {
		_, text := rendered(t, "native", promql.Site{Limits: map[string]float64{limit: 0.4321}})
		if got := strings.Count(text, "0.4321"); got != want {
			t.Errorf("%s stands in %d panels, want %d", limit, got, want)
		}
	}
}
