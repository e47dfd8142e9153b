package logs

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// forcedStart is the start with --force-new-cluster that has last left a member alone.
type forcedStart struct {
	at, last time.Time
	quote    string

	removing bool // removals that the member logs now are the work of the flag
	removed  bool
	rejected bool // a removed member was still running
	joined   bool // a member has been added since
}

// followForcedStart notes such a start, and what has come of it. Until a member serves, it replays old changes of the list.
func (m *member) followForcedStart(e *etcdlog.Entry) {
	switch f := m.forced; {
	case hasPrefix(e.Message, "forcing restart member", "forcing restart of member"):
		if f == nil || f.joined || !f.removed {
			m.forced = &forcedStart{at: e.Time, last: e.Time, quote: quote(e, e.Message)}
		}
		// etcd appends an entry for each removal. Older releases do not log the index before that.
		before := e.Number("wal-commit-index")
		m.forced.removing = before == 0 || e.Number("commit-index") > before
	case f == nil, f.joined:
	case beginsProcess(e):
		f.removing = false
	case string(e.Message) == "removed member" && f.removing && !m.serving:
		f.removed = true
	case string(e.Message) == "added member" && m.serving:
		f.joined, f.last = true, e.Time
	case f.removed && hasPrefix(e.Message, "rejected stream from remote peer because it was removed",
		"rejected Raft message from removed member", "rejected the stream from peer", "reject message from removed member"):
		f.rejected, f.last = true, e.Time
	}
}

// reportForcedStarts returns those that have removed members which are still missing, and the rest.
func (a *Analysis) reportForcedStarts() (urgent, minor []Finding) {
	for _, writer := range a.members.all {
		start, m := writer.forced, writer.resolved()
		if start == nil {
			continue
		}

		f := newFinding(check.NewClusterForced, string(check.NewClusterForced), cluster.Info, start.at, start.last)
		f.Member, f.Figures = m.identity(), []string{m.shown() + ": " + printable(start.quote)}
		f.Text = m.sentence("was started with --force-new-cluster")
		switch {
		case start.joined:
			f.Text += ". Members have been added since, and another start with that flag would remove them."
		case start.rejected:
			f.Severity, f.Text = cluster.Critical, f.Text+", which removed all other members. At least one of them was running."
		case start.removed:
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
