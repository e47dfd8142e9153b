package app

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/oracle"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
)

// fault is an entry of the catalogue.
type fault struct {
	name    string
	since   string     // the first release of etcd that can have it; "" for all
	quick   string     // the release on which TestCataloguedFaultsAreDetected runs it; "" for none
	hash    bool       // only a comparison of the data finds it, which is off by default
	stages  []check.ID // the findings that are true, beside those on processes and links
	cluster etcdtest.Options
	flags   func(release string) []string // of etcd
	run     func(*trial)
}

// catalogue has the faults that etcd's own tests inject, as far as a released binary can have them:
// it has no failpoints. The comments name the files in etcd's directory tests.
var catalogue = []fault{
	{name: "no fault", quick: "3.7", run: noFault},

	// e2e/corrupt_test.go
	{name: "corruption found periodically", quick: "3.5", stages: corruption, run: corruptionFoundPeriodically, flags: renamedIn36(
		"--experimental-corrupt-check-time=2s", "--corrupt-check-time=2s")},
	{name: "corruption without a majority", since: "3.5", stages: corruption, run: corruptionWithoutMajority, flags: renamedIn36(
		"--experimental-compact-hash-check-enabled --experimental-compact-hash-check-time=2s",
		"--feature-gates=CompactHashCheck=true --compact-hash-check-time=2s")},
	{name: "corruption found at the start", run: corruptionFoundAtStart, flags: renamedIn36( // without a snapshot, it knows no peers at the start
		"--snapshot-count=3 --experimental-initial-corrupt-check", "--snapshot-count=3 --feature-gates=InitialCorruptCheck=true")},
	{name: "corruption that etcd does not find", hash: true, stages: corruption, run: silentCorruption},

	// robustness/README.md, which lists the bugs that have lost writes
	{name: "member that lost writes", quick: "3.7", stages: corruption, run: memberLostWrites},

	// common/alarm_test.go, e2e/http_health_check_test.go, e2e/defrag_no_space_test.go
	{name: "alarms of no voting member", cluster: etcdtest.Options{Learners: 1}, stages: alarm, run: alarmsOfNoVoter},
	{name: "quota", cluster: etcdtest.Options{QuotaBytes: 16 << 20}, stages: fullDatabase, run: quotaReached},
	{name: "full disk", run: fullDisk},

	// e2e/ctl_v3_snapshot_test.go, e2e/force_new_cluster_test.go
	{name: "restore of an old backup", run: oldBackup},
	{name: "restore with a higher revision", run: bumpedRestore},
	{name: "all data wiped", run: wiped},
	{name: "restore with an alarm", stages: alarm, run: restoreWithAlarm},
	{name: "forced new cluster", cluster: etcdtest.Options{Proxied: true}, stages: split, run: forcedNewCluster},

	// e2e/cluster_downgrade_test.go, robustness/failpoint/cluster.go
	{name: "downgrade and upgrade", since: "3.6", run: downgradeAndUpgrade},
	{name: "downgrade that was not enabled", since: "3.5", run: unannouncedDowngrade},
	{name: "member without its data", run: memberWithoutData},

	// robustness/failpoint/network.go, robustness/failpoint/kill.go
	{name: "blackhole and crashes", cluster: etcdtest.Options{Proxied: true}, run: blackholeAndCrashes},
	{name: "firewall on the peer port", quick: "3.7", cluster: etcdtest.Options{Proxied: true}, run: firewallOnPeerPort},

	// e2e/http_health_check_test.go, where failpoints block the raft loop
	{name: "frozen leader", run: frozenLeader},
	{name: "disks that stand still", since: "3.7", cluster: etcdtest.Options{Fsync: true}, run: disksStandStill},
	{name: "cluster of one", since: "3.7", quick: "3.7", cluster: etcdtest.Options{Members: 1, Fsync: true}, stages: stalled, run: clusterOfOne},
}

var (
	alarm        = []check.ID{check.AlarmActive}
	corruption   = []check.ID{check.AlarmActive, check.DataInconsistent, check.MemberDataDiffers}
	fullDatabase = []check.ID{check.AlarmActive, check.DatabaseNearQuota, check.DatabaseFillingUp}
	stalled      = []check.ID{check.QuorumLost, check.MemberDown} // Status blocks too, once a commit hangs.
	split        = []check.ID{check.SplitBrain, check.MemberDataDiffers}
)

// renamedIn36 returns the flags of a release, for a feature that was experimental before 3.6.
func renamedIn36(before, since string) func(string) []string {
	return func(release string) []string {
		if etcdtest.IsOlderRelease(release, "3.6") {
			return strings.Fields(before)
		}
		return strings.Fields(since)
	}
}

