package platform

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// scripts are the files of one step. Their programs are stand-ins that print their arguments, and that fail while the
// working directory has a file named broken.
type scripts struct {
	t      *testing.T
	origin Origin
	files  []string
}

func writeScripts(t *testing.T, site Site, step display.Step) scripts {
	t.Helper()
	bin, dir := t.TempDir(), t.TempDir()+"/it's a plan"
	site.DataDir = t.TempDir()
	s := scripts{t: t, origin: Origin{Site: site, Dir: t.TempDir(), Path: []string{bin}}}

	for _, name := range Programs() {
		s.write(bin+"/"+name, "#!/bin/sh\n[ ! -e broken ] && echo ran \"$@\"")
	}
	for _, file := range s.origin.ScriptFiles("1", step) {
		s.files = append(s.files, dir+"/"+file.Name)
		s.write(dir+"/"+file.Name, file.Content)
	}
	return s
}

func (s scripts) write(file, content string) {
	s.t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(content), 0o700); err != nil {
		s.t.Fatal(err)
	}
}

// expect runs a command line without variables and in another directory. $1, $2 and so on are the files. The stand-ins
// come first in PATH, so that no real program of that name runs.
func (s scripts) expect(line string, succeeds bool, want string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "sh", append([]string{"-c", line, "sh"}, s.files...)...)
	cmd.Dir, cmd.Env = s.t.TempDir(), []string{"PATH=" + s.origin.Path[0] + ":/usr/bin:/bin"}

	out, err := cmd.CombinedOutput()
	hasRun := strings.Contains("\n"+string(out), "\nran ")
	if (err == nil) != succeeds || !strings.Contains(string(out), want) || hasRun && !succeeds {
		s.t.Fatalf("%s: want %q: %v\n%s", line, want, err, out)
	}
	return string(out)
}

func TestScriptPrintsHowToConfirmIt(t *testing.T) {
	for _, guard := range []string{"require_confirmation 7", "require_intent Sure?"} {
		s := writeScripts(t, Site{}, display.Do("Stop it.", guard, "docker compose stop SERVICE"))
		s.expect(`SERVICE=other sh "$1"`, false, "SERVICE=...")
		s.expect(`sh "$1" SERVICE=a PATH=b`, false, "does not take the argument PATH=b")

		refusal := s.expect(`sh "$1" "SERVICE=it's" QUORUM_IS_LOST=6`, false, "sudo sh ")
		s.expect(regexp.MustCompile("sudo (sh .*)").FindStringSubmatch(refusal)[1], true, "ran compose stop it's")
	}
}

func TestScriptPassesYesToCtl(t *testing.T) {
	s := writeScripts(t, Site{}, display.Do("", "etcd-monitor ctl member add m2 --promote",
		"if etcd-monitor ctl member list | grep -q .; then etcd-monitor ctl member remove 3; fi"))
	s.expect(`sh "$1"`, true, "--promote\nran ctl member remove 3\n")
	s.expect(`sh "$1" --yes`, true, "--promote --yes\nran ctl member remove 3 --yes\n")
}

func TestScriptFindsTheOperatorsFilesAndPrograms(t *testing.T) {
	s := writeScripts(t, Site{}, display.Do("", "only-here relative"))
	s.write(s.origin.Dir+"/relative", "content")
	s.write(s.origin.Path[0]+"/only-here", "#!/bin/sh\ncat $1")
	s.expect(`env -i sh "$1"`, true, "content")

	s.expect(Call("chmod o+w", s.origin.Path[0])+`; env -i sh "$1"`, false, "not found")
}

func TestIncompleteScriptDoesNothing(t *testing.T) {
	s := writeScripts(t, Site{}, display.Do("", "systemctl stop etcd", "systemctl start etcd"))
	s.expect(`sed '/systemctl stop/q' "$1" > half; sh half`, false, "")
}

