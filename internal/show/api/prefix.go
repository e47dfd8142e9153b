package api

import (
	"net/http"
	"path"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// belowPrefix serves routes below the prefix. Other paths, which worked before there was a
// prefix, are answered with the new one.
func (a *api) belowPrefix(routes http.Handler) http.Handler {
	if a.Prefix == "" {
		return routes
	}

	inside := httpserver.WithPrefix(a.Prefix, routes)
	outside := splitByAPI(withRequestID(a.jsonErrors(a.moved)), httpserver.Handler(a.Logger, a.moved))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(path.Clean(r.URL.Path)+"/", a.Prefix+"/") {
			inside.ServeHTTP(w, r)
			return
		}
		outside.ServeHTTP(w, r)
	})
}

// moved names the path with the prefix. Only the start page is redirected: curl --fail takes a
// redirection for success, and so would pass a health check or a reload that did not happen.
func (a *api) moved(w http.ResponseWriter, r *http.Request) error {
	// A proxy that removes the prefix would be redirected forever.
	proxied := r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != ""
	if r.URL.Path == "/" && isReadOnly(r.Method) && !proxied {
		http.Redirect(w, r, a.Prefix+r.URL.RequestURI(), http.StatusFound)
		return nil
	}

	return refuse(http.StatusNotFound, "", "all paths begin with %s/ (set by api.external_url): use %s, and make sure that no proxy strips the prefix",
		a.Prefix, a.Prefix+r.URL.EscapedPath())
}