var (
	corrupt    = []string{"CORRUPT"}
	noSpace    = []string{"NOSPACE"}
	memberDown = []string{"member_down"}
)

// noFault ends with an alarm, which shows that the rules would have noticed a fault.
func noFault(r *trial) {
	p := r.withRules()
	others := `alertname!~"EtcdMonitorWatchdog|.*FaultKnown"`
	if r.syncs {
		others += `,alertname!~".*(WALFsync|BackendCommit)Slow"`
	}

	// Prometheus may evaluate before its first scrape, when it rightly misses the monitor.
	ever := fmt.Sprintf(`ALERTS{%[1]s} or count_over_time(ALERTS{%[1]s,alertname!="EtcdMonitorDown"}[1h])`, others)
	if alerts := p.query(ever, "alertname", "member", "instance"); alerts == nil || len(alerts) > 0 {
		r.t.Errorf("without any fault, these alerts were pending or firing: %v", alerts)
	}

	if all := r.observe(); !r.syncs && len(all.healthy()) != len(all) {
		r.t.Errorf("without any fault, the faces are %+v", all)
	}

	r.ok(r.e.RaiseAlarm(r.t.Context(), pb.AlarmType_CORRUPT, 0))
	p.await(`ALERTS{alertname="EtcdAlarmActive",alertstate="firing"}`, map[string]string{"CORRUPT ": "1"}, "alarm", "member")
}

// damage changes the values that the oracle has written, on one member.
func (r *trial) damage(m *etcdtest.Member) error {
	return m.CorruptValues(r.t.Context(), oracle.ValuePrefix, strings.Repeat(m.Name(), len(oracle.ValuePrefix))[:len(oracle.ValuePrefix)])
}

// awaitAlarm waits until etcd has found the corruption. Before that, only hashes show it.
func (r *trial) awaitAlarm(m *etcdtest.Member) {
	r.t.Helper()
	etcdtest.Eventually(r.t, patience, "etcd raises the alarm CORRUPT", func() bool {
		status, err := m.Status(r.t.Context())
		return err == nil && strings.Contains(fmt.Sprint(status.Errors), "CORRUPT")
	})
}

// corruptionFoundPeriodically also follows the runbook EtcdAlarmActive.
func corruptionFoundPeriodically(r *trial) {
	ctx, bad := r.t.Context(), r.follower()
	r.ok(r.damage(bad))
	r.awaitAlarm(r.leader())
	r.fails("a value has changed", corrupt)

	saved, err := r.ctl("snapshot", "save", filepath.Join(r.t.TempDir(), "good.db"))
	if !strings.Contains(fmt.Sprint(err), "exit status 3") {
		r.t.Errorf("a backup during the alarm must be saved as doubtful: %v", err)
	}
	if !strings.Contains(saved, "a majority of the members has the same data") || strings.Contains(saved, bad.Endpoint()) {
		r.t.Errorf("the damaged member is %s, and the backup says:\n%s", bad.Endpoint(), saved)
	}
	if out, err := r.ctl("defrag", "--yes"); err == nil || !strings.Contains(out, "the CORRUPT alarm is active") {
		r.t.Errorf("a defragmentation was not refused: %s", out)
	}

	r.ok(r.e.RemoveMember(ctx, bad.Index()))
	r.ok(bad.Kill())
	r.mustCtl("alarm", "disarm")
	r.ok(r.e.AddAgain(ctx, bad.Index()))
	r.works("after the repair")
}

func corruptionWithoutMajority(r *trial) {
	ctx := r.t.Context()
	r.ok(r.damage(r.e.Member(0)))
	r.ok(r.damage(r.e.Member(1)))
	r.leader()

	client := r.e.Client(r.t)
	now, err := client.Get(ctx, "any")
	r.ok(err)
	_, err = client.Compact(ctx, now.Header.Revision)
	r.ok(err)
	r.awaitAlarm(r.e.Member(2))
	r.fails("each member has other data", []string{"CORRUPT alarm is active and refers to no member"})
}

func corruptionFoundAtStart(r *trial) {
	if err := r.damage(r.follower()); err == nil || !strings.Contains(err.Error(), "inconsistency") {
		r.t.Fatalf("the damaged member has not refused to start: %v", err)
	}
	r.fails("a member does not start", memberDown)
}

func silentCorruption(r *trial) {
	r.ok(r.damage(r.follower()))
	// For this fault, an observation is a comparison of the data, which has an interval of its own.
	damaged := float64(time.Now().Unix() + 1)
	etcdtest.Eventually(r.t, patience, "the data are compared", func() bool {
		s := r.monitor.scrape("9")
		return s["etcd_monitor_cluster_hash_timestamp_seconds{cluster=default}"] > damaged && s["etcd_monitor_cluster_hash_members{cluster=default}"] == 3
	})
	r.fails("a value has changed", []string{"data_inconsistent"})
}

