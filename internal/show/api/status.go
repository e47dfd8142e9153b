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

// dataComparison is the last comparison of the members' data.
type dataComparison struct {
	Time    time.Time `json:"time"`
	Members int       `json:"members"`
	Differs *bool     `json:"differs,omitempty"`
}

func reasonOf(f check.Finding) object {
	return object{
		known("code", f.ID),
		known("severity", f.Severity),
		known("member", f.Member),
		known("message", f.Text),
		known("alert", f.ID.Check().Alert),
		known("since", nullableTime(f.Since)),
	}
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
	reasonNoTerm           = "no member has a confirmed term"
	reasonNoVersion        = "no member reported it"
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

func (a *api) statusOf(view *fleet.View, changes []cluster.Change) object {
	v, h := &view.Verdict, view.Health
	findings, versions := a.findings(view), versions(v)
	isCutOff := func(m cluster.Member) bool { return cluster.IsTrue(m.Partition) }
	isHealthy := func(s cluster.HealthState) bool { return s == cluster.Healthy }

	status := withReasons(
		known("cluster", v.Cluster),
		known("state", h.State),
		known("healthy", h.State == cluster.Healthy),
		known("degraded", h.State == cluster.Degraded),
		known("summary", h.Summary()),

		nullable("leader_id", cluster.Map(leaderOf(v), cluster.ID.String), reasonNoLeader),
		nullable("leader_name", cluster.Map(leaderOf(v), v.LabelOf), reasonNoLeader),
		nullable("has_leader", v.HasLeader, whyQuorumUnknown(v)),
		nullable("has_quorum", v.HasQuorum, whyQuorumUnknown(v)),
		nullable("member_count", memberCount(v), reasonNoMemberList),
		nullable("voter_count", v.Voters, reasonNoMemberList),
		nullable("learner_count", v.Learners, reasonNoMemberList),
		known("healthy_members", lists.Count(slices.Collect(maps.Values(h.Members)), isHealthy)),
		nullable("quorum_size", v.QuorumSize, reasonNoMemberList),
		nullable("failure_tolerance", v.FailureTolerance, reasonVoterUnreachable),
		known("leader_changes", countSince(changes, v.Start.Add(-time.Hour))),
		known("last_leader_change", timeOfLast(changes)),

		known("network_partition", slices.ContainsFunc(v.Members, isCutOff)),
		nullable("split_brain", splitBrain(v), "no member returned its status"),
		nullable("revision_went_back", view.Mark.WentBack(), "no member with a quorum returned its revision, or a lower one is not confirmed yet"),
		known("alarms", a.alarms(v)),
		nullable("raft_term", v.Term, reasonNoTerm),

		nullable("version", first(versions), reasonNoVersion),
		known("versions", versions),
		known("version_findings", diagnose.VersionsOf(findings)),
		known("upgrades", diagnose.UpgradesOf(view.Evidence(time.Now()))),

		known("findings", findings),
		known("reasons", lists.MapNonNil(h.Reasons(), reasonOf)),
		known("probable_causes", diagnose.CausesOf(view, findings)),
		known("blind_spots", diagnose.BlindSpotsOf(view)),
		known("errors", errorsOf(v)),
		known("last_check", toUTCMillis(v.Start)),
	)
	if r := view.Hash; r != nil {
		comparison := dataComparison{Time: toUTCMillis(r.At), Members: cluster.CountComparable(r.Hashes), Differs: r.Mismatch.Ptr()}
		status = append(status, known("data_comparison", comparison))
	}
	return status
}

func whyQuorumUnknown(v *cluster.Verdict) string {
	return cmp.Or(v.QuorumUnknown.Help(), "it could not be determined")
}

// leaderOf returns the confirmed leader.
func leaderOf(v *cluster.Verdict) cluster.Opt[cluster.ID] {
	return cluster.Opt[cluster.ID]{V: v.Leader.Leader, OK: v.Leader.Leader != 0}
}

// findings returns the findings about a cluster, with their steps. The steps omit the paths of files that
// contain secrets, which a read-only caller should not see.
func (a *api) findings(view *fleet.View) []check.Finding {
	name := view.Verdict.Cluster
	c, _ := a.configOf(name) // empty if the cluster has just been removed
	connection := config.Cluster{Site: c.Site, Endpoints: c.Endpoints}
	connection.TLS.CAFile, connection.TLS.CertFile = c.TLS.CAFile, c.TLS.CertFile
	connection.Auth.Username = c.Auth.Username
	connection.Operations.Enabled, connection.Operations.Username = c.Operations.Enabled, c.Operations.Username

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

// timeOfLast returns the time of the last change, or nil if there is none.
func timeOfLast(changes []cluster.Change) *time.Time {
	if len(changes) == 0 {
		return nil
	}
	return nullableTime(changes[len(changes)-1].At)
}

func countSince(changes []cluster.Change, since time.Time) int {
	return lists.Count(changes, func(c cluster.Change) bool { return c.At.After(since) })
}

// clusters lists the clusters, optionally filtered by label and state.
func (a *api) clusters(q *apiRequest) (any, error) {
	states, labels := q.listParam("state", "healthy", "degraded", "unhealthy", "unknown"), q.listParam("label")
	if err := q.validateParams(); err != nil {
		return nil, err
	}

	views := lists.Filter(a.Fleet.Recent(q.Context(), maxObservationAge), func(v fleet.View) bool {
		return matchesFilter(states, string(v.Health.State)) && hasLabels(v.Labels, labels)
	})
	for _, v := range views {
		if !v.Verdict.Start.IsZero() {
			q.noteObservation(v)
		}
	}
	return counted("clusters", a.summaries(q.Context(), views)), nil
}

func (a *api) getCluster(q *apiRequest, view *fleet.View) (any, error) {
	return a.summaries(q.Context(), []fleet.View{*view})[0], nil
}

func (a *api) summaries(ctx context.Context, views []fleet.View) []object {
	endpoints := map[string][]string{}
	for _, c := range a.Fleet.Configs() {
		endpoints[c.Name] = c.Endpoints
	}
	alerts, _, hasSource := a.firingAlerts(ctx)
	firing := map[string]int{}
	for i := range alerts {
		firing[alerts[i].Cluster]++
	}
	return lists.Map(views, func(view fleet.View) object {
		name := view.Verdict.Cluster
		return a.summaryOf(&view, endpoints[name], cluster.Opt[int]{V: firing[name], OK: hasSource})
	})
}

// summaryOf returns a cluster as it appears in the list of clusters.
func (a *api) summaryOf(view *fleet.View, endpoints []string, alerts cluster.Opt[int]) object {
	v := &view.Verdict
	summary := withReasons(
		known("name", v.Cluster),
		known("default", v.Cluster == a.DefaultCluster()),
		known("labels", orEmptyMap(view.Labels)),
		known("endpoints", orEmpty(endpoints)),
		known("state", view.Health.State),
		known("healthy", view.Health.State == cluster.Healthy),
		known("summary", view.Health.Summary()),
		nullable("has_quorum", v.HasQuorum, whyQuorumUnknown(v)),
		nullable("member_count", memberCount(v), reasonNoMemberList),
		nullable("version", first(versions(v)), reasonNoVersion),
		nullable("alerts", alerts, "no source of alerts is available"),
		known("last_check", nullableTime(v.Start)),
	)
	if v.MainCluster != 0 {
		summary = slices.Insert(summary, 1, known("cluster_id", v.MainCluster.String()))
	}
	return summary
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
