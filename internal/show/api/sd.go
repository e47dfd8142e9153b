package api

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// discovery serves Prometheus HTTP service discovery, with one /proxy target per member. At startup and after
// a reload, it responds with 503 until every cluster has been observed once, so that Prometheus keeps its
// previous targets.
func (a *api) discovery(w http.ResponseWriter, r *http.Request) error {
	views := a.Fleet.Latest()
	if !a.Fleet.Ready() || slices.ContainsFunc(views, func(v fleet.View) bool { return v.Verdict.Start.IsZero() }) {
		return newProblem(http.StatusServiceUnavailable, "", "etcd-monitor is starting or stuck: not every cluster has a recent observation")
	}

	host, scheme := r.Host, "http"
	if r.TLS != nil {
		scheme = "https"
	}
	if u := a.ExternalURL; u != nil {
		host, scheme = u.Host, u.Scheme
	}

	groups := []object{}
	for _, view := range views {
		for i := range view.Verdict.Members {
			if m := &view.Verdict.Members[i]; m.Started && hasMetrics(&view, m) {
				groups = append(groups, a.memberTarget(host, scheme, &view, m))
			}
		}
	}

	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(groups)
}

// hasMetrics reports whether etcd-monitor can reach the member's own metrics. Members that it has never
// reached are left out of discovery, because their targets would wrongly appear to be down.
func hasMetrics(v *fleet.View, m *cluster.Member) bool {
	return !m.Unreached || slices.ContainsFunc(v.Digests, func(d fleet.Digest) bool { return d.Member == m.Label && d.Failure == "" })
}

// memberTarget returns the target group for one member, including the cluster's configured labels.
// Configuration validation ensures that those do not collide with the labels set here.
func (a *api) memberTarget(host, scheme string, v *fleet.View, m *cluster.Member) object {
	name, id := v.Verdict.Cluster, m.ID.String()
	labels := map[string]string{
		"__metrics_path__": a.Prefix + "/proxy", "__scheme__": scheme,
		"__param_cluster": name, "__param_member": id,
		a.Site.Label(): name, "member": m.Label, "member_id": id,
		"instance": name + "/" + m.Label, "via": "proxy",
	}
	maps.Copy(labels, v.Labels)
	return object{known("targets", []string{host}), known("labels", labels)}
}
