package ruletest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/alertmanager/matcher/parse"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Tables of chosen pairs miss the pairs that nobody thought of. Whatever else an alert has, its severity
// alone must keep a page from being the target of an inhibition.
func TestCriticalAlertsAreNeverInhibited(t *testing.T) {
	t.Parallel()
	var conf struct {
		Rules []struct {
			Target []string `yaml:"target_matchers"`
		} `yaml:"inhibit_rules"`
	}
	etcdtest.OK(t, yaml.Unmarshal([]byte(read(t, "alertmanager.yml")), &conf))
	if len(conf.Rules) == 0 {
		t.Error("there are no inhibition rules")
	}

	for _, r := range conf.Rules {
		sparesPages := slices.ContainsFunc(r.Target, func(text string) bool {
			m, err := parse.Matcher(text)
			etcdtest.OK(t, err)
			return m.Name == "severity" && !m.Matches("critical")
		})
		if !sparesPages {
			t.Errorf("the target %v can be a page", r.Target)
		}
	}
}

// ownForm lists the pages that do not have the usual form, and why.
var ownForm = map[string]string{
	"EtcdNetworkPartition":         "EtcdQuorumLost fires with it, and stays",
	"EtcdServerRevisionWentBack":   "it reports an event for an hour, whatever is scraped",
	"EtcdServerClusterUnreachable": "missing input is its condition, and it holds itself for a day",
}

// A paging rule must read its own ALERTS series. Otherwise it would resolve as soon as its input disappears.
func TestCriticalAlertsKeepFiringIfInputDisappears(t *testing.T) {
	t.Parallel()
	for _, r := range bundledPages(t) {
		form := regexp.MustCompile(`(?s)^# starts\n.+\nor \(\n  # holds\n  ((0|-1) \* )?group by \([\w, ]+\) ` +
			`\(ALERTS\{alertname="` + r.Alert + `",alertstate="firing"[^\n]+\n  and on `)
		if ownForm[r.Alert] == "" && !form.MatchString(r.Expr) {
			t.Errorf("%s does not have the form of a page: see rules/README.md", r.Alert)
		}
	}
}

// Some rulers do not write ALERTS. A page may then end too early, but it must still begin.
func TestCriticalAlertsCanFireWithoutALERTSSeries(t *testing.T) {
	t.Parallel()
	records := map[string]string{}
	for _, rules := range bundled(t) {
		for _, r := range rules {
			records[r.Record] = r.Expr
		}
	}

	var supply func(expr string, outer []string) promql.Availability
	supply = func(expr string, outer []string) promql.Availability {
		query, err := promql.Parse(expr)
		etcdtest.OK(t, err)
		return query.Availability(func(s promql.Selector) promql.Availability {
			if strings.HasPrefix(s.Name, "ALERTS") || slices.Contains(outer, s.Name) {
				return promql.Availability{Empty: true}
			}
			if inner, recorded := records[s.Name]; recorded {
				return supply(inner, append(slices.Clip(outer), s.Name))
			}
			return promql.Availability{}
		})
	}

	for _, r := range bundledPages(t) {
		if supply(r.Expr, nil).Empty {
			t.Errorf("%s cannot begin without ALERTS", r.Alert)
		}
	}
}

func bundledPages(t *testing.T) (pages []rule) {
	t.Helper()
	for _, file := range ruleFiles {
		pages = append(pages, rulesOf(t, file)...)
	}
	return slices.DeleteFunc(pages, func(r rule) bool { return r.Labels["severity"] != "critical" })
}
