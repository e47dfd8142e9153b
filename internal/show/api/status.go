package api

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// clusterStatus is the JSON form of one cluster's status.
type clusterStatus struct {
	Cluster          string                    `json:"cluster"`
	State            cluster.HealthState       `json:"state"`
	Healthy          bool                      `json:"healthy"`
	Degraded         bool                      `json:"degraded"`
	Summary          string                    `json:"summary"`
	LeaderID         *string                   `json:"leader_id"`
	LeaderName       *string                   `json:"leader_name"`
	HasLeader        *bool                     `json:"has_leader"`
	HasQuorum        *bool                     `json:"has_quorum"`
	MemberCount      *int                      `json:"member_count"`
	VoterCount       *int                      `json:"voter_count"`
	LearnerCount     *int                      `json:"learner_count"`
	HealthyMembers   int                       `json:"healthy_members"`
	QuorumSize       *int                      `json:"quorum_size"`
	FailureTolerance *int                      `json:"failure_tolerance"`
	LeaderChanges    int                       `json:"leader_changes"`
	LastLeaderChange *time.Time                `json:"last_leader_change"`
	NetworkPartition bool                      `json:"network_partition"`
	SplitBrain       *bool                     `json:"split_brain"`
	RevisionWentBack *bool                     `json:"revision_went_back"`
	Comparison       *dataComparison           `json:"data_comparison,omitempty"`
	Alarms           []alarmStatus             `json:"alarms"`
	RaftTerm         *uint64                   `json:"raft_term"`
	Version          *string                   `json:"version"`
	Versions         []string                  `json:"versions"`
	VersionFindings  []diagnose.VersionFinding `json:"version_findings"`
	Upgrades         []diagnose.Upgrade        `json:"upgrades"`
	Findings         []check.Finding           `json:"findings"`
	Reasons          []reason                  `json:"reasons"`
	Causes           []diagnose.Cause          `json:"probable_causes"`
	BlindSpots       []diagnose.BlindSpot      `json:"blind_spots"`
	Errors           []endpointError           `json:"errors"`
	Unavailable      unknownFields             `json:"unavailable"`
	LastCheck        time.Time                 `json:"last_check"`
}

// dataComparison is the last comparison of the members' data.
type dataComparison struct {
	Time    time.Time `json:"time"`
	Members int       `json:"members"`
	Differs *bool     `json:"differs,omitempty"`
}

func comparisonOf(r *fleet.HashReport) *dataComparison {
	if r == nil {
		return nil
	}
	return &dataComparison{Time: toUTCMillis(r.At), Members: cluster.CountComparable(r.Hashes), Differs: r.Mismatch.Ptr()}
}

type reason struct {
	Code     check.ID         `json:"code"`
	Severity cluster.Severity `json:"severity"`
	Member   string           `json:"member"`
	Message  string           `json:"message"`
	Alert    string           `json:"alert"`
	Since    *time.Time       `json:"since"`
}

type endpointError struct {
	Endpoint string         `json:"endpoint"`
	Member   string         `json:"member"`
	Reason   cluster.Reason `json:"reason"`
	Message  string         `json:"message"`
}

type alarmStatus struct {
	Type       string     `json:"type"`
	MemberID   string     `json:"member_id"`
	MemberName string     `json:"member_name"`
	FirstSeen  *time.Time `json:"first_seen"`
}

const (
	reasonNoLeader         = "there is no confirmed leader"
	reasonNoMemberList     = "no member returned a member list"
	reasonVoterUnreachable = "etcd-monitor cannot reach a voting member"
)

// status returns the state of a cluster. The HTTP status is 200 even if the cluster is
// down, unless fail_on_unhealthy is set.
func (a *api) status(q *apiRequest) (any, error) {
	strict := q.boolParam("fail_on_unhealthy")
	getView := q.view
	if strict { // scripts act on this response, so it needs a fresh observation
		getView = q.freshView
	}
	view, err := getView()
	if err != nil {
		return nil, err
	}
	changes, err := a.leaderChanges(q, view.Verdict.Cluster)
	if err != nil {
		return nil, err
	}
	if h := view.Health; strict && (h.State == cluster.Unhealthy || h.State == cluster.HealthUnknown) {
		return nil, newProblem(http.StatusServiceUnavailable, "etcd_unavailable", "the cluster is %s: %s", h.State, h.Summary())
	}
	return a.statusOf(&view, changes), nil
}

