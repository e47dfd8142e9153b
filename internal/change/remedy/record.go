package remedy

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// Record is what a cluster keeps about operations, as this process has last read it. The zero
// value was never read.
type Record struct {
	ops.Record

	Read bool  // it was read at least once
	Err  error // of the last reading; the other fields are then from an earlier one
	Busy bool  // an operation of this process is running on the cluster

	noLogin bool // there is no login for operations, so it cannot be read and no remedy can run
}

// The results of a remedy.
const (
	Running = "running"
	Helped  = "helped"
	Failed  = "failed"
)

// Outcome is a remedy that any process has begun, with its result.
type Outcome struct {
	ops.Attempt

	Result string
}

// outcomes returns the recorded remedies, oldest first.
func (r *Record) outcomes() []Outcome {
	list := make([]Outcome, len(r.Attempts))
	for i, a := range r.Attempts {
		// The process of a remedy takes the lock before it records anything. The lock of another
		// host can look as old, because of its clock. Release 0.1.0 has not recorded who acted.
		holds := func(h ops.Holder) bool {
			return !h.Since.After(a.Begun) && (a.By == "" || h.By == a.By && h.Host == a.Host)
		}
		isLast := i == len(r.Attempts)-1

		switch {
		case a.Helped:
			list[i] = Outcome{a, Helped}
		case a.Open() && isLast && slices.ContainsFunc(r.Holders, holds):
			list[i] = Outcome{a, Running}
		default:
			a.Failure = cmp.Or(a.Failure, "the process running the remedy recorded no result and may have been killed")
			list[i] = Outcome{a, Failed}
		}
	}
	return list
}

// has reports whether the policy has begun a remedy since then.
func (r *Record) has(policy string, since time.Time) bool {
	return slices.ContainsFunc(r.Attempts, func(a ops.Attempt) bool { return a.Policy == policy && !a.Begun.Before(since) })
}

// stopped reports whether the policy has failed too often in a row.
func (r *Record) stopped(policy string) bool {
	failures := 0
	for _, o := range r.outcomes() {
		switch {
		case o.Policy != policy:
		case o.Result == Helped:
			failures = 0
		case o.Result == Failed:
			failures++
		}
	}
	return failures >= ops.MaxFailures
}

// maxLockAge is the age from which a lock is reported as left behind.
const maxLockAge = 15 * time.Minute

// leftBehind reports whether a lock is so old that its operation has probably crashed. A time in
// the future must not hide that for long.
func leftBehind(h ops.Holder, now time.Time) bool { return now.Sub(h.Since).Abs() >= maxLockAge }

// flags returns the flags with which a command finds the cluster.
func (s *Settings) flags(cluster string) string {
	return "--config.file=" + display.ShellQuote(s.File) + " --cluster=" + display.ShellQuote(cluster)
}

func (s *Settings) unlockCommand(cluster string) string {
	return "etcd-monitor ctl " + s.flags(cluster) + " unlock"
}
