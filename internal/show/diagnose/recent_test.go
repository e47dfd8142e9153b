package diagnose

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func inAllFormats(t *testing.T, r Report) string {
	t.Helper()
	var out strings.Builder
	for _, format := range Formats {
		etcdtest.OK(t, Write(&out, format, false, r))
	}
	return out.String()
}

func TestCauseThatExporterKnowsIsNotUnknown(t *testing.T) {
	stepsOf := func(r Report) string {
		_, rest, _ := strings.Cut(textOf(t, r), "NEXT STEPS")
		steps, _, _ := strings.Cut(rest, "\n\n")
		return steps
	}

	for found, explains := range map[ExporterFinding]bool{
		{ID: check.WALFsyncSlow}: true, {ID: check.BackendCommitSlow}: true, {ID: check.SlowDisk}: true, {ID: check.ShortOfCPU}: true,
		{ID: check.SlowNetwork}: true, {ID: check.LargeReads}: true, {ID: check.WriteFlood}: true, {ID: check.Maintenance}: true,

		{ID: check.ReadsSlow}: false, {ID: check.MemberDown}: false, {ID: "from_a_later_version"}: false,
		{ID: check.SlowDisk, Ended: checktest.Now.Add(-5 * time.Minute)}: false,
	} {
		slow := checktest.ThreeHealthy().WithSlownessCause(0, cause.Unknown, "", "The cause is unknown.")
		alone, r := reportOf(slow), reportOf(slow)
		found.Severity, found.Member, found.Text = cluster.Warning, "m2", "It has been found."
		r.AddExporter(Exporter{Findings: []ExporterFinding{found}})

		out := inAllFormats(t, r)
		unknown := strings.Contains(out, "cause_unknown") || strings.Contains(out, "cause is unknown")
		if unknown == explains || strings.Count(r.Caution, found.Text) != 1 {
			t.Errorf("%s explains the slowness: %t, but the report is\n%s", found.ID, explains, textOf(t, r))
		}
		if r.Health != alone.Health || !reflect.DeepEqual(r.Next, alone.Next) || stepsOf(r) != stepsOf(alone) {
			t.Errorf("%s has changed the health or the steps", found.ID)
		}
	}
}

func TestExportersUnknownCauseYieldsToKnownOne(t *testing.T) {
	for ended, kept := range map[time.Time]bool{{}: false, checktest.Now.Add(-5 * time.Minute): true} {
		r := reportOf(checktest.ThreeHealthy().WithSlownessCause(0, cause.Disk, "m2", "The disk is slow."))
		r.AddExporter(Exporter{Findings: []ExporterFinding{{ID: check.CauseUnknown, Severity: cluster.Warning, Ended: ended}}})

		if got := strings.Contains(inAllFormats(t, r), "cause_unknown"); got != kept {
			t.Errorf("ended at %v: the unknown cause is shown: %t", ended, got)
		}
	}
}

func TestShortenedEventsKeepFaultWithItsEnd(t *testing.T) {
	for fault, end := range map[store.EventType]store.EventType{
		store.MemberDown: store.MemberUp, store.QuorumLost: store.QuorumRestored, store.AlarmRaised: store.AlarmCleared,
		store.ClusterUnreachable: store.ClusterReachable, store.SplitBrainDetected: store.SplitBrainCleared,
		store.PartitionDetected: store.PartitionHealed, store.EndpointFailed: store.EndpointAnswers,
		store.EndpointsNotFound: store.EndpointsFound, store.ConfigRejected: store.ConfigReloaded,
	} {
		var events []ExporterEvent
		add := func(kind store.EventType, severity cluster.Severity, member, message string) {
			at := checktest.Now.Add(time.Duration(len(events)-50) * time.Minute)
			events = slices.Insert(events, 0, ExporterEvent{Time: at, Type: kind, Severity: severity, Member: member, Message: message})
		}
		add(fault, cluster.Warning, "relapsed", "fault began")
		add(end, cluster.Info, "relapsed", "fault ended")
		add(fault, cluster.Warning, "relapsed", "fault lasts")
		for i := range 2 * maxRecentEvents {
			add(fault, cluster.Warning, fmt.Sprint("m", i), "fault began")
			add(end, cluster.Info, fmt.Sprint("m", i), "fault ended")
		}

		r := reportOf(checktest.ThreeHealthy())
		r.AddExporter(Exporter{Events: events})
		out := textOf(t, r)
		if strings.Count(out, "fault began") != strings.Count(out, "fault ended") || !strings.Contains(out, "fault lasts") {
			t.Errorf("%s is separated from its end, or a lasting one is omitted:\n%s", fault, out)
		}
	}
}

