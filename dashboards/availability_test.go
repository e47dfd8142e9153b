package dashboards

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const availabilitySeries = "etcd_monitor:availability:ratio"

func TestAvailabilityIsShownWithTheUnobservedShare(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	quarters := func(values ...string) string {
		all := gap + " " // The range does not include its first moment.
		for _, value := range values {
			all += strings.Repeat(value+" ", int(span/step)/len(values))
		}
		return all
	}

	cases := []struct {
		cluster, recorded, up    string
		availability, unobserved string
	}{
		{cluster: "well", recorded: held("1"), up: held("1"), availability: "100.000%", unobserved: "0.000%"},
		{cluster: "outage", recorded: quarters("1", "0", "0.5", "1"), up: held("1"), availability: "62.500%", unobserved: "0.000%"},
		{cluster: "blip", recorded: quarters("1", "0.9999999", "1", "1"), up: held("1"), availability: "99.999%", unobserved: "0.000%"},
		{cluster: "down", recorded: held("0"), up: held("0"), availability: "0.000%", unobserved: "0.000%"},
		{cluster: "upgraded", recorded: quarters(gap, gap, gap, "1"), up: held("1"), availability: "100.000%", unobserved: "75.000%"},
		{cluster: "paused", recorded: quarters("1", gap, gap, "0"), up: quarters("1", gap, gap, "1"), availability: "50.000%", unobserved: "50.000%"},
		{cluster: "removed", recorded: quarters("0.5", gap, gap, gap), up: held(gap), availability: "50.000%", unobserved: "75.000%"},
		{cluster: "never", recorded: held(gap), up: held("1"), availability: "unknown [gray]", unobserved: "100.000%"},
	}

	made := recording{End: madeEnd}
	for _, c := range cases {
		made.add("etcd_monitor_cluster_up", "cluster="+c.cluster, c.up)
		made.add(availabilitySeries, "replica=a cluster="+c.cluster, c.recorded)
		made.add(availabilitySeries, "replica=b cluster="+c.cluster, c.recorded)
	}
	s := made.replay(t).see(t, only(bundled(t), "fleet", "cluster"), nil)

	for _, c := range cases {
		s.shows(t, "cluster/Availability", c.cluster+" available: "+c.availability, c.cluster+" unobserved: "+c.unobserved)

		inTable := strings.Replace(c.availability, "unknown", "–", 1)
		s.shows(t, "fleet/Availability", "Cluster: "+c.cluster+" | Availability: "+inTable+" | Unobserved: "+c.unobserved)
	}
}
