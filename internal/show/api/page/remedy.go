package page

import (
	"net/url"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
)

// maxShownOutcomes is the number of recent remedy outcomes that the page shows.
const maxShownOutcomes = 5

// remedies is the state of remediation on a cluster.
type remedies struct {
	Proposed   []remedyRow
	Last       []string // descriptions of the latest outcomes, newest first
	LeftBehind []ops.Holder
	Unlock     string // the command that releases the locks in LeftBehind
	Unreadable error  // why the recent remedies and the lock could not be read
}

func remediesOf(r remedy.Report, now time.Time) remedies {
	shown := remedies{Proposed: remedyRows(r.Proposals, now), LeftBehind: r.LeftBehind, Unlock: r.Unlock, Unreadable: r.Record.Err}

	// Start with the outcomes stored in etcd, then add this process's failures, which may not have been stored.
	outcomes := slices.Clone(r.Outcomes[max(0, len(r.Outcomes)-maxShownOutcomes):])
	for _, failure := range r.Failures {
		outcomes = lists.AppendNew(outcomes, failure)
	}
	slices.SortStableFunc(outcomes, func(a, b remedy.Outcome) int { return b.Begun.Compare(a.Begun) })

	for _, o := range outcomes {
		shown.Last = append(shown.Last, outcomeText(&o, now))
	}
	return shown
}

func outcomeText(o *remedy.Outcome, now time.Time) string {
	text := "Policy " + o.Policy + ", started " + formatTime(o.Begun, now)
	if o.Host != "" {
		text += " on " + o.Host
	}

	switch o.Result {
	case remedy.Running:
		return text + ", is running."
	case remedy.Helped:
		return text + ", has succeeded."
	}
	return text + ", has failed: " + o.Failure
}

type remedyRow struct {
	remedy.Proposal

	Text, Lasting string
	HeldUntil     string // "" if that is unknown
	// Approval is the path under /api/v1/remedies/ at which a user can approve the proposal, or "" if it
	// cannot be approved.
	Approval string
}

func remedyRows(list []remedy.Proposal, now time.Time) []remedyRow {
	rows := make([]remedyRow, len(list))
	for i, p := range list {
		rows[i] = remedyRow{Proposal: p, Text: p.Summary(), Lasting: "for " + display.Duration(now.Sub(p.Since)) + ", since " + formatTime(p.Since, now)}
		if !p.Until.IsZero() {
			rows[i].HeldUntil = formatTime(p.Until, now)
		}
		if p.Policy.Acts() && len(p.Held) == 0 {
			rows[i].Approval = url.PathEscape(p.Policy.Name) + "?" + url.Values{"cluster": {p.Cluster}}.Encode()
		}
	}
	return rows
}
