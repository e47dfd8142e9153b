package ruletest

import (
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/alertmanager/matcher/parse"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Tables of chosen pairs miss the pairs that nobody thought of. Whatever else an alert has, its severity
// alone must keep a page from being the target of an inhibition.
func TestNoPageIsMuted(t *testing.T) {
	t.Parallel()
	var conf struct {
		Rules []struct {
			Target []string `yaml:"target_matchers"`
		} `yaml:"inhibit_rules"`
	}
	etcdtest.OK(t, yaml.Unmarshal([]byte(read(t, "alertmanager.yml")), &conf))
	if len(conf.Rules) == 0 || len(conf.Rules) > 10 {
		t.Errorf("there are %d inhibition rules, and readers can keep ten in mind", len(conf.Rules))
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

// endsWithItsInput lists the pages that need not read their own state, and why.
var endsWithItsInput = map[string]string{
	"EtcdNetworkPartition":       "EtcdQuorumLost fires with it, and stays",
	"EtcdServerRevisionWentBack": "it reports an event for an hour, whatever is scraped",
}

// A page that does not know that it fires is resolved as soon as its input disappears.
func TestPagesOutlastTheirInput(t *testing.T) {
	t.Parallel()
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			if r.Labels["severity"] == "critical" && endsWithItsInput[r.Alert] == "" && !strings.Contains(r.Expr, `{alertname="`+r.Alert+`"`) {
				t.Errorf("%s ends with its input: see the conventions at the head of %s", r.Alert, file)
			}
		}
	}
}
