package recovery

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// These tests run the steps on machines that are directories, to cover every platform. The drills use real etcd.

// standIn plays the programs of the machine in $M. Its etcd runs while the manifest is in place, on any platform.
const standIn = `#!/bin/sh
runs() { [ -e "$M/manifests/etcd.yaml" ]; }
data() { mkdir -p "$1/member/wal" "$1/member/snap" && touch "$1/member/snap/db" && printf new >"$1/member/wal/0.wal"; }
case "${0##*/} $*" in
ip*) [ -s "$M/address" ] && sed 's,.*,2: eth0    inet &/24 scope global eth0,' "$M/address" ;;
'getent ahosts m'?) echo "192.0.2.${2#m} STREAM" ;;
flock*) ! runs ;;
'systemctl cat '*) cat "$M/unit" ;;
'systemctl stop '* | 'docker compose stop '*) echo "$*" >>"$M/log"; rm -f "$M/manifests/etcd.yaml" ;;
'systemctl start '* | 'docker compose up '*) [ -e "$M$DATA/member" ] || data "$M$DATA"; cp "$M/pod" "$M/manifests/etcd.yaml" ;;
'etcdutl snapshot restore '*) while [ "$1" != --data-dir ]; do shift; done; data "$2" ;;
etcd-monitor*' member add '*) while [ "$1" != add ]; do shift; done; set -C; echo "a, started, $2, peer, client, false" >"$M/added.$2" ;;
etcd-monitor*' member list') echo '2, started, m2, peer, client, false'; cat "$M"/added.* ;;
etcd-monitor*' get '*) runs ;;
k3s* | 'rke2 '* | sudo*) echo "$*" >>"$M/log" ;;
getent* | hostname* | curl* | etcdctl* | etcd-monitor*) exit 1 ;;
esac
`

// Plans are printed for these paths, which each machine replaces by its own.
const (
	machineRoot = "/MACHINE"
	dataPath    = "/server/db/etcd"
)

func installStandIns(t *testing.T) (bin string) {
	bin = t.TempDir()
	for name := range strings.FieldsSeq("ip getent hostname flock systemctl docker crictl etcdutl k3s rke2 rke2-killall.sh sudo " +
		"curl etcdctl etcd-monitor sleep find") {
		etcdtest.OK(t, os.WriteFile(filepath.Join(bin, name), []byte(standIn), 0o700))
	}
	return bin
}

type machine struct {
	t        *testing.T
	dir, bin string
}

// newMachine returns a machine with a stopped etcd. data is the ID in its data directory, and addresses are the
// numbers of the members whose addresses it has.
func newMachine(t *testing.T, bin string, data byte, addresses ...int) machine {
	m := machine{t: t, dir: t.TempDir(), bin: bin}
	const pod = "command:\n- etcd\n"
	for name, content := range map[string]string{"pod": pod, "parked/etcd.yaml": pod, "manifests/other": "", "b.db": "", dataPath + "/name": ""} {
		m.write(name, content)
	}
	if data != 0 {
		m.writeData(dataPath, data)
	}

	var lines string
	for _, n := range addresses {
		lines += fmt.Sprintf("192.0.2.%d\n", n)
	}
	m.write("address", lines)
	return m
}

func (m machine) write(name, content string) {
	file := filepath.Join(m.dir, name)
	etcdtest.OK(m.t, os.MkdirAll(filepath.Dir(file), 0o700))
	etcdtest.OK(m.t, os.WriteFile(file, []byte(strings.ReplaceAll(content, machineRoot, m.dir)), 0o600))
}

func (m machine) writeData(dir string, id byte) {
	m.write(dir+"/member/wal/0.wal", string([]byte{id}))
	m.write(dir+"/member/snap/db", "")
	m.write(dir+"/member/snap/1.snap", "")
}

// state lists the machine's files with their sizes.
func (m machine) state() (state string) {
	etcdtest.OK(m.t, fs.WalkDir(os.DirFS(m.dir), ".", func(name string, _ fs.DirEntry, err error) error {
		content, _ := os.ReadFile(filepath.Join(m.dir, name)) // A directory has none.
		state += fmt.Sprintln(name, len(content))
		return err
	}))
	return state
}

