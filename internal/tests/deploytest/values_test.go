package deploytest

import (
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const ordersValues = "endpoints={https://orders:2379},clusterName=orders,tls.secretName=orders"

func TestChartCombinesConfigWithOtherValues(t *testing.T) {
	suite.Kubernetes(t)
	const (
		orders = "name: orders, endpoints: ['https://orders:2379'], "
		pair   = "cert_file: /etc/etcd-monitor/tls/tls.crt, key_file: /etc/etcd-monitor/tls/tls.key"
		files  = "ca_file: /etc/etcd-monitor/tls/ca.crt, " + pair
	)
	for _, c := range []struct{ values, section, want string }{
		{values: "config.etcd.labels.team=a", section: "etcd", want: orders + "labels: {team: a}, tls: {" + files + "}"},
		{values: "config.etcd.discover_members=false", section: "etcd", want: orders + "discover_members: false, tls: {" + files + "}"},
		{values: "config.etcd.tls.server_name=a", section: "etcd", want: orders + "tls: {server_name: a, " + files + "}"},
		{
			values: "config.etcd.tls.key_file=/a", section: "etcd",
			want: orders + "tls: {" + strings.Replace(files, "/etc/etcd-monitor/tls/tls.key", "/a", 1) + "}",
		},
		{values: "config.etcd.tls.insecure_skip_verify=true", section: "etcd", want: orders + "tls: {insecure_skip_verify: true, " + pair + "}"},

		{values: "config.etcd.labels.team=a,config.etcd.data_volume=job='node'", section: "etcd", want: orders + "labels: {team: a}, data_volume: job='node', tls: {" + files + "}"},

		// These releases must go on monitoring the same cluster under the same name.
		{values: "config.etcd.endpoints={other:2379}", section: "etcd", want: "endpoints: ['other:2379']"},
		{values: "config.etcd.dns_srv=example.com", section: "etcd", want: "dns_srv: example.com"},
		{values: "config.etcd.labels.team=a,extraArgs={--endpoints=other:2379}", section: "etcd", want: "labels: {team: a}"},

		{values: "config.alerts.no_paging={orders},config.alerts.console.enabled=false", section: "alerts", want: "console: {enabled: false}"},
		{values: "preset=kubeadm,config.monitoring.probe.samples=0", section: "monitoring", want: "metrics_interval: 30s, probe: {samples: 0}"},
		{values: "storage.postgresql.host=a,config.storage.postgresql.port=6432", section: "storage", want: "enabled: true, postgresql: {host: a, port: 6432}"},
	} {
		configMap := objects(t, template(t, "configmap.yaml", ordersValues, c.values))["ConfigMap"]
		got := decode(t, in[string](t, configMap, "data", "etcd-monitor.yml"))[c.section]
		if want := decode(t, "{"+c.want+"}"); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, want %v", c.values, got, want)
		}
	}
}

func TestChartWarnsAboutValuesWithoutEffect(t *testing.T) {
	suite.Kubernetes(t)
	subject := regexp.MustCompile(`# WARNING: (\S+)`)
	for _, c := range []struct{ values, want string }{
		{values: "config.etcd.labels.team=a,config.alerts.slack.enabled=false,extraArgs={--collector.hash}"},
		{values: "config.etcd.name=other,tls.hostDirectory=/a,extraArgs={--username=a}", want: "clusterName tls.hostDirectory --username"},
		{values: "config.etcd.dns_srv=example.com", want: "endpoints clusterName tls.secretName"},
		{values: "config.clusters[0].name=orders,config.clusters[0].endpoints={a:1},config.clusters[0].tls.ca_file=/etc/etcd-monitor/tls/ca.crt", want: "endpoints"},
		{values: "config.alerts.no_paging={orders}", want: "config.alerts.no_paging"},
		{values: "config.alerts.no_paging={orders,order},alertmanager.receivers.warning.slackConfigs[0].channel=a," +
			"alertmanager.receivers.critical.slackConfigs[0].channel=b", want: "config.alerts.no_paging"},
		{values: "config.alerts.custom_routes_file=/a", want: "config.alerts.custom_routes_file"},
		{values: "preset=kubeadm,config.etcd.data_volume=job='node',config.etcd.labels.team=a"},
		{values: "preset=k3s,config.etcd.labels.team=a,config.prometheus.keep_labels={team},prometheusOperator.nativeRules=true", want: "config.etcd.labels"},
		{
			values: "config.clusters[0].name=orders,config.clusters[0].endpoints={a:1},config.etcd.data_volume=job='node'",
			want:   "endpoints tls.secretName config.etcd.data_volume",
		},
		{values: "preset=talos,tls.secretName=,securityContext.runAsUser=60"},
		{values: "preset=talos,tls.secretName=,podSecurityContext.runAsUser=1000", want: "runAsUser"},
		{values: `preset=k3s,topologySpreadConstraints[0].maxSkew=1,topologySpreadConstraints[0].topologyKey=a,` +
			`topologySpreadConstraints[0].whenUnsatisfiable=DoNotSchedule`, want: "topologySpreadConstraints"},
		{
			values: `--set-json=config.prometheus.custom_rules={"EtcdQuorumLost": {"annotations": {
			"a": "{{ $labels.Status }} in .Alerts", "b": "{{.CommonLabels.a}}", "c": "{{ if $value }}{{ toUpper $.Status }}{{ end }}"}}}`,
			want: "config.prometheus.custom_rules.EtcdQuorumLost.annotations.b config.prometheus.custom_rules.EtcdQuorumLost.annotations.c",
		},
		{values: "storage.postgresql.host=db.data.svc"},
		{values: "preset=kubeadm,storage.postgresql.host=db.svc.example.com"},
		{
			values: "preset=kubeadm,storage.postgresql.host=db.data.svc,config.alertmanager.urls={http://am.ops.svc.cluster.local:9093}",
			want:   "am.ops.svc.cluster.local db.data.svc",
		},
		{values: "preset=kops,networkPolicy.from[0].ipBlock.cidr=10.0.0.0/8", want: "endpoints networkPolicy.from"},
		{
			values: "config.alerts.slack.enabled=true,config.alerts.slack.webhook_url_file=/a,config.alerts.routes.info={slack},config.alerts.watchdog_url_file=/a,config.alerts.repeat_interval=1h",
			want:   "config.alerts.slack config.alerts.routes config.alerts.watchdog_url_file config.alerts.repeat_interval",
		},
		{
			values: "alertmanager.labels.a=b,alertmanager.namespace=a,config.api.port=80,storage.postgresql.secretName=a",
			want:   "alertmanager.labels alertmanager.namespace config.api.port storage.postgresql.secretName",
		},
		{
			values: "backup.address=s3://bucket/b,config.backup.directory=/a,storage.postgresql.host=a,config.storage.postgresql.host=b",
			want:   "backup.address config.storage.postgresql.host",
		},
	} {
		var got []string
		for _, match := range subject.FindAllSubmatch(template(t, "configmap.yaml", ordersValues, c.values), -1) {
			got = append(got, string(match[1]))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: warns about %v, want %s", c.values, got, c.want)
		}
	}
}

