package drill

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

const (
	alarmDiagnosis = "EtcdAlarmActive#diagnosis"
	repairNoSpace  = "EtcdAlarmActive#nospace"
	repairByHand   = "EtcdAlarmActive#nospace-with-etcdctl"
	deleteKeys     = "EtcdAlarmActive#delete-keys"
	deleteObjects  = "EtcdAlarmActive#delete-kubernetes-objects"
	raiseQuota     = "EtcdAlarmActive#raise-the-quota"
	shrinkLearner  = "EtcdAlarmActive#shrink-a-learner"
	nearQuota      = "EtcdDatabaseNearQuota#mitigation"

	quota      = 16 << 20
	smallQuota = 6 << 20
	// reports is the prefix of the keys that take the space.
	reports = "/reports/daily/"
)

// limited returns the options with a quota that is quickly filled.
func limited(o etcdtest.Options) etcdtest.Options {
	o.QuotaBytes = quota
	return o
}

var (
	three       = limited(etcdtest.Options{})
	alone       = limited(etcdtest.Options{Members: 1})
	withLearner = limited(etcdtest.Options{Members: 1, Learners: 1})
	oneIsSmall  = limited(etcdtest.Options{MemberFlags: [][]string{2: {"--quota-backend-bytes=" + strconv.Itoa(smallQuota)}}})
)

var spaceDrills = slices.Concat(noSpaceDrills, noSpaceAsPrinted, databaseDrills)

// noSpaceDrills follow the runbook.
var noSpaceDrills = []Drill{{
	Name:    "NOSPACE by old revisions, with authentication",
	Follows: []string{alarmDiagnosis, repairNoSpace},
	Options: limited(secured),
	Quick:   true,
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		m1.Inspect(alarmDiagnosis, "IS LEADER", "alarm:NOSPACE", "etcd_mvcc_db_total_size_in_bytes", "etcd_server_quota_backend_bytes 1.6777216e+07")

		m1.Run("touch etcd-backups") // The backup fails, because this is no directory.
		output := m1.Follow(repairNoSpace)
		s.RequireOutput(output, "Continuing without a backup")
		lacks(s, output, "current keys")
		relieved(s, 3)
	},
}, {
	Name:    "NOSPACE with a learner, by etcdctl",
	Follows: []string{alarmDiagnosis, repairByHand, shrinkLearner},
	Options: limited(etcdtest.Options{Members: 2, Learners: 1}),
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		m1.Inspect(alarmDiagnosis, "IS LEARNER", "alarm:NOSPACE")

		blocks := s.Blocks(repairByHand)
		m1.Run(blocks[0]...)
		s.RequireOutput(m1.Try(blocks[0]...), "required revision has been compacted")
		forEach(blocks[1], s.Machine(2), m1)
		s.RequireOutput(m1.Run(blocks[2]...), s.Machine(3).ClientURL()+" etcd_mvcc_db_total_size_in_bytes 1.")
		s.Machine(3).Follow(shrinkLearner)
		m1.Run(blocks[3]...)
		relieved(s, 2)
	},
}, {
	Name:    "NOSPACE by current keys, which are deleted",
	Follows: []string{repairNoSpace, deleteKeys},
	Options: three,
	Run: func(s *Site) {
		m1 := overflow(s, newKeys)
		output := m1.RunExpectingFailure(s.Commands(repairNoSpace)[1])
		s.RequireOutput(output, "The current keys take about", "the current keys fill it")

		s.Set("PREFIX", s.Find(output, `WRITES PER KEY\n +(\S+)`))
		m1.Follow(deleteKeys)
		m1.Follow(repairNoSpace)
		relieved(s, 3)
	},
}, {
	Name:    "NOSPACE by current keys, which are all needed",
	Follows: []string{raiseQuota, repairNoSpace},
	Options: three,
	Run: func(s *Site) {
		m1 := overflow(s, newKeys)
		for _, m := range s.Machines() {
			m.Configure("--quota-backend-bytes=67108864")
			s.RequireOutput(m.Follow(raiseQuota), m.ClientURL()+" etcd_server_quota_backend_bytes 6.7108864e+07")
			s.Eventually(m.Name()+" is back", m.Read)
		}

		m1.Follow(repairNoSpace)
		acceptsWrites(s, 3)
	},
}, {
	Name:    "NOSPACE of a member that was removed",
	Follows: []string{repairNoSpace},
	Options: oneIsSmall,
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		removeThird(s)

		s.RequireOutput(m1.Follow(repairNoSpace), "its cause is gone")
		m1.Run("etcdctl get --rev=2 " + TestKeyPrefix + "1") // The history was kept.
		relieved(s, 2)
	},
}, {
	Name:    "NOSPACE while a member is down",
	Follows: []string{repairNoSpace},
	Options: three,
	Run: func(s *Site) {
		m1, m3 := overflow(s, sameKeys), s.Machine(3)
		m3.Crash()
		refusal := m1.RunExpectingFailure(s.Commands(repairNoSpace)[1])
		s.RequireOutput(m1.Run(quoted(s, refusal, "repair nospace")...), "m3 is down")
		etcdtest.OK(s.T, write(s, sameKeys, writeSize))

		m3.Run("systemctl start etcd")
		s.Eventually("m3 has caught up", m3.Read)
		overflow(s, sameKeys)
		m1.Follow(repairNoSpace)
		relieved(s, 3)
	},
}}

