package main

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/promcheck"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// seriesServedAt starts an exporter with the flags, and returns the names of the series at the path.
func seriesServedAt(t *testing.T, path string, flags ...string) []string {
	t.Helper()
	address, log := freeport.For(t), &buffer{}
	flags = append(flags, "--endpoints="+freeport.For(t), "--web.listen-address="+address, "--no-collector.probes", "--no-collector.digest")

	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { runContext(t.Context(), flags, io.Discard, log) })
	await(t, "the exporter to listen", func() bool { return strings.Contains(log.String(), "msg=listening") })

	status, body := get(t, "http://"+address+path)
	if status != http.StatusOK {
		t.Fatalf("%s: %d %s", path, status, body)
	}
	return slices.Compact(regexp.MustCompile(`(?m)^\w+`).FindAllString(body, -1))
}

func TestDisablingExporterMetricsKeepsInputsOfRules(t *testing.T) {
	inputs, err := promcheck.Series(rules.Exporter)
	etcdtest.OK(t, err)
	all := seriesServedAt(t, "/metrics")
	kept := seriesServedAt(t, "/metrics", "--web.disable-exporter-metrics")
	if !slices.Contains(all, "go_goroutines") || !slices.Contains(inputs, "etcd_monitor_build_info") {
		t.Fatalf("nothing to compare: the exporter serves %v, and the rules read %v", all, inputs)
	}

	for _, name := range all {
		isKept := slices.Contains(kept, name)
		if !isKept && slices.Contains(inputs, name) {
			t.Errorf("%s is missing, but a rule or a dashboard reads it", name)
		}
		if isKept && !strings.HasPrefix(name, "etcd_") {
			t.Errorf("%s is still served", name)
		}
	}
}

func TestRenderedJobFindsTelemetryPath(t *testing.T) {
	flags := []string{"--web.external-url=http://localhost/etcd/", "--web.telemetry-path=/my/stats"}
	for _, site := range []rendered{
		renderSite(t, "etcd: {endpoints: [a:1]}", flags...),
		renderSite(t, "etcd: {endpoints: [a:1]}\napi: {external_url: 'http://localhost/etcd', telemetry_path: /my/stats}"),
	} {
		if job := site.read(t, "prometheus/scrape.yml"); !strings.Contains(job, `metrics_path: "/etcd/my/stats"`) {
			t.Errorf("the job has another path:\n%s", job)
		}
	}

	if served := seriesServedAt(t, "/etcd/my/stats", flags...); !slices.Contains(served, "etcd_monitor_cluster_up") {
		t.Errorf("the path serves %v", served)
	}
}
