package remedy

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Record is this process's latest copy of the remedy history and the lock that are stored in a cluster. The
// zero value means that they have never been read.
type Record struct {
	ops.Record

	Read bool  // the record was read successfully at least once
	Err  error // error of the last read; if set, the data is from an earlier read
	Busy bool  // this process is running an operation on the cluster

	noCredentials bool // the cluster has no operations credentials, so no remedy can run
}

// Possible results of a remedy.
const (
	Running = "running"
	Helped  = "helped"
	Failed  = "failed"
)

// Outcome records a remedy and its result. The remedy may have been started by another etcd-monitor process.
type Outcome struct {
	ops.Attempt

	Result string
}

// outcomes returns the recorded remedies, oldest first.
func (r *Record) outcomes() []Outcome {
	list := make([]Outcome, len(r.Attempts))
	for i, a := range r.Attempts {
		// holds reports whether h is the lock of attempt a. A process takes the lock before it records an
		// attempt, so that lock is never newer than the attempt. With clock skew, another host's lock can
		// pass this test too, so the user and host must also match, if the attempt has them.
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

// hasAttemptSince reports whether the policy started a remedy at or after since.
func (r *Record) hasAttemptSince(policy string, since time.Time) bool {
	return slices.ContainsFunc(r.Attempts, func(a ops.Attempt) bool { return a.Policy == policy && !a.Begun.Before(since) })
}

// reachedFailureLimit reports whether the policy's last ops.MaxFailures finished remedies all failed.
func (r *Record) reachedFailureLimit(policy string) bool {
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

// flags returns the command-line flags that select the cluster.
func (s *Settings) flags(cluster string) string {
	return "--config.file=" + display.ShellQuote(s.File) + " --cluster=" + display.ShellQuote(cluster)
}

func (s *Settings) ctl(cluster string) string {
	return config.ConnectByFile(s.File, config.Cluster{Name: cluster}).Ctl()
}

func (s *Settings) unlockCommand(cluster string) string { return s.ctl(cluster) + " unlock" }
