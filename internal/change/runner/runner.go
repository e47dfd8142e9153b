// Package runner carries out a [step.Step] on this machine.
//
// An action first examines the machine, and queues its checks and changes. The runner then says what will change, runs
// the checks, and makes the changes in order. So a refusal changes nothing, and a dry run ends after the checks.
//
// The process may be killed at any moment. Each change is therefore atomic or can be repeated, and an action must
// recognise every state between two of them: by the machine's record (record.go), and by the data itself.
package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Options holds what the operator adds to a step, and the way to ctl.
type Options struct {
	DryRun, Yes bool
	// Confirm asks the operator whether to continue. It is nil without a terminal.
	Confirm func(context.Context) bool
	// Values are the arguments of the form NAME=VALUE: confirmations, and what the plan cannot know.
	Values map[string]string
	// ScriptFile is the absolute path of the script that holds the step, or "" if the step was pasted.
	ScriptFile string

	Stdout, Stderr io.Writer

	// RunCtl runs the words after "etcd-monitor ctl". OpenCluster connects with such words, which are only flags.
	RunCtl      func(ctx context.Context, words []string) error
	OpenCluster func(ctx context.Context, flags []string) (*ops.Cluster, ops.Facts, error)
}

// system is what a step needs of the machine, apart from its files. Tests replace it.
type system struct {
	look     func(context.Context) *host.Host
	openData func() []local.OpenData
	lookUp   func(name string) []netip.Addr
	ask      func(ctx context.Context, tls config.TLS, url string) cluster.Opt[look.Standing]
	accepts  func(ctx context.Context, url string) bool
	programs programs

	// These read and write the files of etcd, which the tests' machines only imitate.
	readCommitted func(memberDir string, seen uint64, replay *step.Replay) (datadir.Committed, error)
	writeData     func(ctx context.Context, data snapshot.MemberData, dir string) error
}

// Run carries out a step. It may change the directory and the environment of the process.
func Run(ctx context.Context, s step.Step, o Options) error {
	if err := enterShell(s.Script, o.ScriptFile); err != nil {
		return err
	}

	r := &run{
		ctx: ctx, Step: s, Options: o,
		look: local.Look, openData: local.OpenDataDirs, lookUp: local.NewLookUp(ctx), ask: look.AskStanding, accepts: look.Accepts,
		programs: installed{}, readCommitted: datadir.ReadCommitted, writeData: snapshot.WriteMemberData,
	}
	return r.carryOut()
}

// run is one attempt at a step.
type run struct {
	step.Step
	Options
	system
	place // set by locate

	ctx    context.Context
	record record
	lock   *os.File               // keeps other steps from the data; nil until claim
	list   []cluster.ListedMember // set by readMemberList

	checks  []func() error
	changes []change
	room    room
	missing []string // placeholders in the queued commands that have no value
	byHand  string   // what is left to the operator afterwards

	hasChanged bool
}

// change is something that a step does to the machine.
type change struct {
	what string // completes "This step will"; "" if it is not worth a line
	do   func() error
}

// action is what a kind of step does. begin, unless it is nil, finds the data directory and takes any lock.
type action struct{ begin, queue func(*run) error }

var actions = map[step.Action]action{
	step.CopyBackup:    {begin: (*run).locate, queue: (*run).copyBackup},
	step.Prepare:       {begin: (*run).claim, queue: (*run).prepare},
	step.Swap:          {begin: (*run).claimPrepared, queue: (*run).swap},
	step.Retire:        {begin: (*run).claim, queue: (*run).retire},
	step.StartRestored: {queue: (*run).startRestored},

	step.Empty: {begin: (*run).claim, queue: (*run).empty},
	step.Found: {begin: (*run).claim, queue: (*run).found},
	step.Join:  {begin: (*run).readMemberList, queue: (*run).join},

	step.StopServer:    {begin: (*run).claimServer, queue: (*run).stopServer},
	step.Reset:         {begin: (*run).claimServer, queue: (*run).reset},
	step.Rejoin:        {begin: (*run).claimServer, queue: (*run).rejoin},
	step.ReplaceServer: {begin: (*run).claimServer, queue: (*run).replaceServer},
	step.Run:           {queue: (*run).runCommands},

	step.Repair:     {queue: (*run).repair},
	step.Discard:    {begin: (*run).claim, queue: (*run).discard},
	step.Defragment: {begin: (*run).claimNamed, queue: (*run).defragment},
	step.Renew:      {begin: (*run).claimNamed, queue: (*run).renew},
	step.Stop:       {begin: (*run).claim, queue: (*run).stopMember},
	step.Start:      {begin: (*run).locate, queue: (*run).startMember},
	step.Verify:     {queue: (*run).verify},
	step.Note:       {queue: (*run).note},
}

