package hosttest

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// printedStep matches the call of a step in a plan or a report.
var printedStep = regexp.MustCompile(`(?m)^ *etcd-monitor ctl step .*\n`)

// stepIn returns the first call in a plan that has the given action.
func (m *member) stepIn(plan string, action step.Action) string {
	m.t.Helper()
	for _, call := range printedStep.FindAllString(plan, -1) {
		if strings.Contains(call, `"do":"`+string(action)+`"`) {
			return strings.TrimSpace(call)
		}
	}
	m.t.Fatalf("no step does %q:\n%s", action, plan)
	return ""
}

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

// TestPastedRestorePlanRunsOnlyWhenSafe specifies no platform and gives the etcd unit an unusual name.
func TestPastedRestorePlanRunsOnlyWhenSafe(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.comesUp()
	m.installSystemctl()
	m.Run("etcd-monitor ctl --local snapshot save /run/b.db; mv " + unitFile + " /run/store.service")

	const restore = "etcd-monitor ctl snapshot restore /run/b.db"
	const plan, paste = restore + " | tee /run/plan", "bash --norc -i </run/plan"
	untouched := func() {
		t.Helper()
		m.expect(m.client(time.Minute)+"put a b; ls /var/lib "+dataDir+"/*", 0, "!restor", "!etcd.old")
	}

	m.expect(plan, 0, "# Stop etcd")
	m.expect(restore+" --out=/run/scripts", 0, "after you have stopped etcd")
	m.expect("setsid -w "+paste, 1, "in use")
	untouched()

	m.Run("mv /run/store.service /etc/systemd/system")
	m.expect(plan, 0, `"unit":"store`, "ETCD_ADVERTISE_CLIENT_URLS", "!--advertise-client-urls")
	m.expect("mv /run/b.db /run/gone.db; setsid -w "+paste, 1)
	untouched()

	m.expect("mv /run/gone.db /run/b.db; setsid -w "+paste, 0, "systemctl stop store", "The cluster is usable")
	m.Run("ls " + dataDir + ".old.*/member/snap/db")
	m.expect("sh /run/plan", 0, "already done", "!Done:", "The cluster is usable")
}

func TestRestorePlanNoticesThatEtcdUsesAnotherDirectory(t *testing.T) {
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
	m.expect(plan, 0, "or else in "+actual)
	m.expect(plan+" --data-dir=/var/lib/new", 0, "with the data in /var/lib/new", "Warning: etcd on this host keeps its data in "+actual)

	// Without the unit and the process, a plan is printed as it would be on another machine.
	const elsewhere = "unshare --pid --fork --mount-proc " + plan
	m.Run("mv " + unitFile + " /run/unit; " + elsewhere + " --out=/run/open; " + elsewhere + " --out=/run/given --data-dir=" + dataDir)

	const open, given = "sh /run/open/1-node-a.sh", "sh /run/given/1-node-a.sh"
	notices := func(prefix string) {
		t.Helper()
		m.expect(prefix+open+" --dry-run", 0, "into "+actual+"/")
		m.expect(prefix+given, 1, "keeps its data in "+actual+", but", "DATA_DIR_IS_RIGHT=", "changed nothing")
	}

	notices("") // Only the process shows it.

	// Another cluster has the planned directory.
	const db = dataDir + "/member/snap/db"
	notices("install -D /dev/null " + db + "; flock " + db + " ")
	m.Run("rm -r " + dataDir + "/member")

	m.stop()
	m.Run("mv /run/unit " + unitFile)
	notices("") // Only the unit shows it.

	m.Run("mv " + dataDir + " /var/lib/gone")
	notices("")
	m.expect(open+"; stat -c owner=%U "+actual+"; setpriv --reuid=etcd --regid=etcd --clear-groups ls "+actual, 0, "owner=etcd")
}

func TestRestorePlanStopsAtSeparateWALDir(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.Run("install -d -o etcd /var/lib/fast")
	m.set("wal-dir", "/var/lib/fast/wal")
	m.write()
	m.comesUp()

	m.expect("etcd-monitor ctl --local snapshot save /run/b.db; etcd-monitor ctl snapshot restore /run/b.db | sh", 1, "move its --wal-dir")
}

func TestStepOnFullDiskUsesTheRoomOfTheSpareWAL(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	const dir = "/run/disk/etcd"
	m := usual(t, variables)
	m.Run("mkdir /run/disk; mount -t tmpfs -o size=2m none /run/disk; mkdir -p " + dir + "/member/wal")
	m.Run("head -c 1M /dev/zero >" + dir + "/member/wal/0.tmp; ! cat /dev/zero >/run/disk/rest")

	m.Write("/run/empty", step.Step{Do: step.Empty, Plan: "1", Site: step.Site{DataDir: dir, DataDirIsGiven: true}}.Call())
	m.expect("sh /run/empty && ls "+dir+".plan.1 "+dir+".old.*/member", 0, "wal")
}

func TestStepDetectsDataDirInUse(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	// Without a platform, the step leaves it to the operator to stop etcd.
	empty := func(dir string) string {
		return step.Step{Do: step.Empty, Site: step.Site{DataDir: dir, DataDirIsGiven: true}}.Call() + ` "$@"` + "\n"
	}
	m := usual(t, variables)
	m.Write("/run/empty", empty(dataDir))
	m.Write("/run/by-link", empty("/run/it's a link"))
	m.Run(`ln -s ` + dataDir + ` "/run/it's a link"; sh /run/empty; rm ` + dataDir + "/member")

	m.comesUp()
	m.expect("sh /run/by-link", 1, "in use")
	m.expect("unshare --pid --fork --mount-proc sh /run/empty", 1, "in use")
	m.expect("unshare --mount sh -c 'mount -t tmpfs none "+dataDir+" && sh /run/empty'", 0)
	m.expect("rm "+dataDir+"/member/snap/db; PATH=$PATH:. sh /run/by-link", 1, "in use")

	// The check must not create the database that it tries to lock.
	m.stop()
	m.expect("sh /run/empty --dry-run; ls "+dataDir+"/member/snap", 0, "!db")
	m.expect("sh /run/empty; ls "+dataDir+".old.*/member/snap", 0, "!db")
}
