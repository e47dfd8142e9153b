package api

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

func (a *api) members(_ *apiRequest, view *fleet.View) (any, error) {
	v := &view.Verdict
	sorted := slices.SortedFunc(slices.Values(v.Members), func(x, y cluster.Member) int {
		return cmp.Or(strings.Compare(x.Label, y.Label), strings.Compare(x.ID.String(), y.ID.String()))
	})
	return withReasons(
		known("cluster", v.Cluster),
		known("member_count", len(v.Members)),
		nullable("quorum_size", v.QuorumSize, reasonNoMemberList),
		known("members", lists.MapNonNil(sorted, func(m cluster.Member) object { return memberOf(view, &m) })),
		known("timestamp", toUTCMillis(v.Start)),
	), nil
}

// getMember returns one member, by its ID or name.
func (a *api) getMember(q *apiRequest, view *fleet.View) (any, error) {
	for i := range view.Verdict.Members {
		if m := &view.Verdict.Members[i]; m.ID.String() == strings.ToLower(q.PathValue("id")) || m.Label == q.PathValue("id") {
			return memberOf(view, m), nil
		}
	}
	return nil, newProblem(http.StatusNotFound, "unknown_member", "the cluster has no member with this name or ID; IDs are hexadecimal")
}

// memberOf returns the status of one member.
func memberOf(view *fleet.View, m *cluster.Member) object {
	s, state, listed := memberDataOf(view, m), view.Health.Members[m.Label], cluster.FindMember(view.Verdict.List, m.ID)
	failures := slices.DeleteFunc(errorsOf(&view.Verdict), func(e endpointError) bool { return e.Member != m.Label })
	why := whyUnknown(m, failures)
	stalls, lastStall := stallsOf(view, m.ID)

	return withReasons(
		known("id", m.ID.String()),
		known("name", m.Label),
		known("peer_urls", orEmpty(listed.PeerURLs)),
		known("client_urls", orEmpty(listed.ClientURLs)),

		known("state", cmp.Or(state, cluster.HealthUnknown)),
		known("is_healthy", state == cluster.Healthy),
		nullable("is_leader", m.IsLeader, why),
		known("is_learner", m.Learner),
		known("is_started", m.Started),
		nullable("reachable", m.Up, "no known endpoint belongs to this member"),
		nullable("confirmed", m.Confirmed, "the member does not vote, or its linearizable read was inconclusive"),
		nullable("partition_suspected", m.Partition, "only known for voting members that respond"),

		nullable("rtt_ms", s.rtt, why),
		nullable("db_size", s.status.DBSize, why),
		nullable("db_size_in_use", s.status.DBInUse, why),
		nullableFinite("quota_bytes", s.quota, "the member does not report a quota, and none is configured"),
		nullable("version", cluster.Opt[string]{V: s.status.Version, OK: s.status.Version != ""}, why),
		nullable("raft_term", cluster.Opt[uint64]{V: s.status.Term, OK: m.Status != nil}, why),
		nullable("raft_index", s.status.RaftIndex, why),
		nullable("raft_applied_index", s.status.Applied, why),
		nullable("raft_lag_entries", m.Lag, why),
		nullable("revision", s.status.Revision, why),
		nullable("data_differs", view.Mark.Differs(m.ID), "only known if this voting member and another one return their revisions"),

		stalls,
		lastStall,
		known("alarms", orEmpty(m.Raised())),
		known("errors", failures),
		nullable("cert_expires_at", certificateExpiry(view, view.ClientURLsOf(m)), "the member presented no certificate"),
	)
}

// stallsOf returns the number of a member's stalls, and the last one.
func stallsOf(view *fleet.View, id cluster.ID) (count, last field) {
	why := "neither probes nor the member's own metrics have been examined"
	stalls, examined := view.Stalls[id]
	if examined {
		why = "the member has not stalled since etcd-monitor started"
	}

	s := stalls.Last
	stall := object{known("time", toUTCMillis(s.Ended)), known("seconds", s.Length.Round(time.Millisecond).Seconds()), known("cause", s.Cause)}
	return nullable("stalls", cluster.Opt[uint64]{V: stalls.Count(), OK: examined}, why),
		nullable("last_stall", cluster.Opt[object]{V: stall, OK: s.Length > 0}, why)
}

