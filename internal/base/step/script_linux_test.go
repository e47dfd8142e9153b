package step

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestCallSurvivesAShell(t *testing.T) {
	bin := t.TempDir()
	write(t, bin+"/etcd-monitor", "#!/bin/sh\n[ $# = 3 ] && printf %s \"$3\"")

	for _, name := range hostileNames {
		want := stepWith(name)
		if call := want.Call(); textfile.Visible(call) != call || strings.ContainsAny(call, "\n\r\t") {
			t.Errorf("this is not one visible line: %q", call)
		}

		for _, shell := range []string{"sh", "bash"} {
			cmd := exec.CommandContext(t.Context(), shell, "-c", want.Call())
			cmd.Env = []string{"PATH=" + bin, "LC_ALL=C"}
			data, runErr := cmd.Output()
			if got, err := Parse(string(data)); runErr != nil || err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%q in %s: %s: %v, %v", name, shell, data, runErr, err)
			}
		}
	}
}

func write(t *testing.T, file, content string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(content), 0o700); err != nil {
		t.Fatal(err)
	}
}

// machine has the script of a plan with one step, and a directory that is all of PATH.
type machine struct {
	t                *testing.T
	dir, bin, script string
	content          string
}

func newMachine(t *testing.T, member string) machine {
	t.Helper()
	plan := []Entry{{Outline: member + ": works", Text: "On " + member, Shown: []string{member}, Step: &Step{Do: Stop, File: member}}}
	file := ScriptFiles("1", plan, Script{})[0]

	m := machine{t: t, dir: filepath.Join(t.TempDir(), "it's a plan"), bin: t.TempDir()}
	if err := os.Mkdir(m.dir, 0o700); err != nil {
		t.Fatal(err)
	}

	// The test must not find a binary that is installed on this host.
	m.script, m.content = m.dir+"/"+file.Name, strings.ReplaceAll(file.Content, "/usr/local/bin", m.bin+"/local")
	write(t, m.script, m.content)
	return m
}

// install writes a stand-in for the binary that prints its label and arguments, one per line.
func (m machine) install(dir, label string) {
	write(m.t, dir+"/etcd-monitor", "#!/bin/sh\nprintf '%s\\n' "+label+` "$@"`)
}

func (m machine) run(dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(m.t.Context(), "sh", args...)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + m.bin}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestScriptChoosesItsBinary(t *testing.T) {
	const sticky, stranger = os.ModeSticky | 0o777, 12345

	for name, c := range map[string]struct {
		beside string // the copy's content, if it is not the stand-in
		mode   os.FileMode
		owner  int
		inPath bool
		want   string
	}{
		"the copy comes first":             {inPath: true, want: "beside\n"},
		"the copy is enough":               {want: "beside\n"},
		"a copy for another processor":     {beside: "\x7fELF\x00\x00", inPath: true, want: "path\n"},
		"a copy that reads another format": {beside: "#!/bin/sh\nexit 1", inPath: true, want: "path\n"},
		"one's own in a shared directory":  {mode: sticky, inPath: true, want: "beside\n"},
		"a stranger's there":               {mode: sticky, owner: stranger, inPath: true, want: "path\n"},
		"only a stranger's there":          {mode: sticky, owner: stranger, want: "Copy that binary to "},
		"the operator's, under sudo":       {owner: stranger, want: "beside\n"},
		"none that runs":                   {beside: "#!/bin/sh\nexit 1", want: "Copy that binary to "},
	} {
		t.Run(name, func(t *testing.T) {
			if c.owner != 0 && os.Geteuid() != 0 {
				t.Skip("*** NOT TESTED: only root can give a file away ***")
			}

			m := newMachine(t, "m1")
			m.install(m.dir, "beside")
			if c.beside != "" {
				write(t, m.dir+"/etcd-monitor", c.beside)
			}
			if c.inPath {
				m.install(m.bin, "path")
			}
			if err := os.Chmod(m.dir, c.mode|0o700); err != nil {
				t.Fatal(err)
			}
			if c.owner != 0 {
				if err := os.Chown(m.dir+"/etcd-monitor", c.owner, -1); err != nil {
					t.Fatal(err)
				}
			}

			for dir, script := range map[string]string{"/": m.script, m.dir: filepath.Base(m.script)} {
				if out, err := m.run(dir, script); !strings.Contains(out, c.want) || (err != nil) != strings.HasPrefix(c.want, "Copy") {
					t.Errorf("%s: %v\n%s", script, err, out)
				}
			}
		})
	}
}

func TestScriptWithoutACopyFallsBackOrSaysWhatToCopy(t *testing.T) {
	m := newMachine(t, "m1")
	out, err := m.run("/", m.script)
	if err == nil || !strings.Contains(out, "Nothing was changed") || !strings.Contains(out, m.dir+"/etcd-monitor") {
		t.Errorf("%v\n%s", err, out)
	}

	m.install(m.bin, "path")
	if out, err := m.run("/", m.script); err != nil || !strings.HasPrefix(out, "path\n") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestIncompleteScriptDoesNothing(t *testing.T) {
	m := newMachine(t, "m1")
	m.install(m.dir, "beside")

	// It is cut within each line, and after it.
	end := 0
	for line := range strings.Lines(strings.TrimSuffix(m.content, "}\n")) {
		end += len(line)
		for _, cut := range []int{end - len(line)/2, end} {
			write(t, m.script, m.content[:cut])
			if out, _ := m.run("/", m.script); strings.Contains(out, "beside\nctl") {
				t.Errorf("this has run:\n%s", m.content[:cut])
			}
		}
	}
}

func TestScriptSurvivesAnyMemberName(t *testing.T) {
	for _, name := range hostileNames {
		m := newMachine(t, name)
		if !regexp.MustCompile(`plan/1-[\w-]+\.sh$`).MatchString(m.script) {
			t.Errorf("%q is in %q", name, m.script)
		}

		m.install(m.dir, "beside")
		out, err := m.run("/", m.script, "--dry-run", "NODE=a b")
		data, hasStart := strings.CutPrefix(out, "beside\nctl\nstep\n--script="+m.script+"\n")
		data, hasEnd := strings.CutSuffix(data, "\n--dry-run\nNODE=a b\n")
		if s, parseErr := Parse(data); err != nil || !hasStart || !hasEnd || s.File != name {
			t.Errorf("%q: %v, %v\n%s", name, err, parseErr, out)
		}
	}
}

func TestLastScriptSaysHowToPassVariables(t *testing.T) {
	file := ScriptFiles("1", []Entry{LastEntry(Step{}, Expected{}, false)}, Script{})[0]
	if !regexp.MustCompile(`(?m)^#.*sudo -E`).MatchString(file.Content) {
		t.Error(file.Content)
	}
}

func TestScriptPassesShellcheck(t *testing.T) {
	suite.Rules(t)
	if _, err := exec.LookPath("shellcheck"); err != nil {
		t.Skip("*** NOT TESTED: shellcheck is not installed ***")
	}

	if out, err := suite.Command(t, "shellcheck", "--shell=sh", newMachine(t, "m1").script).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
