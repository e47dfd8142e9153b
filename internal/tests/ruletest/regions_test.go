package ruletest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// regionCases are followers that serve 600 reads a minute, each of which takes two round trips.
var regionCases = []struct {
	name         string
	roundTrip    float64 // seconds
	maxLatency   int     // milliseconds
	slowRequests float64 // per minute
}{
	{name: "coasts", roundTrip: 0.062, maxLatency: 500, slowRequests: 600},
	{name: "continents", roundTrip: 0.3, maxLatency: 2000, slowRequests: 600},
	{name: "slow writes", roundTrip: 0.062, maxLatency: 500, slowRequests: 720},
	{name: "large reads nearby", roundTrip: 0.002, maxLatency: 250, slowRequests: 60},
	{name: "broken link", roundTrip: 0.45, maxLatency: 500, slowRequests: 600},
}

const latencyAlerts = `group by (cluster, kind) (ALERTS{type="high_latency"})`

func TestExporterRulesAllowForDistantRegions(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	roundTrips := seriesWith(`etcd_monitor_member_peer_round_trip_p25_floor_seconds peer="b"`, "VALUEx8")
	requests := seriesWith("etcd_monitor_member_slow_applies_total", "0+VALUEx8", `etcd_monitor_member_grpc_requests_total method="Range"`, "0+600x8")

	var inputs strings.Builder
	for _, c := range regionCases {
		labels := fmt.Sprintf(`cluster=%q,member="a"`, c.name)
		inputs.WriteString(exportedThresholds(t, labels, fmt.Sprint("max_latency_ms: ", c.maxLatency)))
		above, _ := slices.BinarySearch(peerBounds, c.roundTrip)
		inputs.WriteString(probesOf(labels, 2*c.roundTrip, 2000*c.roundTrip > float64(c.maxLatency)))
		inputs.WriteString(roundTrips(labels, peerBounds[above-1]) + requests(labels, c.slowRequests))
	}

	judge(t, rulesOf(t, exporterRules), "1m", inputs.String(), expectation("8m", latencyAlerts,
		`cluster="slow writes",kind="slow_applies"`, `cluster="large reads nearby",kind="slow_applies"`,
		`cluster="broken link",kind="peer_round_trip_slow"`, `cluster="broken link",kind="latency_high"`))
}

func TestSlowRoundsAllowForDistantRegions(t *testing.T) {
	suite.Rules(t)
	t.Parallel()

	var inputs strings.Builder
	for _, c := range []struct{ name, maxLatency, round string }{
		{name: "nearby", maxLatency: "100", round: "1.1"},
		{name: "continents", maxLatency: "2000", round: "2.3"},
		{name: "hung member", maxLatency: "1000", round: "2"},
	} {
		labels := fmt.Sprintf(`cluster=%q`, c.name)
		inputs.WriteString(exportedThresholds(t, labels, "max_latency_ms: "+c.maxLatency))
		inputs.WriteString(input("etcd_monitor_scrape_duration_seconds", labels, c.round+"x8"))
	}

	judge(t, rulesOf(t, exporterRules), "1m", inputs.String(),
		expectation("8m", `group by (cluster) (ALERTS{kind="scrape_slow"})`, `cluster="nearby"`, `cluster="hung member"`))
}

func TestNativeRulesAllowForDistantRegions(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	requests := seriesWith("etcd_server_slow_apply_total", "0+VALUEx8", `grpc_server_handled_total grpc_method="Range"`, "0+600x8")

	var inputs strings.Builder
	for _, c := range regionCases {
		labels := fmt.Sprintf(`cluster=%q,job="etcd",instance="a"`, c.name)
		inputs.WriteString(nativeRoundTrips(labels, c.roundTrip) + requests(labels, c.slowRequests))
		if 2*c.roundTrip > 0.5 { // etcd asks the leader again after half a second.
			inputs.WriteString(input("etcd_server_slow_read_indexes_total", labels, "0+60x8"))
		}
	}

	judge(t, nativeRulesWith(t, "peer_round_trip_p99_seconds: 409.6ms"), "1m", inputs.String(), expectation("8m", latencyAlerts,
		`cluster="slow writes",kind="slow_applies"`, `cluster="large reads nearby",kind="slow_applies"`,
		`cluster="broken link",kind="peer_round_trip_slow"`))
}

// A distant peer delays a member's reads only if it is the leader, or if a majority needs it.
func TestDistantMinorityDoesNotHideSlowRequests(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const near, far = 0.002, 0.3
	requests := seriesWith("etcd_server_slow_apply_total", "0+VALUEx8", "etcd_server_slow_read_indexes_total", "0+VALUEx8",
		`grpc_server_handled_total grpc_method="Range"`, "0+600x8")

	var inputs strings.Builder
	var want []string
	for _, c := range []struct {
		name   string
		peers  []float64 // round trips in seconds; the index is the peer's ID
		leader string    // empty if it is not scraped
		down   []int
		warns  bool
	}{
		{name: "leads nearby", peers: []float64{near, far}, leader: "self", warns: true},
		{name: "follows nearby", peers: []float64{near, near, far, far}, leader: "0", warns: true},
		{name: "distant leader", peers: []float64{near, far}, leader: "1"},
		{name: "distant majority", peers: []float64{near, far, far, far}, leader: "0"},
		{name: "neighbour down", peers: []float64{near, far}, leader: "self", down: []int{0}},
		{name: "distant peer down", peers: []float64{near, near, far, far}, leader: "self", down: []int{3}, warns: true},
		{name: "region down", peers: []float64{near, far, far, far}, leader: "self", down: []int{2, 3}},
		{name: "peers removed", peers: []float64{near, far}, leader: "self", down: []int{8, 9}, warns: true},
		{name: "unknown leader", peers: []float64{near, far}},
		{name: "unknown leader nearby", peers: []float64{near, near}, warns: true},
	} {
		labels := fmt.Sprintf(`cluster=%q,job="etcd",instance="self"`, c.name)
		inputs.WriteString(requests(labels, 60))
		for id, roundTrip := range c.peers {
			roundTrips := durationsOf("etcd_network_peer_round_trip_time_seconds", fmt.Sprintf(`,To="%d"`, id), peerBounds)
			inputs.WriteString(roundTrips(labels, roundTrip))
		}
		for _, id := range c.down {
			inputs.WriteString(input("etcd_network_active_peers", fmt.Sprintf(`%s,Remote="%d"`, labels, id), "0x8"))
		}

		if c.leader != "" {
			leader := fmt.Sprintf(`cluster=%q,job="etcd",instance=%q`, c.name, c.leader)
			inputs.WriteString(input("etcd_server_is_leader", leader, "1x8"))
			inputs.WriteString(input("etcd_server_id", fmt.Sprintf("%s,server_id=%q", leader, c.leader), "1x8"))
		}

		if c.warns {
			want = append(want, fmt.Sprintf("cluster=%q", c.name))
		}
	}

	judge(t, rulesOf(t, nativeRules), "1m", inputs.String(),
		expectation("8m", `group by (cluster) (ALERTS{alertname="EtcdServerSlowApplies"})`, want...)+
			expectation("8m", `group by (cluster) (ALERTS{alertname="EtcdServerSlowReadIndex"})`, want...))
}