func (r *run) carryOut() error {
	defer r.release()
	if r.Script != nil {
		r.say("%s", strings.Join(r.Script.Words, "\n"))
	}

	err := r.queue()
	if err == nil {
		err = r.perform()
	}

	if done, isDone := errors.AsType[outcome](err); isDone {
		r.say("%s", done)
		err = nil
	}
	switch {
	case err == nil:
		return r.finishScript()
	case r.hasChanged:
		return fmt.Errorf("%w\nThe step has not finished. Remove the cause and repeat it, before you go on", err)
	}
	return fmt.Errorf("%w\nThe step has changed nothing", err)
}

// queue lets the action examine the machine, and queue its checks and changes.
func (r *run) queue() error {
	a, isKnown := actions[r.Do]
	if !isKnown {
		return fmt.Errorf("this etcd-monitor does not know the action %q: use the version that printed the step", r.Do)
	}

	r.site = platform.SiteOf(r.Site)
	if err := r.requireOrder(); err != nil {
		return err
	}
	if a.begin != nil {
		if err := a.begin(r); err != nil {
			return err
		}
	}
	return a.queue(r)
}

func (r *run) perform() error {
	if len(r.missing) > 0 {
		return r.askForValues()
	}

	heading := "On this machine, the step will:\n"
	for _, c := range r.changes {
		if c.what != "" {
			r.say("%s  - %s", heading, c.what)
			heading = ""
		}
	}

	for _, check := range append([]func() error{r.room.check}, r.checks...) {
		if err := errors.Join(check(), r.ctx.Err()); err != nil {
			return err
		}
	}
	if r.DryRun {
		return outcome("The checks have passed. This was a dry run, so nothing was changed.")
	}

	for _, c := range r.changes {
		if err := r.ctx.Err(); err != nil {
			return err
		}

		r.hasChanged = true
		if err := c.do(); err != nil {
			return err
		}
		if c.what != "" {
			r.say("Done: %s", c.what)
		}
	}

	if r.byHand != "" {
		return outcome("The commands have succeeded. Finish the step by hand: " + r.byHand)
	}
	return outcome("The step has succeeded.")
}

// check queues checks. They run after the step has said what it will do, so they may be slow.
func (r *run) check(checks ...func() error) { r.checks = append(r.checks, checks...) }

// will queues a change.
func (r *run) will(what string, do func() error) {
	r.changes = append(r.changes, change{what: what, do: do})
}

// willSay queues a remark that is true only after the changes before it.
func (r *run) willSay(text string) {
	r.will("", func() error {
		r.say("%s", text)
		return nil
	})
}

// outcome ends a step successfully, with a sentence that says how.
type outcome string

func (o outcome) Error() string { return string(o) }

// alreadyDone ends a step whose work the machine shows. result is a sentence without its capital.
func alreadyDone(result string) error {
	return outcome("This step is already done, and has changed nothing now: " + result + " Continue with the next step.")
}

// say tells the operator something. It uses standard error, which leaves standard output to the commands.
func (r *run) say(format string, args ...any) {
	fmt.Fprintln(r.Stderr, textfile.Visible(fmt.Sprintf(format, args...)))
}

// await reports whether a condition becomes true within the limit.
func (r *run) await(limit time.Duration, holds func() bool) bool {
	const interval = 250 * time.Millisecond

	for deadline := time.Now().Add(limit); !holds(); {
		if time.Now().After(deadline) || !background.Sleep(r.ctx, interval) {
			return false
		}
	}
	return true
}

// first runs checks that an action needs at once, and returns the first error.
func first(checks ...func() error) error {
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) note() error { return outcome("This script changes nothing: do this step by hand.") }
