package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// logsOf returns logs in which each of these writers has that finding.
func logsOf(id check.ID, writers ...check.LoggedMember) (l check.Logs) {
	for i, w := range writers {
		w.Label = fmt.Sprint("file", i)
		l.Members = append(l.Members, w)
		l.Findings = append(l.Findings, check.Finding{ID: id, Severity: cluster.Critical, Source: check.Log, Member: w.Label})
	}
	return l
}

func TestPlanFitsTheLogsAndTheMembers(t *testing.T) {
	m2, m3 := check.LoggedMember{ID: "2"}, check.LoggedMember{ID: "3"}
	foreign, removed := check.LoggedMember{ID: "3", ClusterID: "c2"}, check.LoggedMember{ID: "f"}
	noQuorum := Of(Leaderless, Killed, Killed)

	for name, c := range map[string]struct {
		cluster     Cluster
		logs        check.Logs
		want, never string
	}{
		"one of three":               {Of(Well, Well, Killed), logsOf(check.CorruptWAL, m3), "member replace m3", "repair quorum"},
		"two of three":               {noQuorum, logsOf(check.CorruptWAL, m2, m3), "No quorum is left", "Start the missing"},
		"the other is only stopped":  {noQuorum, logsOf(check.CorruptWAL, m2), "Start the missing members (m3)", "If the other members have a quorum"},
		"a log of another cluster":   {noQuorum, logsOf(check.CorruptWAL, m2, foreign), "Start the missing members (m3)", "No quorum is left"},
		"a log of a removed member":  {noQuorum, logsOf(check.CorruptWAL, m2, removed), "Start the missing members (m3)", "No quorum is left"},
		"a log without an ID":        {noQuorum, logsOf(check.CorruptWAL, m2, check.LoggedMember{}), "start the others", "No quorum is left"},
		"one by ID and by name":      {noQuorum, logsOf(check.CorruptWAL, m2, check.LoggedMember{Name: "m2"}), "start the others", "No quorum is left"},
		"the only member runs again": {Of(Well), logsOf(check.CorruptWAL, check.LoggedMember{}), "", "move its data aside"},
		"a disk closes no port":      {Of(Well, Well, Killed), logsOf(check.SlowDisk, m3), "sudo etcd-monitor diagnose", "< slow_disk"},
	} {
		view := c.cluster.Judged()
		e := view.Evidence(Now)
		inLogs, _ := c.logs.Beside(e)
		findings := check.Advise(view.Health.With(inLogs...).Findings, check.Situation{Evidence: *e, Logs: c.logs})

		if got := fmt.Sprint(outline(findings), check.Plan(findings)); !strings.Contains(got, c.want) || strings.Contains(got, c.never) {
			t.Errorf("%s: want %q and not %q in %s", name, c.want, c.never, got)
		}
	}
}

// A member that stops while it replays its log has seen only the first members.
func TestOneLogDoesNotProveALostQuorum(t *testing.T) {
	logs := logsOf(check.LostLog, check.LoggedMember{ID: "1"})
	logs.Voters = cluster.Known(1)

	step := check.Advise(logs.Findings, check.Situation{Logs: logs})[0].Steps[0]
	if !strings.Contains(step.Text, "If the cluster has more") || !strings.Contains(fmt.Sprint(step.Commands), "repair quorum") {
		t.Error(step)
	}
}
