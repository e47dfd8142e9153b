package api

import (
	"errors"
	"io/fs"
	"net/http"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
)

// dashboard serves a Grafana dashboard as JSON. The page /dashboards/ lists them.
func (a *api) dashboard(w http.ResponseWriter, r *http.Request) {
	// Label settings are fixed at startup, as they are for the metrics, but the limits are updated on reload.
	site := a.Site
	if file := a.Configuration(); file != nil {
		site.Limits = file.Prometheus().Limits
	}

	name, isJSON := strings.CutSuffix(r.PathValue("file"), ".json")
	text, err := dashboards.Render(name, "", site)
	switch {
	case !isJSON || errors.Is(err, fs.ErrNotExist):
		http.NotFound(w, r)
	case err != nil:
		a.Logger.Error("cannot load dashboard", "name", name, "err", err)
		http.Error(w, "cannot load the dashboard; see the log", http.StatusInternalServerError)
	default:
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(text)
	}
}
