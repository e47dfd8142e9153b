package api

import (
	"log/slog"
	"net/http"
	"slices"
	"sync"
)

// These limits bound the logging of ignored parameters.
const (
	maxLoggedParameters   = 20 // maximum number of distinct parameter names logged
	maxParameterNameBytes = 64 // maximum length of a logged name, in bytes
)

// parameterLogger logs each unknown scrape parameter once. Such parameters, for example the collect[] of other
// exporters, are ignored without any sign of that in the response.
type parameterLogger struct {
	log *slog.Logger

	mu     sync.Mutex // guards what follows
	logged []string
}

// logUnknown wraps next, and logs any query parameter that is not listed in names.
func (p *parameterLogger) logUnknown(next handler, names ...string) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		for name := range r.URL.Query() {
			if !slices.Contains(names, name) {
				p.logIgnored(r.URL.Path, name)
			}
		}
		return next(w, r)
	}
}

func (p *parameterLogger) logIgnored(path, name string) {
	name = name[:min(len(name), maxParameterNameBytes)]
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(p.logged, name) || len(p.logged) >= maxLoggedParameters {
		return
	}
	p.logged = append(p.logged, name)
	p.log.Warn("unknown scrape parameter ignored", "path", path, "parameter", name)
}
