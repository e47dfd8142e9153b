package rules_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/alertmanager/matcher/parse"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// mayMutePage lists, by the kinds of both, the alerts that mute a page although they have woken nobody.
var mayMutePage = map[[2]string]string{
	{"defrag_running", "wal_fsync_slow"}: "the defragmentation keeps the disk busy, and ends by itself",
	{"member_down", "wal_fsync_slow"}:    "a member that is down no longer slows anybody",
}

// Tables of chosen pairs miss the pairs that nobody thought of, so this tries every alert on every page.
func TestOnlyPagesMutePages(t *testing.T) {
	t.Parallel()
	for _, m := range mutedPages(t) {
		_, excepted := mayMutePage[[2]string{m.source["kind"], m.target["kind"]}]
		if m.source["severity"] != "critical" && m.source["fault_severity"] != "critical" && !excepted {
			t.Errorf("%v wakes nobody, but mutes the page %v", m.source, m.target)
		}
	}
}

// That a cluster is unreachable may be the fault of the one who looks, such as an exporter with a wrong CA.
func TestBlindObserverMutesNoPageOfAnother(t *testing.T) {
	t.Parallel()
	for _, m := range mutedPages(t) {
		if m.source["kind"] == "cluster_unreachable" && m.source["origin"] != m.target["origin"] && m.target["kind"] != m.source["kind"] {
			t.Errorf("%v mutes the page %v", m.source, m.target)
		}
	}
}

// muting is a pair of alerts about the same member, of which the source mutes the target.
type muting struct{ source, target map[string]string }

// mutedPages returns all pairs of bundled alerts in which a critical one is muted. Members are scraped
// directly, and the alarm, if there is one, is NOSPACE.
func mutedPages(t *testing.T) []muting {
	t.Helper()
	var conf struct {
		Rules []struct {
			Source []string `yaml:"source_matchers"`
			Target []string `yaml:"target_matchers"`
			Equal  []string
		} `yaml:"inhibit_rules"`
	}
	etcdtest.OK(t, yaml.Unmarshal([]byte(read(t, "alertmanager.yml")), &conf))

	var pairs []muting
	all := everyAlert(t)
	for _, r := range conf.Rules {
		targets := admitted(t, all, r.Target)
		for _, source := range admitted(t, all, r.Source) {
			for _, target := range targets {
				differs := func(name string) bool { return source[name] != target[name] }
				if target["severity"] == "critical" && !slices.ContainsFunc(r.Equal, differs) {
					pairs = append(pairs, muting{source: source, target: target})
				}
			}
		}
	}

	if len(pairs) == 0 {
		t.Fatal("no page is ever muted, not even by its twin")
	}
	return pairs
}

// everyAlert returns the labels of each alerting rule, and those of the alert that outlasts it.
func everyAlert(t *testing.T) []map[string]string {
	t.Helper()
	outlasting := map[string]string{"exporter": "EtcdFaultKnown", "native": "EtcdServerFaultKnown"}

	var all []map[string]string
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			if r.Alert == "" || strings.HasSuffix(r.Alert, "FaultKnown") {
				continue
			}
			alert := map[string]string{"alertname": r.Alert}
			maps.Copy(alert, r.Labels)
			if alert["kind"] == "alarm_active" {
				alert["alarm"] = "NOSPACE"
			}
			all = append(all, alert)

			if name := outlasting[alert["origin"]]; name != "" && alert["severity"] != "none" && alert["type"] != "monitoring" {
				known := maps.Clone(alert)
				known["alertname"], known["severity"], known["fault_severity"] = name, "none", alert["severity"]
				all = append(all, known)
			}
		}
	}
	return all
}

// admitted returns the alerts that satisfy all matchers.
func admitted(t *testing.T, alerts []map[string]string, matchers []string) []map[string]string {
	t.Helper()
	alerts = slices.Clone(alerts)
	for _, text := range matchers {
		m, err := parse.Matcher(text)
		etcdtest.OK(t, err)
		alerts = slices.DeleteFunc(alerts, func(alert map[string]string) bool { return !m.Matches(alert[m.Name]) })
	}
	return alerts
}
