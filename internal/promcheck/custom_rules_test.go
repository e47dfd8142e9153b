package promcheck

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// customFacts returns a healthy site that has made a change to each alert, and has loaded the result.
func customFacts(t *testing.T, change func(*config.CustomRule)) *facts {
	t.Helper()
	custom := make([]config.CustomRule, len(config.BundledAlerts))
	for i, a := range config.BundledAlerts {
		custom[i].Alert = a
		change(&custom[i])
	}

	f, err := newFacts(promql.Site{}, custom...)
	etcdtest.OK(t, err)
	for _, set := range []int{ofExporter, ofNative} {
		f.load(set, nil)
		f.scrape(set, labels{"cluster": "prod"}, "a", 100)
	}
	f.alertmanagers.value = []string{"http://alertmanager.example"}
	f.route(discardingHelpers)
	return f
}

func TestJudgeAcceptsCustomRules(t *testing.T) {
	t.Parallel()
	toSeverity := func(severity string) func(*config.CustomRule) {
		return func(c *config.CustomRule) {
			if c.Alert.WhyNotSeverity(severity) == "" {
				c.Severity = severity
			}
		}
	}

	for name, change := range map[string]func(*config.CustomRule){
		"off":      func(c *config.CustomRule) { c.Off = c.Alert.WhyNotOff() == "" },
		"promoted": toSeverity("critical"),
		"demoted":  toSeverity("warning"),
	} {
		f := customFacts(t, change)
		if r := judge(f, nil); codes(r) != "" {
			t.Errorf("%s:\n%s", name, r.fullText())
		}

		f.rules = healthyFacts(t).rules
		if r := judge(f, nil); !strings.Contains(codes(r), "rules_") {
			t.Errorf("%s, but with the bundled rules loaded:\n%s", name, r.fullText())
		}
	}
}

func TestJudgeNeedsValueOfCustomLabelOnlyIfItIsRead(t *testing.T) {
	t.Parallel()
	f := customFacts(t, func(c *config.CustomRule) { c.Labels = labels{"owner": "{{ $labels.cluster | toUpper }}"} })
	expect := func(want string) {
		t.Helper()
		if r := judge(f, nil); codes(r) != want {
			t.Errorf("want %q:\n%s", want, r.fullText())
		}
	}
	expect("")

	f.route("{receiver: pager, routes: [{receiver: nobody, matchers: [severity=none]}, {receiver: nobody, matchers: [owner=PROD]}]}")
	expect(subjectAlertLabels + "?")

	f.route(discardingHelpers)
	f.alerting("{alert_relabel_configs: [{action: drop, source_labels: [owner], regex: PROD}]}")
	expect(subjectAlertLabels + "?")
}

func TestPagesThatMustBeDeliveredCannotBeTurnedOff(t *testing.T) {
	for _, set := range emptyFacts(t, promql.Site{}).sets {
		for _, r := range filter(set.rules, (*rule).isCritical) {
			locked := slices.ContainsFunc(config.BundledAlerts, func(a config.BundledAlert) bool { return a.Name == r.Alert && a.Outage })
			if locked != slices.Contains(outageKinds, r.Labels["kind"]) {
				t.Errorf("this check and the configuration disagree on whether %s reports an outage", r.Alert)
			}
		}
	}
}
