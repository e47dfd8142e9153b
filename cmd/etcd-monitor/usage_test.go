package main

import (
	"bytes"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestHelpExamplesAreValid checks that the example in the help of each command is valid: it belongs to
// that command, and all of its flags exist.
func TestHelpExamplesAreValid(t *testing.T) {
	for command, whole := range examples {
		example := whole
		if _, piped, ok := strings.Cut(whole, " | etcd-monitor "); ok {
			example = "etcd-monitor " + piped
		}
		example, _, _ = strings.Cut(example, " > ")
		example, _, _ = strings.Cut(example, " | ")
		words := strings.Fields(example)
		if !strings.HasPrefix(example, strings.TrimSpace("etcd-monitor "+command)) {
			t.Errorf("the example of %q is %q", command, example)
		}
		var stdout, stderr bytes.Buffer
		if code := run(append(words[1:], "--help"), &stdout, &stderr); code != cli.ExitOK {
			t.Errorf("%s: exit code %d\n%s", example, code, &stderr)
		}
		stdout.Reset()
		run(append(strings.Fields(command), "--help"), &stdout, &stderr)
		if !strings.Contains(stdout.String(), "Example:\n  "+whole) {
			t.Errorf("%s --help does not show its example:\n%s", command, &stdout)
		}
	}
}

func help(command string) string {
	var stdout bytes.Buffer
	run(append(strings.Fields(command), "--help"), &stdout, io.Discard)
	return stdout.String()
}

// The overview is written by hand.
func TestHelpHasEachCommandAndOnlyRealFlags(t *testing.T) {
	text := help("")
	app, _ := newApp(io.Discard, io.Discard)
	for _, c := range app.Model().Commands {
		if !c.Hidden && c.Name != "help" && !strings.Contains(text, "\n  "+c.Name+" ") {
			t.Errorf("--help lacks the command %s", c.Name)
		}
	}
	usual, _, _ := strings.Cut(overview, `"etcd-monitor <command>`)
	for _, match := range regexp.MustCompile(`--([\w.-]+)`).FindAllStringSubmatch(usual, -1) {
		if app.GetCommand("serve").GetFlag(match[1]) == nil {
			t.Errorf("serve has no flag %s", match[0])
		}
	}
}

// TestHelpShowsDefaultOfEveryBooleanFlag reads the help of each command.
func TestHelpShowsDefaultOfEveryBooleanFlag(t *testing.T) {
	commands := append(slices.Collect(maps.Keys(examples)), "ctl defrag", "ctl member remove")
	want := map[string]string{
		"collector.hash": "off.", "collector.quorum": "on.", "cleanup": "on.", "fuse-alarm": "on.", "fuse-leader-change": "off.",
		"discover-members": "on; off with a password.",
	}

	for _, command := range commands {
		for _, text := range strings.Split(strings.Join(strings.Fields(help(command)), " "), "--[no-]")[1:] {
			name, _, _ := strings.Cut(text, " ")
			_, shown, found := strings.Cut(text, "Default: ")
			if name != "help" && name != "version" && (!found || !strings.HasPrefix(shown, want[name])) {
				t.Errorf("%s --help does not show the default %s of --%.200s", command, want[name], text)
			}
		}
	}
}

// TestHelpListsCommandSpecificFlagsFirst checks the order of the groups of flags.
func TestHelpListsCommandSpecificFlagsFirst(t *testing.T) {
	for command, groups := range map[string][]string{
		"diagnose":          {"Flags:", "--hash", "Cluster:", "--endpoints", "TLS to etcd:", "--cacert", "Alerting thresholds:", "--max-error-rate", "Global flags:", "--help"},
		"benchmark compare": {"Arguments:", "Flags:", "--allowed", "Flags for all subcommands:", "--ops", "Objectives and limits:", "--max-error-rate", "Pushgateway:"},
		"serve":             {"Configuration:", "--config.file", "Web server:", "--web.listen-address", "Logging:", "--log.level", "Collectors:", "--[no-]collector.quorum"},
	} {
		var stdout, stderr bytes.Buffer
		run(append(strings.Fields(command), "--help"), &stdout, &stderr)
		rest := stdout.String()
		for _, want := range groups {
			_, after, ok := strings.Cut(rest, strings.TrimPrefix(want, "--"))
			if !ok {
				t.Fatalf("%s --help: %q is missing or in the wrong place:\n%s", command, want, &stdout)
			}
			rest = after
		}
	}
}

// TestBashCompletion completes command lines in bash, with the script that --help tells users
// to load.
func TestBashCompletion(t *testing.T) {
	suite.Integration(t)
	dir := t.TempDir()
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(self, filepath.Join(dir, "etcd-monitor"))
	}
	if err != nil {
		t.Fatal(err)
	}
	const script = `
eval "$(etcd-monitor --completion-script-bash)"
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
_etcd-monitor_bash_autocomplete
echo "${COMPREPLY[*]}"`
	for line, want := range map[string]string{
		"di":                  "diagnose",
		"render ":             "all rules prometheusrule tests dashboards alertmanager templates runbook config",
		"benchmark wr":        "write",
		"--endp":              "--endpoints",
		"diagnose --format ":  "",
		"diagnose --form":     "--format",
		"benchmark write --o": "--ops --output",
	} {
		args := append([]string{"-c", script, "bash", "etcd-monitor"}, strings.Split(line, " ")...)
		cmd := suite.Command(t, "bash", args...)
		cmd.Env = append(os.Environ(), "RUN_AS_PROGRAM=1", "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != want {
			t.Errorf("etcd-monitor %s: %q, want %q (%v)", line, got, want, err)
		}
	}
}
