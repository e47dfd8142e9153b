package platform

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// A second reset would drop what was written since the first, and the step for the others would move the only data.
func TestK3sResetRunsOnceIfPastedTwice(t *testing.T) {
	bin := t.TempDir()
	for name, prints := range map[string]string{"systemctl": "$1", "k3s": "reset", "mv": "mv"} {
		if err := os.WriteFile(bin+"/"+name, []byte("#!/bin/sh\necho "+prints), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	step, _ := NativeRestore(Site{Name: K3s, DataDir: t.TempDir() + rancherEtcdSubdir, PlanID: "1"}, Backup{File: "FILE"}, nil)
	text := strings.Join(step.Commands, "\n") + "\n"

	out, err := exec.CommandContext(t.Context(), "sh", "-c", text+text).Output()
	if string(out) != "stop\nreset\ndaemon-reload\nstart\n" || err == nil {
		t.Errorf("%s: %v", out, err)
	}
}

func TestForceNewClusterUnsetsFlagIfStartFails(t *testing.T) {
	commands := Site{Name: Systemd}.ForceNewCluster("true")
	const standIn = "systemctl() { echo $1; [ $1 != start ]; }\n"

	out, err := exec.CommandContext(t.Context(), "sh", "-ec", standIn+strings.Join(commands, "\n")).Output()
	if string(out) != "set-environment\nstart\nunset-environment\ndaemon-reload\n" || err == nil {
		t.Errorf("%s: %v", out, err)
	}
}

func TestNativeRestoreChecksFreeSpaceFirst(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"systemctl", "k3s", "rke2", "rke2-killall.sh", "k0s", "sudo"} {
		if err := os.WriteFile(bin+"/"+name, []byte("#!/bin/sh\necho changed"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	for _, name := range []Name{K3s, RKE2, K0s, OpenShift} {
		for size, fits := range map[int64]bool{1: true, 1 << 60: false} {
			step, _ := NativeRestore(Site{Name: name, DataDir: t.TempDir() + rancherEtcdSubdir}, Backup{File: "FILE", Size: size}, nil)
			out, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Join(step.Commands, "\n")).CombinedOutput()

			changed, refused := strings.Contains(string(out), "changed"), strings.Contains(string(out), "bytes are needed")
			if changed != fits || refused == fits {
				t.Errorf("%s with %d bytes: %v\n%s", name, size, err, out)
			}
		}
	}
}

func TestNativeRestoreVerifiesBackupFirst(t *testing.T) {
	const program = "#!/bin/sh\necho changed"
	bin := t.TempDir()
	for _, name := range []string{"systemctl", "k3s", "rke2", "rke2-killall.sh", "talosctl", "etcd-monitor", "backup"} {
		if err := os.WriteFile(bin+"/"+name, []byte(program), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	t.Chdir(t.TempDir()) // The step for Talos creates a directory here.
	for _, name := range []Name{K3s, RKE2, Talos} {
		for content, same := range map[string]bool{program: true, "another": false} {
			backup := Backup{File: bin + "/backup", SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}
			step, _ := NativeRestore(Site{Name: name, DataDir: t.TempDir() + rancherEtcdSubdir}, backup, nil)
			out, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Join(step.Commands, "\n")).CombinedOutput()

			changed, refused := strings.Contains(string(out), "changed\n"), strings.Contains(string(out), "is not the backup")
			if changed != same || refused == same {
				t.Errorf("%s with %q: %v\n%s", name, content, err, out)
			}
		}
	}
}

// This machine's own backup may be newer than the plan's.
func TestBackupMismatchAdviceKeepsExistingFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	step := Script(Backup{File: "it's.db", SHA256: "ab"}.Require(Site{})...)[0]

	for _, content := range []string{"first", "second"} {
		if err := os.WriteFile("it's.db", []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		refusal, _ := exec.CommandContext(t.Context(), "sh", "-c", step).CombinedOutput()
		keep := regexp.MustCompile("run: (.*)").FindSubmatch(refusal)
		if keep == nil || exec.CommandContext(t.Context(), "sh", "-c", string(keep[1])).Run() != nil {
			t.Fatalf("no command keeps the file: %s", refusal)
		}
	}

	if kept, _ := filepath.Glob("it's.db.*"); len(kept) != 2 {
		t.Errorf("want both files, got %q", kept)
	}
}

// A member in a crash loop changes its database faster than anybody can print a new plan.
func TestChangedLiveDatabaseSuggestsStopCommand(t *testing.T) {
	live := Backup{File: os.DevNull, SHA256: "ab", Live: true}
	k3s, _ := NativeRestore(Site{Name: K3s}, live, nil)
	if everyServer := k3s.Commands[1]; strings.Contains(everyServer, "require_backup") {
		t.Errorf("the other servers are refused for their own databases: %s", everyServer)
	}

	for want, commands := range map[string][]string{
		"run: systemctl stop etcd": Script(live.Require(Site{Name: Systemd})...),
		"mv " + defaultManifest:    Script(live.Require(Site{Name: Kubeadm})...),
		"run: systemctl stop k3s":  k3s.Commands[3:4],
	} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Join(commands, "\n")).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("want %s: %v\n%s", want, err, out)
		}
	}
}

func TestRemoteRestoreFirstCopiesCurrentData(t *testing.T) {
	const standIn = `#!/bin/sh
echo "$*"
case "$*" in *"$FAILS"*) exit 1 ;; esac`
	bin := t.TempDir()
	for _, name := range []string{"talosctl", "rke", "etcd-monitor"} {
		if err := os.WriteFile(bin+"/"+name, []byte(standIn), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Chdir(t.TempDir())

	talosRestore, _ := Site{Name: Talos}.Restore("FILE")
	talosRecovery, _ := Site{Name: Talos}.Recover()
	rke, _ := Site{Name: RKE1}.Restore("FILE")
	for _, c := range []struct {
		step          display.Step
		fails, erases string
		goesOn        bool
	}{
		{step: talosRestore, fails: " cp ", erases: " reset ", goesOn: true},
		{step: talosRecovery, fails: "snapshot status db", erases: " reset "},
		{step: rke, fails: "snapshot-save", erases: "snapshot-restore", goesOn: true},
	} {
		t.Setenv("FAILS", c.fails)
		out, _ := exec.CommandContext(t.Context(), "sh", "-c", strings.Join(c.step.Commands, "\n")).Output()

		before, _, erased := strings.Cut(string(out), c.erases)
		if !strings.Contains(before, c.fails) || erased != c.goesOn {
			t.Errorf("if %q fails:\n%s", c.fails, out)
		}
	}
}

// asJSON returns commands as a script gets them.
func asJSON(t *testing.T, commands ...string) []string {
	t.Helper()
	text, err := json.Marshal(display.Do("", commands...))
	if err != nil {
		t.Fatal(err)
	}

	var step display.Step
	if err := json.Unmarshal(text, &step); err != nil {
		t.Fatal(err)
	}
	return step.Commands
}

func TestJSONCommandsCanBeChainedWithUnusualPaths(t *testing.T) {
	for _, name := range []string{"it's \"$a\" # b", "a\n7\tb\n", `[a]*\{}`, "\x1b'\n"} {
		for _, shell := range []string{"sh", "bash"} {
			dir := t.TempDir() + "/" + name + "/" + name
			if err := os.MkdirAll(dir+"/member", 0o700); err != nil {
				t.Fatal(err)
			}

			room := []string{
				Call("require_room_to_replace", dir, "1"),
				Call("require_room_around", dir, "1") + ` "$(` + Call("size_of", dir) + `)"`,
			}
			chain := strings.Join(asJSON(t, Script(MoveAside(dir, room...)...)[0], Script("cat")[0],
				Call("test ! -e", dir+"/member"), "false || echo chained"), " && ")
			if strings.Contains(chain, "\n") {
				t.Fatalf("this is not one line: %s", chain)
			}

			for _, c := range []struct{ before, want string }{
				{before: `exec 5>"$0/member/open"; `, want: "The data is in use. Stop etcd first.\n"},
				{want: "The step has succeeded.\nanswer\nThe step has succeeded.\nchained\n"},
			} {
				cmd := exec.CommandContext(t.Context(), shell, "-c", c.before+chain, dir)
				cmd.Stdin = strings.NewReader("answer\n")
				if out, err := cmd.CombinedOutput(); string(out) != c.want || (err == nil) != (c.before == "") {
					t.Errorf("%q in %s: %v\n%s", name, shell, err, out)
				}
			}
		}
	}
}

func TestRetryLoopPrintsOnlyLastError(t *testing.T) {
	for attempts, want := range map[string]string{"3": "", "99": "The wait has timed out. error 60\n"} {
		const standIns = `n=1; sleep() { n=$((n + 1)); }; try() { echo "error $n" >&2; [ $n = $1 ]; }; `
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", standIns+RetryLoop("try "+attempts)).CombinedOutput()
		if string(out) != want || (err == nil) != (want == "") {
			t.Errorf("%s attempts: %v\n%s", attempts, err, out)
		}
	}
}

func TestPipelineRunsOnlyInItsBlock(t *testing.T) {
	t.Chdir(t.TempDir())
	const pipeline = "echo data | cat > unpacked"

	out, err := exec.CommandContext(t.Context(), "sh", "-c", confineToBlock([]string{pipeline})[0]).CombinedOutput()
	if _, statErr := os.Stat("unpacked"); err == nil || statErr == nil {
		t.Errorf("the line has run on its own: %v\n%s", err, out)
	}

	out, err = exec.CommandContext(t.Context(), "sh", "-c", Script(pipeline, "cat unpacked", "true | false")[0]).Output()
	if err == nil || string(out) != "data\n" {
		t.Errorf("the block must run the first pipeline, and fail with the second: %v\n%s", err, out)
	}
}

func TestPeersInSettingsDemandConfirmationOnlyWithLeader(t *testing.T) {
	for answer, passes := range map[string]bool{
		"":                         true,
		"etcd_server_has_leader 0": true,
		`"Leader" : 0`:             true,
		`etcd_server_has_leader 1\netcd_server_is_learner 1`: true,
		`etcd_server_has_leader 1\netcd_server_is_learner 0`: false,
		`"Leader" : 70\n"IsLearner" : false`:                 false,
	} {
		status := display.Function("status_at", `[ "$1" = second ] && `+Call("printf", answer+`\n`))
		step := Script(status, "require_idle_peers 7 silent second")[0]

		for _, confirmation := range []string{"", "export QUORUM_IS_LOST=7\n"} {
			out, err := exec.CommandContext(t.Context(), "sh", "-c", confirmation+step).CombinedOutput()
			if want := passes || confirmation != ""; (err == nil) != want {
				t.Errorf("%s%s: %v\n%s", confirmation, answer, err, out)
			}
		}
	}
}
