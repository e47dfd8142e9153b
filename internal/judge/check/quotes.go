package check

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// When a finding has no known cause, the functions in this file quote the raw evidence instead.

// withFatalLines adds fatal log lines and other programs' errors, as figures, to the first finding about a
// member that stopped serving for no known reason. The lines are not reported as findings, because they may
// be outdated or mere consequences.
func withFatalLines(concluded []Finding, l Logs) []Finding {
	i := slices.IndexFunc(concluded, func(f Finding) bool {
		stopped := slices.Contains([]ID{Crashed, Killed, MemberStopped, ContainerEnds, MemberWaitsForPeers, Unreachable}, f.ID)
		return stopped && !f.hasEnded() && f.ExplainedBy == ""
	})
	if i < 0 {
		return concluded
	}

	quotes := lists.Map(l.Fatal, func(line string) string { return "Last fatal line in the log: " + line })

	const enough = 4
	for _, f := range l.Findings {
		leftOut := f.ID.Check().Subject == ClientErrors && !has(concluded, f.ID)
		if leftOut && f.Severity != cluster.Info && len(quotes) < enough {
			quotes = append(quotes, fmt.Sprintf("In the log: %s [%s]", f.Text, f.ID))
			quotes = append(quotes, f.Figures[:min(len(f.Figures), 1)]...)
		}
	}

	concluded = slices.Clone(concluded)
	concluded[i].Figures = slices.Concat(concluded[i].Figures, quotes)
	return concluded
}

// respondersByCluster returns one line for each cluster ID, listing the endpoints that responded with that ID.
func respondersByCluster(v *cluster.Verdict) (figures []string) {
	for _, id := range v.ClusterIDs {
		var endpoints []string
		for _, r := range v.Responders() {
			if r.Identity.Cluster == id {
				endpoints = append(endpoints, withName(cluster.SafeEndpoint(r.Endpoint), r.Name))
			}
		}
		if len(endpoints) > 0 {
			figures = append(figures, fmt.Sprintf("Cluster %v is responding at %s.", id, display.List(endpoints))+leaderOfCluster(v, id))
		}
	}
	return figures
}

// withName adds a member's name to its endpoint or ID, if the name is known.
func withName(text, name string) string {
	if name == "" {
		return text
	}
	return text + " (" + cluster.SafeLabel(name) + ")"
}

// leaderOfCluster returns a sentence that names the leader, or "" if none is confirmed. Only the
// main cluster's members have labels, so it uses an endpoint or the ID.
func leaderOfCluster(v *cluster.Verdict, id cluster.ID) (sentence string) {
	for _, r := range v.Responders() {
		switch {
		case r.Identity.Cluster != id, r.Leader == 0:
		case r.Identity.Member == r.Leader:
			return " Its leader is at " + withName(cluster.SafeEndpoint(r.Endpoint), r.Name) + "."
		default:
			sentence = " Its leader has the ID " + withName(r.Leader.String(), r.LeaderName) + "."
		}
	}
	return sentence
}
