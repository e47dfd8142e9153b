package logs

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// reportSeparateClusters returns a finding if the logs end in different clusters. Members that have each run alone
// never contact each other, so none of them logs a mismatch.
func (a *Analysis) reportSeparateClusters(urgent []check.Finding) []check.Finding {
	members := lists.Filter(a.members.distinct(), func(m *member) bool { return m.clusterID != "" && !m.hasMixedLines })

	var clusterIDs, figures []string
	var last time.Time
	for _, m := range members {
		if slices.ContainsFunc(members, m.isFollowedBy) {
			continue
		}

		clusterIDs = lists.AppendNew(clusterIDs, m.clusterID)
		figures, last = append(figures, m.label+": cluster ID "+printable(m.clusterID)), laterTime(last, m.lastAt)
	}

	isReported := slices.ContainsFunc(urgent, func(f check.Finding) bool { return f.ID == check.ClusterIDMismatch })
	if len(clusterIDs) < 2 || isReported {
		return nil
	}

	f := newFinding(check.ClusterIDMismatch, cluster.Warning, time.Time{}, last)
	f.Figures, f.Detail = figures, check.BetweenLogs
	f.Text = fmt.Sprintf("The logs come from %d different clusters, which share no data. If these members should form one, "+
		"some have data from elsewhere: etcd ignores --initial-cluster once a member has data.", len(clusterIDs))
	return []check.Finding{f}
}

// isFollowedBy reports whether other has taken the place of m, as after a restore, which changes all IDs.
func (m *member) isFollowedBy(other *member) bool {
	if other == m || other.lastAt.Before(m.lastAt) || differ(m.name, other.name) || differ(m.source, other.source) {
		return false
	}
	return m.name != "" && m.name == other.name || m.source != "" && m.source == other.source || logSeriesPath(m.file) == logSeriesPath(other.file)
}
