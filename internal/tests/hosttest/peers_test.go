package hosttest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// oneOfThree returns a member that serves, and whose two peers run as the program "elsewhere".
func oneOfThree(t *testing.T, l layout) *member {
	m := usual(t, l)
	m.startPeers(false)
	m.write()
	m.comesUp()
	return m
}

// TestPrintedStepsReplaceCorruptMember corrupts the data of a member whose peers still have a quorum, and
// follows the printed steps.
func TestPrintedStepsReplaceCorruptMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := oneOfThree(t, variables)
	m.stop()
	m.Run("truncate -s 10000 " + dataDir + "/member/snap/db; rm " + Journal)

	// Without its database, it knows the others only by --initial-cluster, where they have other ports than it.
	if d := m.diagnose(); d.first().ID != check.CorruptDatabase {
		t.Fatal(d)
	}
	m.Run("rm -r " + dataDir + "/member")
	m.Run(strings.Replace(m.client(time.Minute), ":2379", ":3379", 1) + "member replace node-a node-a --peer-urls=https://" + Address + ":2380 --yes >/run/replace 2>&1 &")
	m.set("initial-cluster-state", "existing")
	m.write()
	m.joins()

	m.stop()
	m.Run("printf XXXXXXXX | dd of=$(ls " + dataDir + "/member/wal/*.wal) bs=1 seek=200 conv=notrunc status=none; rm " + Journal)
	var d diagnosis
	etcdtest.Eventually(t, time.Minute, "the others have a quorum", func() bool { d = m.diagnose(); return d.Health == "degraded" })
	if d.first().ID != check.CorruptWAL || len(d.first().Steps) == 0 {
		t.Fatal(d)
	}

	// The test has no terminal, and starts etcd itself.
	m.Write("/run/step", strings.ReplaceAll(d.first().Steps[0].Commands[0], " member replace ", " member replace --yes "))
	m.Run("mkdir /run/stand-in; ln -s /bin/true /run/stand-in/systemctl; PATH=/run/stand-in:$PATH sh /run/step >/run/replace 2>&1 &")
	m.joins()
	etcdtest.Eventually(t, time.Minute, "all three work", func() bool { return m.diagnose().Health == "healthy" })

	// From here, a peer at whose address nothing listens is down.
	m.Run("pkill -KILL -nx elsewhere")
	etcdtest.Eventually(t, time.Minute, "one is down", func() bool { return m.diagnose().first().ID == check.MemberDown })
}

// TestCorruptWALIsFoundWithOrWithoutLogFlag corrupts a value in the WAL, which only a full scan of the data detects.
func TestCorruptWALIsFoundWithOrWithoutLogFlag(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.comesUp()
	m.Run("etcd-monitor ctl --local put a damage-here; etcd-monitor ctl --local put b intact; head -n 5 " + Journal + " >/run/old.log")
	m.stop()
	m.Run("sed -i s/damage-here/DAMAGE-HERE/ " + dataDir + "/member/wal/*.wal; rm " + Journal)

	for _, flags := range []string{"", " --log=/run/old.log"} {
		m.expect(diagnose+flags, 4, "["+string(check.CorruptWAL)+"]")
	}
}

// joins starts the member when it has been added, and waits until it is promoted.
func (m *member) joins() {
	m.t.Helper()
	defer func() {
		if m.t.Failed() {
			m.t.Log(m.Read("/run/replace"))
		}
	}()

	etcdtest.Eventually(m.t, time.Minute, "it is added", func() bool {
		list, _ := m.Try(strings.Replace(m.client(10*time.Second), ":2379", ":3379", 1) + "member list")
		return strings.Contains(list, "unstarted")
	})
	m.comesUp()
	etcdtest.Eventually(m.t, time.Minute, "the replacement ends", func() bool { _, code := m.Try("pgrep -x etcd-monitor"); return code != 0 })
	m.Run("rm /run/replace")
}

// TestRepairQuorumRecoversLastSurvivor kills two of three members and follows the printed steps on the
// survivor's host.
func TestRepairQuorumRecoversLastSurvivor(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := oneOfThree(t, configFile)
	m.Run("etcd-monitor ctl --local put kept yes; pkill -KILL -x elsewhere")

	// At first, the member still names a leader, and reads wait. Later, it knows that there is none.
	for range 2 {
		m.expect(diagnose, 4, "quorum_lost", "ctl --local repair quorum")
	}

	// Only the group lets etcd into this data directory, and the machine has no etcdutl.
	m.installSystemctl()
	m.Run("chown root:etcd " + dataDir + "; chmod 770 " + dataDir + "; ! command -v etcdutl || mount --bind /bin/false $(command -v etcdutl)")
	plan := m.expect("etcd-monitor ctl --local repair quorum", 0, "On node-a, restore the member's data")
	m.expect(m.stepIn(plan, step.Found), 0, "The step has succeeded")

	m.expect(m.client(time.Minute)+"put new yes && etcd-monitor ctl --local get kept", 0, "kept\nyes\n")
}

