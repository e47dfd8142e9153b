package promcheck

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The series in which the exporter reports why other series are missing.
const (
	statusFailedMetric  = "etcd_monitor_member_unreachable"
	digestErrorMetric   = "etcd_monitor_member_digest_error"
	quorumUnknownMetric = "etcd_monitor_cluster_quorum_unknown"
	hasQuorumMetric     = "etcd_monitor_cluster_has_quorum" // queried only where it is 0
)

const diagnoseAdvice = "Run `etcd-monitor diagnose` with the exporter's configuration."

// exporterFailure describes a failure that prevents the exporter from producing series. The zero value means that no
// failure is known.
type exporterFailure struct {
	text   string
	advice string
}

// exporterFailure returns the failure that explains why the cluster's exporters omit some series. It returns
// the zero value if at least one exporter has no failure, because the missing series must then have been
// dropped after export.
func (c *scrapedCluster) exporterFailure() (found exporterFailure) {
	exporters := lists.Map(c.markers, func(w sample) string { return w.Labels.address() })

	for _, address := range unique(exporters) {
		if found = c.failureOfExporter(address); found.text == "" {
			break
		}
	}
	return found
}

func (c *scrapedCluster) failureOfExporter(exporter string) exporterFailure {
	reported := func(name string) []sample {
		return filter(c.failures, func(s sample) bool { return s.Labels[nameLabel] == name && s.Labels.address() == exporter })
	}
	status, metrics, quorum := reported(statusFailedMetric), reported(digestErrorMetric), reported(quorumUnknownMetric)

	// A single responding member is enough to produce each series, so a failure matters only if it affects
	// all members.
	switch {
	case c.affectsAllMembers(status):
		reasons := labelValues("reason", status)
		return exporterFailure{text: "The exporter's requests to etcd are failing: " + describeReasons(reasons) + ".", advice: accessAdvice(reasons)}
	case len(quorum) > 0:
		reason := quorum[0].Labels["reason"]
		text := "The exporter cannot check the quorum. " + cluster.Unknown(reason).Help()
		return exporterFailure{text: strings.TrimSpace(text), advice: accessAdvice([]string{reason})}
	case len(reported(hasQuorumMetric)) > 0:
		return exporterFailure{text: "The cluster has no quorum, so some series cannot be measured.", advice: diagnoseAdvice}
	case c.affectsAllMembers(metrics) && !c.has(memberStart):
		return exporterFailure{
			text:   "The exporter cannot read the members' own metrics: " + describeReasons(labelValues("reason", metrics)) + ".",
			advice: "Check the exporter's --metrics-urls. " + diagnoseAdvice,
		}
	}
	return exporterFailure{}
}

// affectsAllMembers reports whether there is at least one failure and no member is known to be unaffected.
func (c *scrapedCluster) affectsAllMembers(failures []sample) bool {
	if len(failures) == 0 {
		return false
	}

	// A metrics URL that has never responded has no member label. It could belong to any member, so assume
	// that all members are affected.
	failing := labelValues("member", failures)
	if failures[0].Labels[nameLabel] == digestErrorMetric && slices.Contains(failing, "") {
		return true
	}

	return !slices.ContainsFunc(c.markers, func(w sample) bool {
		return w.Labels["member"] != "" && w.Value != 0 && !slices.Contains(failing, w.Labels["member"])
	})
}

func describeReasons(reasons []string) string {
	words := lists.Map(reasons, func(reason string) string { return sanitize(cluster.Reason(reason).Short()) })
	return strings.Join(words, "; ")
}

// accessAdvice returns advice on which exporter settings to check for the given failure reasons.
func accessAdvice(reasons []string) string {
	for _, text := range reasons {
		switch reason := cluster.Reason(text); {
		case reason == cluster.ReasonTLSClientCertRejected:
			return "Give the exporter a client certificate from a CA that etcd trusts (--cert and --key). " + diagnoseAdvice
		case reason.TLS():
			return "Check the exporter's --endpoints, --cacert, --cert and --key. " + diagnoseAdvice
		case reason == cluster.ReasonAuth, reason == cluster.ReasonDenied:
			return "Check the exporter's credentials (--username and --password-file) and that user's permissions. " + diagnoseAdvice
		}
	}
	return diagnoseAdvice
}
