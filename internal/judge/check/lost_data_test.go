package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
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

func TestPlanChoosesReplacementOrQuorumRepair(t *testing.T) {
	m2, m3 := check.LoggedMember{ID: "2"}, check.LoggedMember{ID: "3"}
	foreign, removed := check.LoggedMember{ID: "3", ClusterID: "c2"}, check.LoggedMember{ID: "f"}
	noQuorum := Of(Leaderless, Killed, Killed)

	for name, c := range map[string]struct {
		cluster     Cluster
		logs        check.Logs
		want, never string
	}{
		"one of three":               {Of(Healthy, Healthy, Killed), logsOf(check.CorruptWAL, m3), "member replace m3 m3 --peer-urls=http", "repair quorum"},
		"two of three":               {noQuorum, logsOf(check.CorruptWAL, m2, m3), "No quorum is left", "Start the missing"},
		"the other is only stopped":  {noQuorum, logsOf(check.CorruptWAL, m2), "Start the missing members (m3)", "If the other members have a quorum"},
		"a log of another cluster":   {noQuorum, logsOf(check.CorruptWAL, m2, foreign), "Start the missing members (m3)", "No quorum is left"},
		"a log of a removed member":  {noQuorum, logsOf(check.CorruptWAL, m2, removed), "Start the missing members (m3)", "No quorum is left"},
		"a log without an ID":        {noQuorum, logsOf(check.CorruptWAL, m2, check.LoggedMember{}), "start the others", "No quorum is left"},
		"one by ID and by name":      {noQuorum, logsOf(check.CorruptWAL, m2, check.LoggedMember{Name: "m2"}), "start the others", "No quorum is left"},
		"the only member runs again": {Of(Healthy), logsOf(check.CorruptWAL, check.LoggedMember{}), "", "move its data aside"},
		"a disk closes no port":      {Of(Healthy, Healthy, Killed), logsOf(check.SlowDisk, m3), "sudo etcd-monitor diagnose", "< slow_disk"},
	} {
		view := c.cluster.CheckedView()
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

func TestReplaceCommandUsesNameFromMemberList(t *testing.T) {
	renamed := flags("--name=new", "--initial-cluster=new="+peerURL+twoPeers)
	withoutID := stored(func(d *host.Stored) { d.ID, d.Members = 0, nil })

	for name, given := range map[string]hostChange{
		"by its stored ID":        othersGoOn,
		"by its peer URL":         all(othersGoOn, withoutID),
		"by the list in its data": all(),
	} {
		steps := fmt.Sprint(check.Plan(newScene(t, all(renamed, damagedLog, given)).findings()))
		if !strings.Contains(steps, "member replace m1 new --peer-urls="+peerURL) {
			t.Errorf("%s: %s", name, steps)
		}
	}
}

func TestReplaceCommandUsesOtherEndpoints(t *testing.T) {
	local, byFile := config.Connection{}.Local(), config.ConnectByFile("a", config.Cluster{})
	advertised := stored(func(d *host.Stored) {
		for i, m := range d.Members {
			d.Members[i].ClientURLs = []string{"http://" + m.Name + ":2379"}
		}
	})

	for name, c := range map[string]struct {
		given      hostChange
		answeredAt string
		connection config.Connection
		want       string
	}{
		"m2 has another address":    {given: othersGoOn, answeredAt: "http://nat:1", connection: local, want: "ctl --endpoints=http://nat:1,http://m3:2379 member replace"},
		"the data lists the others": {given: advertised, connection: local, want: "ctl --endpoints=http://m2:2379,http://m3:2379 member replace"},
		"--local loses its member":  {given: othersGoOn, connection: local, want: "ctl --endpoints=http://m2:2379,http://m3:2379 member replace"},
		"no other is known":         {given: all(), connection: local, want: "ctl --endpoints=OTHER_MEMBER member replace"},
		"only it is configured":     {given: othersGoOn, connection: byFile, want: "--config.file=a --endpoints=http://m2:2379,"},
		"nothing responds":          {given: all(), connection: byFile, want: "--config.file=a --endpoints=OTHER_MEMBER member replace"},
	} {
		s := newScene(t, all(damagedLog, c.given))
		health, e := s.judged()
		e.SetConnection(c.connection)
		situation := check.Situation{Evidence: *e, Host: s.here}
		situation.Config.Endpoints = []string{clientURL}
		if c.answeredAt != "" {
			situation.Endpoints = map[cluster.ID]string{2: c.answeredAt}
		}

		if steps := fmt.Sprint(check.Plan(check.Advise(health.Findings, situation))); !strings.Contains(steps, c.want) {
			t.Errorf("%s: want %q in %s", name, c.want, steps)
		}
	}
}
