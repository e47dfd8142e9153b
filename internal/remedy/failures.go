package remedy

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minShown is how long a failure is reported even if its problem is gone, so that every
// Prometheus scrapes it.
const minShown = 5 * time.Minute

// failures decides for how long the last failure of a policy is reported. That counts from when
// this process has learned of it: the outage in which a remedy fails also hides the record, and a
// killed remedy looks as if it were running until its lock is released.
type failures struct {
	unrecorded Outcome // a failure of this process that the cluster may not have

	last     Outcome   // the last failure that is known
	shown    time.Time // until when it is reported in any case
	gone     bool      // its problem was measured to be gone after that
	doubtful bool      // it is from before the start, and its problem has not been seen since
	started  bool      // the record was read before
}

// next returns the last remedy of the policy if it has failed and that still matters: at first
// always, then until its problem is gone. If the problem returns later, the failure does not,
// unless the policy has stopped.
func (f *failures) next(r *Report, policy string, holds cluster.Opt[bool], now time.Time) (Outcome, bool) {
	last := f.lastResult(r, policy)
	if last.Result == Failed && !f.knows(last) {
		if f.started || f.unrecorded.Result != "" || now.Sub(lastSign(last.Attempt)).Abs() < minShown {
			f.shown, f.gone, f.doubtful = now.Add(minShown), false, false
		} else {
			f.doubtful = true
		}
	}
	if last.Result == Failed {
		f.last = last
	}

	f.started = f.started || r.Record.Read
	f.gone = f.gone || cluster.IsFalse(holds) && !now.Before(f.shown)
	f.doubtful = f.doubtful && !holds.OK
	if last.Result != Failed {
		return Outcome{}, false
	}

	stopped := cluster.IsTrue(holds) && r.Record.stopped(policy)
	if now.Before(f.shown) || !f.gone && !f.doubtful || stopped {
		return last, true
	}
	return Outcome{}, false
}

// knows reports whether o is the last known failure. The record has it with a slightly later
// beginning than this process has noted.
func (f *failures) knows(o Outcome) bool {
	return f.last.Result != "" && !o.Begun.Before(f.last.Begun) && !o.Begun.After(lastSign(f.last.Attempt))
}

// lastResult returns the last remedy of the policy that is over. It is zero if there is none.
func (f *failures) lastResult(r *Report, policy string) Outcome {
	last := f.unrecorded
	for _, o := range r.Outcomes {
		if o.Policy != policy || o.Result == Running {
			continue
		}
		if !lastSign(o.Attempt).Before(last.Begun) && !o.Open() {
			f.unrecorded = Outcome{} // the cluster has this attempt, or a later one
		}
		if f.unrecorded.Result == "" || o.Begun.After(last.Ended) {
			last = o
		}
	}
	return last
}
