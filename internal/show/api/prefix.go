package api

import (
	"net/http"
	"path"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// withPrefix serves routes under the configured prefix. A request outside the prefix, which may have worked
// before the prefix was set, gets a response that gives the new path.
func (a *api) withPrefix(routes http.Handler) http.Handler {
	if a.Prefix == "" {
		return routes
	}

	inside := httpserver.WithPrefix(a.Prefix, routes)
	outside := a.sendingErrors(a.outsidePrefix)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(path.Clean(r.URL.Path)+"/", a.Prefix+"/") {
			inside.ServeHTTP(w, r)
			return
		}
		outside.ServeHTTP(w, r)
	})
}

// outsidePrefix responds to a request outside the prefix with an error that gives the prefixed path. Only the start
// page is redirected, because curl --fail treats a redirect as success and would report a health check or
// reload that never happened.
func (a *api) outsidePrefix(w http.ResponseWriter, r *http.Request) error {
	// Do not redirect proxied requests: a proxy that strips the prefix would cause a redirect loop.
	proxied := r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != ""
	if r.URL.Path == "/" && isReadOnly(r.Method) && !proxied {
		http.Redirect(w, r, a.Prefix+r.URL.RequestURI(), http.StatusFound)
		return nil
	}

	return newProblem(http.StatusNotFound, "", "all paths begin with %s/ (set by api.external_url): use %s, and make sure that no proxy strips the prefix",
		a.Prefix, a.Prefix+r.URL.EscapedPath())
}