func (a *api) statusOf(view *fleet.View, changes []cluster.Change) clusterStatus {
	v, h := &view.Verdict, view.Health
	s := clusterStatus{
		Cluster: v.Cluster, State: h.State, Healthy: h.State == cluster.Healthy, Degraded: h.State == cluster.Degraded, Summary: h.Summary(),
		Alarms: a.alarms(v), Versions: versions(v), Reasons: []reason{}, Errors: errorsOf(v), Unavailable: unknownFields{}, LastCheck: toUTCMillis(v.Start),
	}
	s.Findings = a.findings(view)
	s.Causes, s.VersionFindings = diagnose.CausesOf(view, s.Findings), diagnose.VersionsOf(s.Findings)
	s.Upgrades = diagnose.UpgradesOf(view.Evidence(time.Now()))
	s.BlindSpots, s.Comparison = diagnose.BlindSpotsOf(view), comparisonOf(view.Hash)

	g := &s.Unavailable
	why := cmp.Or(v.QuorumUnknown.Help(), "it could not be determined")
	s.HasQuorum, s.HasLeader = nullable(g, "has_quorum", v.HasQuorum, why), nullable(g, "has_leader", v.HasLeader, why)
	s.LeaderID, s.LeaderName = leaderOf(g, v)
	s.VoterCount, s.LearnerCount = nullable(g, "voter_count", v.Voters, reasonNoMemberList), nullable(g, "learner_count", v.Learners, reasonNoMemberList)
	s.QuorumSize = nullable(g, "quorum_size", v.QuorumSize, reasonNoMemberList)
	s.FailureTolerance = nullable(g, "failure_tolerance", v.FailureTolerance, reasonVoterUnreachable)
	s.MemberCount = nullable(g, "member_count", memberCount(v), reasonNoMemberList)
	s.RaftTerm = nullable(g, "raft_term", v.Term, "no member has a confirmed term")
	s.SplitBrain = nullable(g, "split_brain", splitBrain(v), "no member returned its status")
	s.RevisionWentBack = nullable(g, "revision_went_back", view.Mark.WentBack(),
		"no member with a quorum returned its revision, or a lower one is not confirmed yet")

	for _, state := range h.Members {
		if state == cluster.Healthy {
			s.HealthyMembers++
		}
	}
	s.NetworkPartition = slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return cluster.IsTrue(m.Partition) })
	s.Version = nullable(g, "version", first(s.Versions), "no member reported it")

	for _, r := range h.Reasons() {
		s.Reasons = append(s.Reasons, reason{
			Code: r.ID, Severity: r.Severity, Member: r.Member, Message: r.Text, Alert: r.ID.Check().Alert, Since: nullableTime(r.Since),
		})
	}

	s.LeaderChanges = countSince(changes, v.Start.Add(-time.Hour))
	if n := len(changes); n > 0 {
		s.LastLeaderChange = nullableTime(changes[n-1].At)
	}
	return s
}

// findings returns the findings about a cluster, with their steps. The steps omit the paths of files that
// contain secrets, which a read-only caller should not see.
func (a *api) findings(view *fleet.View) []check.Finding {
	name := view.Verdict.Cluster
	var connection config.Cluster
	for _, c := range a.Fleet.Configs() {
		if c.Name == name {
			connection.Site, connection.Endpoints = c.Site, c.Endpoints
			connection.TLS.CAFile, connection.TLS.CertFile = c.TLS.CAFile, c.TLS.CertFile
			connection.Auth.Username, connection.Operations.Enabled = c.Auth.Username, c.Operations.Enabled
			connection.Operations.Username = c.Operations.Username
		}
	}

	var ctl func(endpoints ...string) string
	if a.Connection != nil {
		printed := a.Connection(name)
		ctl = func(endpoints ...string) string { return printed.At(endpoints...).Ctl() }
	}

	findings := view.Findings(connection, ctl, time.Now())
	for i := range findings {
		findings[i].Since, findings[i].Ended = toUTCMillis(findings[i].Since), toUTCMillis(findings[i].Ended)
	}
	return findings
}

