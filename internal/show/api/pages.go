package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/common/version"

	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api/page"
)

// pageRoutes returns the routes for browsers: the status page, dashboards and the login.
func (a *api) pageRoutes() (table []route) {
	add := func(pattern string, needs permission, h http.Handler) {
		table = append(table, route{pattern: pattern, permission: needs, handler: h, isPage: true})
	}

	o := page.Options{
		Fleet: a.Fleet, Events: a.Events, Alerts: a.Alerts, Alertmanager: a.Alertmanager,
		Benchmarks: a.benchmarksOf, Operations: a.operationsOf, Remedies: a.Remedies.Report, Findings: a.findings,
		MayChange: func(r *http.Request, cluster string) bool { return a.requireOperatorOn(rightsOf(r), cluster) == nil },
		Metrics:   func(r *http.Request) bool { return !a.NoExport && rightsOf(r).canReadAll },
		Logger:    a.Logger, Version: version.Version, Dashboards: a.Dashboards, Archive: a.pageTurns.limit(a.Archive), Login: a.Login != nil,
		AwaitTurn: func(ctx context.Context, archived bool) (func(), error) {
			return a.pageTurns.awaitMetrics(ctx, archived, store.Span{})
		},
		MetricsLink: strings.TrimPrefix(a.Settings.MetricsPath(), "/"),
	}

	page.Routes(o, func(path string, serve func(http.ResponseWriter, *http.Request) error) {
		if strings.HasSuffix(path, "/live") {
			serve = a.limitPageStreams(serve)
		}
		add("GET "+path, permRead, httpserver.Handler(a.Logger, serve))
	})

	if a.Dashboards {
		add("GET /dashboards/{file}", permRead, http.HandlerFunc(a.dashboard))
	}
	if a.Login != nil {
		add("GET "+httpserver.LoginPath, permNone, httpserver.Handler(a.Logger, a.Login.Begin))
		add("GET "+httpserver.CallbackPath, permNone, httpserver.Handler(a.Logger, a.Login.Callback))
		add("POST "+httpserver.LogoutPath, permNone, httpserver.Handler(a.Logger, a.Login.End))
	}
	return table
}

// limitPageStreams wraps the handler of a page update stream with the limit on concurrent streams.
func (a *api) limitPageStreams(serve func(http.ResponseWriter, *http.Request) error) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		leave, err := a.pageStreams.admitStream(w, r)
		if err != nil {
			return err
		}
		defer leave()
		return serve(w, r)
	}
}

// benchmarksOf returns the runs of a cluster for its page, newest first.
func (a *api) benchmarksOf(cluster string) []jobs.Run {
	return slices.DeleteFunc(a.Benchmarks.Runs(), func(r jobs.Run) bool { return r.Cluster != cluster })
}

// operationsOf returns the operations of a cluster for its page, newest first.
func (a *api) operationsOf(cluster string) []ops.Job {
	return slices.DeleteFunc(a.Operations.List(), func(j ops.Job) bool { return j.Cluster != cluster })
}
