package deploytest

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestServiceMonitorFollowsTelemetryPath(t *testing.T) {
	suite.Kubernetes(t)
	for _, values := range []string{
		"config.api.telemetry_path=/stats",
		"config.api.telemetry_path=/other,extraArgs={--web.telemetry-path=/stats}",
		"extraArgs={--web.telemetry-path=/stats,--collector.hash}",
		"config.api.telemetry_path=/other,prometheusOperator.endpoint.path=/stats",
	} {
		monitor := objects(t, template(t, "servicemonitor.yaml", ordersValues, "prometheusOperator.enabled=true", values))["ServiceMonitor"]
		if got := in[string](t, monitor, "spec", "endpoints", 0, "path"); got != "/stats" {
			t.Errorf("%s: the path is %s", values, got)
		}
	}
}

// The ServiceMonitor changes at once, but a running exporter keeps its path.
func TestChangingTelemetryPathReplacesPods(t *testing.T) {
	suite.Kubernetes(t)
	seen := map[string]bool{}
	for _, path := range []string{"/metrics", "/stats", "/other"} {
		workload := string(template(t, "workload.yaml", ordersValues, "config.api.telemetry_path="+path))
		if seen[workload] {
			t.Errorf("a change to %s leaves the pods running", path)
		}
		seen[workload] = true
	}
}