// whyUnknown returns the reason why the values that a member reports about itself are unknown.
func whyUnknown(m *cluster.Member, failed []endpointError) string {
	switch {
	case !m.Started:
		return "the member has never started"
	case len(failed) > 0:
		return failed[0].Message
	case m.Status == nil:
		return "no known endpoint belongs to this member"
	}
	return "the member does not report it"
}

// certificateExpiry returns the earliest expiry time of the server certificates presented at urls.
func certificateExpiry(view *fleet.View, urls []string) cluster.Opt[time.Time] {
	var first time.Time
	for _, c := range view.Certificates {
		ours := slices.ContainsFunc(urls, func(u string) bool { return cluster.SameEndpoint(u, c.Endpoint) })
		if c.Kind == "server" && ours && (first.IsZero() || c.NotAfter.Before(first)) {
			first = c.NotAfter
		}
	}
	return cluster.Opt[time.Time]{V: toUTCMillis(first), OK: !first.IsZero()}
}

// leader returns the current leader and the previous leader changes.
func (a *api) leader(q *apiRequest) (any, error) {
	limit := q.intParam("history", 100, 10_000)
	view, err := q.view()
	if err != nil {
		return nil, err
	}
	v := &view.Verdict
	changes, err := a.leaderChanges(q, v.Cluster)
	if err != nil {
		return nil, err
	}

	endpoint := first(cluster.FindMember(v.List, v.Leader.Leader).ClientURLs)
	endpoint.OK = endpoint.OK && v.Leader.Leader != 0
	since := view.Track.LeaderSince
	if n := len(changes); !since.OK && n > 0 && v.Leader.Term > 0 && changes[n-1].To.Term == v.Leader.Term {
		since = cluster.Known(changes[n-1].At)
	}

	return withReasons(
		known("cluster", v.Cluster),
		nullable("leader_id", cluster.Map(leaderOf(v), cluster.ID.String), reasonNoLeader),
		nullable("leader_name", cluster.Map(leaderOf(v), v.LabelOf), reasonNoLeader),
		nullable("endpoint", endpoint, "there is no confirmed leader, or it advertises no client URL"),
		nullable("has_leader", v.HasLeader, whyQuorumUnknown(v)),
		nullable("raft_term", v.Term, reasonNoTerm),
		known("last_change", timeOfLast(changes)),
		nullable("leader_since", cluster.Map(since, toUTCMillis), "no leader change has been observed yet"),
		known("changes_last_hour", countSince(changes, v.Start.Add(-time.Hour))),
		known("history", a.leaderHistory(v.Cluster, changes, limit)),
		known("timestamp", toUTCMillis(v.Start)),
	), nil
}

// leaderHistory returns up to limit of the changes whose new leader is known, newest first.
func (a *api) leaderHistory(name string, changes []cluster.Change, limit int) []object {
	labels, _ := a.Fleet.Labels(name) // none if the cluster has just been removed
	changes = lists.Filter(changes, func(c cluster.Change) bool { return c.To.Leader != 0 })
	slices.Reverse(changes)

	return lists.MapNonNil(changes[:min(len(changes), limit)], func(c cluster.Change) object {
		return object{
			known("timestamp", toUTCMillis(c.At)),
			known("old_leader_id", c.From.Leader.String()),
			known("old_leader_name", cmp.Or(labels[c.From.Leader], c.From.Leader.String())),
			known("new_leader_id", c.To.Leader.String()),
			known("new_leader_name", cmp.Or(labels[c.To.Leader], c.To.Leader.String())),
			known("term", c.To.Term),
		}
	})
}
