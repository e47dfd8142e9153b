// Package reporttest produces the reports of diagnose and top for example evidence, and records them for golden
// files.
package reporttest

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// Report is an alias of diagnose.Report for tests that are not allowed to import package diagnose.
type Report = diagnose.Report

// Of returns the report of diagnose on a cluster.
func Of(c checktest.Cluster) Report { return OnHost(c, nil, check.Logs{}) }

// OnHost returns the report of diagnose on a host, with the logs that were found there.
func OnHost(c checktest.Cluster, here *host.Host, logs check.Logs) Report {
	settings := config.Cluster{Endpoints: c.Configured}
	if here != nil && len(here.Members) > 0 {
		settings.Site = here.Members[0].Site
	}

	return diagnose.New(diagnose.Input{View: c.CheckedView(), Config: settings, Now: checktest.Now, Host: here, Logs: logs})
}

// Written returns a report in one of the formats of diagnose.
func Written(t testing.TB, r Report, format string) string {
	t.Helper()
	var out strings.Builder
	if err := diagnose.Write(&out, format, false, r); err != nil {
		t.Fatalf("the report cannot be written as %s: %v", format, err)
	}
	return out.String()
}
