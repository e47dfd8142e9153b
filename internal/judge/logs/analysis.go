// Package logs analyses the logs of etcd members. It reports why the cluster was slow or a member
// did not start, what happened when, and which requests were expensive.
//
// Most slow requests are victims: during a disk stall, a read of a missing key can be the slowest
// request in the log. A request is therefore blamed only for the work that it caused, never for its
// duration.
//
// Each log is read once, using a bounded amount of memory. Its lines feed three analyses: the
// problems that etcd reports itself (problems.go), the timeline (timeline.go), and the symptoms of
// slowness (symptoms.go), from which causes.go infers the causes.
//
// This package matches log messages and describes what it found. Package check explains what a
// finding means for the cluster and what to do about it.
package logs

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// Analysis accumulates evidence from the logs of one cluster. Call Read for each log, then Report.
type Analysis struct {
	// Site is the platform that runs the members, and determines the recommended steps. If it is unset, it
	// may be inferred from the logs.
	Site platform.Site
	// Process is the etcd process that writes the logs, or nil unless it is running on this host.
	Process *Process

	now    time.Time
	inputs []Input

	members  memberTracker
	groups   requestGroups
	periods  symptomBuckets
	timeline timeline
	problems problems

	clientErrors, warnings map[string]*repeatedLine

	etcdAddresses map[string]bool // each host:port that a line has named as etcd's
	unclaimed     [][]byte        // the latest lines of other programs that have an address and matched no rule

	fatalLine string // the last fatal line from a program other than etcd

	restoring      bool // etcdutl has begun a restore and has not finished it
	restoreCrashed bool // the restore in progress has panicked for a known reason

	from, to       time.Time
	entryCount     int64 // the number of entries so far
	sampled        bool  // etcd's log sampling has probably dropped lines
	hasV37Traces   bool  // a trace in the format of etcd 3.7 was seen
	stopping       bool  // the log ends with a shutdown, so its last errors are routine
	lastEntryStale bool  // the last entry predates the Process or recentWindow
}

// New returns an empty analysis. now supplies the year, which syslog timestamps omit.
func New(now time.Time) *Analysis {
	return &Analysis{
		now: now, groups: requestGroups{byName: map[string]*requestGroup{}}, periods: newPeriods(), problems: problems{},
		clientErrors: map[string]*repeatedLine{}, warnings: map[string]*repeatedLine{}, etcdAddresses: map[string]bool{},
	}
}

// Read adds a log to the analysis. If the log is only partly readable, that is noted in the report instead of
// returned as an error.
func (a *Analysis) Read(name string, r io.Reader) error {
	before := a.members.states()
	defer a.members.keepLatest(before)

	a.members.open(name)
	return a.read(name, r)
}

// ReadSequel is like Read, for a log that is known to come from the same member as the previous one.
func (a *Analysis) ReadSequel(name string, r io.Reader) error {
	a.members.openSequel(name)
	if err := a.read(name, r); err != nil {
		return err
	}

	// A journal often adds nothing but systemd's routine messages, which does not make it the wrong input.
	last := len(a.inputs) - 1
	if in := a.inputs[last]; in.Error == "" && in.Lines.OtherPrograms == in.Lines.Total() {
		a.inputs = a.inputs[:last]
	}
	return nil
}

func (a *Analysis) read(name string, r io.Reader) error {
	a.restoring = false
	counts, err := etcdlog.Read(r, a.now, a.add, a.addOtherLine)

	input := Input{Name: printable(name), Lines: counts}
	if _, partly := errors.AsType[etcdlog.DamagedError](err); partly {
		input.Error = printable(err.Error())
	} else if err != nil {
		return fmt.Errorf("%s: %w", input.Name, err)
	}
	a.inputs = append(a.inputs, input)
	return nil
}

// add processes one etcd log entry.
func (a *Analysis) add(e *etcdlog.Entry) {
	a.entryCount++
	if a.Process != nil {
		a.discardStaleEvidence(e)
	}
	if !e.Time.IsZero() {
		a.from, a.to = earlierTime(a.from, e.Time), laterTime(a.to, e.Time)
	}

	if failed := a.addRestorePanic(e); failed {
		return
	}
	if endsProcess(e) {
		e.Level = etcdlog.Fatal
	}

	// Forget the fatal line when a new process starts, because only the most recent start matters. Keep it if
	// that process is running now, because it may be about to fail in the same way.
	if a.Process == nil && beginsProcess(e) {
		a.fatalLine = ""
	}

	m := a.members.memberFor(e)
	a.trackProcess(m, e)
	a.trackShutdown(m, e)
	a.trackDefragmentation(m, e)
	m.trackForcedStart(e)
	if !a.addRequestLine(m, e) {
		a.addEvent(m, e)
		a.addProblem(m, e)
	}
	a.stopping = m.shutdown != nil
}

// earlierTime returns the earlier of two times, ignoring a zero time.
func earlierTime(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func laterTime(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
