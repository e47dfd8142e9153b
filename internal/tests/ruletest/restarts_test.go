package ruletest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// These times are in seconds. The outage uses up the error budget of both the page and the warning.
const (
	outageStart  = 20 * 60
	outageEnd    = 24 * 60
	firstRestart = 60 * 60
	restartsEnd  = 85 * 60
)

// restartCase is a cluster whose members restart between scrapes, some time after an outage. Times are in seconds.
type restartCase struct {
	name        string
	members     int
	scrape      int
	apart       int    // from one member's restart to the next
	down        int    // how long a restart takes
	period      int    // of a crash loop; 0 means that each member restarts once
	failsEvery  int    // how often a probe fails after the restart; 0 means never
	reason      string // why probes fail; the default is refused
	sameProcess bool   // the probes fail, but nothing restarts
	clean       bool
}

var restartCases = []restartCase{
	{name: "rolling", members: 3, scrape: 15, apart: 45, down: 7, clean: true},
	{name: "five members", members: 5, scrape: 30, apart: 60, down: 20, clean: true},
	{name: "only member", members: 1, scrape: 30, down: 20, clean: true},
	{name: "pods", members: 3, scrape: 60, apart: 120, down: 40, reason: "timeout", clean: true},
	{name: "rare scrapes", members: 3, scrape: 120, apart: 120, down: 60, clean: true},
	{name: "unhurried", members: 3, scrape: 60, apart: 360, down: 40, clean: true},
	{name: "crash at every scrape", members: 3, scrape: 60, apart: 15, down: 7, period: 60},
	{name: "crash loop", members: 3, scrape: 15, apart: 45, down: 7, period: 135},
	{name: "lasting refusal", members: 3, scrape: 120, apart: 15, down: 7, failsEvery: 1},
	{name: "occasional refusal", members: 3, scrape: 15, apart: 45, down: 7, failsEvery: 25},
	{name: "no restart", members: 3, scrape: 15, apart: 45, down: 14, sameProcess: true},
}

// state tells whether a member is restarting at that second, and whether its probe fails.
func (c restartCase) state(member, second int) (restarting, failing bool) {
	if second >= outageStart && second < outageEnd {
		return false, true
	}

	since := second - firstRestart - member*c.apart - 1
	if since < 0 {
		return false, false
	}
	if c.period > 0 {
		since %= c.period
	}
	if since < c.down {
		return !c.sameProcess, true
	}
	return false, c.failsEvery > 0 && since%c.failsEvery == 0
}

// inputs returns one member's series in steps of 15 seconds.
func (c restartCase) inputs(member int, withCPU bool) string {
	var answered, failed, cpu int
	var answers, failures, cpus []string
	for second := range restartsEnd + 1 {
		restarting, failing := c.state(member, second)
		cpu++
		if restarting {
			cpu = 0
		}
		if failing {
			failed++
		} else {
			answered++
		}

		if second%c.scrape == 0 {
			gap := strings.Repeat(" _", c.scrape/15-1)
			answers = append(answers, strconv.Itoa(answered)+gap)
			failures = append(failures, strconv.Itoa(failed)+gap)
			cpus = append(cpus, strconv.Itoa(cpu)+gap)
		}
	}

	labels := fmt.Sprintf(`cluster="%s/%t",member="m%d"`, c.name, withCPU, member)
	probe := labels + `,op="read_linearizable"`
	reason := fmt.Sprintf(",reason=%q", cmp.Or(c.reason, "refused"))
	text := input("etcd_monitor_probes_answered_total", probe, strings.Join(answers, " ")) +
		input("etcd_monitor_probe_errors_total", probe+reason, strings.Join(failures, " "))
	if withCPU {
		text += input("etcd_monitor_member_cpu_seconds_total", labels, strings.Join(cpus, " "))
	}
	return text
}

// Each case has a twin without CPU time, in which the rules cannot see a restart. A fault must alert exactly as
// its twin does.
func TestOnlyCleanRestartsBetweenScrapesAreIgnored(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	fired := func(cluster string) string {
		return fmt.Sprintf(`sum by (severity) (count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",cluster=%q}[25m]))`, cluster)
	}

	var inputs, expected strings.Builder
	for _, c := range restartCases {
		for member := range c.members {
			inputs.WriteString(c.inputs(member, true) + c.inputs(member, false))
		}

		own, twin := fired(c.name+"/true"), fired(c.name+"/false")
		expected.WriteString(expectation("85m", "group("+twin+")", ""))
		if c.clean {
			expected.WriteString(expectation("85m", own))
		} else {
			expected.WriteString(expectation("85m", twin+" unless "+own+" == "+twin))
		}
	}

	// The warning needs three hours of history, which would triple the cost of this test.
	all := slices.DeleteFunc(rulesOf(t, exporterRules), func(r rule) bool {
		return !strings.HasPrefix(r.group, "etcd-monitor-probes") && r.group != "etcd-monitor-restarts"
	})
	for i := range all {
		all[i].Expr = strings.ReplaceAll(all[i].Expr, "offset 3h", "offset 30m")
	}

	text := "rule_files: [../rules.yml]\nevaluation_interval: 1m\ntests:" + nextTest + " restarts\n    interval: 15s\n" +
		"    input_series:\n" + inputs.String() + "    promql_expr_test:\n" + expected.String()
	promtool(t, "test", "rules", withRules(t, map[string][]rule{"rules.yml": all}, "test.yml", text)[0])
}
