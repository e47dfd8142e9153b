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

// recordProbe passes the result of a probe to everything that measures latency or availability.
func (m *monitor) recordProbe(r observe.ProbeResult) {
	m.sampleMu.RLock()
	defer m.sampleMu.RUnlock()

	switch label, known := m.labels.get(r.Member); {
	case known:
		m.availability.recordProbe(r)
		m.recordRequest(r)
		m.recordLatencies(label, r)
	case r.Member == 0 && r.Op == observe.OpWrite: // It went through a load balancer.
		m.exportLatencies("", r)
	case r.Turned: // A member that we only remember may be back.
		m.availability.recordProbe(r)
	}
}

// recordRequest passes a request's outcome to the stall and cause trackers.
func (m *monitor) recordRequest(r observe.ProbeResult) {
	if r.Failure == "" {
		m.stalls.waits.recordSuccess(r.Member, r.Op, r.Ended.Add(-r.Took), r.Took)
	} else {
		m.stalls.waits.recordFailure(r.Member, r.Op, r.Failure, &m.opts)
	}

	took, measured := subtractPauses(m.pauses, r.Took, r.Ended)
	timedOut := r.Failure == cluster.ReasonTimeout
	if measured && (r.Failure == "" || timedOut) {
		m.causes.recordProbe(r.Member, r.Op, probeResult{ended: r.Ended, took: took, timedOut: timedOut})
	}
}

// recordLatencies records a member's sample for each probe that shared the request.
func (m *monitor) recordLatencies(label string, r observe.ProbeResult) {
	m.throttling.recordProbe(label, r)
	for _, latency := range m.exportLatencies(label, r) {
		m.store.Sample(r.Member, r.Op, r.Ended, latency)
	}
}

// exportLatencies passes each probe that shared the request to the sink, and returns their latency samples. A
// timeout counts as a sample, but other failures do not.
func (m *monitor) exportLatencies(label string, r observe.ProbeResult) (samples []time.Duration) {
	cfg, _ := m.settings()
	limit := time.Duration(cfg.Thresholds.Value(config.ThresholdMaxLatency) * float64(time.Second))

	for _, latency := range r.Latencies {
		latency, measured := subtractPauses(m.pauses, latency, r.Ended)
		if !measured {
			continue
		}

		m.opts.Sink.Record(m.name, label, r.Op, latency, limit, r.Failure)
		if r.Failure == "" || r.Failure == cluster.ReasonTimeout {
			samples = append(samples, latency)
		}
	}
	return samples
}

// subtractPauses corrects a latency by subtracting any time that this process spent paused. If the pauses
// make up half of the latency or more, the sample is unreliable and the second result is false.
func subtractPauses(pauses *background.Pauses, latency time.Duration, ended time.Time) (rest time.Duration, measured bool) {
	if latency < background.PauseCheckInterval {
		return latency, true
	}

	paused := pauses.Overlapping(ended.Add(-latency), ended)
	return latency - paused, paused < latency/2
}

// recordReads records the linearizable reads from a round of health requests. They serve as latency
// samples only for members that have no latency probes. Such samples are biased: rounds wait for
// each other, so a fast member produces many samples and a hanging member only a few.
func (m *monitor) recordReads(v *cluster.Verdict) {
	for member := range v.EachMember {
		label, known := m.labels.get(member.ID)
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
			m.recordRequest(r)
		case unanswered && !member.Unreached:
			r.Failure = cluster.ReasonTimeout
		default:
			continue
		}

		if !m.observer.IsProbed(member.ID) {
			m.recordLatencies(label, r)
		}
	}
}

// addLatencies adds the current members' latency summaries to the view. The view's verdict,
// thresholds and blind spots must already be set.
//
// While a request type is failing, quantiles within the threshold are omitted, because they predate
// the failure. Quantiles above the threshold are kept. Otherwise the cluster's latency would appear
// to improve when its slowest member hangs.
func (v *View) addLatencies(windows []store.Latency, labels map[cluster.ID]string) {
	limit := check.Limit(v.Thresholds, config.ThresholdMaxLatency)
	for _, w := range windows {
		label, known := labels[w.Member]
		if !known {
			continue
		}

		if v.isFailing(w.Member, w.Op) {
			w.Quantiles = maps.Clone(w.Quantiles)
			maps.DeleteFunc(w.Quantiles, func(_, seconds float64) bool { return seconds <= limit })
			if len(w.Quantiles) == 0 {
				continue
			}
		}
		v.Latency = append(v.Latency, Latency{Member: label, Op: w.Op, Latency: w.Latency})
	}
}

// isFailing reports whether requests of type op are currently failing on the member.
func (v *View) isFailing(id cluster.ID, op string) bool {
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
