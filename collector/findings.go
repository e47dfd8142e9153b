package collector

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// The check's ID goes in the code label, because users may already have configured a label named id.
var finding = gauge("etcd_monitor_cluster_finding",
	"1 while a check is reporting a finding. The code label is the check's ID. "+
		"The member label is empty unless the finding concerns a single member. "+
		"The status page and the API show the description and next steps.",
	"cluster", "code", "member", "severity")

// These metrics reuse label names from other metrics, so they cannot clash with user-configured labels.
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
	added := map[[3]string]bool{} // Several certificates may expire, and a release may have several bugs.
	for i := range view.Health.Findings {
		f := &view.Health.Findings[i]
		labels := [3]string{string(f.ID), f.Member, string(f.Severity)}
		if f.Ended.IsZero() && !added[labels] {
			added[labels] = true
			s.add(finding, 1, labels[:]...)
		}
	}
}

func collectFindingRanks(s *sink, view *fleet.View) {
	ranked := make([][3]string, 0, maxRankedFindings)
	for i := range view.Health.Findings {
		f := &view.Health.Findings[i]
		key := [3]string{string(f.ID), f.Holder(), string(f.Severity)}
		if !f.Ended.IsZero() || len(ranked) == maxRankedFindings || slices.Contains(ranked, key) {
			continue
		}
		ranked = append(ranked, key)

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
		s.add(findingRank, float64(len(ranked)), string(f.ID), f.Holder(), string(f.Severity), status, string(f.ExplainedBy), reason)
	}
}

// collectCauses exports the likely cause of each alert. The value is a weight that lets the rules
// choose between exporters. The exporter that reaches more members wins, because the other may have
// a connectivity problem itself. In a tie, the deeper cause wins.
func collectCauses(s *sink, view *fleet.View) {
	weight := 1.0
	for i := range view.Verdict.Members {
		weight += 2 * boolToFloat(cluster.IsTrue(view.Verdict.Members[i].Up))
	}

	all := view.Explanations()
	for _, e := range all[:min(len(all), maxCauses)] {
		s.add(alertCause, weight+boolToFloat(e.Deeper), e.Kind, e.Member, e.Subject, string(e.Cause), e.Text)
	}
}
