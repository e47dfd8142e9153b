package deploytest

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const teamValues = `--set-json=config={"etcd": {"labels": {"team": "{{db", "rack": "a"}}, "prometheus": {"keep_labels": ["team"]}}`

func TestChartGivesLabelsToEveryClusterOfAPreset(t *testing.T) {
	suite.Kubernetes(t)
	for preset, names := range map[string][]string{"kubeadm": {"main"}, "k3s": {"main"}, "rke2": {"main"}, "talos": {"main"}, "kops": {"main", "main-events"}} {
		made := objects(t, template(t, "configmap.yaml", "preset="+preset, teamValues, "config.etcd.name=main"))
		file := decode(t, in[string](t, made["ConfigMap"], "data", "etcd-monitor.yml"))
		for i, name := range names {
			cluster := in[object](t, file, "clusters", i)
			if cluster["name"] != name || in[string](t, cluster, "labels", "team") != "{{db" || in[string](t, cluster, "tls", "key_file") == "" {
				t.Errorf("%s: the cluster %s is %v", preset, name, cluster)
			}
		}
	}
}

// Nobody has given the label to the targets of the API server or of etcd. A page that is held must still end.
func TestChartGivesLabelsToAlertsFromOtherTargets(t *testing.T) {
	suite.Kubernetes(t)
	const member = `{job="kube-etcd",instance="m"}`
	series := []object{
		{"series": `apiserver_storage_size_bytes{job="apiserver",instance="a",storage_cluster_id="etcd-0"}`, "values": "8.5e9x60 1e9x60"},
		{"series": `up{job="apiserver",instance="a"}`, "values": "1x120"},
		{"series": "etcd_mvcc_db_total_size_in_bytes" + member, "values": "99x60 1x60"},
		{"series": "etcd_server_quota_backend_bytes" + member, "values": "100x120"},
		{"series": "etcd_server_has_leader" + member, "values": "1x120"},
		{"series": "up" + member, "values": "1x120"},
	}

	for values, alerts := range map[string][]string{
		"preset=managed": {"EtcdAPIServerDatabaseNearQuota"},
		"preset=kubeadm,prometheusOperator.nativeRules=true": {"EtcdAPIServerDatabaseNearQuota", "EtcdServerDatabaseNearQuota"},
	} {
		var want []string
		for _, alert := range alerts {
			want = append(want, `alertname="`+alert+`",team="{{db"`)
		}
		groups := groupsOf(t, "a", teamValues, ownOnly, "--set=apiServer.quota=8GiB,"+values)
		checkAlerts(t, groups, series, 30*time.Minute, `severity="critical",alertname=~".+NearQuota"`, "alertname, team", want...)
		checkQuery(t, groups, series, time.Hour, `ALERTS{alertname=~".+NearQuota"}`)
	}
}
