package promcheck

import (
	"strings"
	"testing"
)

func TestMissingSeriesFindingCitesExporterFailure(t *testing.T) {
	t.Parallel()
	const filters = "metric_relabel_configs"

	for name, c := range map[string]struct {
		series, reason string
		members        string // those that fail, of a and b
		exporters      int    // those that report it, of three
		says           string
	}{
		"its certificate":     {series: statusFailedMetric, reason: "tls_client_cert_rejected", members: "a b", exporters: 3, says: "--cert and --key"},
		"its password":        {series: quorumUnknownMetric, reason: "auth", members: "a", exporters: 3, says: "--password-file"},
		"a permission":        {series: statusFailedMetric, reason: "denied", members: "a b", exporters: 3, says: "permission denied"},
		"the metrics port":    {series: digestErrorMetric, reason: "refused", members: "a b", exporters: 3, says: "--metrics-urls"},
		"a lost quorum":       {series: hasQuorumMetric, members: "a", exporters: 3, says: "has no quorum"},
		"one member is down":  {series: statusFailedMetric, reason: "refused", members: "a", exporters: 3, says: filters},
		"one exporter is out": {series: quorumUnknownMetric, reason: "tls", members: "a", exporters: 1, says: filters},
	} {
		f := healthyFacts(t)
		f.drop(ofExporter, "etcd_monitor_member_")
		set := f.sets[ofExporter]
		for i, member := range []string{"a", "b", "b"} {
			set.markers[i].Labels["member"] = member
		}
		for _, exporter := range set.startTimes[:c.exporters] {
			for member := range strings.FieldsSeq(c.members) {
				failure := mergeLabels(exporter.Labels, labels{nameLabel: c.series, "member": member, "reason": c.reason})
				set.failures = append(set.failures, sample{Labels: failure, Value: 1})
			}
		}

		first := judge(f, nil).Findings[0]
		said := first.Text + " " + first.Advice
		if first.Code != codeSeriesMissing || !strings.Contains(said, c.says) || strings.Contains(said, filters) != (c.says == filters) {
			t.Errorf("%s: want %q, got %s: %s", name, c.says, first.Code, said)
		}
	}
}