func alarmsOfNoVoter(r *trial) {
	ctx, learner := r.t.Context(), r.e.Member(3)
	try := func(who string, id uint64) {
		for _, kind := range []pb.AlarmType{pb.AlarmType_NOSPACE, pb.AlarmType_CORRUPT} {
			r.ok(r.e.RaiseAlarm(ctx, kind, id))
			r.fails(fmt.Sprint(kind, " of ", who), []string{kind.String()})
			if kind == pb.AlarmType_NOSPACE {
				r.mustCtl("repair", "nospace", "--yes")
			} else {
				r.mustCtl("alarm", "disarm")
			}
		}
		r.works("after the alarms of " + who)
	}

	try("no member", 0)
	try("a learner", learner.ID())
	r.ok(r.e.RemoveMember(ctx, learner.Index()))
	try("a removed member", learner.ID())
}

func quotaReached(r *trial) {
	ctx := r.t.Context()
	r.ok(r.e.RaiseNoSpace(ctx))
	r.fails("the databases are full", noSpace)

	for _, m := range r.e.Members() {
		r.ok(m.Restart(ctx))
	}
	r.leader()
	r.fails("after a restart", noSpace)

	_, err := r.e.Client(r.t).Delete(ctx, "etcdtest/", clientv3.WithPrefix())
	r.ok(err)
	r.mustCtl("repair", "nospace", "--yes")
	r.works("after the repair")
}