// run runs a text in a shell, and reports whether it has succeeded and whether it has changed the machine.
func (m machine) run(text string) (output string, ok, changed bool) {
	own := strings.NewReplacer(machineRoot, m.dir, " "+platform.Parked, " "+m.dir+"/parked", "/run/systemd", m.dir+"/run", "/etc/systemd", m.dir+"/etc")
	script := filepath.Join(m.bin, "script")
	etcdtest.OK(m.t, os.WriteFile(script, []byte(own.Replace(text)), 0o600))

	before := m.state()
	cmd := exec.CommandContext(m.t.Context(), "sh", script)
	cmd.Dir, cmd.Env = m.dir, []string{"PATH=" + m.bin + ":/usr/bin:/bin", "M=" + m.dir, "DATA=" + dataPath}
	out, err := cmd.CombinedOutput()
	return string(out), err == nil, m.state() != before
}

// script is a step, or a part of one, as a block and as a file.
type script struct{ outline, block, name, file string }

// The kinds of plans, all for the members m1 to m3. m1 is the survivor.
const (
	restorePlan = "restore"
	forcePlan   = "force"
	copyPlan    = "force from a copy"
	ownDBPlan   = "restore the survivor's database"
	replayPlan  = "replay"
)

func planSteps(t *testing.T, kind string, site platform.Site) (steps []display.Step) {
	on := func(r *Request) {
		r.Site, r.DataDir = site, site.DataDir
		r.Files[0].dir.Path = site.DataDir + "/member"
		switch kind {
		case copyPlan:
			r.Files[0].dir.Path = machineRoot + "/copy/member"
		case replayPlan:
			r.Files[0].replay = &step.Replay{LastLog: "0.wal", SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte{1})), Snapshots: []string{"1.snap"}}
		}
	}

	switch kind {
	case forcePlan, copyPlan:
		return Plan(given(directory(1, 50), on)).SiteSteps
	case ownDBPlan:
		return Plan(given(directory(1, 50, crashed, version("3.5.0")), on)).SiteSteps
	case replayPlan:
		return Plan(given(directory(1, 50), directory(2, 50), on)).SiteSteps
	}

	restore := snapshot.Restore{
		File: machineRoot + "/b.db", Members: snapshot.Voters(list(1, 2, 3)), Listed: list(1, 2, 3, 4),
		DataDir: site.DataDir, Token: "t", PlanID: site.PlanID,
	}
	if own := restore.PlatformSteps(site, restore.File); own != nil {
		return own
	}
	manual, err := restore.Steps()
	etcdtest.OK(t, err)
	for _, step := range manual {
		steps = append(steps, step.At(site))
	}
	return steps
}

func siteOn(name platform.Name) platform.Site {
	site := platform.Site{Name: name, DataDir: machineRoot + dataPath, PlanID: "1"}
	if platform.IsStaticPod(site) {
		site.Manifest = machineRoot + "/manifests/etcd.yaml"
	}
	return site
}

type scripts []script

func planScripts(t *testing.T, kind string, site platform.Site) (all scripts) {
	steps, origin := planSteps(t, kind, site), platform.Origin{Site: site, Dir: machineRoot}
	for i, step := range steps {
		origin.Scripts = append(origin.Scripts, platform.ScriptNames(strconv.Itoa(i+1), step)...)
	}

	for i, step := range steps {
		parts := step.Parts
		if parts == nil {
			parts = []display.Step{step}
		}
		for j, file := range origin.ScriptFiles(strconv.Itoa(i+1), step) {
			block := strings.Join(platform.Blocks(display.Body("", parts[j])), "\n")
			all = append(all, script{outline: parts[j].Outline, block: block, name: file.Name, file: file.Content})
		}
	}
	return all
}

// find returns the script whose outline begins with the given text.
func (all scripts) find(t *testing.T, outline string) script {
	i := slices.IndexFunc(all, func(s script) bool { return strings.HasPrefix(s.outline, outline) })
	if i < 0 {
		t.Fatalf("no step begins with %q", outline)
	}
	return all[i]
}

// Each other platform has the steps of one of these, or runs none on a particular member.
var (
	plainPlatforms   = []platform.Name{platform.Systemd, platform.Kubeadm, platform.Compose, platform.Pod, ""}
	rancherPlatforms = []platform.Name{platform.K3s, platform.RKE2}
)

