package api

import (
	"net/http"
	"net/http/pprof"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// pprofRoutes returns the routes of Go's profiler, if it is enabled. Its handlers extend the write
// timeout of the server by the duration of the profile.
func (a *api) pprofRoutes() []route {
	if !a.Settings.Pprof {
		return nil
	}

	profile := func(path string, h http.HandlerFunc) route {
		serve := validateSecondsParam(infallible(httpserver.UntilShutdown(h)))
		return route{pattern: "GET /debug/pprof/" + path, permission: permProfile, isPage: true, handler: serve}
	}
	return []route{
		profile("", pprof.Index), // It also serves the named profiles, such as heap and goroutine.
		profile("profile", pprof.Profile),
		profile("trace", pprof.Trace),
		profile("symbol", pprof.Symbol),
		profile("cmdline", rejectCmdline),
	}
}

// rejectCmdline responds with 404 in place of pprof.Cmdline, because flags may contain secrets. The route
// exists because pprof's index page links to it.
func rejectCmdline(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "The command line is not served, because flags may contain secrets.", http.StatusNotFound)
}

// validateSecondsParam rejects an invalid duration, which package pprof would replace with its default.
func validateSecondsParam(next handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		query := r.URL.Query()
		seconds, err := strconv.ParseInt(query.Get("seconds"), 10, 32)
		if query.Has("seconds") && (err != nil || seconds <= 0) {
			return newProblem(http.StatusBadRequest, "", "The seconds parameter must be a positive whole number.")
		}
		return next(w, r)
	}
}