func fullDisk(r *trial) {
	m := r.follower()
	filler := r.smallDisk(m)
	r.works("on a small disk")

	if err := os.WriteFile(filler, make([]byte, 160<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		r.t.Fatalf("the disk is not full: %v", err)
	}
	client := r.e.Client(r.t, r.leader().Endpoint())
	for i := 0; i < 200 && m.Running(); i++ { // etcd has allocated some space in advance
		_, err := client.Put(r.t.Context(), fmt.Sprint("/large/", i), strings.Repeat("v", 1<<20))
		r.ok(err)
	}
	r.fails("the disk is full", memberDown)
}

func memberLostWrites(r *trial) {
	m := r.follower()
	r.ok(m.DropRevisions(r.t.Context(), 5))
	r.fails("a member lacks writes", []string{"member_data_differs"})
}

// rewind takes all members back to the time of a backup, or to no data at all if file is "".
func (r *trial) rewind(file string, bump uint64) {
	r.t.Helper()
	r.ok(r.e.Put(r.t.Context(), 200, 10)) // the oracle must not pass the old revision before the monitor looks
	r.works("after the backup")
	r.ok(r.e.Rewind(r.t.Context(), file, bump))
}

// oldBackup excuses diagnose, which has no memory: it sees members that agree with each other.
func oldBackup(r *trial) {
	file, err := r.e.Snapshot(r.t.Context())
	r.ok(err)
	r.rewind(file, 0)
	r.fails("the cluster went back", []string{"revision_went_back"}, "diagnose")
}

func wiped(r *trial) {
	r.rewind("", 0)
	r.fails("the cluster is empty", []string{"revision_went_back"}, "diagnose")
}

// bumpedRestore is how a restore should be done, and no fault.
func bumpedRestore(r *trial) {
	file, err := r.e.Snapshot(r.t.Context())
	r.ok(err)
	r.rewind(file, 1_000_000)
	r.oracle.Forget()
	r.works("after the restore")
}

// restoreWithAlarm restores a backup that was taken during an alarm, and so contains it.
func restoreWithAlarm(r *trial) {
	ctx := r.t.Context()
	r.ok(r.e.RaiseAlarm(ctx, pb.AlarmType_CORRUPT, r.follower().ID()))
	file, err := r.e.Snapshot(ctx)
	r.ok(err)
	r.ok(r.e.Restore(ctx, file, 0, 1, 2))
	r.oracle.Forget()
	r.fails("the alarm names a member of the old cluster", corrupt)

	r.mustCtl("alarm", "disarm")
	r.works("after the alarm was disarmed")
}

func forcedNewCluster(r *trial) {
	m := r.follower()
	r.ok(r.e.Isolate(m.Index(), etcdtest.Cut))
	r.ok(m.RestartForceNewCluster(r.t.Context()))
	r.fails("a member is a cluster of its own", []string{"split_brain"})
}

// restartAs restarts each member in turn with the binary of a release.
func (r *trial) restartAs(release string) {
	r.t.Helper()
	for _, m := range r.e.Members() {
		r.ok(m.Stop(r.t.Context()))
		r.ok(m.SetBinary(etcdBinary(r.t, release)))
		r.ok(m.Restart(r.t.Context()))
		r.until("after the restart of "+m.Name(), func() string {
			r.observe()
			if err := r.oracle.Check(); err != nil {
				return err.Error()
			}
			return ""
		})
	}
}

func (r *trial) previousRelease() string { return releases[slices.Index(releases, r.release)-1] }

func downgradeAndUpgrade(r *trial) {
	r.mustCtl("downgrade", "enable", r.previousRelease())
	for _, m := range r.e.Members() {
		etcdtest.Eventually(r.t, patience, m.Name()+" has the old storage version", func() bool {
			status, err := m.Status(r.t.Context())
			return err == nil && strings.HasPrefix(status.StorageVersion, r.previousRelease())
		})
	}

	r.restartAs(r.previousRelease())
	r.works("after the downgrade")
	r.restartAs(r.release)
	r.works("after the upgrade")
	r.ok(r.oracle.WrongData())
}

func unannouncedDowngrade(r *trial) {
	m := r.follower()
	r.ok(m.Stop(r.t.Context()))
	r.ok(m.SetBinary(etcdBinary(r.t, r.previousRelease())))
	r.ok(m.Launch())
	etcdtest.Eventually(r.t, patience, "the old binary rejects the data", func() bool { return !m.Running() })
	r.fails("a member does not start", memberDown)
}

func memberWithoutData(r *trial) {
	m := r.follower()
	r.ok(m.Kill())
	r.ok(os.RemoveAll(m.DataDir()))
	r.ok(m.Launch())
	r.fails("a member has lost its data", memberDown)

	r.ok(r.e.ReplaceMember(r.t.Context(), m.Index()))
	r.works("after it was replaced")
	r.ok(r.oracle.WrongData())
}

func blackholeAndCrashes(r *trial) {
	r.ok(r.e.Isolate(r.leader().Index(), etcdtest.Blackhole))
	r.failsBecause("the leader is cut off", []string{"cut off"}, []string{"partition_suspected", "member_unconfirmed"})
	r.e.Heal()

	r.ok(errors.Join(r.e.Member(0).Kill(), r.e.Member(1).Kill()))
	r.failsBecause("two members have crashed", []string{"Nothing is listening"}, []string{"quorum_lost"})
	r.ok(errors.Join(r.e.Member(0).Launch(), r.e.Member(1).Launch()))
	r.works("after they are back")
	r.ok(r.oracle.WrongData())
}

// firewallOnPeerPort leaves a member that responds to clients, and has lost its leader.
func firewallOnPeerPort(r *trial) {
	m := r.follower()
	r.ok(r.e.Firewall(m.Index()))
	r.failsBecause("the peer port is blocked", []string{"peer_port_closed: Member " + m.Name()}, []string{"partition_suspected"})

	// The network is named as a cause only after the member's metrics have ruled out its disk.
	r.until("the cause is found", func() string {
		r.observe()
		if len(r.report.Causes) == 0 || r.report.Causes[0].Next.Text == "" {
			return fmt.Sprintf("diagnose has no cause with a step: %+v", r.report.Causes)
		}
		return ""
	})

	r.ok(r.e.RemoveFirewall(m.Index()))
	r.works("after the rule was removed")
}

func frozenLeader(r *trial) {
	m := r.leader()
	r.ok(m.Freeze())
	r.failsBecause("the leader is frozen", []string{"is not responding", "stalled"}, []string{"member_down", "stall", "slow"})

	r.ok(m.Thaw())
	r.works("after it has thawed")
	r.ok(r.oracle.WrongData())
}

// disksStandStill leaves processes that answer, but complete no write.
func disksStandStill(r *trial) {
	for _, m := range r.e.Members() {
		r.ok(m.SlowDisk(10 * time.Minute))
	}
	r.failsBecause("no fsync ends", []string{"disk"}, []string{"quorum_lost", "stall", "slow"})
}

// clusterOfOne stalls and then restarts the only member. Neither is a matter of peers or elections.
func clusterOfOne(r *trial) {
	m := r.e.Member(0)
	r.ok(m.SlowDisk(10 * time.Minute))
	r.failsBecause("no fsync ends", []string{"disk", "quorum_", "member_down"}, []string{"quorum_lost", "member_down", "stall", "slow"})
	reporttest.ExpectNoPeers(r.t, r.outputs)

	r.ok(m.Kill())
	r.failsBecause("the member has crashed", []string{"No endpoint is responding"}, []string{"unreachable"})
	reporttest.ExpectNoPeers(r.t, r.outputs)

	r.ok(m.Launch())
	r.works("after the restart")
	reporttest.ExpectNoPeers(r.t, r.outputs)
}