// noSpaceAsPrinted follow what our commands print.
var noSpaceAsPrinted = []Drill{{
	Name:    "NOSPACE of a learner, as the refusals say",
	Options: withLearner,
	Quick:   true,
	Run: func(s *Site) {
		m1, learner := overflow(s, sameKeys), s.Machine(2)
		refusal := m1.RunExpectingFailure(withoutVariables(s, m1) + " repair nospace")
		refusal = m1.RunExpectingFailure(quoted(s, refusal, "repair nospace")[0])
		lacks(s, refusal, "current keys", "del --prefix")

		learner.Run(quoted(s, refusal, `"do":"defragment"`)...)
		m1.Run(quoted(s, refusal, "repair nospace")...)
		relieved(s, 1)
	},
}, {
	Name:    "NOSPACE of a learner that is the only endpoint, and is removed",
	Options: withLearner,
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		onlyLearner := withoutVariables(s, s.Machine(2))
		s.RequireOutput(m1.RunExpectingFailure(onlyLearner+" repair nospace"), "Add the client URL of a voting member")
		refusal := m1.RunExpectingFailure(onlyLearner + "," + m1.ClientURL() + " repair nospace --allow-outage")

		m1.Run(quoted(s, refusal, "member remove|repair nospace")...)
		relieved(s, 1)
	},
}, {
	Name:    "NOSPACE of the only member, with authentication, as the refusals say",
	Options: limited(etcdtest.Options{Members: 1, TLS: secured.TLS, Auth: secured.Auth}),
	Run: func(s *Site) {
		m1 := overflow(s, newKeys)
		refusal := m1.RunExpectingFailure("etcd-monitor ctl repair nospace")
		refusal = m1.RunExpectingFailure(quoted(s, refusal, "repair nospace")[0])

		s.Set("PREFIX", reports)
		deletion := quoted(s, refusal, "del --prefix")[0]
		m1.Run("touch etcd-backups") // The backup fails, because this is no directory.
		m1.RunExpectingFailure(deletion)
		s.RequireOutput(m1.Run("rm etcd-backups", "etcdctl get --prefix PREFIX --keys-only --limit=1"), reports)

		m1.Run(deletion, deletion)
		m1.Run(quoted(s, refusal, "repair nospace")...)
		s.RequireOutput(m1.Run("etcd-monitor ctl snapshot diff etcd-backups/*.db"), reports)
		relieved(s, 1)
	},
}, {
	Name:            "NOSPACE of a member with a smaller quota, as diagnose and the refusal say",
	AllowedFindings: []check.ID{check.DatabaseNearQuota},
	Options:         oneIsSmall,
	Run: func(s *Site) {
		m1, m3 := overflow(s, newKeys), s.Machine(3)
		refusal := m1.RunExpectingFailure(diagnosedRepair(m1))
		lacks(s, refusal, "current keys", "del --prefix")

		m3.Configure(s.Find(refusal, `host of m3, set etcd's ([^\s,]+)`))
		m3.Run(quoted(s, refusal, "^(systemctl|etcd-monitor)")...)
		relieved(s, 3)
	},
}, {
	Name:    "NOSPACE without the members' metrics, as the refusals say",
	Options: alone,
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		s.WriteFile("monitor.yml", "etcd: {endpoints: [https://10.0.0.1:2379], metrics_urls: [http://"+freeport.For(s.T)+"]}")
		refusal := m1.RunExpectingFailure("etcd-monitor ctl --config.file=monitor.yml repair nospace")
		again := quoted(s, refusal, "repair nospace")
		if s.Release == "3.5" { // Only its metrics have the quota.
			s.Set("SIZE", "16MiB")
			again = quoted(s, m1.RunExpectingFailure(again[0]), "--db-quota-bytes")
		}

		m1.Run(again...)
		relieved(s, 1)
	},
}, {
	Name:            "NOSPACE of a learner, as diagnose says",
	AllowedFindings: []check.ID{check.DatabaseNearQuota},
	Options:         withLearner,
	Run: func(s *Site) {
		m1, learner := overflow(s, sameKeys), s.Machine(2)
		m1.Run("export ETCDCTL_ENDPOINTS=" + learner.ClientURL())
		s.RequireOutput(m1.Diagnose("EtcdAlarmActive"), "Add the client URL of a voting member")
		m1.Run("export ETCDCTL_ENDPOINTS=$ETCDCTL_ENDPOINTS," + m1.ClientURL())

		refusal := m1.RunExpectingFailure(diagnosedRepair(m1))
		learner.Run(quoted(s, refusal, `"do":"defragment"|repair nospace`)...)
		relieved(s, 1)
	},
}, {
	Name:            "NOSPACE after a compaction, with authentication and a member down, as diagnose says",
	AllowedFindings: []check.ID{check.DatabaseNearQuota, check.CertificateExpiring},
	Options:         limited(secured),
	Run: func(s *Site) {
		m1, m3 := overflow(s, sameKeys), s.Machine(3)
		m1.Run("etcd-monitor ctl compact --keep-revisions=0")
		m3.Crash()

		m1.Run(quoted(s, m1.RunExpectingFailure(diagnosedRepair(m1)), "repair nospace")...)
		etcdtest.OK(s.T, write(s, sameKeys, writeSize))
		m1.Run("etcd-monitor ctl member remove m3")
		relieved(s, 2)
	},
}, {
	Name:            "NOSPACE with a login for operations and without metrics, as diagnose says",
	AllowedFindings: []check.ID{check.DatabaseNearQuota, check.BackupsUnreadable},
	Options:         limited(twoLogins),
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		withBackups(s, writeLogins(s)+", "+operationsLogin+", db_quota_bytes: 16MiB, metrics_urls: [http://"+freeport.For(s.T)+"]")

		m1.Run(diagnosedRepair(m1, "--config.file=monitor.yml"))
		relieved(s, 1)
	},
}, {
	Name:    "NOSPACE of a member that was removed, as diagnose says",
	Options: oneIsSmall,
	Run: func(s *Site) {
		m1 := overflow(s, sameKeys)
		removeThird(s)

		s.RequireOutput(m1.Run("etcd-monitor ctl repair nospace --dry-run --db-quota-bytes=1GiB"), "report their quotas")
		m1.Run(diagnosedRepair(m1))
		m1.Run("etcdctl get --rev=2 " + TestKeyPrefix + "1") // The history was kept.
		relieved(s, 2)
	},
}}

