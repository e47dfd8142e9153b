package ctl

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/shellwords"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// printedCommands returns the arguments of the commands in a text that follow a pattern.
func printedCommands(t *testing.T, text, after string) (commands [][]string) {
	t.Helper()
	for _, match := range regexp.MustCompile(`(?m)`+after+`etcd-monitor ctl (.*)$`).FindAllStringSubmatch(text, -1) {
		words, _, err := shellwords.Split(match[1])
		etcdtest.OK(t, err)
		commands = append(commands, words)
	}
	return commands
}

// follow runs the first command in a text that follows a pattern, and returns its output.
func (l *undeleteLab) follow(text, after string, code int, more ...string) string {
	l.t.Helper()
	commands := printedCommands(l.t, text, after)
	if len(commands) == 0 {
		l.t.Fatalf("no command after %q in:\n%s", after, text)
	}
	got, stdout, stderr := runArgs(l.t, append(commands[0], more...)...)
	if got != code {
		l.t.Fatalf("%q: exit %d, want %d:\n%s%s", commands[0], got, code, stdout, stderr)
	}
	return stdout + stderr
}

// names returns the last parts of the keys below a prefix.
func (l *undeleteLab) names(prefix string) string {
	var names []string
	for _, key := range slices.Sorted(maps.Keys(l.stored(prefix))) {
		names = append(names, path.Base(key))
	}
	return strings.Join(names, " ")
}

// act carries out a script below a prefix, and returns the command that undeletes there. KEY writes a key, ~KEY one
// with the lease that "expire" ends, -KEY deletes a prefix and !KEY undeletes one. "tick" writes elsewhere.
func (l *undeleteLab) act(prefix, script string) []string {
	args, lease := []string{"undelete", "--prefix", prefix, "--yes"}, l.grant()
	for word := range strings.FieldsSeq(script) {
		switch {
		case word == "backup":
			file := filepath.Join(l.t.TempDir(), "last night's.db")
			l.ok("snapshot", "save", "--no-proof", file)
			args = append(args, "--from="+file)
		case word == "compact":
			l.compactAll()
		case word == "tick":
			l.put("/elsewhere", "")
		case word == "expire":
			_, err := l.client.Revoke(l.t.Context(), lease)
			etcdtest.OK(l.t, err)
		case word[0] == '~':
			l.put(prefix+word[1:], "leased", clientv3.WithLease(lease))
		case word[0] == '-':
			l.deletePrefix(prefix + word[1:])
		case word[0] == '!':
			l.ok("undelete", "--prefix", prefix+word[1:], "--yes")
		default:
			l.put(prefix+word, fmt.Sprint(l.revision()))
		}
	}
	return args
}