func TestStepsRefuseOnlyAnotherMembersMachine(t *testing.T) {
	type placement struct {
		data      byte
		addresses []int
		hasCopy   bool
		refusal   string // the member whose machine it is, or "" if the step must run
	}
	notOfM1 := []placement{
		{data: 2, addresses: []int{2}, refusal: "m2"},
		{data: 3, refusal: "m3"},                            // behind NAT, or without tools
		{addresses: []int{3}, refusal: "m3"},                // without data
		{data: 2, addresses: []int{1, 2, 3}, refusal: "m2"}, // a shared host, but the directory of another
		{data: 1, addresses: []int{1}},
		{data: 1, addresses: []int{1, 2, 3}},
		{data: 1, addresses: []int{2}}, // The data was carried here.
	}
	ofM1 := []placement{
		{data: 1, addresses: []int{1}, refusal: "m1"},
		{data: 1, addresses: []int{2}, refusal: "m1"},
		{addresses: []int{1}, refusal: "m1"},
		{data: 2, addresses: []int{1}},
		{addresses: []int{1, 2, 3}},
		{},
	}
	forRestore := append(slices.Clone(notOfM1), placement{}, placement{data: 2, addresses: []int{1}}, placement{data: 9}, placement{addresses: []int{1, 2}})
	ofLearner := []placement{{data: 4, addresses: []int{4}, refusal: "m4"}, {data: 4, addresses: []int{1}}}
	forCopy := []placement{notOfM1[0], {hasCopy: true}, {hasCopy: true, data: 2, addresses: []int{2}}}
	forRetiring := []placement{{data: 2, addresses: []int{2}, refusal: "m2"}, {data: 2}, {data: 4, addresses: []int{2}}}

	for _, c := range []struct {
		kind, step string
		instead    string // the step that the refusal names; by default, that of the machine's member
		platforms  []platform.Name
		placements []placement
	}{
		{kind: restorePlan, step: "m1:", platforms: plainPlatforms, placements: forRestore},
		{kind: restorePlan, step: "m1:", instead: "former", platforms: plainPlatforms[:1], placements: ofLearner},
		{kind: restorePlan, step: "former", platforms: plainPlatforms[:1], placements: forRetiring},
		{kind: forcePlan, step: "m1:", instead: "all except", platforms: plainPlatforms, placements: notOfM1},
		{kind: forcePlan, step: "all except", platforms: plainPlatforms, placements: ofM1},
		{kind: copyPlan, step: "m1:", instead: "all except", platforms: plainPlatforms[:1], placements: forCopy},
		{kind: ownDBPlan, step: "m1:", instead: "all except", platforms: plainPlatforms[:1], placements: notOfM1},
		{kind: replayPlan, step: "m1:", instead: "-", platforms: plainPlatforms[:1], placements: notOfM1},
		{kind: forcePlan, step: "one server", instead: "the other servers", platforms: rancherPlatforms, placements: notOfM1},
		{kind: forcePlan, step: "the other servers", instead: "one server", platforms: rancherPlatforms, placements: ofM1},
		{kind: forcePlan, step: "the node with", instead: "-", platforms: []platform.Name{platform.OpenShift}, placements: notOfM1},
	} {
		for i, name := range c.platforms {
			all, bin := planScripts(t, c.kind, siteOn(name)), installStandIns(t)
			step := all.find(t, c.step)

			placements := c.placements
			if i > 0 { // The evidence is weighed in the same way on all platforms.
				placements = []placement{placements[0], placements[len(placements)-1]}
			}

			for _, p := range placements {
				m := newMachine(t, bin, p.data, p.addresses...)
				m.writeData("copy", 2)
				if p.hasCopy {
					m.writeData("copy", 1)
				}

				out, ok, changed := m.run(step.block)
				if isRefused := p.refusal != ""; ok == isRefused || changed == isRefused || isRefused && !strings.Contains(out, "the machine of "+p.refusal+".") {
					t.Errorf("%s on %q, step %q, %+v: succeeded %t, changed %t\n%s", c.kind, name, c.step, p, ok, changed, out)
				}
			}

			p := c.placements[0]
			if c.instead == "-" || name == platform.Compose { // It has no step for that machine, or needs an argument.
				continue
			}
			want := "[" + all.find(t, cmp.Or(c.instead, p.refusal+":")).name + "]"
			if out, ok, changed := newMachine(t, bin, p.data, p.addresses...).run("set -- --yes\n" + step.file); ok || changed || !strings.Contains(out, want) {
				t.Errorf("%s on %q, file %s: want a refusal with %s\n%s", c.kind, name, step.name, want, out)
			}
		}
	}
}

