package logs

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// forcedStart records the most recent start with --force-new-cluster that left a member without peers.
type forcedStart struct {
	at, last time.Time
	quote    string

	removing            bool // member removals that are logged now are due to the flag
	removedMembers      bool
	rejectedRemovedPeer bool // a removed member was still running
	memberAdded         bool // a member has been added since
}

// trackForcedStart tracks a start with --force-new-cluster and its consequences. Until a member serves
// clients, the membership changes that it logs are old ones being replayed.
func (m *member) trackForcedStart(e *etcdlog.Entry) {
	mayBeReplaying := !m.serving && m.startedAt.sequence > 0
	if string(e.Message) == "added member" && !mayBeReplaying {
		m.peerAddedAt = laterTime(m.peerAddedAt, e.Time)
	}

	switch f := m.forcedStart; {
	case hasPrefix(e.Message, "forcing restart member", "forcing restart of member"):
		if f == nil || f.memberAdded || !f.removedMembers {
			m.forcedStart = &forcedStart{at: e.Time, last: e.Time, quote: quote(e, e.Message)}
		}
		// The forced start removed members if the commit index rose, because etcd appends a raft entry for
		// each removal. Older releases do not log the previous index, so removals are assumed.
		before := e.Number("wal-commit-index")
		m.forcedStart.removing = before == 0 || e.Number("commit-index") > before
	case f == nil, f.memberAdded:
	case beginsProcess(e):
		f.removing = false
	case e.Time.Before(f.at): // This line is from an older file.
	case hasPrefix(e.Message, "ready to serve client requests") && m.peerAddedAt.After(e.Time): // A newer file was read first.
		f.memberAdded, f.last = true, m.peerAddedAt
	case string(e.Message) == "removed member" && f.removing && !m.serving:
		f.removedMembers = true
	case string(e.Message) == "added member" && m.serving:
		f.memberAdded, f.last = true, e.Time
	case f.removedMembers && hasPrefix(e.Message, "rejected stream from remote peer because it was removed",
		"rejected Raft message from removed member", "rejected the stream from peer", "reject message from removed member"):
		f.rejectedRemovedPeer, f.last = true, e.Time
	}
}

// reportForcedStarts returns a finding for each start with --force-new-cluster. A finding is urgent if the
// start removed members and none have been added since.
func (a *Analysis) reportForcedStarts() (urgent, minor []check.Finding) {
	for _, writer := range a.members.all {
		start, m := writer.forcedStart, writer.canonical()
		if start == nil {
			continue
		}

		f := newFinding(check.NewClusterForced, cluster.Info, start.at, start.last)
		f.Member, f.Figures = m.identity(), []string{m.displayLabel() + ": " + printable(start.quote)}
		f.Text = m.sentence("was started with --force-new-cluster")
		switch {
		case start.memberAdded:
			f.Text += ". Members have been added since, and another start with that flag would remove them."
		case start.rejectedRemovedPeer:
			f.Severity, f.Text = cluster.Critical, f.Text+", which removed all other members. At least one of them was running."
		case start.removedMembers:
			f.Severity, f.Text = cluster.Warning, f.Text+", which removed all other members."
		default:
			f.Text += ", which removes all other members, if there are any."
		}

		if f.Severity == cluster.Info {
			minor = append(minor, f)
		} else {
			urgent = append(urgent, f)
		}
	}
	return urgent, minor
}