func TestChartCarriesValuesToTheirObjects(t *testing.T) {
	suite.Kubernetes(t)
	const hook = `{"webhookConfigs": [{"url": "http://127.0.0.1/"}]}`
	made := objects(t, template(t, "", "preset=kubeadm,backup.enabled=true,podLabels.team=a,podAnnotations.owner=b,priorityClassName=high",
		`prometheusOperator.enabled=true,prometheusOperator.labels.app\.kubernetes\.io/instance=stack,config.alerts.repeat_interval=1.5h`,
		`--set-json=alertmanager.receivers={"info": {}, "critical": `+hook+`, "watchdog": `+hook+`}`))
	route := in[object](t, made["AlertmanagerConfig"], "spec", "route")
	job := in[object](t, made["CronJob"], "spec", "jobTemplate", "spec", "template")
	instance := []any{"metadata", "labels", "app.kubernetes.io/instance"}

	for _, c := range []struct {
		in   object
		path []any
		want string
	}{
		{in: route, path: []any{"routes", 0, "repeatInterval"}, want: "270s"},
		{in: route, path: []any{"routes", 1, "repeatInterval"}, want: "5400s"},
		{in: job, path: []any{"metadata", "labels", "team"}, want: "a"},
		{in: job, path: []any{"metadata", "annotations", "owner"}, want: "b"},
		{in: job, path: []any{"spec", "priorityClassName"}, want: "high"},
		{in: made["PrometheusRule"], path: instance, want: "stack"},
		{in: made["ServiceMonitor"], path: instance, want: "stack"},
		{in: made["AlertmanagerConfig"], path: instance, want: "stack"},
		{in: made["Service"], path: instance, want: "etcd-monitor"},
	} {
		if got := in[string](t, c.in, c.path...); got != c.want {
			t.Errorf("%v is %s, want %s", c.path, got, c.want)
		}
	}
}

// Kubernetes rejects an AppArmor profile for a missing container, a job has no metrics, and a sidecar keeps it running.
func TestChartKeepsExportersMetadataFromBackupJob(t *testing.T) {
	suite.Kubernetes(t)
	made := objects(t, template(t, "backup.yaml", "preset=kubeadm,backup.enabled=true",
		`--set-json=podLabels={"team": "a", "sidecar.istio.io/inject": "true", "istio.io/rev": "stable"}`,
		`--set-json=podAnnotations={"container.apparmor.security.beta.kubernetes.io/etcd-monitor": "runtime/default",
		"prometheus.io/scrape": "true", "linkerd.io/inject": "enabled", "kuma.io/sidecar-injection": "disabled"}`))

	got := in[object](t, made["CronJob"], "spec", "jobTemplate", "spec", "template", "metadata")
	want := object{"labels": object{"team": "a"}, "annotations": object{"kuma.io/sidecar-injection": "disabled"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// An init container does not keep the job from ending, and may provide its credentials.
func TestChartLetsBackupJobHaveInjectedInitContainers(t *testing.T) {
	suite.Kubernetes(t)
	made := objects(t, template(t, "backup.yaml", "preset=kubeadm,backup.enabled=true",
		`--set-json=podLabels={"sidecar.istio.io/inject": "true"}`,
		`--set-json=podAnnotations={"sidecar.istio.io/nativeSidecar": "true",
		"vault.hashicorp.com/agent-inject": "true", "vault.hashicorp.com/agent-pre-populate-only": "true"}`))

	got := in[object](t, made["CronJob"], "spec", "jobTemplate", "spec", "template", "metadata")
	if len(in[object](t, got, "labels")) != 1 || len(in[object](t, got, "annotations")) != 3 {
		t.Errorf("a key is missing from %v", got)
	}
}