func errorsOf(v *cluster.Verdict) []endpointError {
	return lists.MapNonNil(v.Failed, func(f cluster.EndpointFailure) endpointError {
		return endpointError{Endpoint: f.Endpoint, Member: f.Member, Reason: f.Failure.Reason, Message: f.Failure.Help()}
	})
}

// memberCount counts voters and learners, started or not.
func memberCount(v *cluster.Verdict) cluster.Opt[int] {
	voters, votersKnown := v.Voters.Get()
	learners, learnersKnown := v.Learners.Get()
	return cluster.Opt[int]{V: voters + learners, OK: votersKnown && learnersKnown}
}

func splitBrain(v *cluster.Verdict) cluster.Opt[bool] {
	s := v.SplitBrain
	return cluster.Opt[bool]{V: cluster.IsTrue(s.ClusterID) || cluster.IsTrue(s.Leaders), OK: s.ClusterID.OK || s.Leaders.OK}
}

// leaderOf returns the confirmed leader.
func leaderOf(g *unknownFields, v *cluster.Verdict) (id, name *string) {
	if v.Leader.Leader == 0 {
		g.add("leader_id", reasonNoLeader)
		g.add("leader_name", reasonNoLeader)
		return nil, nil
	}
	return new(v.Leader.Leader.String()), new(v.LabelOf(v.Leader.Leader))
}

// versions returns the etcd versions of the members, most frequent first.
func versions(v *cluster.Verdict) []string {
	count := map[string]int{}
	for i := range v.Members {
		if st := v.Members[i].Status; st != nil && st.Version != "" {
			count[st.Version]++
		}
	}
	return orEmpty(slices.SortedFunc(maps.Keys(count), func(x, y string) int {
		return cmp.Or(cmp.Compare(count[y], count[x]), strings.Compare(x, y))
	}))
}

// alarms returns the active alarms, each with the time of its event.
func (a *api) alarms(v *cluster.Verdict) []alarmStatus {
	list := []alarmStatus{}
	for alarm, label := range v.ActiveAlarms {
		list = append(list, alarmStatus{Type: alarm.Type, MemberID: alarm.Member.String(), MemberName: label})
	}
	if len(list) == 0 {
		return list
	}
	slices.SortFunc(list, func(x, y alarmStatus) int {
		return cmp.Or(strings.Compare(x.MemberName, y.MemberName), strings.Compare(x.Type, y.Type))
	})
	events, _ := a.Events.List(store.EventFilter{Types: []store.EventType{store.AlarmRaised, store.AlarmCleared}, Clusters: []string{v.Cluster}})
	for i := range list {
		var last store.Event
		for _, e := range events {
			if e.Member == list[i].MemberName && e.Data["alarm"] == list[i].Type {
				last = e
			}
		}
		if last.Type == store.AlarmRaised { // An unfinished round shows an alarm before it has an event.
			list[i].FirstSeen = nullableTime(last.Time)
		}
	}
	return list
}

// leaderChanges returns the most recent leader changes of a cluster, oldest first. Changes from before this
// process started come from stored events, which do not include the leader IDs.
func (a *api) leaderChanges(q *apiRequest, name string) ([]cluster.Change, error) {
	changes, err := a.Fleet.Changes(name)
	if err != nil {
		return nil, q.mapError(err)
	}
	changes = slices.DeleteFunc(changes, func(c cluster.Change) bool { return c.Kind != cluster.LeaderChanged })
	events, _ := a.Events.List(store.EventFilter{Types: []store.EventType{store.LeaderChanged}, Clusters: []string{name}, Until: a.startTime})
	earlier := make([]cluster.Change, len(events))
	for i := range events {
		earlier[i] = cluster.Change{At: events[i].Time, Kind: cluster.LeaderChanged, To: cluster.Claim{Term: events[i].Number("term")}}
	}
	return append(earlier, changes...), nil
}