func TestNoAdviceAboutLoadWithoutQuorum(t *testing.T) {
	lost := func() checktest.Cluster {
		return checktest.Of(checktest.Killed, checktest.Leaderless, checktest.Killed)
	}
	failedWrites := checktest.SlowRequests(cluster.RequestWrite, 4, 4)

	for name, c := range map[string]checktest.Cluster{
		"writes fail":         lost().With(failedWrites),
		"a member is cut off": checktest.Of(checktest.Healthy, checktest.Leaderless, checktest.Healthy).With(failedWrites),
		"an earlier flood":    lost().WithSlownessCause(2*time.Minute, cause.Writes, "", "A flood."),
		"earlier growth":      lost().With(checktest.DBGrows(2, 1<<20)),
	} {
		out := inAllFormats(t, reportOf(c))
		for _, advice := range []string{"census --live", "large values", "render runbook EtcdWritesSlow"} {
			if strings.Contains(out, advice) {
				t.Errorf("%s: the report contains %q", name, advice)
			}
		}
	}
}

func TestClearingOneAlarmDoesNotEndAnother(t *testing.T) {
	groups := groupEvents([]ExporterEvent{
		{Type: store.AlarmCleared, Member: "m1", Subject: cluster.NoSpace},
		{Type: store.AlarmRaised, Member: "m1", Subject: cluster.Corrupt},
		{Type: store.AlarmRaised, Member: "m1", Subject: cluster.NoSpace},
	})
	if len(groups) != 2 || groups[0].Subject != cluster.Corrupt || groups[0].end != nil || groups[1].end == nil {
		t.Errorf("got %+v", groups)
	}
}

func TestPastFaultsLeadToLogOfTheirMembers(t *testing.T) {
	outage := []ExporterEvent{
		{Time: checktest.Now, Type: store.MemberUp, Severity: cluster.Info, Member: "m3"},
		{Time: checktest.Now, Type: store.MemberDown, Severity: cluster.Warning, Member: "m3"},
	}
	election := []ExporterEvent{{Time: checktest.Now, Type: store.LeaderChanged, Severity: cluster.Info, Member: "m2"}}

	for name, c := range map[string]struct {
		events         []ExporterEvent
		want, unwanted string
	}{
		"one restart":  {events: outage, want: "log of m3, on its host:\n    journalctl -u k3s", unwanted: "EtcdMemberRestarting"},
		"one election": {events: election, want: "render runbook ALERT", unwanted: "journalctl"},
		"elections":    {events: slices.Repeat(election, 3), want: "log of the members, on their hosts", unwanted: "EtcdMemberRestarting"},
	} {
		r := New(Input{View: checktest.ThreeHealthy().CheckedView(), Config: config.Cluster{Site: platform.Site{Name: platform.K3s}}, Now: checktest.Now})
		r.AddExporter(Exporter{Events: c.events})

		if out := textOf(t, r); !strings.Contains(out, c.want) || strings.Contains(out, c.unwanted) || len(r.Next) > 0 {
			t.Errorf("%s: want %q without %q, and no steps in JSON:\n%s", name, c.want, c.unwanted, out)
		}
	}
}
