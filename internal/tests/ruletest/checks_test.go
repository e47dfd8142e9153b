package ruletest

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

func bundledAlerts(t *testing.T) []rule {
	t.Helper()
	all := slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules), rulesOf(t, apiServerRules), rulesOf(t, volumeRules))
	return slices.DeleteFunc(all, func(r rule) bool { return r.Labels["kind"] == "" }) // The others take the kind of another alert.
}

func TestEveryAlertKindIsInCheckCatalogue(t *testing.T) {
	for _, r := range bundledAlerts(t) {
		if check.IDForAlertKind(r.Labels["kind"]) == "" {
			t.Errorf("the kind %s of %s has no entry in internal/judge/check", r.Labels["kind"], r.Alert)
		}
	}
}

func TestCheckCatalogueRefersToExistingAlerts(t *testing.T) {
	alerts := bundledAlerts(t)
	for _, c := range check.All() {
		if c.Alert != "" && !slices.ContainsFunc(alerts, func(r rule) bool { return r.Alert == c.Alert }) {
			t.Errorf("%s names the alert %s, which does not exist", c.ID, c.Alert)
		}

		kinds := c.Kinds
		if slices.Equal(c.Needs, []check.Source{check.Rules}) {
			kinds = []string{string(c.ID)}
		}
		for _, kind := range kinds {
			if !slices.ContainsFunc(alerts, func(r rule) bool { return r.Labels["kind"] == kind }) {
				t.Errorf("%s has the kind %s, which no alert has", c.ID, kind)
			}
		}

		if c.Alert != "" && !strings.HasPrefix(check.RunbookURL(c.Alert), rulefile.RunbookBaseURL) {
			t.Errorf("the runbook of %s is not where the rules look for it", c.ID)
		}
	}
}
