package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestOnlyDoubtfulMachinesCanBeConfirmed(t *testing.T) {
	confirmation := regexp.MustCompile(`MACHINE_IS_RIGHT=\S+`)
	for name, outline := range map[platform.Name]string{platform.Systemd: "all except", platform.K3s: "the other servers"} {
		step, bin := planScripts(t, forcePlan, siteOn(name)).find(t, outline), installStandIns(t)

		out, ok, changed := newMachine(t, bin, 1, 2).run("set -- --yes\n" + step.file)
		given := confirmation.FindString(out)
		if ok || given == "" || !strings.Contains(out, "copy") || strings.Contains(out, "run the step for") {
			t.Fatalf("%s, a clone of the survivor: succeeded %t, changed %t\n%s", name, ok, changed, out)
		}

		for address, passes := range map[int]bool{1: false, 2: true, 3: false, 9: false} {
			out, ok, _ := newMachine(t, bin, 1, address).run("set -- " + given + "\n" + step.file)
			isSurvivor := address == 1
			if ok != passes || strings.Contains(out, "run the step for") != isSurvivor || isSurvivor && strings.Contains(out, "confirm it") {
				t.Errorf("%s, the survivor's data at address %d: succeeded %t\n%s", name, address, ok, out)
			}
		}
	}
}

func TestOnePlanRestoresMembersInTheirOwnDirectories(t *testing.T) {
	for own, unit := range map[string]string{
		"m2.etcd":  "",
		"real":     "ExecStart=/bin/etcd --data-dir=" + machineRoot + "/real",
		"doubtful": "SyslogIdentifier=%n\nExecStart=/bin/etcd --data-dir=" + machineRoot + "/doubtful",
		"override": "Environment=ETCD_DATA_DIR=" + machineRoot + "/default\nExecStart=/bin/etcd --data-dir=" + machineRoot + "/override",
	} {
		site := siteOn(platform.Systemd)
		site.DataDir = machineRoot + "/m1.etcd"
		all := planScripts(t, restorePlan, platform.WithAssumedDataDir(site, "--flag"))

		m := newMachine(t, installStandIns(t), 0, 2)
		m.writeData(own, 2)
		m.write("unit", unit+"\n")
		for _, step := range []string{"m2:", "m2:", "all members: stops", "all members: stops", "m2:", "former", "all members: starts"} {
			if out, ok, _ := m.run(all.find(t, step).block); !ok {
				t.Fatalf("%s, step %q: %s", own, step, out)
			}
		}
		if state := m.state(); !strings.Contains(state, own+"/member/wal/0.wal 3") || strings.Contains(state, "m1.etcd/") {
			t.Errorf("%s is not restored:\n%s", own, state)
		}
	}
}

// overriddenUnit has a default directory, which the file conf/etcd may override. Only systemd knows that %p is etcd.
const overriddenUnit = "Environment=ETCD_DATA_DIR=" + machineRoot + "/default\n" +
	"EnvironmentFile=-" + machineRoot + "/conf/%p\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n"

func TestRestoreOnEmptyDiskIgnoresLeftoverCopy(t *testing.T) {
	all := planScripts(t, restorePlan, platform.WithAssumedDataDir(siteOn(platform.Systemd), "--flag"))
	for _, c := range []struct {
		file, dir string
		warns     bool // The copy could also be the data that etcd uses.
	}{
		{file: "%p", dir: machineRoot + dataPath, warns: true},
		{file: "etcd", dir: "${DISK}", warns: true},
		{file: "etcd", dir: machineRoot + dataPath},
	} {
		m := newMachine(t, installStandIns(t), 0, 2)
		m.writeData("default", 2)
		m.write("unit", strings.Replace(overriddenUnit, "%p", c.file, 1))
		m.write("conf/etcd", "ETCD_DATA_DIR="+c.dir+"\n")

		out, ok, _ := m.run(all.find(t, "m2:").block)
		if !ok || strings.Contains(out, "default has data of this member") != c.warns || !strings.Contains(out, dataPath+".\n") {
			t.Errorf("%+v: succeeded %t: %s", c, ok, out)
		}
		if out, ok, _ := m.run(all.find(t, "all members: stops").block); !ok || !strings.Contains(m.state(), "db/etcd/member/wal/0.wal 3") {
			t.Errorf("%+v: the planned directory is not restored: %s%s", c, out, m.state())
		}
	}
}

func TestOldDataIsMovedFromWhicheverSettingNamesIt(t *testing.T) {
	site := platform.WithAssumedDataDir(siteOn(platform.Systemd), "--flag")
	step := planScripts(t, forcePlan, site).find(t, "all except").block
	for dir, file := range map[string]string{"default": "%p", "real": "etcd"} {
		m := newMachine(t, installStandIns(t), 0, 2)
		m.writeData(dir, 2)
		m.write("unit", strings.Replace(overriddenUnit, "%p", file, 1))
		m.write("conf/etcd", "ETCD_DATA_DIR="+machineRoot+"/"+dir+"\n")

		if out, ok, _ := m.run(step); !ok || !strings.Contains(m.state(), dir+".old.") {
			t.Errorf("%s: succeeded %t\n%s%s", dir, ok, out, m.state())
		}
	}
}

