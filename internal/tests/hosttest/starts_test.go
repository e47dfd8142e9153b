package hosttest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestStepsChangeHowRealSystemdStartsEtcd edits files where a step says so, and otherwise runs only what is printed.
func TestStepsChangeHowRealSystemdStartsEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, hasFlags := range map[string]bool{"flags in the unit": true, "every variable in a file": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			machine := WithSystemd(t, buildtest.Program(t, buildtest.Exporter), etcdtest.Binary(t, "3.6"))
			u := unit{member: installOn(t, machine, variables, "3.6"), hasFlags: hasFlags}
			u.startPeers(false)
			if !hasFlags {
				u.addDefaults()
			}
			u.edit("initial-cluster-state", "new")
			u.Run("systemctl daemon-reload; systemctl start etcd; " + u.client(time.Minute) + "put kept yes")

			u.raiseQuota()
			u.defragmentOffline()
			u.replace()
			u.repairQuorum()
			u.bootEmptied()
			u.correctSetting()
			u.restore()
			if !hasFlags {
				u.restoreWithDebiansUnit()
			}
		})
	}
}

// unit is a member that a real systemd starts.
type unit struct {
	*member

	hasFlags bool
}

// addDefaults lists every setting with the default from etcd's help, as the templates of some installers do.
func (u unit) addDefaults() {
	unusable := regexp.MustCompile(`^experimental-|^raft-|^max-concurrent-streams`)
	for _, match := range regexp.MustCompile(`(?m)^  --(\S+) '(.*)'$`).FindAllStringSubmatch(u.Run("etcd --help"), -1) {
		if u.get(match[1]) == "" && !unusable.MatchString(match[1]) {
			u.settings = append(u.settings, setting{name: match[1], value: match[2]})
		}
	}
	if u.get("force-new-cluster") != "false" {
		u.t.Fatalf("the defaults are incomplete: %v", u.settings)
	}
}

// edit changes a setting in its file, and does not tell systemd.
func (u unit) edit(name, value string) {
	u.set(name, value)
	var flags, environment strings.Builder
	for _, s := range u.settings {
		fmt.Fprintf(&flags, " \\\n  --%s=%s", s.name, s.value)
		fmt.Fprintf(&environment, "%s='%s'\n", variableOf(s.name), s.value)
	}

	// systemd keeps a unit in memory only while something refers to it, as a running target does to an enabled unit.
	u.Run("cd /etc/systemd/system; mkdir -p basic.target.wants; ln -sf ../etcd.service basic.target.wants")
	const head = "[Unit]\nDefaultDependencies=no\nStartLimitIntervalSec=0\n[Service]\nType=notify\nUser=etcd\nExecStart=/usr/local/sbin/etcd"
	if u.hasFlags {
		u.Write(unitFile, head+flags.String()+"\n")
		return
	}
	u.Write(unitFile, head+"\nEnvironmentFile=/etc/etcd.env\n")
	u.Write("/etc/etcd.env", environment.String())
}

// runsWith waits for the member, and expects that it has its data and was started with the setting as last edited.
func (u unit) runsWith(name string) {
	u.t.Helper()
	etcdtest.Eventually(u.t, time.Minute, "the start has ended", func() bool { return u.Run("systemctl list-jobs --no-legend") == "" })

	want := variableOf(name) + "=" + u.get(name)
	if u.hasFlags {
		want = "--" + name + "=" + u.get(name)
	}
	u.expect(`cat /proc/$(systemctl show --value -p MainPID etcd)/{cmdline,environ} | tr '\0' ' '`, 0, want+" ")
	u.expect(u.client(time.Minute)+"get kept", 0, "kept\nyes\n")
}

func (u unit) follow(commands []string) { u.Run(strings.Join(commands, "\n")) }

// stepsOf returns the steps in what a command prints.
func (u unit) stepsOf(command string) []string {
	return printedStep.FindAllString(u.Run(command), -1)
}

func (u unit) raiseQuota() {
	d := space.Database{Member: &cluster.Member{}}
	step := space.Survey{Databases: []space.Database{d}}.RaiseQuota(d, platform.Site{Name: platform.Systemd}, host.Style{})

	u.edit("quota-backend-bytes", "4294967296")
	u.follow(step.Commands)
	u.runsWith("quota-backend-bytes")
}

// defragmentOffline also installs etcdutl.
func (u unit) defragmentOffline() {
	listed, _, _ := strings.Cut(u.Run(u.client(time.Minute)+"member list | grep node-a"), ",")
	id, err := strconv.ParseUint(listed, 16, 64)
	etcdtest.OK(u.t, err)

	d := space.Database{Member: &cluster.Member{ID: cluster.ID(id), Status: &cluster.Status{}}}
	step := space.ShrinkLearner(d, platform.Site{Name: platform.Systemd})

	u.Run("rm -f /usr/bin/etcdutl")
	u.expect(step.Commands[0], 1, "etcdutl")
	u.expect("systemctl is-active etcd", 0)

	clients, err := buildtest.RunScript(u.t.Context(), "etcd-versions.sh", "--clients", "3.6")
	etcdtest.OK(u.t, err)
	u.place(clients+"/etcdutl", "/usr/local/sbin/etcdutl")
	u.Run("chmod +x /usr/local/sbin/etcdutl")
	u.follow(step.Commands)
}

