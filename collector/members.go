package collector

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	memberUp = gauge("etcd_monitor_member_up",
		"Whether the member responds to a Status request in time. "+
			"Without a working endpoint, it is 0 if the leader receives nothing from the member. "+
			"Absent if its state is unknown, as when the TLS handshake fails or permission is denied.", "cluster", "member")
	memberDown = gauge("etcd_monitor_member_down",
		"The opposite of etcd_monitor_member_up. Where that is absent, it is 1 if the member cannot be reached at its advertised "+
			"address although another member can.", "cluster", "member")
	memberConfigured = gauge("etcd_monitor_member_configured",
		"Whether a configured endpoint leads to this member and no other. "+
			"0 means that the member is known only from the member list or through a load balancer.", "cluster", "member")
	memberIsLeader = gauge("etcd_monitor_member_is_leader",
		"Whether the member claims to be the leader. A deposed leader briefly continues to do so.", "cluster", "member")
	memberIsLearner = gauge("etcd_monitor_member_is_learner",
		"Whether the member is a learner.", "cluster", "member")
	memberHasLeader = gauge("etcd_monitor_member_has_leader",
		"Whether the member reports that the cluster has a leader. This is the member's own view and may be several seconds old. "+
			"Do not rely on it for learners.", "cluster", "member")
	memberConfirmed = gauge("etcd_monitor_member_confirmed",
		"Whether a linearizable read through the member succeeds. Voting members only; absent if unknown.", "cluster", "member")
	memberPartition = gauge("etcd_monitor_member_partition_suspected",
		"Whether the member responds to etcd-monitor but seems to be cut off from its peers. "+
			"Present only for voting members that are responding; the others are down or unreachable.", "cluster", "member")
	memberDowngrade = gauge("etcd_monitor_member_downgrade_enabled",
		"Whether the member reports that a downgrade is in progress. etcd 3.6 and later.", "cluster", "member")
	memberRTT = gauge("etcd_monitor_member_rtt_seconds",
		"How long the member took to respond to a Status request, "+
			"or how long etcd-monitor waited if the request timed out.", "cluster", "member")
	memberInfo = gauge("etcd_monitor_member_info",
		"Always 1. IDs are hexadecimal, as etcdctl prints them; versions are empty while the member is not responding.",
		"cluster", "member", "member_id", "cluster_id", "version", "storage_version")
	memberUnreachable = gauge("etcd_monitor_member_unreachable",
		"1 for each endpoint that did not return its Status in this scrape; the reason label gives the cause. "+
			"The member label is empty if the endpoint cannot be matched to a member.", "cluster", "member", "endpoint", "reason")
	memberPermitted = gauge("etcd_monitor_member_rpc_permitted",
		"Whether etcd-monitor has permission for this request, as far as this scrape shows.", "cluster", "member", "rpc")
	memberAdvertised = gauge("etcd_monitor_member_advertised_reachable",
		"Whether the member responds at the client URL it advertises, which clients use if they follow the member list. "+
			"Checked every 5 minutes. Also 0 for a link-local or unspecified address, "+
			"and for a loopback address unless a configured endpoint is also a loopback address.", "cluster", "member", "endpoint")
	discoverySuccess = gauge("etcd_monitor_cluster_discovery_success",
		"Whether the last service discovery, through DNS or a target file, found endpoints. "+
			"If 0, the previously discovered endpoints stay in use. Absent if the endpoints are configured directly.", "cluster", "source")
	discoveredEndpoints = gauge("etcd_monitor_cluster_discovered_endpoints",
		"Number of endpoints in use that were found through DNS or a target file.", "cluster", "source")
	membershipChanges = counter("etcd_monitor_cluster_membership_changes_total",
		"Observed changes to the member list: members added, removed or promoted.", "cluster")
	keyCountDrop = gauge("etcd_monitor_cluster_keys_fell",
		"Number of keys lost in the latest sharp drop in the key count. Reported for 15 minutes after the drop; otherwise 0. "+
			"Absent if the members' own metrics are not read.", "cluster")
	leases = gauge("etcd_monitor_cluster_leases",
		"Number of leases. They are listed at the start and after a member's restart, at most hourly, and followed through the members' counters. "+
			"Absent if etcd refuses to list them, if no member's own metrics are read, "+
			"or until the next listing if all that are read have loaded a raft snapshot.", "cluster")
)

