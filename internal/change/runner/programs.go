package runner

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/shellwords"
)

// programs runs the machine's programs.
type programs interface {
	has(name string) bool
	// run shows the program's output. The program holds the given files open for as long as it lives.
	run(ctx context.Context, words []string, holding ...*os.File) error
	output(ctx context.Context, words []string) (string, error)
}

type installed struct{}

func (installed) has(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

func (installed) run(ctx context.Context, words []string, holding ...*os.File) error {
	// The program gets our own files, because a daemon that it starts would keep a pipe open.
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = os.Stdout, os.Stderr, holding
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }

	// Anything but a terminal may be the rest of a plan that is piped to a shell.
	if info, err := os.Stdin.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
		cmd.Stdin = os.Stdin
	}
	cmd.WaitDelay = queryTimeout
	return cmd.Run()
}

// queryTimeout limits a program that only answers a question.
const queryTimeout = 10 * time.Second

func (installed) output(ctx context.Context, words []string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	var answer bytes.Buffer
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Stdout, cmd.WaitDelay = &answer, time.Second
	err := cmd.Run()
	return answer.String(), err
}

// query returns what a program prints. It is "" if the program is missing or fails, which callers treat as no evidence.
func (r *run) query(words ...string) string {
	answer, _ := r.programs.output(r.ctx, words)
	return answer
}

// placeholders stand in commands for what a plan cannot know.
var placeholders = strings.Fields("NODE ONE_NODE SERVICE ARCHIVE DIR NAME BUCKET CLUSTER URL DATA_DIR")

var (
	// A placeholder counts only within its command, because a path or a member may have the same name.
	commandWithPlaceholder = lazyregexp.New(`^(talosctl -n (ONE_)?NODE|docker compose [a-z -]+ SERVICE|k0s restore ARCHIVE)\b|` +
		`cluster-restore.sh DIR$|(snapshot-restore --name|restore-backup) NAME$|store=s3://BUCKET/CLUSTER/|member add NAME --peer-urls=URL `)
	placeholder = lazyregexp.New(`[A-Z_]+`)
)

// wordsOf returns the words of a command, with the operator's values for its placeholders. It notes those that lack one.
func (r *run) wordsOf(command string) ([]string, error) {
	command = commandWithPlaceholder.ReplaceAllStringFunc(command, func(found string) string {
		return placeholder.ReplaceAllStringFunc(found, func(name string) string { return display.ShellQuote(r.valueOf(name)) })
	})

	words, _, err := shellwords.Split(command)
	if err != nil || len(words) == 0 {
		return nil, fmt.Errorf("the step's command %q cannot be read", command)
	}
	return words, nil
}

func (r *run) valueOf(name string) string {
	if value := r.Values[name]; value != "" {
		return value
	}

	r.missing = append(r.missing, name)
	return name
}

// ctlWords returns the words after "etcd-monitor ctl", if a command begins so.
func ctlWords(words []string) (_ []string, isCtl bool) {
	if len(words) < 2 || words[0] != "etcd-monitor" || words[1] != "ctl" {
		return nil, false
	}
	return words[2:], true
}

// willRun queues commands, and the checks that their programs are installed.
func (r *run) willRun(commands ...string) {
	for _, command := range commands {
		r.will(r.prepareCommand(command))
	}
}

// rehearse queues the check that a command of ctl passes its own dry run.
func (r *run) rehearse(command string) {
	if _, do := r.prepareCommand(command + " --dry-run"); do != nil {
		r.check(do)
	}
}

// willChangeMembers queues the step's commands, which change the member list. They make their own checks.
func (r *run) willChangeMembers() {
	for _, command := range r.Commands {
		if r.DryRun {
			r.rehearse(command)
		}
		r.willRun(command)
	}
}

// prepareCommand returns a command as a change, and queues the check that it can be run.
func (r *run) prepareCommand(command string) (what string, do func() error) {
	words, err := r.wordsOf(command)
	if err != nil {
		r.check(func() error { return err })
		return "", nil
	}

	if rest, isCtl := ctlWords(words); isCtl {
		if r.Yes && slices.Contains(rest, "member") && !slices.Contains(rest, "--dry-run") {
			rest = append(rest, "--yes")
		}
		return "run " + joined(words), func() error { return r.RunCtl(r.ctx, rest) }
	}

	r.check(func() error { return r.requireProgram(words[0]) })
	return "run " + joined(words), func() error { return r.execute(words...) }
}

func (r *run) requireProgram(name string) error {
	if !r.programs.has(name) {
		return fmt.Errorf("%s was not found. Install it in /usr/local/bin, and repeat the step", name)
	}
	return nil
}

func (r *run) execute(words ...string) error { return r.executeHolding(words) }

func (r *run) executeHolding(words []string, holding ...*os.File) error {
	if err := r.programs.run(r.ctx, words, holding...); err != nil {
		return fmt.Errorf("%s: %w", joined(words), err)
	}
	return nil
}

func joined(words []string) string { return strings.Join(lists.Map(words, display.ShellQuote), " ") }
