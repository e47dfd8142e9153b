package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// normalizeChecker returns the parser, and a function that checks how a command line is normalised.
func normalizeChecker(t *testing.T) (*kingpin.Application, func(args, want []string)) {
	app, _ := newApp(io.Discard, io.Discard)
	fresh := newArgScanner(app.Model())
	return app, func(args, want []string) {
		t.Helper()
		scanner := *fresh
		if got, err := scanner.normalize(t.Context(), args); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %q (%v), want %q", args, got, err, want)
		}
	}
}

// flagSpellings returns the ways to write a flag. The values are chosen to look like commands.
func flagSpellings(f *kingpin.FlagModel) [][]string {
	long := "--" + f.Name
	if f.IsBoolFlag() {
		return [][]string{{long}, {"--no-" + f.Name}}
	}

	spellings := [][]string{{long + "=ctl"}, {long + "="}, {long + "=@v"}}
	for _, value := range []string{"ctl", "help", "diagnose", "rules", "write", "-", ""} {
		spellings = append(spellings, []string{long, value})
	}
	if f.Short != 0 {
		short := "-" + string(f.Short)
		spellings = append(spellings, []string{short, "ctl"}, []string{short + "json"}, []string{short + "=json"})
	}
	return spellings
}

// TestFlagsAreAcceptedInAnyPosition puts every flag of every command before, between and after the command names.
func TestFlagsAreAcceptedInAnyPosition(t *testing.T) {
	app, check := normalizeChecker(t)
	for _, c := range app.Model().FlattenedCommands() {
		names := strings.Fields(c.FullCommand)
		flags := c.Flags
		if len(names) > 1 {
			flags = slices.Concat(flags, app.GetCommand(names[0]).Model().Flags)
		}

		for _, f := range flags {
			for _, flag := range flagSpellings(f) {
				for i := range len(names) + 1 {
					check(slices.Concat(names[:i], flag, names[i:]), slices.Concat(names, flag))
				}
				if c.Default {
					implicit := slices.Concat(names[:len(names)-1], flag)
					check(implicit, implicit)
				}
			}
		}
	}
}

func TestFlagsBeforeCtlArePassedToCtl(t *testing.T) {
	_, check := normalizeChecker(t)
	for _, f := range ctlFlags() {
		for _, flag := range flagSpellings(f) {
			moved := flag
			if flag[0] == "--no-"+f.Name {
				moved = []string{"--" + f.Name + "=false"}
			}
			check(slices.Concat(flag, []string{"ctl", "put", "help", "@v"}), slices.Concat([]string{"ctl"}, moved, []string{"put", "help", "@v"}))
		}
	}
}

func TestArgumentNormalisationEdgeCases(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "flags", "# a comment\n--endpoints\na:1\n")
	write(t, "nested", "@flags\nctl\nput\n@k\n")
	write(t, "value", "diagnose\n")
	write(t, "empty", "")

	_, check := normalizeChecker(t)
	for line, want := range map[string]string{
		"":                           "",
		"@empty":                     "",
		"@flags":                     "--endpoints a:1",
		"@flags @empty @value":       "diagnose --endpoints a:1",
		"diagnose @flags":            "diagnose --endpoints a:1",
		"check @flags config":        "check config --endpoints a:1",
		"@nested @v":                 "ctl --endpoints a:1 put @k @v",
		"--password @v ctl get k":    "ctl --password @v get k",
		"--cluster.name @value":      "--cluster.name diagnose",
		"--cluster.name -- diagnose": "--cluster.name -- diagnose",
		"explain -- @flags":          "explain -- @flags",
		"token help":                 "token help",
		"--version ctl":              "--version ctl",
		"--local=false check config": "check config --no-local",
		"--local=true check config":  "check config --local",
	} {
		check(strings.Fields(line), strings.Fields(want))
	}
}

func TestInvalidFlagsBeforeCommandAreRejected(t *testing.T) {
	loop := filepath.Join(t.TempDir(), "loop")
	write(t, loop, "@"+loop)
	cases := map[string]string{
		"--username=u ctl version":  "use --user",
		"--endpoints":               "expected argument for flag '--endpoints'",
		"--endpoints=a:1 diagnos":   "did you mean diagnose?",
		"--endpoints=a:1 version":   "belongs to another command",
		"--out=dir version":         "belongs to another command",
		"render --nonsense x rules": "--nonsense",
		"@" + loop:                  "includes itself",
		"@" + loop + ".absent ctl":  "loop.absent",
	}

	app, _ := newApp(io.Discard, io.Discard)
	for _, c := range app.Model().FlattenedCommands() {
		if c.Name != "serve" {
			cases["--run-benchmark "+c.FullCommand] = "--run-benchmark"
		}
	}

	for line, want := range cases {
		if code, _, errs := commandLine(t.Context(), line); code != cli.ExitUsage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit code %d, want %q:\n%s", line, code, want, errs)
		}
	}
}

func TestCommandGroupsListTheirSubcommands(t *testing.T) {
	app, _ := newApp(io.Discard, io.Discard)
	for _, group := range app.Model().Commands {
		if len(group.Commands) == 0 || slices.ContainsFunc(group.Commands, func(c *kingpin.CmdModel) bool { return c.Default }) {
			continue
		}

		for _, line := range []string{group.Name, "--config.file=x " + group.Name, group.Name + " xyzzy"} {
			code, out, errs := commandLine(t.Context(), line)
			for _, c := range group.Commands {
				if code != cli.ExitUsage || out != "" || !strings.Contains(errs, " "+c.Name) {
					t.Errorf("%s: exit code %d, want a list with %s:\n%s%s", line, code, c.Name, out, errs)
				}
			}
		}
	}
}

func TestHelpIsAcceptedInAnyPosition(t *testing.T) {
	app, _ := newApp(io.Discard, io.Discard)
	for _, c := range slices.Concat(app.Model().Commands, app.Model().FlattenedCommands(), ctl.Commands()) {
		if c.Name == "ctl" {
			continue
		}

		names := strings.Fields(c.FullCommand)
		positions := len(names)
		if len(c.Args) == 0 && names[0] != "ctl" {
			positions++
		}
		for i := range positions {
			args := slices.Concat(names[:i], []string{"help"}, names[i:])
			code, out, errs := commandLine(t.Context(), "--endpoints=127.0.0.1:1", args...)
			if code != cli.ExitOK || errs != "" || !strings.HasPrefix(out, "usage: etcd-monitor "+c.FullCommand) {
				t.Errorf("%q: exit code %d:\n%.200s%s", args, code, out, errs)
			}
		}
	}
}

func TestCtlGroupsListTheirSubcommands(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	groups := map[string][]string{}
	for _, name := range slices.Concat(ctl.EtcdctlCommands(), ownCommandsOfCtl()) {
		if group, subcommand, ok := strings.Cut(name, " "); ok {
			groups[group] = append(groups[group], subcommand)
		}
	}

	for group, subcommands := range groups {
		for _, line := range []string{"ctl " + group, "help ctl " + group, "ctl " + group + " help"} {
			wantCode := cli.ExitOK
			if line == "ctl repair" {
				wantCode = cli.ExitFailed
			}

			got := runAs(t, os.Environ(), "", strings.Fields("etcd-monitor --endpoints=127.0.0.1:1 "+line)...)
			missing := slices.ContainsFunc(subcommands, func(name string) bool { return !strings.Contains(got.out, " "+name+" ") })
			if got.code != wantCode || missing || strings.Contains(strings.ToLower(got.errs), "unknown") {
				t.Errorf("%s: %+v, want exit code %d and %q", line, got, wantCode, subcommands)
			}
		}
	}
}
