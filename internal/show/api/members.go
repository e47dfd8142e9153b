package api

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// member is the JSON form of one member's status.
type member struct {
	ID                 string              `json:"id"`
	Name               string              `json:"name"`
	PeerURLs           []string            `json:"peer_urls"`
	ClientURLs         []string            `json:"client_urls"`
	State              cluster.HealthState `json:"state"`
	IsHealthy          bool                `json:"is_healthy"`
	IsLeader           *bool               `json:"is_leader"`
	IsLearner          bool                `json:"is_learner"`
	IsStarted          bool                `json:"is_started"`
	Reachable          *bool               `json:"reachable"`
	Confirmed          *bool               `json:"confirmed"`
	PartitionSuspected *bool               `json:"partition_suspected"`
	RTT                *float64            `json:"rtt_ms"`
	DBSize             *int64              `json:"db_size"`
	DBSizeInUse        *int64              `json:"db_size_in_use"`
	Quota              *float64            `json:"quota_bytes"`
	Version            *string             `json:"version"`
	RaftTerm           *uint64             `json:"raft_term"`
	RaftIndex          *uint64             `json:"raft_index"`
	RaftApplied        *uint64             `json:"raft_applied_index"`
	Lag                *uint64             `json:"raft_lag_entries"`
	Revision           *int64              `json:"revision"`
	DataDiffers        *bool               `json:"data_differs"`
	Stalls             *uint64             `json:"stalls"`
	LastStall          *stall              `json:"last_stall"`
	Alarms             []string            `json:"alarms"`
	Errors             []endpointError     `json:"errors"`
	CertExpires        *time.Time          `json:"cert_expires_at"`
	Unavailable        unknownFields       `json:"unavailable"`
}

