package remedy

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minReported is how long a failure is reported even if its problem is gone, so that every
// Prometheus scrapes it.
const minReported = 5 * time.Minute

// failures decides for how long the last failure of a policy is reported. That counts from when
// this process has learned of it: the outage in which a remedy fails also hides the record, and a
// killed remedy looks as if it were running until its lock is released.
type failures struct {
	unrecorded Outcome // a failure of this process that the cluster may not have

	last        Outcome   // the last failure that is known
	reportUntil time.Time // until when it is reported in any case
	resolved    bool      // its problem was measured to be gone after that
	unconfirmed bool      // it is from before the start, and its problem has not been seen since
	started     bool      // the record was read before
}

// next returns the last remedy of the policy if it has failed and that still matters: at first
// always, then until its problem is gone. If the problem returns later, the failure does not,
// unless the policy has stopped.
func (f *failures) next(r *Report, policy string, holds cluster.Opt[bool], now time.Time) (Outcome, bool) {
	last := f.lastResult(r, policy)
	if last.Result == Failed && !f.knows(last) {
		if f.started || f.unrecorded.Result != "" || now.Sub(lastActivity(last.Attempt)).Abs() < minReported {
			f.reportUntil, f.resolved, f.unconfirmed = now.Add(minReported), false, false
		} else {
			f.unconfirmed = true
		}
	}
	if last.Result == Failed {
		f.last = last
	}

	f.started = f.started || r.Record.Read
	f.resolved = f.resolved || cluster.IsFalse(holds) && !now.Before(f.reportUntil)
	f.unconfirmed = f.unconfirmed && !holds.OK
	if last.Result != Failed {
		return Outcome{}, false
	}

	stopped := cluster.IsTrue(holds) && r.Record.stopped(policy)
	if now.Before(f.reportUntil) || !f.resolved && !f.unconfirmed || stopped {
		return last, true
	}
	return Outcome{}, false
}

// knows reports whether o is the last known failure. The record has it with a slightly later
// beginning than this process has noted.
func (f *failures) knows(o Outcome) bool {
	return f.last.Result != "" && !o.Begun.Before(f.last.Begun) && !o.Begun.After(lastActivity(f.last.Attempt))
}

// lastResult returns the last remedy of the policy that is over. It is zero if there is none.
func (f *failures) lastResult(r *Report, policy string) Outcome {
	last := f.unrecorded
	for _, o := range r.Outcomes {
		if o.Policy != policy || o.Result == Running {
			continue
		}
		if !lastActivity(o.Attempt).Before(last.Begun) && !o.Open() {
			f.unrecorded = Outcome{} // the cluster has this attempt, or a later one
		}
		if f.unrecorded.Result == "" || o.Begun.After(lastActivity(last.Attempt)) {
			last = o
		}
	}
	return last
}
