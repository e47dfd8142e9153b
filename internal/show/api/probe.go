package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// requiredParam returns the value of a parameter that must be given exactly once.
func requiredParam(q url.Values, name string) (string, error) {
	switch v := q[name]; len(v) {
	case 0:
		return "", fmt.Errorf("parameter %s is missing", name)
	case 1:
		return v[0], nil
	default:
		return "", fmt.Errorf("parameter %s is given %d times", name, len(v))
	}
}

// probe serves the metrics of the cluster named by the "target" or "cluster" parameter, like a multi-target
// exporter. The cluster must be configured: etcd-monitor never connects to an address taken from the URL.
func (a *api) probe(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	name, err := requiredParam(q, "target")
	if len(q["cluster"]) > 0 {
		if len(q["target"]) > 0 {
			http.Error(w, "the target and cluster parameters are synonyms: use only one of them", http.StatusBadRequest)
			return
		}
		name, err = requiredParam(q, "cluster")
	}
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case !slices.Contains(a.Fleet.Names(), name):
		a.sendUnknownCluster(w)
	default:
		a.clusterMetricsHandler(name).ServeHTTP(w, r)
	}
}

// clusterMetricsHandler returns the handler for the metrics of one cluster. Concurrent scrapes of it
// share an observation. Handlers are kept for every name that was ever configured.
func (a *api) clusterMetricsHandler(name string) http.Handler {
	if h, ok := a.probeHandlers.Load(name); ok {
		return h.(http.Handler)
	}
	h, _ := a.probeHandlers.LoadOrStore(name, a.Exporter.Handler(collector.HandlerOptions{
		Source: func(ctx context.Context) []fleet.View {
			v, err := a.Fleet.View(ctx, name)
			if err != nil {
				return nil // it has just been removed from the configuration
			}
			return []fleet.View{v}
		},
		Target: name, Cap: a.ScrapeCap, Logger: a.Logger,
	}))
	return h.(http.Handler)
}

// sendUnknownCluster responds with 404 and the list of configured clusters. It does not echo the requested name,
// which is untrusted input.
func (a *api) sendUnknownCluster(w http.ResponseWriter) {
	names := slices.Sorted(slices.Values(a.Fleet.Names()))
	http.Error(w, "there is no cluster with this name; configured clusters: "+strings.Join(names, ", "), http.StatusNotFound)
}
