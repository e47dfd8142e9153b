package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/prometheus/common/version"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api/page"
)

// pageRoutes returns the routes for browsers: the status page, dashboards and the login.
func (a *api) pageRoutes() (table []route) {
	add := func(pattern string, needs permission, h handler) {
		table = append(table, route{pattern: pattern, permission: needs, handler: h, isPage: true})
	}

	o := page.Options{
		Fleet: a.Fleet, Events: a.Events, Alerts: a.Alerts, Alertmanager: a.Alertmanager,
		Benchmarks: a.Benchmarks.Runs, Operations: a.Operations.List, Remedies: a.Remedies.Report, Findings: a.findings,
		MayChange: func(r *http.Request, cluster string) bool { return a.requireOperatorOn(rightsOf(r), cluster) == nil },
		Metrics:   func(r *http.Request) bool { return !a.NoExport && rightsOf(r).canReadAll },
		Logger:    a.Logger, Version: version.Version, Dashboards: a.Dashboards, Archive: a.pageTurns.limit(a.Archive), Login: a.Login != nil,
		AwaitTurn: func(ctx context.Context, archived bool) (func(), error) {
			return a.pageTurns.awaitMetrics(ctx, archived, store.Span{})
		},
		MetricsLink: strings.TrimPrefix(a.Settings.MetricsPath(), "/"),
	}

	page.Routes(o, func(path string, serve handler) {
		if strings.HasSuffix(path, "/live") {
			serve = a.pageStreams.limitStreams(serve)
		}
		add("GET "+path, permRead, serve)
	})

	if a.Dashboards {
		add("GET /dashboards/{file}", permRead, a.dashboard)
	}
	if a.Login != nil {
		add("GET "+httpserver.LoginPath, permNone, a.Login.Begin)
		add("GET "+httpserver.CallbackPath, permNone, a.Login.Callback)
		add("POST "+httpserver.LogoutPath, permNone, a.Login.End)
	}
	return table
}