func TestScriptSurvivesAnyMemberName(t *testing.T) {
	for _, name := range []string{"../../a b", "a'\nexit 1\n", "\x1b$(exit 1)", "節點", strings.Repeat("a", 300)} {
		for command, want := range map[string]string{Call("etcdutl", name): "ran " + name, "# Stop etcd.": "Stop etcd.\nThis script changes nothing"} {
			s := writeScripts(t, Site{}, display.Step{Outline: name + ": works", Text: "On " + name, Commands: []string{command}})
			s.expect(`sh "$1"`, true, want)

			if !regexp.MustCompile(`plan/1-[\w-]+\.sh$`).MatchString(s.files[0]) {
				t.Errorf("%q is in %q", name, s.files[0])
			}
		}
	}
}

func TestTalosScriptsEraseOnlyOnceAndAfterTheCopy(t *testing.T) {
	site := Site{Name: Talos, PlanID: "1"}
	step, _ := site.Recover()
	s := writeScripts(t, site, step)
	broken := quoted(s.origin.Dir + "/broken")

	s.expect(`sh "$2" NODE=a,b`, false, "1.1 has not succeeded")
	s.expect("touch "+broken+`; sh "$1" NODE=a`, false, "has failed")
	s.expect(`sh "$2" NODE=a,b`, false, "1.1 has not succeeded")
	s.expect(`sh "$2" NODE=a,b --yes`, false, "no intact copy")

	s.expect("rm "+broken+`; sh "$1" NODE=a`, true, "ran -n a cp")
	s.expect(`sh "$2" NODE=a,b`, true, "ran -n a,b reset")
	s.expect(`sh "$3" ONE_NODE=b`, true, "ran -n b bootstrap")
	s.expect(`sh "$2" NODE=a,b`, false, "already succeeded")
}

// The part for the other servers would move away the data from which the cluster is to be rebuilt.
func TestK3sScriptKeepsTheDataAfterAFailedReset(t *testing.T) {
	site := Site{Name: K3s, PlanID: "1", DataDir: t.TempDir() + rancherEtcdSubdir}
	step, _ := site.Recover()
	s := writeScripts(t, site, step)

	s.expect(`sh "$2"`, false, "1.1 has not succeeded")
	s.expect(`sh "$1"`, true, "ran stop k3s")
	s.write(s.origin.Dir+"/broken", "")
	s.expect(`sh "$2"`, false, "has failed")
	s.expect(`sh "$3"`, false, "1.2 has not succeeded")
}

func TestTalosRestoresACopiedDatabaseWithoutItsHash(t *testing.T) {
	for _, copied := range []bool{true, false} {
		step, _ := NativeRestore(Site{Name: Talos}, Backup{File: "db", Copied: copied}, nil)
		if strings.Contains(step.String(), "--recover-skip-hash-check") != copied {
			t.Errorf("copied is %t: %s", copied, step)
		}
	}
}

// A comment in a chain of commands would hide the rest.
func TestPartsAddNoEntriesToJSON(t *testing.T) {
	for name, want := range map[Name]int{Talos: 1, KOps: 1, RKE1: 1, K0s: 1, OpenShift: 1, K3s: 6, RKE2: 6} {
		if step, _ := (Site{Name: name}).Recover(); len(asJSON(t, step.Commands...)) != want {
			t.Errorf("%s: %q", name, step.Commands)
		}
	}
}

func TestScriptExplainsThatItCannotRecordItsProgress(t *testing.T) {
	site := Site{Name: Talos, PlanID: "1"}
	step, _ := site.Recover()
	s := writeScripts(t, site, step)

	s.write(s.origin.Path[0]+"/touch", "#!/bin/sh\nexit 1") // Permissions would not stop root.
	s.expect(`sh "$1" NODE=a`, false, "to a writable place")
}

func TestLastScriptSaysHowToPassVariables(t *testing.T) {
	s := writeScripts(t, Site{}, VerifyDataStep("", Expected{}).At(Site{}))
	s.expect(`sh "$1"`, true, "sudo -E")
}
