// Package logs finds what the logs of etcd's members show: why the cluster was slow or a member
// did not start, what happened when, and which requests were expensive.
//
// Most slow requests are victims: while the disk stalls, the read of a missing key can be the slowest
// request in the log. So no request is blamed for its duration, only for the work that it caused.
//
// A log is read once, and everything that is kept of it has a limit. The lines go three ways: to the
// problems that etcd names itself (problems.go), to the timeline (timeline.go), and to the signs of
// slowness (signs.go), from which causes.go concludes.
//
// This package has the phrases, and the words for what it has seen. What a finding means for the
// cluster, and what to do about it, is in package check.
package logs

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// Analysis collects what the logs of a cluster show.
type Analysis struct {
	// Site is what starts the members, for the steps. By default, the logs may show it.
	Site platform.Site
	// Process is the writer of the logs, if that runs on this host; otherwise nil.
	Process *Process

	now    time.Time
	inputs []Input

	members  members
	groups   groups
	periods  periods
	timeline timeline
	problems problems

	clientErrors, warnings map[string]*repeats

	fatalLine string // the last one of another program

	restoring      bool // etcdutl has begun a restore and has not finished it
	restoreCrashed bool // that restore has panicked for a known reason

	from, to time.Time
	sequence int64 // the number of entries so far
	sampled  bool  // etcd has probably left out lines
	newTrace bool  // a trace has the form of etcd 3.7
	stopping bool  // the log ends with a shutdown, whose errors are those of any other
	inPast   bool  // the last entry is older than the Process, or than the recent past
}

// New returns an empty analysis. now supplies the year that syslog leaves out.
func New(now time.Time) *Analysis {
	return &Analysis{
		now: now, groups: groups{byName: map[string]*group{}}, periods: newPeriods(), problems: problems{},
		clientErrors: map[string]*repeats{}, warnings: map[string]*repeats{},
	}
}

// Read adds a log. If only a part of it can be read, the report says so.
func (a *Analysis) Read(name string, r io.Reader) error {
	a.members.open(name)
	a.restoring = false
	counts, err := etcdlog.ReadAll(r, a.now, a.add, a.addOtherLine)

	input := Input{Name: printable(name), Lines: counts}
	if _, partly := errors.AsType[etcdlog.DamagedError](err); partly {
		input.Error = printable(err.Error())
	} else if err != nil {
		return fmt.Errorf("%s: %w", input.Name, err)
	}
	a.inputs = append(a.inputs, input)
	return nil
}

// add takes one line of etcd.
func (a *Analysis) add(e *etcdlog.Entry) {
	a.sequence++
	if a.Process != nil {
		a.followPresent(e)
	}
	if !e.Time.IsZero() {
		a.from, a.to = earliest(a.from, e.Time), latest(a.to, e.Time)
	}

	if failed := a.addRestorePanic(e); failed {
		return
	}
	if endsProcess(e) {
		e.Level = etcdlog.Fatal
	}

	// A process that runs may be about to end as the last one did. Otherwise, only the last start counts.
	if a.Process == nil && beginsProcess(e) {
		a.fatalLine = ""
	}

	m := a.members.of(e)
	a.followProcess(m, e)
	a.followShutdown(m, e)
	m.followForcedStart(e)
	if !a.addRequestLine(m, e) {
		a.addEvent(m, e)
		a.addProblem(m, e)
	}
	a.stopping = m.shutdown != nil
}

// earliest returns the earlier time; a zero time does not count.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
