package deploytest

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const managedValues = "preset=managed,prometheusOperator.enabled=true,apiServer.quota=8GiB"

// The preset installs the rules that "etcd-monitor render" prints, one dashboard, and nothing else.
func TestChartManagedPresetHasOnlyRulesAndDashboard(t *testing.T) {
	suite.Kubernetes(t)
	text, err := rules.Manifest{}.Render(rules.APIServer, rules.Options{})
	etcdtest.OK(t, err)
	text, err = rules.Quotas{"": 8 << 30}.Apply(text)
	etcdtest.OK(t, err)
	want := in[object](t, objects(t, text)["PrometheusRule"], "spec")

	for _, quota := range []string{"apiServer.quota=8GiB", "apiServer.quota=8589934592", "--set-json=apiServer.quota=8589934592", "--set-string=apiServer.quota=8589934592"} {
		text := template(t, "", "preset=managed,prometheusOperator.enabled=true,dashboards.enabled=true", quota)
		kinds := regexp.MustCompile(`(?m)^kind: .*`).FindAllString(string(text), -1)
		if slices.Sort(kinds); !slices.Equal(kinds, []string{"kind: ConfigMap", "kind: PrometheusRule"}) {
			t.Fatalf("%s: the chart installs %v", quota, kinds)
		}

		made := objects(t, text)
		in[string](t, made["ConfigMap"], "data", "etcd-monitor-apiserver.json")
		if !reflect.DeepEqual(in[object](t, made["PrometheusRule"], "spec"), want) {
			t.Errorf("%s: the rules differ from the output of \"etcd-monitor render\"", quota)
		}
	}
}

// Other presets get them only with a quota.
func TestChartAddsAPIServerRulesIfQuotaIsSet(t *testing.T) {
	suite.Kubernetes(t)
	for quota, want := range map[string]bool{"": false, "2GiB": true} {
		text := string(template(t, "", "preset=kubeadm,prometheusOperator.enabled=true,dashboards.enabled=true", "apiServer.quota="+quota))
		for part, want := range map[string]bool{"vector(2147483648)": want, "etcd-monitor-apiserver.json": want, "kind: DaemonSet": true, "etcd-monitor-fleet.json": true} {
			if strings.Contains(text, part) != want {
				t.Errorf("with the quota %q, the chart has %s: %v", quota, part, !want)
			}
		}
	}
}

func TestChartManagedPresetRejectsUnsupportedValues(t *testing.T) {
	suite.Kubernetes(t)
	for value, want := range map[string]string{
		"apiServer.quota=":                    "needs apiServer.quota",
		"apiServer.quota=8GB":                 "quota",
		"apiServer.quota=8":                   "quota",
		"apiServer.quota=8KiB":                "less than 1MiB",
		"prometheusOperator.enabled=auto":     "there would be no alerts",
		"backup.enabled=true":                 "backup",
		"operator.enabled=true":               "operator.enabled needs the exporter",
		"config.alerts.routes.info={console}": "config needs the exporter",
		"clusterName=prod":                    "clusterName needs the exporter",
	} {
		if _, err := templated(t, "", managedValues, value); err == nil || !regexp.MustCompile(`(?s)Error:.*`+want).MatchString(err.Error()) {
			t.Errorf("%s: %v, want %q", value, err, want)
		}
	}
}