func (u unit) replace() {
	u.Run("systemctl stop etcd; printf XXXXXXXX | dd of=$(ls " + dataDir + "/member/wal/*.wal) bs=1 seek=200 conv=notrunc status=none")
	var d diagnosis
	etcdtest.Eventually(u.t, time.Minute, "the others have a quorum", func() bool { d = u.diagnose(); return d.Health == "degraded" })
	if len(d.first().Steps) == 0 || len(d.first().Steps[0].Commands) < 2 {
		u.t.Fatal(d)
	}
	commands := d.first().Steps[0].Commands

	u.Write("/run/step", strings.ReplaceAll(commands[0], " member replace ", " member replace --yes "))
	u.Run("touch /run/replace; sh /run/step >/run/replace 2>&1 &")
	prints := func(text string) {
		etcdtest.Eventually(u.t, time.Minute, "the step prints "+text, func() bool { return strings.Contains(u.Read("/run/replace"), text) })
	}

	prints("waiting for you")
	u.edit("initial-cluster-state", "existing")
	u.follow(commands[1:])
	prints("The step has succeeded")
	u.runsWith("initial-cluster-state")
}

func (u unit) repairQuorum() {
	u.Run("kill -KILL $(cat /run/b.pid /run/c.pid)")
	etcdtest.Eventually(u.t, time.Minute, "it has no leader", func() bool {
		status, _ := u.Try(u.client(time.Second) + "endpoint status -w fields")
		return strings.Contains(status, `"Leader" : 0`)
	})
	plan := u.Run("etcd-monitor ctl --local repair quorum")

	u.edit("snapshot-count", "5001")
	u.Run(u.stepIn(plan, step.Found))
	u.runsWith("snapshot-count")
}

// bootEmptied treats the machine as one that a recovery empties, and starts etcd as a boot would. It then undoes that.
func (u unit) bootEmptied() {
	u.edit("initial-cluster-state", "new")
	u.Run("systemctl daemon-reload")

	empty := platform.Site{Name: platform.Systemd, DataDir: dataDir}.Step(step.Empty)
	u.expect("rm -r "+dataDir+".old.*; "+empty.Call(), 0, "to existing", "!create the file")
	u.expect("systemctl start etcd", 1)
	u.expect("ls "+dataDir+"/member", 0, "!wal")

	u.Run("rm -r " + dataDir + "/member; mv " + dataDir + ".old.*/member " + dataDir + "; systemctl start etcd")
	u.set("initial-cluster-state", "existing")
	u.runsWith("initial-cluster-state")
}

// correctSetting follows the steps for a running member and for one that has failed to start.
func (u unit) correctSetting() {
	u.edit("snapshot-count", "6000")
	u.follow(u.commandsFor(check.SettingsChanged))
	u.runsWith("snapshot-count")

	u.edit("snapshot-count", "many")
	u.expect("systemctl daemon-reload; systemctl restart etcd", 1)
	start := u.commandsFor(check.MemberStopped)
	u.edit("snapshot-count", "6001")
	u.follow(start)
	u.runsWith("snapshot-count")
}

// commandsFor returns the commands in the first step of one of the findings of diagnose.
func (u unit) commandsFor(id check.ID) []string {
	d := u.diagnose()
	i := slices.IndexFunc(d.Findings, func(f check.Finding) bool { return f.ID == id && len(f.Steps) > 0 })
	if i < 0 {
		u.t.Fatalf("no steps for %s: %v", id, d)
	}
	return d.Findings[i].Steps[0].Commands
}

func (u unit) restore() {
	u.Run("etcd-monitor ctl --local snapshot save /run/b.db; etcd-monitor ctl --local del kept")
	steps := u.stepsOf("etcd-monitor ctl --local snapshot restore /run/b.db")

	u.edit("snapshot-count", "7000")
	u.follow(steps)
	u.runsWith("snapshot-count")
}

// restoreWithDebiansUnit restores a stopped member whose ETCD_DATA_DIR overrides that of the package's unit.
func (u unit) restoreWithDebiansUnit() {
	u.Run("etcd-monitor ctl --local snapshot save /run/debian.db; etcd-monitor ctl --local del kept; systemctl stop etcd")
	u.Run("mkdir -p /etc/default " + dataDir + "/default/member; mv /etc/etcd.env /etc/default/etcd")
	u.Run("sed -i 's,^EnvironmentFile=.*,Environment=ETCD_DATA_DIR=" + dataDir + "/default\\nEnvironmentFile=-/etc/default/%p,' " + unitFile)

	u.follow(u.stepsOf("etcd-monitor ctl --local snapshot restore /run/debian.db"))
	u.runsWith("data-dir")
}
