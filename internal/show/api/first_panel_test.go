package api

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// For each example of the catalogue, the dashboards begin with the same finding as diagnose.
func TestDashboardsLeadWithSameFindingAsDiagnose(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	var views []fleet.View
	want := map[string]string{}
	for i, e := range checktest.Examples {
		view := e.Cluster.CheckedView()
		view.Verdict.Cluster = string(e.ID) + strconv.Itoa(i)
		views = append(views, view)

		if first := diagnose.New(diagnose.Input{View: view, Now: checktest.Now}).Findings[0]; first.Ended.IsZero() {
			want[view.Verdict.Cluster] = fmt.Sprintf("%s of %q, %schecks.md#%[1]s", first.ID, first.Holder(), docs.URL)
		}
	}
	_, metrics, _ := get(serve(t, &stub{views: views}), "/metrics")
	prom := prometheusWith(t, metrics)

	for _, page := range grafanatest.Render(t, findingsPanel(t, prom, "cluster"), findingsPanel(t, prom, "fleet")) {
		got := map[string]string{}
		for _, row := range page[0].Rows {
			if name, finding, member := row[0].Text, row[2], row[3].Text; got[name] == "" {
				got[name] = fmt.Sprintf("%s of %q, %s", finding.Text, member, finding.Link)
			}
		}
		for name := range want {
			if got[name] != want[name] {
				t.Errorf("%s: %s begins with %s, want %s", page[0].Title, name, got[name], want[name])
			}
		}
	}
	t.Logf("%d of %d examples have a present finding", len(want), len(views))
}

func findingsPanel(t *testing.T, prom grafanatest.Prometheus, dashboard string) grafanatest.Page {
	t.Helper()
	text, err := dashboards.JSON(dashboard, "")
	etcdtest.OK(t, err)
	d, err := grafanatest.Read(text)
	etcdtest.OK(t, err)

	view, err := d.Open(t.Context(), prom, nil, checktest.Now.Add(-time.Hour), checktest.Now, time.Minute)
	etcdtest.OK(t, err)
	firstTable := slices.IndexFunc(d.Panels, func(p grafanatest.Panel) bool { return p.Type == "table" })
	page, err := view.Load(t.Context(), d.Panels[firstTable])
	etcdtest.OK(t, err)
	return page
}

// prometheusWith starts a Prometheus that has the metrics about whole clusters, at the time of the examples.
func prometheusWith(t *testing.T, metrics string) grafanatest.Prometheus {
	t.Helper()
	var samples bytes.Buffer
	for line := range strings.Lines(metrics) {
		if strings.HasPrefix(line, "etcd_monitor_cluster_") {
			fmt.Fprintln(&samples, strings.TrimSpace(line), checktest.Now.Unix())
		}
	}
	samples.WriteString("# EOF\n")

	file, data, address := filepath.Join(t.TempDir(), "samples"), t.TempDir(), freeport.For(t)
	etcdtest.OK(t, os.WriteFile(file, samples.Bytes(), 0o600))
	load := suite.Command(t, buildtest.Tool(t, "promtool"), "tsdb", "create-blocks-from", "openmetrics", file, data)
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("promtool: %v\n%s", err, out)
	}

	server := suite.Command(t, buildtest.Tool(t, "prometheus"), "--config.file="+os.DevNull, "--log.level=error",
		"--storage.tsdb.path="+data, "--storage.tsdb.retention.time=100y", "--web.listen-address="+address)
	server.Stderr = t.Output()
	etcdtest.OK(t, etcdtest.StartCommand(server))
	t.Cleanup(func() { _ = server.Wait() })

	prom := grafanatest.Prometheus{URL: "http://" + address}
	etcdtest.Eventually(t, 2*time.Minute, "Prometheus to start", func() bool {
		_, err := prom.Instant(t.Context(), "up", checktest.Now)
		return err == nil
	})
	return prom
}