func TestRepeatedStepWaitsForSlowServer(t *testing.T) {
	bin := installStandIns(t)
	slow := strings.Replace(standIn, "\ncase ", "\n[ \"${2-}\" != --no-block ] || exit 0\ncase ", 1)
	etcdtest.OK(t, os.WriteFile(filepath.Join(bin, "systemctl"), []byte(slow), 0o700))

	for _, name := range []platform.Name{platform.K3s, platform.RKE2} {
		m, step := newMachine(t, bin, 2, 2), planScripts(t, forcePlan, siteOn(name)).find(t, "the other servers").block
		lastStart := strings.LastIndex(step, "systemctl start")
		m.run(step[:lastStart] + "false " + step[lastStart:])
		if out, ok, _ := m.run(step); !ok || !strings.Contains(out, "an earlier attempt began") {
			t.Errorf("%s: succeeded %t\n%s", name, ok, out)
		}
	}
}

func TestFinishedStepLeavesStoppedServerAlone(t *testing.T) {
	all := planScripts(t, forcePlan, siteOn(platform.K3s))
	step := all.find(t, "the other servers").block
	lastRecord := strings.LastIndex(step, "mkdir -p")
	endedAfterStart := step[:lastRecord] + "false " + step[lastRecord:]

	for name, runs := range map[string][]string{"at once": {step}, "by its repeat": {endedAfterStart, step}} {
		m := newMachine(t, installStandIns(t), 2, 2)
		for _, block := range append(runs, "systemctl stop k3s") {
			m.run(block)
		}
		if out, ok, changed := m.run(step); ok || changed || !strings.Contains(out, "etcd is not serving") {
			t.Errorf("finished %s: succeeded %t, changed %t\n%s", name, ok, changed, out)
		}
	}
}

func TestRestoreSparesAnotherClustersMemberOfTheSameName(t *testing.T) {
	site := siteOn(platform.Systemd)
	site.DataDir = machineRoot + "/m1.etcd"
	prepare := planScripts(t, restorePlan, platform.WithAssumedDataDir(site, "--flag")).find(t, "m2:").block

	m := newMachine(t, installStandIns(t), 0, 9)
	m.writeData("m2.etcd", 9)
	out, ok, changed := m.run(prepare)
	_, code, _ := strings.Cut(out, "MACHINE_IS_RIGHT=")
	if ok || changed || !strings.Contains(out, "m2.etcd has unknown data") {
		t.Fatalf("succeeded %t, changed %t: %s", ok, changed, out)
	}
	if out, ok, _ := m.run("export MACHINE_IS_RIGHT=" + strings.Fields(code)[0] + "\n" + prepare); !ok || !strings.Contains(out, "m2.etcd.\n") {
		t.Errorf("after the confirmation: %s", out)
	}
}

// A drill does the same with real etcd, for fewer kinds of plans.
func TestKilledStepsAreFinishedByTheirRepeat(t *testing.T) {
	change := regexp.MustCompile(`(?m)^ *\$\{in_block\?\} |^\)$`)
	for _, c := range []struct {
		kind     string
		platform platform.Name
		member   byte
		before   string
		step     string
		want     string // in the machine's state
	}{
		{kind: forcePlan, platform: platform.Kubeadm, member: 1, step: "m1:", want: "manifests/etcd.yaml 16"},
		{kind: ownDBPlan, platform: platform.Systemd, member: 1, step: "m1:", want: "etcd/member/wal/0.wal 3"},
		{kind: restorePlan, platform: platform.Systemd, member: 1, before: "m1:", step: "all members: stops", want: "etcd/member/wal/0.wal 3"},
		{kind: forcePlan, platform: platform.K3s, member: 2, step: "the other servers", want: "manifests/etcd.yaml"},
	} {
		t.Run(fmt.Sprint(c.kind, " on ", c.platform), func(t *testing.T) {
			all, bin := planScripts(t, c.kind, siteOn(c.platform)), installStandIns(t)
			block := all.find(t, c.step).block
			points := change.FindAllStringIndex(block, -1)
			if len(points) == 0 {
				t.Fatal("the step changes nothing")
			}

			for _, at := range points {
				m := newMachine(t, bin, c.member, int(c.member))
				if c.before != "" {
					m.run(all.find(t, c.before).block)
				}
				m.run("setsid -w sh <<'KILLED'\n" + block[:at[0]] + "kill -KILL 0\n" + block[at[0]:] + "\nKILLED")

				out, ok, _ := m.run(block)
				if state := m.state(); !ok || !strings.Contains(state, c.want) || strings.Contains(state, "member.restoring") {
					t.Errorf("killed before %.80q: succeeded %t\n%s%s", block[at[0]:], ok, out, state)
				}
			}
		})
	}
}
