package ctl

import (
	"cmp"
	"context"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// commandSamples has for each of our commands arguments with which it changes no member, and the
// flags whose variable its own function reads. A flag belongs there only if it does so on every path that does not warn.
var commandSamples = map[string]struct{ args, reads string }{
	"defrag":           {"--dry-run", "dry-run yes min-gain min-quota-share hours pause scheduled allow-outage ignore-disk-space"},
	"compaction":       {"--dry-run", "dry-run yes keep-revisions keep ignore-watchers"},
	"downgrade enable": {"3.5 --dry-run", "dry-run yes"},
	"member add":       {"new --peer-urls=http://127.0.0.1:2 --dry-run", "dry-run yes peer-urls promote hex trust"},
	"member promote":   {"m0 --dry-run", "dry-run yes hex"},
	"member remove":    {"m0 --dry-run", "dry-run yes hex trust"},
	"member replace":   {"m0 new --peer-urls=http://127.0.0.1:2 --dry-run", "dry-run yes peer-urls trust"},
	"member update":    {"m0 --peer-urls=http://127.0.0.1:2 --dry-run", "dry-run yes peer-urls hex"},
	"ok-to-stop":       {"m0", "wait hand-over"},
	"repair corrupt":   {"--dry-run", "dry-run yes trust"},
	"repair quorum":    {"", "data-dir snapshot use member-data-dir initial-cluster kubernetes out"},
	"repair nospace":   {"--dry-run", "dry-run yes keep-revisions allow-outage ignore-watchers db-quota-bytes ignore-disk-space"},
	"unlock":           {"--dry-run", "dry-run yes"},
	"snapshot save":    {"b.db --no-proof", "keep work-dir min-free leave-room no-proof census command-timeout"},
	"snapshot check":   {"a.db", "work-dir min-free no-record"},
	"snapshot remove":  {"old.db", ""},
	"snapshot status":  {"a.db", "work-dir min-free"},
	"snapshot diff":    {"a.db a.db", "work-dir min-free keys prefix"},
	"snapshot restore": {"a.db", "data-dir initial-cluster initial-cluster-token kubernetes out config.file cluster platform local"},
	"census":           {"", "since work-dir min-free push live"},
	"undelete":         {"key --dry-run", "dry-run yes prefix from rev deletion without-lease force namespace resource name etcd-prefix work-dir min-free"},
	"cas":              {"key old new", "absent prev-revision command-timeout"},
	"step":             {`{"format":2,"do":"note"}`, "dry-run yes after script reads"},
	"batch":            {"commands", "continue-on-error"},
}

// ctlLab starts a cluster for all commands of a test, in a directory with a backup and a batch.
func ctlLab(t *testing.T) {
	t.Helper()
	t.Setenv("ETCDCTL_ENDPOINTS", etcdtest.New(t, etcdtest.Options{Members: 1}).Endpoints()[0])
	t.Chdir(t.TempDir())
	write(t, "commands", "unlock --dry-run --yes\n")
	if code, _, stderr := runLine(t.Context(), "snapshot save a.db"); code != cli.ExitOK || stderr != "" {
		t.Fatalf("exit %d: %s", code, stderr)
	}
}

// flagSamples are values other than the default, for the global flags that do not take 20.
var flagSamples = map[string]string{
	"endpoints": "127.0.0.1:2", "user": "ann:hunter2", "discovery-srv": "a.invalid", "dial-timeout": "20s", "command-timeout": "20s",
	"platform": "k3s",
}

// sampleOf returns a global flag with a value other than its default.
func sampleOf(f *kingpin.FlagModel) string {
	switch {
	case f.Name == "insecure-transport", f.Name == "insecure-discovery":
		return "--no-" + f.Name
	case f.IsBoolFlag():
		return "--" + f.Name
	}
	return "--" + f.Name + "=" + cmp.Or(flagSamples[f.Name], "20")
}

func warned(stderr, flag string) bool {
	return strings.Contains(stderr, "warning: --"+flag+": has no effect: ")
}

// connection returns how a command that connects would do so with these flags, or why it would not.
func connection(t *testing.T, flags ...string) any {
	t.Helper()
	to := &target{}
	app := kingpin.New("etcd-monitor", "")
	to.addFlags(app.Command("ctl", ""))
	if _, err := app.Parse(append([]string{"ctl"}, flags...)); err != nil {
		t.Fatalf("%s: %v: add a value to flagSamples", flags, err)
	}

	c, err := to.settings(t.Context())
	if err != nil {
		if text := err.Error(); !strings.Contains(text, "no such file") && !strings.Contains(text, "no cluster") {
			t.Errorf("%v: add a value to flagSamples", err)
		}
		return err.Error()
	}
	return c
}

// TestEveryCtlFlagHasEffectOrWarns runs each built-in command with each of its own flags and each global flag.
func TestEveryCtlFlagHasEffectOrWarns(t *testing.T) {
	suite.Integration(t)
	ctlLab(t)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()

	for _, g := range commands() {
		row, ok := commandSamples[g.name]
		if !ok {
			t.Fatalf("%s is not in commandSamples", g.name)
		}
		line := g.name + " " + row.args
		_, _, stderr := runLine(t.Context(), line, "--user=nobody")
		connects := strings.Contains(stderr, "--user needs a password")

		cmd := kingpin.New("etcd-monitor", "").Command("ctl", "")
		g.add(cmd, &target{})
		own := len(cmd.Model().Flags)
		new(target).addFlags(cmd)
		for i, f := range cmd.Model().Flags {
			if f.Name == "write-out" || (cli.NoEffectRule{Flags: row.reads}).Covers(f.Name) { // see TestUnsupportedOutputFormatWarns
				continue
			}
			if f.Name == "local" && connects { // It would look at this machine, so package hosttest tries it on one of its own.
				continue
			}
			flag := sampleOf(f)
			if i < own { // it asks for what happens anyway, unless it is turned off
				flag = "--no-" + f.Name
			}

			changes := connects && i >= own && !reflect.DeepEqual(connection(t), connection(t, flag))
			if changes && f.Name == "discovery-srv" { // the command would ask a name server
				continue
			}

			ctx := cancelled
			if f.Name == "password" { // it depends on the configuration
				ctx = t.Context()
			}
			_, _, stderr := runLine(ctx, line, flag)
			if !changes && !warned(stderr, f.Name) {
				t.Errorf("%s %s changes nothing, and there is no warning", line, flag)
			}
			if changes && warned(stderr, f.Name) && !slices.Contains([]string{"cacert", "cert", "key", "insecure-skip-tls-verify", "insecure-transport"}, f.Name) {
				t.Errorf("%s %s has an effect, but:\n%s", line, flag, stderr) // the endpoint is http, so those of TLS have none
			}
		}
	}
}

// varying matches what differs between two runs of a command: times, sizes and hashes.
var varying = regexp.MustCompile(`[0-9a-f. ]+|[KM]i?B`)

// TestUnsupportedOutputFormatWarns checks that a command warns about a format if and only if its output is the same as with
// the simple format.
func TestUnsupportedOutputFormatWarns(t *testing.T) {
	suite.Integration(t)
	ctlLab(t)
	for _, g := range commands() {
		line := g.name + " " + commandSamples[g.name].args
		run := func(flags ...string) (int, string, string) {
			if g.name == "snapshot remove" {
				runLine(t.Context(), "snapshot save old.db")
			}
			return runLine(t.Context(), line, flags...)
		}

		code, simple, stderr := run()
		if strings.Contains(stderr, "has no effect") != (g.name == "batch") {
			t.Errorf("%s:\n%s", line, stderr)
		}

		for _, format := range []string{"json", "table", "fields", "protobuf"} {
			again, stdout, stderr := run("-w", format)
			same := varying.ReplaceAllString(stdout, "") == varying.ReplaceAllString(simple, "")
			if again != code || same != warned(stderr, "write-out") {
				t.Errorf("%s -w %s: exit %d, and %d with simple\n%s\nsimple:\n%s\n%s", line, format, again, code, stdout, simple, stderr)
			}
		}
	}
}

// TestIneffectiveFlagCombinationsWarn also checks that the warning does not change the exit code.
func TestIneffectiveFlagCombinationsWarn(t *testing.T) {
	suite.Integration(t)
	ctlLab(t)
	for line, want := range map[string]string{
		"snapshot save - --leave-room":               "--leave-room: has no effect",
		"snapshot save - --no-proof":                 "--no-proof: has no effect",
		"snapshot save - --min-free=1GiB":            "--min-free: has no effect",
		"snapshot save b.db --no-proof --work-dir=.": "--work-dir: has no effect",
		"snapshot save b.db --work-dir=.":            "",
		"snapshot save b.db --census -w json":        "--census: has no effect",
		"snapshot status a.db --work-dir=.":          "--work-dir: has no effect",
		"--cluster=default snapshot status a.db":     "--cluster: has no effect",
		"snapshot restore a.db --debug":              "# etcd-monitor: warning: --debug: has no effect",
		"census a.db --endpoints=127.0.0.1:1":        "--endpoints: has no effect",
		"census --live=1s --push":                    "--push: has no effect",
		"--login=operations unlock":                  "--login: has no effect",
		"--login=monitor unlock":                     "",
		"unlock --insecure-skip-tls-verify":          "all endpoints are http",
		"batch commands":                             "warning: line 1: --yes: has no effect",
	} {
		code, _, stderr := runLine(t.Context(), line)
		if code != cli.ExitOK || !strings.Contains(stderr, want) || strings.Count(stderr, "has no effect") != min(len(want), 1) {
			t.Errorf("%s: exit %d, want %q:\n%s", line, code, want, stderr)
		}
	}
}