// TestDiagnoseFindsStoppedMembersOnOneHost runs all members on one host, as a user who is trying out etcd might.
func TestDiagnoseFindsStoppedMembersOnOneHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	flags := func(name, port string) string {
		return fmt.Sprintf("--name=%s --data-dir=/run/%[1]s --listen-client-urls=http://127.0.0.1:%s79 --advertise-client-urls=http://127.0.0.1:%[2]s79 "+
			"--listen-peer-urls=http://127.0.0.1:%[2]s80 --initial-advertise-peer-urls=http://127.0.0.1:%[2]s80 "+
			"--initial-cluster=a=http://127.0.0.1:2380,b=http://127.0.0.1:3380,c=http://127.0.0.1:4380", name, port)
	}
	m.Run("rm " + manifest)
	for name, port := range map[string]string{"a": "23", "b": "33", "c": "43"} {
		m.background("etcd "+flags(name, port), port+"80")
	}
	etcdtest.Eventually(t, time.Minute, "all three work", func() bool { return m.diagnose().Health == "healthy" })

	m.Run("pkill -KILL -f 'etcd --name=[c]'")
	m.Write(unitFile, "[Service]\nExecStart=/usr/local/sbin/etcd --quota-backend-byte=1 "+flags("c", "43")+"\n")
	if d := m.diagnose(); d.first().ID != check.FlagUnknown {
		t.Error(d)
	}
	m.expect(diagnose, 3, "systemctl start", "!that starts etcd is unknown")

	m.Run("pkill -KILL -f 'etcd --name=[b]'")
	m.expect(diagnose, 4, "quorum_lost", "ctl --local repair quorum")
	m.expect("etcd-monitor ctl --local repair quorum", 0, "On a, restore the member's data")
}

// TestPlansAreCheckedAgainstHostSettings gives a member the data of another cluster, while the peers in its settings
// have a quorum.
func TestPlansAreCheckedAgainstHostSettings(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := oneOfThree(t, variables)
	m.stop()
	m.awaitPeers()

	const old = "http://127.0.0.1:5379"
	m.background("sh -c 'echo $$ >/run/old.pid; exec /run/elsewhere --name=node-a --data-dir=/run/old --listen-client-urls="+old+
		" --advertise-client-urls="+old+" --listen-peer-urls=http://127.0.0.1:5380'", "5380")
	m.Run("etcd-monitor ctl --endpoints=" + old + " --dial-timeout=1m --command-timeout=1m put a b")
	m.Run("etcd-monitor ctl --endpoints=" + old + " snapshot save --no-proof /run/old.db")
	m.Run("kill $(cat /run/old.pid); flock /run/old/member/snap/db true")
	m.Run("rm -r " + dataDir + "/member; cp -a /run/old/member " + dataDir + "; chown -R --reference=" + dataDir + " " + dataDir)

	const restore, repair = "etcd-monitor ctl --local snapshot restore /run/old.db", "etcd-monitor ctl --local repair quorum --data-dir=" + dataDir
	likely := " --initial-cluster=b=https://" + Address + ":3380,c=https://" + Address + ":4380,node-a=https://" + Address + ":2380"
	m.expect(restore, 1, likely, "!ctl step")
	m.expect(restore+likely, 0, `"do":"swap"`, `"unit":"etcd"`)
	m.expect(repair, 0, "Warning: no planned member", likely, "Warning: A working majority")
	m.expect(diagnose, 4, "A working majority")

	plan := m.expect(repair+likely, 0, "Warning: A working majority")
	m.installSystemctl()
	m.expect(m.stepIn(plan, step.Found), 1, "A cluster that has a quorum responds", "QUORUM_IS_LOST")
}

// TestRepairQuorumComparesTheDataOnThisHost offers older copies for a member that does not respond.
func TestRepairQuorumComparesTheDataOnThisHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := oneOfThree(t, variables)
	m.Run("etcd-monitor ctl --local snapshot save --no-proof /run/old.db")
	m.Run("cp -a " + dataDir + " /run/old; ln -s " + dataDir + " /run/link")
	m.Run("etcd-monitor ctl --local put later yes; etcd-monitor ctl --local get later; pkill -KILL -x elsewhere")

	const (
		repair = "etcd-monitor ctl --local repair quorum"
		backup = " --snapshot=/run/old.db"
		own    = "used:  " + dataDir + " "
	)
	etcdtest.Eventually(t, time.Minute, "the quorum is lost", func() bool { _, code := m.Try(repair); return code == 0 })
	m.expect(repair+backup, 0, "used:  node-a ", "!  data directory  ")
	m.Run("pkill -STOP -x etcd")
	m.expect(repair+backup, 0, own)
	m.Run("pkill -CONT -x etcd")
	m.stop()

	for _, sources := range []string{"", backup, " --data-dir=/run/old", " --data-dir=" + dataDir} {
		m.expect(repair+sources, 0, own)
	}
	m.expect(repair+" --data-dir=/run/link", 0, "used:  /run/link ", "!"+dataDir+"  ")
	m.expect("etcd-monitor ctl --endpoints=127.0.0.1:1 repair quorum"+backup, 0, own)
	m.expect(repair+backup+" --use=/run/old.db", 0, "used:  /run/old.db ", "Not used, although it has later data")

	m.Run("chmod 644 /run/old.db*")
	m.expect("setpriv --reuid 65534 --regid 65534 --clear-groups etcd-monitor ctl --endpoints=127.0.0.1:1 repair quorum"+backup, 1, "--use=/run/old.db")

	m.Run("cd " + dataDir + "/member; rm -r wal; ln -s wal wal") // Permissions would not stop root.
	m.expect(repair+backup, 1, "may contain newer data", "--use=/run/old.db")
	m.expect(repair+backup+" --use=/run/old.db", 0, "used:  /run/old.db ")

	for _, wiped := range []string{"/member/*", "/member", ""} {
		m.Run("rm -r " + dataDir + wiped)
		m.expect(repair+backup, 0, "used:  /run/old.db ")
	}
}
