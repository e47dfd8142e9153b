package drill

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	neverTaken = "EtcdSnapshotNeverTaken#"
	tooOld     = "EtcdSnapshotTooOld#"
	unproven   = "EtcdSnapshotUnproven#"

	newest = "/var/lib/etcd-backup/NEWEST.db"

	operationsLogin = "operations: {username: root, password_file: root.password}"
)

// twoLogins is a cluster whose user for monitoring has no role.
var twoLogins = etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: "secret", Users: []etcdtest.User{{Name: "monitor", Password: "watch"}}}}

var backupDrills = []Drill{{
	Name:    "no backup was taken, and its directory is missing",
	Follows: []string{neverTaken + "diagnosis", neverTaken + "mitigation"},
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := withBackups(s, "")
		m1.Inspect(neverTaken+"diagnosis", "BACKUPS", "The backups cannot be read")

		m1.Follow(neverTaken + "mitigation")
		backedUp(s)
	},
}, {
	Name:    "no backup was taken, with authentication",
	Follows: []string{neverTaken + "diagnosis", neverTaken + "mitigation"},
	Options: twoLogins,
	Run: func(s *Site) {
		s.Machine(1).Run("mkdir /var/lib/etcd-backup")
		login := writeLogins(s)
		m1 := withBackups(s, login)
		m1.Inspect(neverTaken+"diagnosis", "BACKUPS", "None were found")
		s.RequireOutput(m1.RunExpectingFailure(s.Commands(neverTaken + "mitigation")[0]), "under the operations key")

		withBackups(s, login+", "+operationsLogin)
		m1.Follow(neverTaken + "mitigation")
		backedUp(s)
	},
}, {
	Name:    "the backup is old, a member is down and the database is full",
	Follows: []string{tooOld + "diagnosis", tooOld + "mitigation"},
	Options: three,
	Run: func(s *Site) {
		m1 := withBackups(s, "")
		m1.Run("mkdir /var/lib/etcd-backup", "ETCDCTL_ENDPOINTS="+m1.ClientURL()+" etcdctl snapshot save "+newest, "touch -t 202001010000 "+newest)
		overflow(s, sameKeys)
		s.Machine(3).Crash()

		watchBackups(s, "snapshot_last_success_timestamp_seconds", func(taken float64) bool { return !recently(taken) })
		m1.Inspect(tooOld+"diagnosis", "etcd_monitor_snapshot_last_success_timestamp_seconds{")

		m1.Follow(tooOld + "mitigation")
		backedUp(s)
	},
}, {
	Name:    "the backups of another tool were never tested",
	Follows: []string{unproven + "diagnosis"},
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		m1 := withBackups(s, "")
		m1.Run("mkdir /var/lib/etcd-backup", "ETCDCTL_ENDPOINTS="+m1.ClientURL()+" etcdctl snapshot save "+newest)
		watchBackups(s, "snapshots_proven", func(n float64) bool { return n == 0 })

		m1.Follow(unproven + "diagnosis")
		backedUp(s)
	},
}, {
	Name:    "the backups are damaged, and a learner is among the endpoints",
	Follows: []string{unproven + "diagnosis", unproven + "mitigation"},
	Options: etcdtest.Options{Members: 1, Learners: 1},
	Run: func(s *Site) {
		m1 := withBackups(s, "")
		m1.Run("mkdir /var/lib/etcd-backup", "ETCDCTL_ENDPOINTS="+m1.ClientURL()+" etcdctl snapshot save good.db", "cp good.db "+newest)
		watchBackups(s, "snapshots_proven", func(n float64) bool { return n == 0 })

		for _, c := range []struct{ damage, message string }{
			{"head -c 12000 good.db", "the file was truncated"},
			{"cat /var/lib/etcd/member/snap/db", "a copy of a member's database file"},
			{"sed s/" + TestKeyValue + "/WRONG-CONTENT/g good.db", "the snapshot's hash does not match"},
		} {
			m1.Run(c.damage + " > " + newest)
			m1.Inspect(unproven+"diagnosis", c.message)
		}
		m1.Run("etcdutl snapshot status " + newest) // As the runbook says, it does not notice.

		m1.Follow(unproven + "mitigation")
		backedUp(s)
	},
}}

// writeLogins moves the passwords of twoLogins from the shell into files, and returns the
// configuration of the login for monitoring.
func writeLogins(s *Site) string {
	s.Machine(1).Run("unset ETCDCTL_USER", "echo watch > monitor.password", "echo secret > root.password")
	return "auth: {username: monitor, password_file: monitor.password}"
}

// withBackups writes the configuration that the runbooks name, with more keys of the cluster. The
// last machine is the first endpoint. It returns the machine that has the backups.
func withBackups(s *Site, keys string) *Machine {
	var endpoints []string
	for _, m := range s.Machines() {
		endpoints = append([]string{strconv.Quote(m.ClientURL())}, endpoints...)
	}
	s.WriteFile("monitor.yml", "clusters: [{name: east, endpoints: ["+strings.Join(endpoints, ", ")+"], backups: /var/lib/etcd-backup , "+keys+"}]")
	s.Set("NAME", "east")
	return s.Machine(1)
}

// watchBackups starts the exporter anew, as it looks for backups only once a minute, and waits
// until one of its metrics has a wanted value.
func watchBackups(s *Site, metric string, wanted func(float64) bool) {
	s.T.Helper()
	if s.exporter != nil {
		s.exporter.Kill()
	}

	sample := regexp.MustCompile(`(?m)^etcd_monitor_` + metric + `\{.*\} (\S+)$`)
	s.StartExporter("--config.file=monitor.yml").Await(metric+" is as wanted", "/metrics", func(page string) bool {
		match := sample.FindStringSubmatch(page)
		if match == nil {
			return false
		}
		value, err := strconv.ParseFloat(match[1], 64)
		return err == nil && wanted(value)
	})
}

func recently(unix float64) bool { return time.Since(time.Unix(int64(unix), 0)) < time.Hour }

// backedUp checks that the exporter sees a recent, tested backup, which ends all three alerts. The
// release's own etcdutl must restore the site's keys from it.
func backedUp(s *Site) {
	s.T.Helper()
	watchBackups(s, "snapshot_last_proven_timestamp_seconds", recently)
	s.Machine(1).Run(`etcdutl snapshot restore --data-dir=restored "$(ls -t /var/lib/etcd-backup/*.db | sed -n 1p)"`, "grep -q "+TestKeyValue+" restored/member/snap/db")
}
