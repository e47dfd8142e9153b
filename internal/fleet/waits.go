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
	// beat is the resolution with which we notice that reads are served.
	beat = 250 * time.Millisecond
	// keptReads covers at least four seconds.
	keptReads = 16
	// keptWaits bounds the waits of one member that have not been examined yet.
	keptWaits = 32
)

// waits finds the periods in which a member left the probes unanswered. It makes no requests.
type waits struct {
	ended chan struct{} // receives a value when a wait has ended

	mu       sync.Mutex // guards the fields below
	probes   map[probeOf]*probing
	finished map[cluster.ID][]cluster.Wait
	served   []servedRead // the latest linearizable reads of any member, at most one per beat
	single   bool         // the cluster has one voter
}

// probeOf identifies the probes of one kind to one member.
type probeOf struct {
	member cluster.ID
	local  bool
}

// probing is the state of probes whose last result was an answer or a timeout. After any other
// failure there is none: a member that is restarting accepts connections long before it answers.
type probing struct {
	answered time.Time // when the last answer arrived
	waiting  time.Time // when the first probe after it was sent, if that timed out
}

type servedRead struct {
	member   cluster.ID
	from, to time.Time
}

// answer records a probe that was answered.
func (w *waits) answer(member cluster.ID, op string, sent time.Time, took time.Duration) {
	if op == observe.OpWrite {
		return
	}
	key, now := probeOf{member, op == observe.OpReadSerializable}, sent.Add(took)

	w.mu.Lock()
	defer w.mu.Unlock()
	if n := len(w.served); !key.local && (n == 0 || now.Sub(w.served[n-1].to) >= beat) {
		w.served = append(slices.Delete(w.served, 0, max(n+1-keptReads, 0)), servedRead{member, sent, now})
	}

	p := w.probes[key]
	if p == nil {
		w.probes[key] = &probing{answered: now}
		return
	}
	if now.Before(p.answered) || now.Before(p.waiting) {
		return // a round reports its read when all members have answered
	}

	wait := cluster.Wait{From: latest(cmp.Or(p.waiting, sent), p.answered), To: now, Local: key.local}
	*p = probing{answered: now}
	if wait.To.Sub(wait.From) >= cluster.MinStallWait && len(w.finished[member]) < keptWaits {
		wait.Alone = !key.local && (w.single || w.servedElsewhere(member, wait))
		w.finished[member] = append(w.finished[member], wait)
		background.Wake(w.ended)
	}
}

// servedElsewhere reports whether another member served a read well within the wait. The caller
// holds mu.
func (w *waits) servedElsewhere(member cluster.ID, wait cluster.Wait) bool {
	return slices.ContainsFunc(w.served, func(r servedRead) bool {
		return r.member != member && r.from.After(wait.From) && wait.To.Sub(r.to) >= time.Second
	})
}

// fail records a probe that has just failed. o has the timeouts.
func (w *waits) fail(member cluster.ID, op string, reason cluster.Reason, o *Options) {
	if op == observe.OpWrite {
		return
	}
	key, timeout := probeOf{member, false}, cmp.Or(o.LinearizableTimeout, etcd.LinearizableTimeout)
	if op == observe.OpReadSerializable {
		key.local, timeout = true, cmp.Or(o.LocalTimeout, etcd.LocalTimeout)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	switch p := w.probes[key]; {
	case p == nil:
	case reason != cluster.ReasonTimeout:
		delete(w.probes, key)
	case p.waiting.IsZero():
		p.waiting = time.Now().Add(-timeout)
	}
}

// record takes note of a round. A member without a leader is not stalled: it cannot serve linearizable
// reads, which has its own events.
func (w *waits) record(v *cluster.Verdict) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if voters, known := v.Voters.Get(); known {
		w.single = voters == 1
	}
	for i := range v.Members {
		if m := &v.Members[i]; cluster.IsFalse(m.HasLeader) {
			delete(w.probes, probeOf{m.ID, false})
		}
	}
}

// take returns the waits that have ended since the last call, and forgets former members.
func (w *waits) take(members map[cluster.ID]string) map[cluster.ID][]cluster.Wait {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.probes, func(key probeOf, _ *probing) bool { return members[key.member] == "" })
	finished := w.finished
	w.finished = map[cluster.ID][]cluster.Wait{}
	return finished
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// ourOwn reports whether so much of a wait passed while we were paused that the rest shows no stall.
func ourOwn(w cluster.Wait, pauses *background.Pauses) bool {
	return w.To.Sub(w.From)-pauses.Overlapping(w.From, w.To) < cluster.MinStallWait
}
