package check

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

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