func countSince(changes []cluster.Change, since time.Time) int {
	return lists.Count(changes, func(c cluster.Change) bool { return c.At.After(since) })
}

// clusterSummary is a cluster in the list of clusters.
type clusterSummary struct {
	Name        string              `json:"name"`
	ClusterID   string              `json:"cluster_id,omitempty"`
	Default     bool                `json:"default"`
	Labels      map[string]string   `json:"labels"`
	Endpoints   []string            `json:"endpoints"`
	State       cluster.HealthState `json:"state"`
	Healthy     bool                `json:"healthy"`
	Summary     string              `json:"summary"`
	HasQuorum   *bool               `json:"has_quorum"`
	MemberCount *int                `json:"member_count"`
	Version     *string             `json:"version"`
	Alerts      *int                `json:"alerts"`
	Unavailable unknownFields       `json:"unavailable"`
	LastCheck   *time.Time          `json:"last_check"`
}

// clusters lists the clusters, optionally filtered by label and state.
func (a *api) clusters(q *apiRequest) (any, error) {
	states, labels := q.listParam("state", "healthy", "degraded", "unhealthy", "unknown"), q.listParam("label")
	if q.validateParams() != nil {
		return nil, nil // q has recorded the parameter error, which is sent instead
	}
	views, list := a.Fleet.Recent(q.Context(), maxObservationAge), []clusterSummary{}
	for i, line := range a.summaries(q.Context(), views) {
		if !matchesFilter(states, string(line.State)) || !hasLabels(line.Labels, labels) {
			continue
		}
		if line.LastCheck != nil {
			q.noteObservation(views[i])
		}
		list = append(list, line)
	}
	return struct {
		Clusters []clusterSummary `json:"clusters"`
		Count    int              `json:"count"`
	}{list, len(list)}, nil
}

func (a *api) getCluster(q *apiRequest, view *fleet.View) (any, error) {
	return a.summaries(q.Context(), []fleet.View{*view})[0], nil
}

func (a *api) summaries(ctx context.Context, views []fleet.View) []clusterSummary {
	endpoints := map[string][]string{}
	for _, c := range a.Fleet.Configs() {
		endpoints[c.Name] = c.Endpoints
	}
	alerts, _, counted := a.firingAlerts(ctx)
	firing := map[string]int{}
	for i := range alerts {
		firing[alerts[i].Cluster]++
	}
	list := make([]clusterSummary, len(views))
	for i := range views {
		name := views[i].Verdict.Cluster
		list[i] = a.summaryOf(&views[i], endpoints[name], cluster.Opt[int]{V: firing[name], OK: counted})
	}
	return list
}

func (a *api) summaryOf(view *fleet.View, endpoints []string, alerts cluster.Opt[int]) clusterSummary {
	v := &view.Verdict
	line := clusterSummary{
		Name: v.Cluster, Default: v.Cluster == a.DefaultCluster(), Labels: view.Labels, Endpoints: orEmpty(endpoints),
		State: view.Health.State, Healthy: view.Health.State == cluster.Healthy, Summary: view.Health.Summary(),
		Unavailable: unknownFields{}, LastCheck: nullableTime(v.Start),
	}
	if v.MainCluster != 0 {
		line.ClusterID = v.MainCluster.String()
	}
	if line.Labels == nil {
		line.Labels = map[string]string{}
	}
	g := &line.Unavailable
	line.HasQuorum = nullable(g, "has_quorum", v.HasQuorum, cmp.Or(v.QuorumUnknown.Help(), "it could not be determined"))
	line.MemberCount = nullable(g, "member_count", memberCount(v), reasonNoMemberList)
	line.Version = nullable(g, "version", first(versions(v)), "no member reported it")
	line.Alerts = nullable(g, "alerts", alerts, "no source of alerts is available")
	return line
}

// hasLabels reports whether labels contains all of want, each as name=value.
func hasLabels(labels map[string]string, want []string) bool {
	for _, w := range want {
		name, value, _ := strings.Cut(w, "=")
		if v, ok := labels[name]; !ok || v != value {
			return false
		}
	}
	return true
}
