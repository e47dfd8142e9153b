package collector

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// The label for the check's ID is named "code", because users may already have configured a label named
// "id".
var finding = gauge("etcd_monitor_cluster_finding",
	"1 while a check is reporting a finding. The code label is the check's ID. "+
		"The member label is empty unless the finding concerns a single member. "+
		"The status page and the API show the description and next steps.",
	"cluster", "code", "member", "severity")

// These metrics use only label names that other metrics already use, to avoid new clashes with user-configured
// labels.
var (
	findingRank = gauge("etcd_monitor_cluster_finding_rank",
		"Position of a current finding in the order used by diagnose, from 1 to at most 20. The status label is fault, symptom or remark. "+
			"The cause label is the code that explains the finding. "+
			"The reason label is human-readable text, or empty if the prose collector is disabled.",
		"cluster", "code", "member", "severity", "status", "cause", "reason")
	alertCause = gauge("etcd_monitor_cluster_cause",
		"The deepest known cause of the alert with this kind, member and subject, whether or not the alert is firing. "+
			"The cause label contains the text for the alert's description. "+
			"If two exporters report a cause, the one with the higher value has the more complete view. At most 128 series per cluster.",
		"cluster", "kind", "member", "subject", "code", "cause")
)

// These constants limit the number of series per cluster.
const (
	maxRankedFindings = 20
	maxCauses         = 128
)

func collectFindings(s *sink, view *fleet.View) {
	// Findings can have identical labels, for example if several certificates are expiring. The sink drops the duplicates.
	for i := range view.Health.Findings {
		f := &view.Health.Findings[i]
		if f.Ended.IsZero() {
			s.add(finding, 1, string(f.ID), f.Member, string(f.Severity))
		}
	}
}

func collectFindingRanks(s *sink, view *fleet.View) {
	rankedKeys := make([][3]string, 0, maxRankedFindings)
	for i := range view.Health.Findings {
		f := &view.Health.Findings[i]
		key := [3]string{string(f.ID), f.Holder(), string(f.Severity)}
		if !f.Ended.IsZero() || len(rankedKeys) == maxRankedFindings || slices.Contains(rankedKeys, key) {
			continue
		}
		rankedKeys = append(rankedKeys, key)

		status := "fault"
		if f.Remark {
			status = "remark"
		} else if f.ExplainedBy != "" {
			status = "symptom"
		}

		var reason string
		if s.proseEnabled {
			reason = f.Words()
		}
		s.add(findingRank, float64(len(rankedKeys)), string(f.ID), f.Holder(), string(f.Severity), status, string(f.ExplainedBy), reason)
	}
}

// collectCauses exports the likely cause of each alert. If several exporters monitor the cluster, the alerting
// rules use the cause with the highest sample value. The value increases with the number of members that the
// exporter can reach, because an exporter that reaches fewer may have network problems of its own. In a tie,
// the explanation closer to the root cause wins.
func collectCauses(s *sink, view *fleet.View) {
	weight := 1.0
	for m := range view.Verdict.EachMember {
		weight += 2 * boolToFloat(cluster.IsTrue(m.Up))
	}

	explanations := view.Explanations()
	for _, e := range explanations[:min(len(explanations), maxCauses)] {
		s.add(alertCause, weight+boolToFloat(e.Deeper), e.Kind, e.Member, e.Subject, string(e.Cause), e.Text)
	}
}
