package api

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
)

// dashboard serves a Grafana dashboard as JSON. The page /dashboards/ lists them.
func (a *api) dashboard(w http.ResponseWriter, r *http.Request) error {
	// Label settings are fixed at startup, as they are for the metrics, but the limits are updated on reload.
	site := a.Site
	if file := a.Configuration(); file != nil {
		site.Limits = file.Prometheus().Limits
	}

	name, isJSON := strings.CutSuffix(r.PathValue("file"), ".json")
	text, err := dashboards.Render(name, "", site)
	switch {
	case !isJSON || errors.Is(err, fs.ErrNotExist):
		return newProblem(http.StatusNotFound, "", "404 page not found")
	case err != nil:
		return newProblem(http.StatusInternalServerError, "", "cannot load the dashboard; see the log").withCause(fmt.Errorf("%s: %w", name, err))
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(text)
	return nil
}
