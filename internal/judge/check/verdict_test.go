package check_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// outline has the findings in their order: "<" stands before the cause, and remarks are in brackets.
func outline(findings []check.Finding) string {
	var parts []string
	for _, f := range findings {
		part := strings.TrimSpace(string(f.ID) + " " + f.Member)
		if f.ExplainedBy != "" {
			part += " < " + string(f.ExplainedBy)
		}
		if f.Remark {
			part = "(" + part + ")"
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ")
}

const (
	refused, noRoute, timeout = cluster.ReasonRefused, cluster.ReasonUnreachable, cluster.ReasonTimeout
	unknown                   = "The cause is unknown."
)

func TestConcludeOrdersCausesBeforeSymptoms(t *testing.T) {
	copied := cluster.Certificate{Kind: "peer", MissingName: "m3"}
	expiredForClients := cluster.Certificate{Kind: "server", Endpoint: "http://m3:2379", NotAfter: Now}
	unstartedLearner := func(a *cluster.Answer, l *cluster.ListedMember) {
		Unstarted(a, l)
		l.IsLearner = true
	}

	for name, c := range map[string]struct {
		cluster Cluster
		want    string
	}{
		"one is killed": {Of(Healthy, Healthy, Killed), "member_down m3, no_fault_tolerance < member_down"},
		"two are killed": {
			Of(Leaderless, Killed, Killed).WithSlownessCause(0, cause.Unknown, "", unknown),
			"member_down m2, member_down m3, quorum_lost < member_down",
		},
		"all are killed": {Of(Killed, Killed), "unreachable, member_down m1 < unreachable, member_down m2 < unreachable"},
		"a firewall keeps a new member out": {
			Of(Leaderless, Unstarted).WithPeerPorts("", noRoute).WithSlownessCause(0, cause.Unknown, "", unknown),
			"peer_port_closed 2, member_unstarted 2 < peer_port_closed, quorum_lost < member_unstarted, (even_voters)",
		},
		"a peer URL on localhost keeps a new member out": {
			Of(leaderlessOnLocalhost("http://m1:2379"), Unstarted),
			"peer_url_local m1, member_unstarted 2 < peer_url_local, quorum_lost < member_unstarted, (even_voters)",
		},
		"the same with etcd's default client URL": {
			Of(leaderlessOnLocalhost("http://localhost:2379"), Unstarted),
			"peer_url_local m1, member_unstarted 2 < peer_url_local, quorum_lost < member_unstarted, (even_voters)",
		},
		"localhost does not keep out a member on the same host": {
			Of(leaderlessOnLocalhost("http://m2:2379"), Unstarted),
			"member_unstarted 2, quorum_lost < member_unstarted, (even_voters), (peer_url_local m1)",
		},
		"a firewall keeps us from all peer ports": {
			Of(Healthy, Healthy, Leaderless).WithPeerPorts(timeout, timeout, timeout), "partition_suspected m3, no_fault_tolerance < partition_suspected",
		},
		"only the peer port of the member that is cut off": {
			Of(Healthy, Healthy, Leaderless).WithPeerPorts("", "", timeout),
			"peer_port_closed m3, partition_suspected m3 < peer_port_closed, no_fault_tolerance < partition_suspected",
		},
		"a container publishes only its client port": {Of(Healthy).WithPeerPorts(refused), ""},
		"a member has moved, and works": {
			Of(Healthy, Healthy, WithListedURLs("http://m3:2379", "http://old:2380")).WithPeerPorts("", "", noRoute), "(peer_url_odd m3), (peer_port_closed m3 < peer_url_odd)",
		},
		"its certificate cuts a member off": {
			Of(Healthy, Healthy, Leaderless).WithCertificates(copied),
			"certificate_wrong_name, partition_suspected m3 < certificate_wrong_name, no_fault_tolerance < partition_suspected",
		},
		"our own certificate cuts no member off": {
			Of(Healthy, Healthy, Leaderless).WithCertificates(cluster.Certificate{Kind: "client", NotAfter: Now}),
			"certificate_expired, partition_suspected m3, no_fault_tolerance < partition_suspected",
		},
		"nor does one for clients": {
			Of(Healthy, Healthy, Leaderless).WithCertificates(expiredForClients, cluster.Certificate{Kind: "peer", Endpoint: "http://m3:2380"}),
			"certificate_expired, partition_suspected m3, no_fault_tolerance < partition_suspected",
		},
		"unless its peers may get it too": {
			Of(Healthy, Healthy, Leaderless).WithCertificates(expiredForClients),
			"certificate_expired, partition_suspected m3 < certificate_expired, no_fault_tolerance < partition_suspected",
		},
		"a certificate does not kill a process": {
			Of(Healthy, Healthy, Killed).WithCertificates(copied), "member_down m3, no_fault_tolerance < member_down, certificate_wrong_name",
		},
		"nor does it turn off a host": {
			Of(Healthy, Healthy, FailsWith(timeout)).WithPeerPorts("", "", timeout).WithCertificates(copied),
			"member_down m3, no_fault_tolerance < member_down, certificate_wrong_name",
		},
		"a learner has no vote to miss": {
			Of(Leaderless, Killed, Killed, unstartedLearner).WithPeerPorts("", refused, refused, refused),
			"member_down m2, member_down m3, quorum_lost < member_down, peer_port_closed 4, member_unstarted 4 < peer_port_closed",
		},
		"the disk of the last member does not end the quorum": {
			Of(Leaderless, Killed, Killed).With(ReadsTake(5, 1, "m1")).WithSlownessCause(0, cause.Disk, "m1", ""),
			"member_down m2, member_down m3, quorum_lost < member_down, slow_disk m1, reads_slow m1 < slow_disk",
		},
		"a disk does not kill a process": {
			Of(Healthy, Healthy, Killed).WithSlownessCause(0, cause.Disk, "m3", ""), "member_down m3, no_fault_tolerance < member_down, slow_disk m3",
		},
		"a disk hangs": {
			Of(Healthy, Healthy, FailsWith(timeout)).WithSlownessCause(0, cause.Disk, "m3", ""), "slow_disk m3, member_down m3 < slow_disk, no_fault_tolerance < member_down",
		},
		"the disk of another member is slow": {
			Of(Healthy, Healthy, FailsWith(timeout)).WithSlownessCause(0, cause.Disk, "m2", ""), "member_down m3, no_fault_tolerance < member_down, slow_disk m2",
		},
		"slow syncs are a fact": {
			SlowSyncs(cluster.DigestWALFsync).With(ReadsTake(5, 1, "m2")).WithSlownessCause(0, cause.Unknown, "", unknown),
			"wal_fsync_slow m2, reads_slow m2 < wal_fsync_slow",
		},
		"slow reads are only a symptom": {ThreeHealthy().With(ReadsTake(5, 1, "m2")).WithSlownessCause(0, cause.Unknown, "", unknown), "reads_slow m2, cause_unknown"},
		"percentiles outlast their cause": {
			SlowSyncs(cluster.DigestWALFsync).WithSlownessCause(4*time.Minute, cause.Writes, "", ""), "write_flood, wal_fsync_slow m2 < write_flood",
		},
		"an old cause explains no outage": {
			Of(Healthy, Healthy, FailsWith(timeout)).WithSlownessCause(4*time.Minute, cause.Disk, "m3", ""), "member_down m3, no_fault_tolerance < member_down, (slow_disk m3)",
		},
		"the worse of two faults": {
			Of(WithAlarms(cluster.Alarm{Member: 1, Type: cluster.NoSpace}), WithVersion("3.7.4"), Killed),
			"alarm_active m1, member_down m3, no_fault_tolerance < member_down, (known_defect), (known_defect), (version_skew)",
		},
		"no login": {Of(FailsWith(cluster.ReasonAuth)), "login_rejected, member_unknown m1 < login_rejected, quorum_unknown < member_unknown"},
	} {
		if got := outline(c.cluster.Findings()); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestSummaryBeginsWithTheCause(t *testing.T) {
	want := "Member m2 is not responding. Nothing is listening at its address. The same applies to m3. " +
		"The quorum is lost: no voting member can serve a linearizable read, as seen from here."
	if got := Of(Leaderless, Killed, Killed).CheckedView().Health.Summary(); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestOnlyEqualFindingsAreFolded(t *testing.T) {
	alarms := WithAlarms(cluster.Alarm{Member: 1, Type: cluster.NoSpace}, cluster.Alarm{Member: 2, Type: cluster.Corrupt}, cluster.Alarm{Member: 3, Type: cluster.NoSpace})
	folded := check.FoldByMember(Of(alarms, Healthy, Healthy).Findings())
	if len(folded) != 2 || !strings.HasSuffix(folded[0].Text, "The same applies to m3.") || !strings.Contains(folded[1].Text, "CORRUPT") {
		t.Errorf("%+v", folded)
	}
}

func TestFoldingKeepsTheStepsOfEachMember(t *testing.T) {
	behind := func(a *cluster.Answer, l *cluster.ListedMember) {
		Learner(a, l)
		a.Status.RaftIndex, a.Status.Applied = cluster.Opt[uint64]{}, cluster.Opt[uint64]{}
	}

	folded := check.FoldByMember(Of(Healthy, Learner, behind).Findings())
	if len(folded) != 1 || len(folded[0].Steps) != 2 || !strings.Contains(folded[0].Steps[1].Text, "m3") {
		t.Errorf("%+v", folded)
	}
}

func TestSentenceIncludesAgeOfEndedFinding(t *testing.T) {
	f := ThreeHealthy().WithSlownessCause(4*time.Minute, cause.Disk, "m2", "The disk is slow.").Findings()[0]
	if got := f.Sentence(Now); got != "Last seen 4 minutes ago: The disk is slow." {
		t.Error(got)
	}
}

func TestKnownDefectIsNamedWithItsSymptom(t *testing.T) {
	corrupt := WithAlarms(cluster.Alarm{Member: 1, Type: cluster.Corrupt})
	for version, want := range map[string]bool{"3.5.5": true, "3.7.3": false} {
		f := Of(corrupt, WithVersion(version)).Findings()[0]
		if got := strings.Contains(fmt.Sprint(f.Figures), "different revisions. Fixed in 3.5.6"); f.ID != check.AlarmActive || got != want {
			t.Errorf("%s: %+v", version, f)
		}
	}
}

func TestClusterAndMemberHealthStates(t *testing.T) {
	for want, c := range map[string]Cluster{
		"healthy map[m1:healthy m2:healthy]":                          Of(Healthy, Learner),
		"degraded map[m1:healthy m2:healthy m3:unhealthy]":            Of(Healthy, Healthy, Leaderless),
		"degraded map[m1:healthy m2:degraded m3:healthy]":             Of(Healthy, WithDBSize(0.85*GiB), Healthy),
		"degraded map[4:degraded m1:healthy m2:healthy m3:healthy]":   Of(Healthy, Healthy, Healthy, Unstarted),
		"unknown map[m1:unknown m2:unhealthy m3:unhealthy]":           Of(ReadTimesOut(time.Second), Killed, Killed),
		"unknown map[m1:healthy m2:unknown m3:unknown]":               Of(Healthy, WithoutEndpoint, WithoutEndpoint),
		"unhealthy map[m1:degraded m2:unhealthy m3:unhealthy]":        Of(Leaderless, Killed, Killed),
		"unhealthy map[m1:healthy m2:unhealthy m3:healthy]":           Of(Healthy, WithDBSize(0.97*GiB), Healthy),
		"unhealthy map[m1:unknown]":                                   Of(WithAlarms(cluster.Alarm{Type: cluster.Corrupt})),
		"healthy map[m1:healthy m2:healthy m3:healthy]":               ThreeHealthy().WithSlownessCause(0, cause.Disk, "m2", ""),
		"degraded map[m1:healthy m2:healthy m3:healthy m4:healthy]":   Of(Healthy, Healthy, Healthy, WithVersion("3.4.44")),
		"degraded map[m1:degraded m2:healthy m3:healthy]":             ThreeHealthy().WithRestarts(1, check.Restarts{InMetrics: 3}),
		"healthy map[m1:healthy]":                                     Of(Healthy).WithRestarts(1, check.Restarts{InMetrics: 2, Outages: 2}),
		"degraded map[m1:healthy m2:healthy m3:degraded]":             Of(Healthy, Healthy, ReadTimesOut(5*time.Second)),
		"degraded map[m1:healthy m2:healthy m3:healthy m4:unhealthy]": Of(Healthy, Healthy, Healthy, Killed),
	} {
		if h := c.CheckedView().Health; fmt.Sprint(h.State, " ", h.Members) != want {
			t.Errorf("%s %v, want %s", h.State, h.Members, want)
		}
	}
}

// Whatever the members do, no symptom comes before its cause, nothing is lost but a needless
// "unknown", and a cluster is not healthy while something essential is unknown.
func TestVerdictInvariantsHoldForRandomClusters(t *testing.T) {
	random := suite.Random(t)
	states := []Member{
		Healthy, Healthy, Healthy, Killed, FailsWith(timeout), FailsWith(cluster.ReasonAuth), FailsWith(cluster.ReasonTLS), Leaderless, ReadTimesOut(time.Second),
		ReadTimesOut(5 * time.Second), Unstarted, WithoutEndpoint, StrayEndpoint, Learner, WithDBSize(GiB), WithVersion("3.5.2"), WithAlarms(cluster.Alarm{Member: 2, Type: cluster.NoSpace}),
	}
	ports, kinds := []cluster.Reason{"", refused, timeout}, []cause.Kind{cause.Disk, cause.Network, cause.Writes, cause.Unknown}

	for range 500 {
		members := make([]Member, 1+random.IntN(5))
		for i := range members {
			members[i] = states[random.IntN(len(states))]
		}
		c := Of(members...).WithPeerPorts(ports[random.IntN(3)], ports[random.IntN(3)]).WithSlownessCause(0, kinds[random.IntN(len(kinds))], "m1", "")

		view := c.CheckedView()
		expectOrder(t, view.Health)
		expectNoFalseHealth(t, view.Health, &view.Verdict)
		if steps := check.Plan(c.Findings()); view.Health.State != cluster.Healthy && len(steps) == 0 {
			t.Errorf("no step for %s", outline(view.Health.Findings))
		}
	}
}

func expectOrder(t *testing.T, h check.Health) {
	t.Helper()
	for i, f := range h.Findings {
		causeIsAbove := slices.ContainsFunc(h.Findings[:i], func(c check.Finding) bool { return c.ID == f.ExplainedBy })
		if f.ExplainedBy != "" && !causeIsAbove || i > 0 && h.Findings[i-1].Remark && !f.Remark {
			t.Errorf("%s is out of place in %s", f.ID, outline(h.Findings))
		}
	}
	if again := check.Conclude(h.Findings); !reflect.DeepEqual(again, h.Findings) {
		t.Errorf("%s becomes %s", outline(h.Findings), outline(again))
	}
}

func expectNoFalseHealth(t *testing.T, h check.Health, v *cluster.Verdict) {
	t.Helper()
	allWell := v.Up && cluster.IsTrue(v.HasQuorum) && v.FailureTolerance.OK
	for _, m := range v.Members {
		allWell = allWell && cluster.IsTrue(m.Up)
		if h.Members[m.Label] == cluster.Healthy && !cluster.IsTrue(m.Up) {
			t.Errorf("%s is healthy, although up is %v", m.Label, m.Up)
		}
	}

	if healthy := h.State == cluster.Healthy; healthy && !allWell || healthy != (len(h.Reasons()) == 0) {
		t.Errorf("%s with %s", h.State, outline(h.Findings))
	}
}

func leaderlessOnLocalhost(clientURL string) Member {
	return func(a *cluster.Answer, l *cluster.ListedMember) {
		Leaderless(a, l)
		WithListedURLs(clientURL, "http://localhost:2380")(a, l)
	}
}

func TestDiagnoseAgreesWithExporterOnWhatItCannotSee(t *testing.T) {
	own := ThreeHealthy().CheckedView()
	for _, e := range Examples {
		exporter := e.Cluster.CheckedView().Health
		d := check.Diagnose(own.Health, check.Situation{Evidence: *own.Evidence(Now)}, check.Inquiry{FromExporter: exporter.Findings})

		switch {
		case e.ID.Has(check.Remembered) && (d.Health.State != exporter.State || len(check.Plan(d.Findings)) == 0):
			t.Errorf("%s: the exporter says %s, and diagnose %s with %v", e.ID, exporter.State, d.Health.State, d.Findings)
		case e.ID.Has(check.Outage) && d.Health.State != cluster.Healthy:
			t.Errorf("%s: an outage that has ended makes the cluster %s", e.ID, d.Health.State)
		}
	}
}

// The user who runs diagnose need not be able to read the backups, but the exporter does.
func TestDeniedBackupsDegradeOnlyForTheExporter(t *testing.T) {
	unreadable := func(denied bool) Cluster {
		return BackedUp(BackupWithAge(0)).With(func(v *View) { v.Backups.OK, v.Backups.Failure, v.Backups.Denied = false, "failed", denied })
	}

	denied := unreadable(true).CheckedView()
	if denied.Health.State != cluster.Degraded {
		t.Errorf("an exporter that may not read the backups says %s", denied.Health.State)
	}

	for _, exporter := range []Cluster{BackedUp(BackupWithAge(time.Minute)), BackedUp(BackupWithAge(1000 * time.Hour)), unreadable(false)} {
		want := exporter.CheckedView().Health
		d := check.Diagnose(denied.Health, check.Situation{Evidence: *denied.Evidence(Now)}, check.Inquiry{FromExporter: want.Findings})
		if d.Health.State != want.State {
			t.Errorf("the exporter says %s, and diagnose %s with %s", want.State, d.Health.State, outline(d.Findings))
		}
	}
}

// Scripts hold back reboots while a cluster is unhealthy.
func TestBackupsVersionsAndRestartsAtMostDegrade(t *testing.T) {
	for _, e := range Examples {
		subject := e.ID.Check().Subject
		isRisk := subject == check.Backup || subject == check.Versions || e.ID == check.MemberRestarting || e.ID == check.MemberRestarted
		if state := e.Cluster.CheckedView().Health.State; isRisk && state == cluster.Unhealthy {
			t.Errorf("%s makes the cluster %s", e.ID, state)
		}
	}
}