func TestUndeleteRefusesAmbiguousDeletions(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	shared := newUndeleteLab(t, etcdtest.Options{Members: 1})
	for _, c := range []struct {
		name, script string
		choice       int // the number of keys in the choice to take; 0 if none is needed or offered
		want, says   string
		code         int
	}{
		{name: "a loop", script: "a b c -a -b -c", choice: 3, want: "a b c"},
		{name: "a loop after a cleanup", script: "x -x a b c -a -b -c", choice: 3, want: "a b c"},
		{name: "a loop over prefixes", script: "a1 a2 b1 b2 b3 -a -b", choice: 5, want: "a1 a2 b1 b2 b3"},
		{name: "a loop among writes", script: "a b -a x -b", choice: 2, want: "a b x"},
		{name: "churn, then all", script: "x -x a y -y b z -z c -", want: "a b c"},
		{name: "churn, then one", script: "a b x -x y -y -a", want: "a b"},
		{name: "only writes are compacted", script: "a b tick compact -b", want: "a b"},
		{name: "a lease expires later", script: "a ~x ~y -a expire", choice: 1, want: "a"},
		{name: "only an expiry is left", script: "a -a ~x compact expire", says: "--from=BACKUP", code: cli.ExitFailed},
		{name: "a lease expired earlier", script: "a ~x ~y expire -a", want: "a"},
		{name: "keys come and go later", script: "a x1 x2 -a -x x1 x2", choice: 1, want: "a x1 x2"},
		{name: "undone already", script: "x a1 a2 -x -a !", want: "a1 a2", says: "already undone"},
		{name: "a second mistake", script: "x a1 a2 -x -a ! -a1", want: "a1 a2"},
		{name: "passed over", script: "a x1 x2 -a -x !a", choice: 2, want: "a x1 x2"},
		{name: "partly undone", script: "a1 a2 x1 x2 x3 -a !a1 -x", choice: 1, want: "a1 a2"},
		{name: "compacted in a loop", script: "a b -a compact -b", choice: 2, want: "b", says: "Still missing (1)", code: cli.ExitFailed},
		{name: "compacted in a loop, with a backup", script: "a b c backup -a -b compact -c", choice: 3, want: "a b c"},
		{name: "only the end of a loop is left", script: "a b -a tick compact -b", choice: 1, want: "b", says: "compacted up to"},
		{name: "only its end is saved", script: "a b -a tick compact -b backup", choice: 1, want: "b", says: "compacted up to"},
		{name: "a loop is newer than the backup", script: "x backup a b -a tick compact -b", choice: 1, want: "b x", says: "Neither"},
		{name: "a gap before a prefix", script: "x backup a1 a2 compact -a", want: "a1 a2 x", says: "Neither the backup nor"},
		{name: "the backup shows no loop", script: "a b compact backup tick compact -b", want: "a b"},
		{name: "created since the compaction", script: "a compact b -a", want: "a b"},
		{name: "cleaned up since the backup", script: "x a1 a2 backup -x compact -a", choice: 2, want: "a1 a2"},
		{name: "newer than the backup", script: "a backup b -", want: "a b", says: "the backup lacks them (1)"},
		{name: "all newer than the backup", script: "x backup -x a1 a2 -a", want: "a1 a2"},
		{name: "newer and compacted", script: "a backup b - compact", want: "a", says: "Still missing (1)", code: cli.ExitFailed},
		{name: "saved after the mistake", script: "a x -a backup", want: "a x"},
		{name: "the lease of the backup is gone", script: "~a backup a expire -a", want: "a", says: "outdated values from the backup (1)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, prefix := *shared, "/"+c.name+"/"
			l.t = t
			args := l.act(prefix, c.script)

			var text string
			if c.choice == 0 {
				text = l.expect(c.code, args)
			} else {
				before := l.stored(prefix)
				text = l.expect(cli.ExitFailed, args, "not clear which deletion")
				l.wantStored(prefix, before)
				text = l.follow(text, fmt.Sprintf(`^  %d missing key.*\n +`, c.choice), c.code)
			}
			if got := l.names(prefix); got != c.want || !strings.Contains(text, c.says) {
				t.Errorf("the keys are %q, want %q and %q:\n%s", got, c.want, c.says, text)
			}
		})
	}
}

func TestUndeleteSuggestsCommandsForMissingKeys(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l, dir := newUndeleteLab(t, etcdtest.Options{Members: 1}), filepath.Join(t.TempDir(), "our backups")
	etcdtest.OK(t, os.Mkdir(dir, 0o700))
	configuration := filepath.Join(t.TempDir(), "the monitor.yml")
	write(t, configuration, fmt.Sprintf("etcd: {endpoints: [%q]}\nbackup: {directory: %q}\n", l.cluster.Endpoints()[0], dir))
	l.endpoints = "--config.file=" + configuration

	l.act("/a/", "a b c d")
	l.ok("snapshot", "save", "--no-proof", dir+"/1.db")
	text := l.expect(cli.ExitFailed, append(l.act("/a/", "-a -b compact -c -d"), "--min-free=0", "--work-dir="+dir))
	text = l.follow(text, `^  3 missing keys.*\n +`, cli.ExitFailed, "-y")
	l.follow(text, `(?s:Still missing.*)newest backup.*: `, cli.ExitOK, "--yes")
	if got := l.names("/a/"); got != "a b c d" {
		t.Errorf("the keys are %q after:\n%s", got, text)
	}

	// The plan has counted on a key that is deleted once more.
	args := l.act("/b/", "a b - b")
	out := &onPlan{call: func() { l.deletePrefix("/b/b") }}
	code := Run(t.Context(), append([]string{l.endpoints}, args...), out, out)
	if code != cli.ExitFailed || !strings.Contains(out.String(), "Still missing (1):\n  /b/b\n") {
		t.Fatalf("exit %d:\n%s", code, out)
	}
	l.follow(out.String(), "find its deletions with: ", cli.ExitOK)

	// After a compaction, the command of a plan cannot do the same, and does nothing else.
	text = l.expect(cli.ExitOK, append(l.act("/c/", "x a1 a2 backup -x -a"), "--dry-run"))
	l.compactAll()
	l.follow(text, "resume exactly this plan: ", cli.ExitFailed, "--yes")
	l.wantStored("/c/", keyState{})
}
