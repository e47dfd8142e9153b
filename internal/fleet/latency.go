package fleet

import (
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Probed implements observe.ProbeSink.
func (m *monitor) Probed(r observe.ProbeResult) {
	m.sampling.RLock()
	defer m.sampling.RUnlock()

	label, known := m.labels.of(r.Member)
	if !known {
		return
	}

	m.noteRequest(r)
	m.countProbes(label, r)
}

// noteRequest adds a request to the evidence of stalls and of their causes.
func (m *monitor) noteRequest(r observe.ProbeResult) {
	if r.Failure == "" {
		m.stalls.waits.answer(r.Member, r.Op, r.Ended.Add(-r.Took), r.Took)
	} else {
		m.stalls.waits.fail(r.Member, r.Op, r.Failure, &m.opts)
	}

	took, measured := withoutPauses(m.pauses, r.Took, r.Ended)
	timedOut := r.Failure == cluster.ReasonTimeout
	if measured && (r.Failure == "" || timedOut) {
		m.causes.probed(r.Member, r.Op, probeResult{ended: r.Ended, took: took, timedOut: timedOut})
	}
}

// countProbes records each probe that a request stood for. Of all failures, only a timeout is a latency.
func (m *monitor) countProbes(label string, r observe.ProbeResult) {
	for _, latency := range r.Latencies {
		latency, measured := withoutPauses(m.pauses, latency, r.Ended)
		if !measured {
			continue
		}

		switch r.Failure {
		case "":
			m.store.Sample(r.Member, r.Op, r.Ended, latency)
			m.opts.Sink.Observe(m.name, label, r.Op, latency)
		case cluster.ReasonTimeout:
			m.store.Sample(r.Member, r.Op, r.Ended, latency)
			m.opts.Sink.TimeOut(m.name, label, r.Op, latency)
		default:
			m.opts.Sink.Fail(m.name, label, r.Op, r.Failure)
		}
	}
}

// withoutPauses takes the time in which this process did not run out of a latency. If that is most
// of it, the rest says nothing about etcd.
func withoutPauses(pauses *background.Pauses, latency time.Duration, ended time.Time) (rest time.Duration, measured bool) {
	if latency < background.Beat {
		return latency, true
	}

	paused := pauses.Overlapping(ended.Add(-latency), ended)
	return latency - paused, paused < latency/2
}

// recordReads takes note of the linearizable reads of a round. They are latency samples only of the
// members that are not probed. Rounds follow the scrapes and wait for each other, so there are many
// while a member is fast, and few while it hangs.
func (m *monitor) recordReads(v *cluster.Verdict) {
	for i := range v.Members {
		member := &v.Members[i]
		label, known := m.labels.of(member.ID)
		if !known {
			continue
		}

		read := &member.Read
		r := observe.ProbeResult{
			Member: member.ID, Op: observe.OpReadLinearizable,
			Ended: v.Start.Add(read.Took), Took: read.Took, Latencies: []time.Duration{read.Took},
		}
		unanswered := read.Failure.Reason == cluster.ReasonTimeout && read.Failure.After >= cluster.MinReadWait
		switch {
		case read.Confirmed():
			m.noteRequest(r)
		case unanswered && !member.Unreached:
			r.Failure = cluster.ReasonTimeout
		default:
			continue
		}

		if !m.observer.IsProbed(member.ID) {
			m.countProbes(label, r)
		}
	}
}

// addLatencies adds the windows of the current members to a view that has its verdict, thresholds and
// blind spots.
//
// While a kind of request is failing, a good percentile dates from before the fault, and is left out.
// A bad one stays, or the cluster would look best while its slowest member hangs.
func (v *View) addLatencies(windows []store.Latency, labels map[cluster.ID]string) {
	limit := check.Limit(v.Thresholds, config.ThresholdMaxLatency)
	for _, w := range windows {
		label, known := labels[w.Member]
		if !known {
			continue
		}

		if v.failsNow(w.Member, w.Op) {
			w.Quantiles = maps.Clone(w.Quantiles)
			maps.DeleteFunc(w.Quantiles, func(_, seconds float64) bool { return seconds <= limit })
			if len(w.Quantiles) == 0 {
				continue
			}
		}
		v.Latency = append(v.Latency, Latency{Member: label, Op: w.Op, Latency: w.Latency})
	}
}

// failsNow reports whether that kind of request does not work through a member.
func (v *View) failsNow(id cluster.ID, op string) bool {
	m := v.Verdict.Member(id)
	switch {
	case m == nil:
		return false
	case cluster.IsFalse(m.Up), m.ShutsUsOut():
		return true
	case op == observe.OpReadSerializable:
		return false
	case cluster.IsFalse(v.Verdict.HasQuorum), cluster.IsFalse(m.Confirmed):
		return true
	}

	writesFail := func(b cluster.BlindSpot) bool { return b.Subject == cluster.SubjectWriteProbe }
	return op == observe.OpWrite && slices.ContainsFunc(v.BlindSpots, writesFail)
}