func TestRepeatedStepsSayWhatIsTrue(t *testing.T) {
	restoreOnM1 := []string{"m1:", "all members: stops", "all members: starts"}
	for _, c := range []struct {
		kind      string
		platforms []platform.Name
		member    byte
		steps     []string // those of that member's machine
	}{
		{kind: restorePlan, platforms: plainPlatforms[:3], member: 1, steps: restoreOnM1},
		{kind: forcePlan, platforms: plainPlatforms[2:], member: 1, steps: []string{"m1:"}},
		{kind: forcePlan, platforms: plainPlatforms[:2], member: 1, steps: []string{"m1:", "this machine: adds m2", "this machine: adds m3"}},
		{kind: forcePlan, platforms: plainPlatforms, member: 2, steps: []string{"all except"}},
		{kind: ownDBPlan, platforms: plainPlatforms[:3], member: 1, steps: []string{"m1:"}},
		{kind: replayPlan, platforms: plainPlatforms[:3], member: 1, steps: []string{"m1:"}},
		{kind: forcePlan, platforms: rancherPlatforms, member: 1, steps: []string{"one server"}},
		{kind: forcePlan, platforms: rancherPlatforms, member: 2, steps: []string{"the other servers"}},
		{kind: restorePlan, platforms: rancherPlatforms, member: 2, steps: []string{"the other servers"}},
	} {
		for _, name := range c.platforms {
			all, m := planScripts(t, c.kind, siteOn(name)), newMachine(t, installStandIns(t), c.member, int(c.member))
			expect := func(step string, isDone bool) {
				t.Helper()
				out, ok, changed := m.run(all.find(t, step).block)
				if !ok || changed == isDone || strings.Contains(out, "already done") != isDone {
					t.Fatalf("%s on %q, step %q: succeeded %t, changed %t\n%s", c.kind, name, step, ok, changed, out)
				}
			}

			for _, step := range c.steps {
				expect(step, false)
				expect(step, true)
			}
			for _, step := range c.steps {
				expect(step, true)
			}
			if slices.Contains(rancherPlatforms, name) {
				expect("every server", true)
			}

			m.run(`mkdir -p "$M$DATA/member" && mv "$M$DATA/member" "$M/new"`)
			m.writeData(dataPath, c.member)
			for _, step := range c.steps {
				out, ok, changed := m.run(all.find(t, step).block)
				if isOnData := !strings.HasPrefix(step, "this machine"); isOnData && ok && !changed {
					t.Errorf("%s on %q, step %q: the old data is back, but:\n%s", c.kind, name, step, out)
				}
			}
		}
	}
}

func TestStepThatFailedToStartEtcdIsNotDone(t *testing.T) {
	step := planScripts(t, forcePlan, siteOn(platform.Systemd)).find(t, "m1:")
	m := newMachine(t, installStandIns(t), 1, 1)

	if out, ok, changed := m.run(step.block + "\nsystemctl stop etcd"); !ok || !changed {
		t.Fatal(out)
	}
	if out, ok, changed := m.run(step.block); ok || changed || !strings.Contains(out, "is not serving") {
		t.Error(out)
	}
}

// A mistaken attempt at the survivor's part must not make this server look like the survivor's.
func TestRefusedScriptBlocksNoOther(t *testing.T) {
	all, m := planScripts(t, forcePlan, siteOn(platform.K3s)), newMachine(t, installStandIns(t), 2, 2)
	for _, c := range []struct{ step, want string }{
		{step: "every server", want: "names: " + all.find(t, "one server").name},
		{step: "one server", want: "the machine of m2"},
		{step: "the other servers", want: "The step has succeeded"},
	} {
		if out, _, _ := m.run(all.find(t, c.step).file); !strings.Contains(out, c.want) {
			t.Fatalf("%s: want %q\n%s", c.step, c.want, out)
		}
	}
}