func (a *api) members(_ *apiRequest, view *fleet.View) (any, error) {
	answer := struct {
		Cluster     string        `json:"cluster"`
		MemberCount int           `json:"member_count"`
		QuorumSize  *int          `json:"quorum_size"`
		Members     []member      `json:"members"`
		Unavailable unknownFields `json:"unavailable"`
		Timestamp   time.Time     `json:"timestamp"`
	}{Cluster: view.Verdict.Cluster, MemberCount: len(view.Verdict.Members), Members: []member{}, Unavailable: unknownFields{}, Timestamp: toUTCMillis(view.Verdict.Start)}
	answer.QuorumSize = nullable(&answer.Unavailable, "quorum_size", view.Verdict.QuorumSize, reasonNoMemberList)
	for i := range view.Verdict.Members {
		answer.Members = append(answer.Members, memberOf(view, &view.Verdict.Members[i]))
	}
	slices.SortFunc(answer.Members, func(x, y member) int { return cmp.Or(strings.Compare(x.Name, y.Name), strings.Compare(x.ID, y.ID)) })
	return answer, nil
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

func memberOf(view *fleet.View, m *cluster.Member) member {
	v := &view.Verdict
	state, listed := view.Health.Members[m.Label], cluster.FindMember(v.List, m.ID)
	a := member{
		ID: m.ID.String(), Name: m.Label, PeerURLs: orEmpty(listed.PeerURLs), ClientURLs: orEmpty(listed.ClientURLs),
		State: cmp.Or(state, cluster.HealthUnknown), IsHealthy: state == cluster.Healthy,
		IsLearner: m.Learner, IsStarted: m.Started, Alarms: orEmpty(m.Raised()), Unavailable: unknownFields{},
		Errors: slices.DeleteFunc(errorsOf(v), func(e endpointError) bool { return e.Member != m.Label }),
	}

	g, why := &a.Unavailable, whyUnknown(m, a.Errors)
	a.Reachable = nullable(g, "reachable", m.Up, "no known endpoint belongs to this member")
	a.IsLeader = nullable(g, "is_leader", m.IsLeader, why)
	a.Confirmed = nullable(g, "confirmed", m.Confirmed, "the member does not vote, or its linearizable read was inconclusive")
	a.PartitionSuspected = nullable(g, "partition_suspected", m.Partition, "only known for voting members that respond")
	a.Lag = nullable(g, "raft_lag_entries", m.Lag, why)
	a.Stalls, a.LastStall = stallsOf(g, view, m.ID)

	s := memberDataOf(view, m)
	st := &s.status
	a.RTT = nullable(g, "rtt_ms", s.rtt, why)
	a.Version = nullable(g, "version", cluster.Opt[string]{V: st.Version, OK: st.Version != ""}, why)
	a.RaftTerm = nullable(g, "raft_term", cluster.Opt[uint64]{V: st.Term, OK: m.Status != nil}, why)
	a.DBSize, a.DBSizeInUse = nullable(g, "db_size", st.DBSize, why), nullable(g, "db_size_in_use", st.DBInUse, why)
	a.RaftIndex, a.RaftApplied = nullable(g, "raft_index", st.RaftIndex, why), nullable(g, "raft_applied_index", st.Applied, why)
	a.Revision = nullable(g, "revision", st.Revision, why)
	a.DataDiffers = nullable(g, "data_differs", view.Mark.Differs(m.ID), "only known if this voting member and another one return their revisions")
	a.Quota = nullableFinite(g, "quota_bytes", s.quota, "the member does not report a quota, and none is configured")
	a.CertExpires = nullable(g, "cert_expires_at", certificateExpiry(view, view.ClientURLsOf(m)), "the member presented no certificate")
	return a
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

type leaderChange struct {
	Timestamp     time.Time `json:"timestamp"`
	OldLeaderID   string    `json:"old_leader_id"`
	OldLeaderName string    `json:"old_leader_name"`
	NewLeaderID   string    `json:"new_leader_id"`
	NewLeaderName string    `json:"new_leader_name"`
	Term          uint64    `json:"term"`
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

	answer := struct {
		Cluster         string         `json:"cluster"`
		LeaderID        *string        `json:"leader_id"`
		LeaderName      *string        `json:"leader_name"`
		Endpoint        *string        `json:"endpoint"`
		HasLeader       *bool          `json:"has_leader"`
		RaftTerm        *uint64        `json:"raft_term"`
		LastChange      *time.Time     `json:"last_change"`
		LeaderSince     *time.Time     `json:"leader_since"`
		ChangesLastHour int            `json:"changes_last_hour"`
		History         []leaderChange `json:"history"` // newest first
		Unavailable     unknownFields  `json:"unavailable"`
		Timestamp       time.Time      `json:"timestamp"`
	}{Cluster: v.Cluster, ChangesLastHour: countSince(changes, v.Start.Add(-time.Hour)), History: []leaderChange{}, Unavailable: unknownFields{}, Timestamp: toUTCMillis(v.Start)}

	g := &answer.Unavailable
	answer.LeaderID, answer.LeaderName = leaderOf(g, v)
	answer.HasLeader = nullable(g, "has_leader", v.HasLeader, cmp.Or(v.QuorumUnknown.Help(), "it could not be determined"))
	answer.RaftTerm = nullable(g, "raft_term", v.Term, "no member has a confirmed term")
	endpoint := first(cluster.FindMember(v.List, v.Leader.Leader).ClientURLs)
	endpoint.OK = endpoint.OK && v.Leader.Leader != 0
	answer.Endpoint = nullable(g, "endpoint", endpoint, "there is no confirmed leader, or it advertises no client URL")

	since := view.Track.LeaderSince
	if n := len(changes); !since.OK && n > 0 && v.Leader.Term > 0 && changes[n-1].To.Term == v.Leader.Term {
		since = cluster.Known(changes[n-1].At)
	}
	answer.LeaderSince = nullable(g, "leader_since", cluster.Map(since, toUTCMillis), "no leader change has been observed yet")

	names, _ := a.Fleet.Labels(v.Cluster)
	slices.Reverse(changes)
	if len(changes) > 0 {
		answer.LastChange = nullableTime(changes[0].At)
	}
	changes = slices.DeleteFunc(changes, func(c cluster.Change) bool { return c.To.Leader == 0 })
	for _, c := range changes[:min(len(changes), limit)] {
		answer.History = append(answer.History, leaderChange{
			Timestamp: toUTCMillis(c.At), Term: c.To.Term,
			OldLeaderID: c.From.Leader.String(), OldLeaderName: cmp.Or(names[c.From.Leader], c.From.Leader.String()),
			NewLeaderID: c.To.Leader.String(), NewLeaderName: cmp.Or(names[c.To.Leader], c.To.Leader.String()),
		})
	}
	return answer, nil
}
