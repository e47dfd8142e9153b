package hosttest

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// systemctl stands in for systemd, for a member with a file of variables or a configuration file.
const systemctl = `#!/bin/bash
[ $1 != daemon-reload ] || exit 0 # It reads the unit at every start.
unit=/etc/systemd/system/${!#}; unit=${unit%.service}.service
[ -e $unit ] || exit 5
case $1 in
stop) while pkill -x -r R,S,D etcd; do sleep .1; done; [ ! -e /var/lib/etcd/member/snap ] || flock /var/lib/etcd/member/snap/db true ;;
restart) $0 stop ${!#}; $0 start ${!#} ;;
start) env $(grep -s . /etc/etcd.env) setpriv --reuid=etcd --regid=etcd --clear-groups $(sed -n s/^ExecStart=//p $unit) &>/dev/null & ;;
esac
`

func (m *member) installSystemctl() {
	m.Write("/usr/local/sbin/systemctl", systemctl)
	m.Run("chmod +x /usr/local/sbin/systemctl")
}

// etcdutl is a stand-in that shows which data is in place. The drills run the real one.
const etcdutl = `#!/bin/sh
[ "$1" != help ] || exec echo --mark-compacted
[ -e "$3" ] || exit 1
while [ "$1" != --data-dir ]; do shift; done
mkdir -p "$2/member/restored"
`

func (m *member) installEtcdutl() {
	m.Write("/usr/local/sbin/etcdutl", etcdutl)
	m.Run("chmod +x /usr/local/sbin/etcdutl")
}

// TestPastedRestorePlanRunsOnlyWhenSafe specifies no platform and gives the etcd unit an unusual name.
func TestPastedRestorePlanRunsOnlyWhenSafe(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.comesUp()
	m.installSystemctl()
	m.Run("etcd-monitor ctl --local snapshot save /run/b.db; mv " + unitFile + " /run/store.service")

	m.installEtcdutl()
	const plan, paste = "etcd-monitor ctl snapshot restore /run/b.db | tee /run/plan", "bash --norc -i </run/plan"
	untouched := func() {
		t.Helper()
		m.expect(m.client(time.Minute)+"put a b; ls /var/lib "+dataDir+"/*", 0, "!restor", "!etcd.old")
	}

	m.expect(plan, 0, "# Stop etcd", "after you have stopped etcd")
	m.expect("setsid -w "+paste, 1)
	untouched()

	m.Run("mv /run/store.service /etc/systemd/system")
	m.expect(plan, 0, "systemctl stop store", "ETCD_ADVERTISE_CLIENT_URLS", "!--advertise-client-urls")
	m.expect("mv /run/b.db /run/gone.db; setsid -w "+paste, 1)
	untouched()

	// Only the last step fails, because the stand-in has left etcd to start without data.
	m.expect("mv /run/gone.db /run/b.db; setsid -w "+paste, 1, "OTHER DATA IS SERVED: a member of cluster")
	m.Run("ls " + dataDir + "/member/restored " + dataDir + ".old.*/member/snap/db")
	m.expect("sh /run/plan", 1, "already changed this machine")
}

func TestRestorePlanStopsIfEtcdUsesAnotherDirectory(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const actual = dataDir + "/default.etcd"
	m := usual(t, variables)
	m.set("data-dir", actual)
	m.write()
	m.comesUp()
	m.installSystemctl()
	m.Run("etcd-monitor ctl --local snapshot save /run/b.db")

	const plan = "etcd-monitor ctl --platform=systemd snapshot restore /run/b.db"
	m.expect(plan, 1, "repeat the command with --data-dir="+actual)
	m.expect(plan+" --data-dir=/var/lib/new", 0, "in place in /var/lib/new", "Warning: etcd on this host keeps its data in "+actual, "!find_other_dir")

	// Without the unit and the process, the plan is printed as it would be on another machine.
	m.Run("mv " + unitFile + " /run/unit; unshare --pid --fork --mount-proc " + plan + " --out=/run/plan")
	const first, refusal = "sh /run/plan/1-node-a.sh", "keeps its data in " + actual + ", but"
	m.installEtcdutl()

	m.expect(first, 1, refusal) // Only the process shows it.

	// Another cluster has the planned directory.
	const db = dataDir + "/member/snap/db"
	m.expect("install -D /dev/null "+db+"; flock "+db+" "+first, 1, refusal)
	m.Run("rm -r " + dataDir + "/member")

	m.stop()
	m.expect("mv /run/unit "+unitFile+"; "+first, 1, refusal) // Only the unit shows it.

	m.expect("mv "+dataDir+" /var/lib/gone; "+first+"; stat -c owner=%U "+dataDir, 0, "owner=etcd")
}

func TestRestorePlanStopsAtSeparateWALDir(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.Run("install -d -o etcd /var/lib/fast")
	m.set("wal-dir", "/var/lib/fast/wal")
	m.write()
	m.comesUp()
	m.installEtcdutl()

	m.expect("etcd-monitor ctl --local snapshot save /run/b.db; etcd-monitor ctl snapshot restore /run/b.db | sh", 1, "move its --wal-dir")
}

func TestShellGuardDetectsDataDirInUse(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	guard := func(dir string) string { return platform.Script(platform.Call("require_unused", dir))[0] + "\n" }
	m := usual(t, variables)
	m.Write("/run/unused", guard(dataDir))
	m.Write("/run/by-link", guard("/run/it's a link"))
	m.Run(`ln -s ` + dataDir + ` "/run/it's a link"; sh /run/unused`)

	m.comesUp()
	m.expect("sh /run/by-link", 1, "in use")
	m.expect("unshare --pid --fork --mount-proc sh /run/unused", 1, "in use")
	m.expect("unshare --mount sh -c 'mount -t tmpfs none "+dataDir+" && sh /run/unused'", 0)
	m.expect("rm "+dataDir+"/member/snap/db; PATH=$PATH:. sh /run/by-link", 1, "in use")

	m.stop()
	m.expect("sh /run/unused; ls "+dataDir+"/member/snap", 0, "!db")
}
