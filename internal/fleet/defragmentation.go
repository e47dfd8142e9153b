package fleet

// This file lists defragmentations, whoever starts them. A member that is being defragmented returns no status, and
// only its own metrics tell it from one that hangs.

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// maxDefragmentationCheck is how long events wait for the metrics of a member that returns no status.
const maxDefragmentationCheck = 2 * time.Second

// defragmentations is what a member's metrics say about its defragmentations. The zero value stands for no metrics.
type defragmentations struct {
	readAt   time.Time
	running  bool
	finished uint64  // since the member started
	seconds  float64 // the total length of those
	// busyUntil is the last reading that showed one running, or newly finished.
	busyUntil time.Time
}

// next returns the state after a digest, which may be old or empty.
func (d defragmentations) next(digest cluster.Digest) defragmentations {
	if !digest.At.After(d.readAt) || digest.Truncated {
		return d
	}

	total := digest.HistogramIncrease(cluster.Digest{}, cluster.DigestDefrag)
	next := defragmentations{
		readAt: digest.At, running: digest.Value(cluster.DigestDefragInflight).Or(0) > 0,
		finished: total.Count, seconds: total.Sum, busyUntil: d.busyUntil,
	}
	if next.running || next.finishedSince(d) > 0 {
		next.busyUntil = digest.At
	}
	return next
}

// finishedSince returns how many defragmentations have finished since an earlier reading.
func (d defragmentations) finishedSince(before defragmentations) uint64 {
	if before.readAt.IsZero() || d.finished < before.finished {
		return 0
	}
	return d.finished - before.finished
}

func isBlocked(m *cluster.Member) bool {
	return m.Status == nil && m.Failure != nil && m.Failure.Unanswered()
}

// mayBeDefragmented returns the members for which the round shows the possible start or end of a defragmentation.
func (s lastState) mayBeDefragmented(v *cluster.Verdict) (members []cluster.ID) {
	for m := range v.EachMember {
		before := s.members[m.ID]
		size, sizeKnown := m.DBSize().Get()
		hasShrunk := sizeKnown && size < before.size.Or(size)

		if isUp := !cluster.IsFalse(before.up); isUp && (isBlocked(m) || hasShrunk || before.defragmentations.running) {
			members = append(members, m.ID)
		}
	}
	return members
}

// refreshForDefragmentation reads the members' metrics, unless that is turned off.
func (m *monitor) refreshForDefragmentation(ctx context.Context, members []cluster.ID) {
	if cfg, schedule := m.settings(); schedule.Digest && !cfg.NoMemberMetrics {
		m.metricsReader().Refresh(ctx, membermetrics.Want{Priority: membermetrics.Urgent, Awaited: members, OnlyAwaited: true})
	}
}

// withoutDefragmented returns the verdict without the failures that a defragmentation explains. It does so only if
// the metrics were read after the request was sent, because the member may have hung since.
func (s lastState) withoutDefragmented(v cluster.Verdict, digests map[cluster.ID]cluster.Digest) cluster.Verdict {
	for i := range v.Members {
		m := v.Members[i]
		if !isBlocked(&m) || !s.members[m.ID].defragmentations.next(digests[m.ID]).busyUntil.After(m.StatusAt) {
			continue
		}

		v.Members = slices.Clone(v.Members)
		v.Members[i].Up = cluster.Opt[bool]{}
		v.Failed = slices.DeleteFunc(slices.Clone(v.Failed), func(f cluster.EndpointFailure) bool {
			return f.Member == m.Label && f.Failure.Unanswered()
		})
	}
	return v
}

// defragmentationEvents returns the events for what a member's new metrics show.
func defragmentationEvents(m *cluster.Member, before memberState, digest cluster.Digest) (events []event) {
	was, now := before.defragmentations, before.defragmentations.next(digest)

	if n := now.finishedSince(was); n > 0 {
		seconds := now.seconds - was.seconds
		message := m.Label + " was defragmented"
		if n > 1 {
			message += " " + display.Count(int(n), "time")
		}
		message += " in " + time.Duration(seconds*float64(time.Second)).Round(time.Millisecond).String()
		events = append(events, newEvent(store.MemberDefragmented, m.Label, message, slog.Float64("seconds", seconds)))
	}

	if continues := was.running && len(events) == 0; now.running && !continues {
		events = append(events, newEvent(store.MemberDefragmenting, m.Label, m.Label+" is being defragmented"))
	}
	return events
}