func TestStepsStopIfEtcdUsesAnotherDirectory(t *testing.T) {
	const actual, planned = machineRoot + "/real", machineRoot + dataPath
	const volume = "- --data-dir=/data\n- mountPath: /data\n  name: etcd-data\n- hostPath:\n    path: " + actual + "\n  name: etcd-data"
	for name, c := range map[string]struct {
		platform   platform.Name
		unit, file string
		chosen     bool
		stops      bool
	}{
		"a flag":                      {unit: "ExecStart=/bin/etcd --data-dir " + actual + " --name m1", stops: true},
		"a specifier":                 {unit: "Environment=ETCD_DATA_DIR=" + actual + "\nEnvironmentFile=-/etc/default/%p"},
		"a glob":                      {unit: "Environment=ETCD_DATA_DIR=" + actual + "\nEnvironmentFile=" + machineRoot + "/*.env"},
		"a variable":                  {unit: "Environment=ETCD_DATA_DIR=" + actual + "\nExecStart=/bin/etcd $ARGS"},
		"a wrapper":                   {unit: "Environment=ETCD_DATA_DIR=" + actual + "\nExecStart=/bin/start-etcd"},
		"an ignored variable":         {unit: "Environment=ETCD_DATA_DIR=" + actual + "\nExecStart=/bin/etcd --config-file=" + machineRoot + "/file"},
		"a volume for something else": {platform: platform.Kubeadm, file: "- hostPath:\n    path: " + actual},
		"a file of variables":         {unit: "EnvironmentFile=-" + machineRoot + "/file", file: `ETCD_DATA_DIR="` + actual + `"`, stops: true},
		"a configuration file":        {unit: "ExecStart=/bin/etcd --config-file=" + machineRoot + "/file", file: "data-dir: '" + actual + "'", stops: true},
		"a volume":                    {platform: platform.Kubeadm, file: volume, stops: true},
		"the user has chosen it":      {unit: "Environment=ETCD_DATA_DIR=" + actual, chosen: true},
		"no setting":                  {},
		"a comment":                   {unit: "#Environment=ETCD_DATA_DIR=" + actual},
		"an override":                 {unit: "Environment=ETCD_DATA_DIR=" + actual + "\nEnvironment=ETCD_DATA_DIR=" + planned + "/"},
		"an override with a pattern":  {unit: "Environment=ETCD_DATA_DIR=%S/etcd\nEnvironment=ETCD_DATA_DIR=" + actual},
		"a path in a container":       {unit: "ExecStart=/bin/docker run etcd --data-dir=" + actual},
	} {
		site := siteOn(cmp.Or(c.platform, platform.Systemd))
		if !c.chosen {
			site = platform.WithAssumedDataDir(site, "--flag")
		}

		for kind, step := range map[string]string{restorePlan: "m2:", forcePlan: "all except"} {
			m := newMachine(t, installStandIns(t), 0, 2)
			m.writeData("real", 9)
			if !strings.Contains(c.unit, "ExecStart") {
				c.unit += "\nExecStart=/bin/etcd"
			}
			m.write("unit", c.unit+"\n")
			m.write("file", c.file+"\n")
			if c.platform == platform.Kubeadm {
				m.write("manifests/etcd.yaml", c.file+"\n")
			}

			out, ok, changed := m.run(planScripts(t, kind, site).find(t, step).block)
			if ok == c.stops || changed == c.stops || strings.Contains(out, m.dir+"/real, but") != c.stops {
				t.Errorf("%s with %s: succeeded %t, changed %t\n%s", kind, name, ok, changed, out)
			}
		}
	}
}

// One plan serves all machines, so the other members may have directories of their own.
func TestOtherMembersDataIsMovedFromTheirOwnDirectories(t *testing.T) {
	site := platform.WithAssumedDataDir(siteOn(platform.Systemd), "--flag")
	for _, start := range []string{"/bin/etcd", "/bin/etcd $ARGS"} { // The member's ID confirms a doubtful setting.
		m := newMachine(t, installStandIns(t), 0, 2)
		m.writeData("real", 2)
		m.write("unit", "ExecStart="+start+"\nEnvironment=ETCD_DATA_DIR="+machineRoot+"/real\n")

		out, ok, _ := m.run(planScripts(t, forcePlan, site).find(t, "all except").block)
		state := m.state()
		if isMoved := strings.Contains(state, "real.old.") && !strings.Contains(state, "real/member"); !ok || !isMoved {
			t.Error(start, out, state)
		}
	}
}

func TestStoppedFormerMemberNeedsNoSecondConfirmation(t *testing.T) {
	retire := planScripts(t, restorePlan, siteOn(platform.Systemd)).find(t, "former")
	for data, mustPass := range map[byte]bool{4: true, 9: false} {
		if out, ok, _ := newMachine(t, installStandIns(t), data).run(retire.file); ok != mustPass {
			t.Errorf("with the data of member %d: %s", data, out)
		}
	}
}
