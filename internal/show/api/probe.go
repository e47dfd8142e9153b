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
func (a *api) probe(w http.ResponseWriter, r *http.Request) error {
	q, param := r.URL.Query(), "target"
	if q.Has("cluster") {
		param = "cluster"
	}

	name, err := requiredParam(q, param)
	switch {
	case q.Has("cluster") && q.Has("target"):
		return newProblem(http.StatusBadRequest, "", "the target and cluster parameters are synonyms: use only one of them")
	case err != nil:
		return newProblem(http.StatusBadRequest, "", "%s", err)
	case !slices.Contains(a.Fleet.Names(), name):
		return a.unknownTarget()
	}
	a.clusterMetricsHandler(name).ServeHTTP(w, r)
	return nil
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

// unknownTarget returns a 404 error with the list of configured clusters. It does not echo the requested name,
// which is untrusted input.
func (a *api) unknownTarget() error {
	names := slices.Sorted(slices.Values(a.Fleet.Names()))
	return newProblem(http.StatusNotFound, "", "there is no cluster with this name; configured clusters: %s", strings.Join(names, ", "))
}