// databaseDrills are about databases that still accept writes.
var databaseDrills = []Drill{{
	Name:    "old revisions are near the quota",
	Follows: []string{"EtcdDatabaseNearQuota#diagnosis", nearQuota, shrinkLearner},
	Options: limited(etcdtest.Options{Learners: 1}),
	Run: func(s *Site) {
		m1 := nearlyFill(s)
		m1.Diagnose("EtcdDatabaseNearQuota")
		m1.Inspect("EtcdDatabaseNearQuota#diagnosis", "IS LEARNER", "size_in_use_in_bytes", "size_in_bytes", "quota_backend_bytes", "16 "+reports)

		s.RequireOutput(m1.Follow(nearQuota), "etcdutl defrag")
		s.Machine(4).Follow(shrinkLearner)
		relieved(s, 3)
	},
}, {
	Name:    "the only member is near the quota, as diagnose says",
	Options: alone,
	Run: func(s *Site) {
		m1 := nearlyFill(s)
		refusal := m1.RunExpectingFailure("etcd-monitor ctl census")
		s.RequireOutput(m1.Run(quoted(s, refusal, "^etcd-monitor")...), reports)

		// Like sudo, env takes one simple command.
		commands := PrintedCommands(m1.Diagnose("EtcdDatabaseNearQuota"))
		compaction := slices.IndexFunc(commands, func(command string) bool { return strings.Contains(command, " compact") })
		commands[compaction] = "env " + commands[compaction]
		s.RequireOutput(m1.Run(commands...), "compacted revision")
		relieved(s, 1)
	},
}, {
	Name:    "the backups of the runbooks would take the room for a defragmentation",
	Follows: []string{deleteKeys, repairByHand},
	Options: alone,
	Run: func(s *Site) {
		m1 := nearlyFill(s)
		s.Set("PREFIX", reports)
		m1.Run(`df() { printf 'Filesystem 1024-blocks Used Available\n/dev/sda 900000 600000 300000\n'; }`)

		s.RequireOutput(m1.RunExpectingFailure(s.Commands(deleteKeys)[0]), "more room")
		s.RequireOutput(m1.Run("etcdctl get --prefix PREFIX --keys-only --limit=1"), reports)

		blocks := s.Blocks(repairByHand)
		s.RequireOutput(m1.Run(blocks[0]...), "another disk", "compacted revision")
		lacks(s, m1.Run("ls"), "before.")

		forEach(blocks[1], m1)
		m1.Run(slices.Concat(blocks[2:]...)...)
		relieved(s, 1)
	},
}, {
	Name:    "a prefix fills the database",
	Follows: []string{"EtcdDatabaseFillingUp#diagnosis", deleteKeys, nearQuota},
	Options: three,
	Run: func(s *Site) {
		m1 := leading(s)
		etcdtest.OK(s.T, write(s, newKeys, 80*writeSize))
		output := m1.Follow("EtcdDatabaseFillingUp#diagnosis")
		s.RequireOutput(output, "current_revision", "compact_revision", reports)

		s.Set("PREFIX", s.Find(output, `(?m)^1280 (\S+)`))
		m1.Follow(deleteKeys)
		m1.Follow(nearQuota)
		relieved(s, 3)
	},
}, {
	Name:    "a resource is large",
	Follows: []string{"EtcdDatabaseResourceLarge#diagnosis", deleteKeys, nearQuota},
	Options: three,
	Run: func(s *Site) {
		m1 := leading(s)
		m1.Run("mkdir /var/lib/etcd-backup", "etcd-monitor ctl snapshot save /var/lib/etcd-backup/OLDER.db")
		etcdtest.OK(s.T, write(s, newKeys, 80*writeSize))
		m1.Run("etcd-monitor ctl snapshot save /var/lib/etcd-backup/NEWEST.db")

		blocks := s.Blocks("EtcdDatabaseResourceLarge#diagnosis")
		s.RequireOutput(m1.Run(blocks[0]...), reports)
		s.RequireOutput(m1.Run(blocks[1][:2]...), reports)
		m1.Try(blocks[1][2:]...) // There is no Kubernetes.
		s.Set("PREFIX", reports)
		m1.Follow(deleteKeys)
		m1.Follow(nearQuota)
		relieved(s, 3)
	},
}, {
	Name:    "objects of Kubernetes are deleted only after a backup",
	Follows: []string{deleteObjects},
	Options: alone,
	Run: func(s *Site) {
		m1 := leading(s)
		m1.Run("mkdir echoes && ln -s /bin/echo echoes/kubectl", `export PATH="$PWD/echoes:$PATH" NAMESPACE=shop`, "echo job/old > to-delete.txt")
		s.RequireOutput(m1.Follow(deleteObjects), "Snapshot saved", "delete --namespace=shop --wait=false job/old")

		m1.Run("etcdctl() { false; }")
		lacks(s, m1.RunExpectingFailure(s.Commands(deleteObjects)[0]), "job/old")
		s.AwaitRecovery(1)
	},
}, {
	Name:    "the only member is fragmented",
	Follows: []string{"EtcdDatabaseFragmented#diagnosis", "EtcdDefragOverdue#diagnosis", "EtcdDatabaseFragmented#mitigation"},
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		etcdtest.OK(s.T, s.Cluster.Fragment(s.T.Context(), 80))
		m1.Inspect("EtcdDatabaseFragmented#diagnosis", "IS LEADER", "size_in_bytes", "size_in_use_in_bytes")
		s.Find(m1.RunExpectingFailure(s.Commands("EtcdDefragOverdue#diagnosis")[0]), `only (1 voting member)`)

		defrag := s.Commands("EtcdDatabaseFragmented#mitigation")[0]
		m1.Run(defrag + " " + s.Find(m1.RunExpectingFailure(defrag), `accept the outage with (\S+)`))
		relieved(s, 1)
	},
}, {
	Name:    "members are defragmented with etcdctl",
	Follows: []string{"EtcdDatabaseFragmented#with-etcdctl"},
	Run: func(s *Site) {
		m1 := leading(s)
		etcdtest.OK(s.T, s.Cluster.Fragment(s.T.Context(), 10))

		forEach(s.Commands("EtcdDatabaseFragmented#with-etcdctl"), s.Machine(3), s.Machine(2), m1)
		relieved(s, 3)
	},
}, {
	Name: "a defragmentation is refused while a member is down",
	Run: func(s *Site) {
		m1 := leading(s)
		etcdtest.OK(s.T, s.Cluster.Fragment(s.T.Context(), 10))
		s.Machine(3).Crash()

		const defrag = "etcd-monitor ctl defrag --min-gain=0 --pause=0s"
		m1.Run(quoted(s, m1.RunExpectingFailure(defrag), "member remove")...)
		m1.Run(defrag + " " + s.Find(m1.RunExpectingFailure(defrag), `accept the outage with (\S+)`))
		relieved(s, 2)
	},
}, {
	Name:    "nothing compacts the cluster",
	Follows: []string{"EtcdCompactionStalled#diagnosis", "EtcdCompactionStalled#mitigation", "EtcdCompactionStalled#with-etcdctl"},
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		m1 := leading(s)
		for _, way := range []string{"EtcdCompactionStalled#mitigation", "EtcdCompactionStalled#with-etcdctl"} {
			etcdtest.OK(s.T, s.Cluster.Put(s.T.Context(), 1100, 1))
			before := history(m1)
			m1.Follow(way)
			if after := history(m1); before < 1100 || after < 1000 || after > 1010 { // The lock of ctl adds a few.
				s.T.Errorf("%s has left %d of %d revisions", way, after, before)
			}
		}
		s.AwaitRecovery(1)
	},
}, {
	Name:    "a defragmentation is running",
	Follows: []string{"EtcdDefragRunning#diagnosis"},
	Options: etcdtest.Options{Members: 1, Fsync: true},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		canBeSlowed := s.Release == "3.7"
		if canBeSlowed {
			etcdtest.OK(s.T, m1.SlowDisk(5*time.Second))
		}

		defrag := m1.Start("etcdctl --command-timeout=5m defrag")
		if canBeSlowed {
			m1.Repeat(s.Commands("EtcdDefragRunning#diagnosis")[0] + " | grep 'defrag_inflight 1'")
			etcdtest.OK(s.T, m1.SlowDisk(0))
		}
		defrag.Wait()
		s.RequireOutput(m1.Follow("EtcdDefragRunning#diagnosis"), "etcd_disk_defrag_inflight 0")
		s.AwaitRecovery(1)
	},
}}
