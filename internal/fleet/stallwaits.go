package fleet

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

const (
	// servedReadResolution is the minimum interval between two entries in waitTracker.served.
	servedReadResolution = 250 * time.Millisecond
	// maxServedReads limits waitTracker.served. It is enough for about four seconds of reads.
	maxServedReads = 16
	// maxPendingWaits is the maximum number of delayed reads queued per member between two stall
	// checks.
	maxPendingWaits = 32
)

// waitTracker uses probe results to find the periods in which a member was unresponsive. It sends
// no requests.
type waitTracker struct {
	ended chan struct{} // signalled to trigger a stall check

	mu          sync.Mutex // guards the fields below
	probes      map[probeKey]*probeState
	finished    map[cluster.ID][]cluster.Wait
	served      []servedRead // a sample of recent successful linearizable reads across all members
	singleVoter bool         // the cluster has one voter
}

// probeKey identifies the probes of one kind to one member.
type probeKey struct {
	member       cluster.ID
	serializable bool
}

// probeState tracks how long a member has left one type of probe unanswered. The state is deleted if a probe
// fails for any reason other than a timeout. This keeps a restart from looking like a stall, since a
// restarting member accepts connections long before it responds.
type probeState struct {
	lastResponse time.Time // when the last answer arrived
	// waitingSince is the send time of the first probe that timed out after lastResponse. It is zero
	// if no probe has timed out.
	waitingSince time.Time
}

type servedRead struct {
	member   cluster.ID
	from, to time.Time
}

// recordSuccess records a probe that was answered.
func (w *waitTracker) recordSuccess(member cluster.ID, op string, sent time.Time, took time.Duration) {
	if op == observe.OpWrite {
		return
	}
	key, now := probeKey{member, op == observe.OpReadSerializable}, sent.Add(took)

	w.mu.Lock()
	defer w.mu.Unlock()
	if n := len(w.served); !key.serializable && (n == 0 || now.Sub(w.served[n-1].to) >= servedReadResolution) {
		w.served = append(slices.Delete(w.served, 0, max(n+1-maxServedReads, 0)), servedRead{member, sent, now})
	}

	p := w.probes[key]
	if p == nil {
		w.probes[key] = &probeState{lastResponse: now}
		return
	}
	if now.Before(p.lastResponse) || now.Before(p.waitingSince) {
		return // The result is out of order, because a round reports its reads only when it finishes.
	}

	wait := cluster.Wait{From: laterOf(cmp.Or(p.waitingSince, sent), p.lastResponse), To: now, Serializable: key.serializable}
	*p = probeState{lastResponse: now}
	if wait.To.Sub(wait.From) >= cluster.MinStallWait && len(w.finished[member]) < maxPendingWaits {
		wait.PeersRuledOut = !key.serializable && (w.singleVoter || w.servedElsewhere(member, wait))
		w.finished[member] = append(w.finished[member], wait)
		background.Wake(w.ended)
	}
}

// servedElsewhere reports whether another member served a read during the wait, at least a second before the
// wait ended. The caller must hold mu.
func (w *waitTracker) servedElsewhere(member cluster.ID, wait cluster.Wait) bool {
	return slices.ContainsFunc(w.served, func(r servedRead) bool {
		return r.member != member && r.from.After(wait.From) && wait.To.Sub(r.to) >= time.Second
	})
}

// recordFailure records a probe that has just failed. It uses the timeouts in o to work out when
// the probe was sent.
func (w *waitTracker) recordFailure(member cluster.ID, op string, reason cluster.Reason, o *Options) {
	if op == observe.OpWrite {
		return
	}
	key, timeout := probeKey{member, false}, cmp.Or(o.LinearizableTimeout, etcd.LinearizableTimeout)
	if op == observe.OpReadSerializable {
		key.serializable, timeout = true, cmp.Or(o.LocalTimeout, etcd.LocalTimeout)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	switch p := w.probes[key]; {
	case p == nil:
	case reason != cluster.ReasonTimeout:
		delete(w.probes, key)
	case p.waitingSince.IsZero():
		p.waitingSince = time.Now().Add(-timeout)
	}
}

// record updates the tracker from a round. It resets the linearizable probe state of members
// without a leader. Such members cannot serve linearizable reads, but that is not a stall and is
// reported separately.
func (w *waitTracker) record(v *cluster.Verdict) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if voters, known := v.Voters.Get(); known {
		w.singleVoter = voters == 1
	}
	for m := range v.EachMember {
		if cluster.IsFalse(m.HasLeader) {
			delete(w.probes, probeKey{m.ID, false})
		}
	}
}

// take returns the periods of unresponsiveness that have ended since the last call. It also
// discards the probe state of removed members.
func (w *waitTracker) take(members map[cluster.ID]string) map[cluster.ID][]cluster.Wait {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.probes, func(key probeKey, _ *probeState) bool { return members[key.member] == "" })
	finished := w.finished
	w.finished = map[cluster.ID][]cluster.Wait{}
	return finished
}

// earliestStart returns when the first of the waits began.
func earliestStart(waits map[cluster.ID][]cluster.Wait) time.Time {
	all := slices.Concat(slices.Collect(maps.Values(waits))...)
	return slices.MinFunc(all, func(a, b cluster.Wait) int { return a.From.Compare(b.From) }).From
}

func laterOf(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// causedByProcessPause reports whether the wait is too short to be a stall once the pauses of this
// process are subtracted.
func causedByProcessPause(w cluster.Wait, pauses *background.Pauses) bool {
	return w.To.Sub(w.From)-pauses.Overlapping(w.From, w.To) < cluster.MinStallWait
}
