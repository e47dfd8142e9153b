package api

import (
	"log/slog"
	"net/http"
	"slices"
	"sync"
)

// Limits for the log about ignored parameters.
const (
	maxParameters    = 20 // clients can send any number
	maxParameterName = 64 // bytes
)

// parameters logs unknown parameters of scrapes, once for each. They are ignored, such
// as collect[] of other exporters, and the response does not show that.
type parameters struct {
	log *slog.Logger

	mu     sync.Mutex // guards what follows
	logged []string
}

// supporting serves next, which supports the named parameters.
func (p *parameters) supporting(next http.Handler, names ...string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name := range r.URL.Query() {
			if !slices.Contains(names, name) {
				p.ignored(r.URL.Path, name)
			}
		}
		next.ServeHTTP(w, r)
	})
}

func (p *parameters) ignored(path, name string) {
	name = name[:min(len(name), maxParameterName)]
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(p.logged, name) || len(p.logged) >= maxParameters {
		return
	}
	p.logged = append(p.logged, name)
	p.log.Warn("unknown scrape parameter ignored", "path", path, "parameter", name)
}
