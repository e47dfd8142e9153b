package ruletest

import (
	"reflect"
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func TestNoHelpersOptionRemovesOnlyHelperAlerts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		set     string
		options rules.Options
	}{
		{set: rules.Exporter},
		{set: rules.Exporter, options: rules.Options{Watchdog: true, Links: rules.Links{Dashboards: "https://grafana.example"}}},
		{set: rules.Native, options: rules.Options{Site: promql.Site{Keep: []string{"team"}}}},
		{set: rules.APIServer, options: rules.Options{Quotas: rules.Quotas{"a": 8 << 30}}},
	} {
		want := slices.DeleteFunc(rulesInManifest(t, c.set, c.options), func(rule map[string]any) bool {
			labels, _ := rule["labels"].(map[string]any)
			return labels["severity"] == "none" && (rule["alert"] != rules.WatchdogAlert || !c.options.Watchdog)
		})

		c.options.NoHelpers = true
		if got := rulesInManifest(t, c.set, c.options); len(got) == 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%s with %+v: %d rules, want %d unchanged ones", c.set, c.options, len(got), len(want))
		}
	}
}

func rulesInManifest(t *testing.T, set string, o rules.Options) (all []map[string]any) {
	t.Helper()
	text, err := rules.Manifest{}.Render(set, o)
	etcdtest.OK(t, err)
	var manifest struct {
		Spec struct {
			Groups []struct{ Rules []map[string]any }
		}
	}
	etcdtest.OK(t, yaml.Unmarshal(text, &manifest))

	for i, group := range manifest.Spec.Groups {
		if len(group.Rules) == 0 {
			t.Errorf("%s: group %d is empty", set, i)
		}
		all = append(all, group.Rules...)
	}
	return all
}
