package page

import (
	"net/url"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/remedy"
)

type remedyRow struct {
	remedy.Proposal

	Text, Lasting string
	// Approval is the path below /api/v1/remedies/ at which a user can approve it, "" for none.
	Approval string
}

func remedyRows(list []remedy.Proposal, now time.Time) []remedyRow {
	rows := make([]remedyRow, len(list))
	for i, p := range list {
		rows[i] = remedyRow{Proposal: p, Text: p.Summary(), Lasting: "for " + lasting(now.Sub(p.Since)) + ", since " + clock(p.Since, now)}
		if p.Policy.Acts() && len(p.Held) == 0 {
			rows[i].Approval = url.PathEscape(p.Policy.Name) + "?" + url.Values{"cluster": {p.Cluster}}.Encode()
		}
	}
	return rows
}
