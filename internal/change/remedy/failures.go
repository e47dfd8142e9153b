package remedy

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minFailureReportTime is the minimum time for which a failure is reported, even if the problem is gone, so that every
// Prometheus server scrapes it.
const minFailureReportTime = 5 * time.Minute

// failureTracker decides how long a policy's last failure is reported. The period starts when this process
// learns of the failure, which can be long after it happened: an outage that makes a remedy fail also makes
// the cluster's Record unreadable, and a remedy whose process was killed appears to be running until its lock
// is released.
type failureTracker struct {
	unrecorded Outcome // a local failure that may be missing from the cluster's record

	lastFailure Outcome   // the last known failure
	reportUntil time.Time // the failure is always reported until this time
	resolved    bool      // the problem was seen to be gone after reportUntil
	unconfirmed bool      // the failure predates this process, which has not yet evaluated the conditions
	recordRead  bool      // the record has been read at least once
}

// failureToReport returns the policy's last remedy if it failed and should still be reported. A new failure is reported
// for at least minFailureReportTime, and then until the problem is gone. If the problem comes back later, the old
// failure is reported again only if the policy was stopped by repeated failures.
func (f *failureTracker) failureToReport(r *Report, policy string, holds cluster.Opt[bool], now time.Time) (Outcome, bool) {
	last := f.lastResult(r, policy)
	if last.Result == Failed && !f.isLastFailure(last) {
		if f.recordRead || f.unrecorded.Result != "" || now.Sub(lastActivity(last.Attempt)).Abs() < minFailureReportTime {
			f.reportUntil, f.resolved, f.unconfirmed = now.Add(minFailureReportTime), false, false
		} else {
			f.unconfirmed = true
		}
	}
	if last.Result == Failed {
		f.lastFailure = last
	}

	f.recordRead = f.recordRead || r.Record.Read
	f.resolved = f.resolved || cluster.IsFalse(holds) && !now.Before(f.reportUntil)
	f.unconfirmed = f.unconfirmed && !holds.OK
	if last.Result != Failed {
		return Outcome{}, false
	}

	stopped := cluster.IsTrue(holds) && r.Record.reachedFailureLimit(policy)
	if now.Before(f.reportUntil) || !f.resolved && !f.unconfirmed || stopped {
		return last, true
	}
	return Outcome{}, false
}

// isLastFailure reports whether o is the same attempt as f.lastFailure. The start times need not be equal,
// because the one stored in the cluster is slightly later than the one that this process noted.
func (f *failureTracker) isLastFailure(o Outcome) bool {
	return f.lastFailure.Result != "" && !o.Begun.Before(f.lastFailure.Begun) && !o.Begun.After(lastActivity(f.lastFailure.Attempt))
}

// lastResult returns the policy's last finished remedy, or the zero value if there is none.
func (f *failureTracker) lastResult(r *Report, policy string) Outcome {
	last := f.unrecorded
	for _, o := range r.Outcomes {
		if o.Policy != policy || o.Result == Running {
			continue
		}
		if !lastActivity(o.Attempt).Before(last.Begun) && !o.Open() {
			f.unrecorded = Outcome{} // The cluster's record contains this attempt or a later one.
		}
		if f.unrecorded.Result == "" || o.Begun.After(lastActivity(last.Attempt)) {
			last = o
		}
	}
	return last
}