var memberFamilies = []*family{
	memberUp, memberDown, memberConfigured, memberIsLeader, memberIsLearner, memberHasLeader, memberConfirmed,
	memberPartition, memberDowngrade, memberRTT, memberInfo, memberUnreachable, memberPermitted, memberAdvertised, membershipChanges,
	memberStalls, memberLastStall, keyCountDrop, leases, discoverySuccess, discoveredEndpoints, clusterInfo,
	memberAcceptsConnections, memberConnectionError, clusterAcceptsConnections,
}

func collectMembers(s *sink, view *fleet.View) {
	v := &view.Verdict
	for m := range v.EachMember {
		collectMember(s, m)
		addOptionalBool(s, memberDown, isDown(m, view.Advertised), m.Label)
	}
	for _, f := range v.Failed {
		s.add(memberUnreachable, 1, f.Member, cluster.SafeEndpoint(f.Endpoint), string(f.Failure.Reason))
	}
	for _, a := range view.Advertised {
		s.add(memberAdvertised, boolToFloat(a.Reachable), a.Member, cluster.SafeEndpoint(a.URL))
	}
	s.add(membershipChanges, float64(view.Track.MembershipChanges))
	collectNewConnections(s, view)
	collectStalls(s, view)
	addOptionalNumber(s, keyCountDrop, view.KeysLost)
	addOptionalNumber(s, leases, view.Leases)
	collectLabels(s, view)
	if d := view.Discovery; d != nil {
		s.add(discoverySuccess, boolToFloat(d.OK), d.Source)
		s.add(discoveredEndpoints, float64(d.Endpoints), d.Source)
	}
}

// isDown also judges a member that was already down when the exporter started, and is known only from the member list.
// Behind a NAT, no advertised address can be reached, so that says nothing.
func isDown(m *cluster.Member, advertised []fleet.Advertised) cluster.Opt[bool] {
	if up, known := m.Up.Get(); known {
		return cluster.Known(!up)
	}

	isReachable := func(a fleet.Advertised) bool { return a.Reachable }
	own := lists.Filter(advertised, func(a fleet.Advertised) bool { return a.Member == m.Label })
	isMissing := len(own) > 0 && !slices.ContainsFunc(own, isReachable)
	return cluster.KnownIf(true, isMissing && slices.ContainsFunc(advertised, isReachable))
}

func collectMember(s *sink, m *cluster.Member) {
	addOptionalBool(s, memberUp, m.Up, m.Label)
	s.add(memberConfigured, boolToFloat(m.Configured), m.Label)
	addOptionalBool(s, memberIsLeader, m.IsLeader, m.Label)
	if m.Listed || m.Status != nil {
		s.add(memberIsLearner, boolToFloat(m.Learner), m.Label)
	}
	addOptionalBool(s, memberHasLeader, m.HasLeader, m.Label)
	addOptionalBool(s, memberConfirmed, m.Confirmed, m.Label)
	addOptionalBool(s, memberPartition, m.Partition, m.Label)
	var version, storage string
	if st := m.Status; st != nil {
		addOptionalBool(s, memberDowngrade, st.DowngradeEnabled, m.Label)
		version, storage = st.Version, st.StorageVersion
	}
	addOptionalNumber(s, memberRTT, cluster.Map(m.RoundTrip(), time.Duration.Seconds), m.Label)
	s.add(memberInfo, 1, m.Label, m.ID.String(), m.ClusterID.String(), version, storage)
	for _, p := range m.Permissions {
		s.add(memberPermitted, boolToFloat(p.Allowed), m.Label, p.RPC)
	}
}
