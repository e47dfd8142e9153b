package deploytest

import (
	"encoding/json"
	"reflect"
	"strings"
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

const teamLabel = "--set=prometheusOperator.additionalRuleLabels.team=storage"

func TestChartAddsRuleLabelsToAlertsOnly(t *testing.T) {
	suite.Kubernetes(t)
	const everything = "--set=preset=kubeadm,apiServer.quota=8GiB,prometheusOperator.enabled=true,prometheusOperator.nativeRules=true," +
		"alertmanager.receivers.critical.webhookConfigs[0].url=http://hook"
	before, after := render(t, "a", chart, everything), render(t, "a", chart, everything, teamLabel)

	for _, group := range groupsIn(t, after) {
		for _, rule := range in[[]any](t, group.(object), "rules") {
			labels, _ := rule.(object)["labels"].(object)
			if name, isAlert := rule.(object)["alert"]; isAlert {
				if labels["team"] != "storage" {
					t.Errorf("%s has the labels %v", name, labels)
				}
				delete(labels, "team")
			}
		}
	}
	if !reflect.DeepEqual(before, after) {
		t.Error("more has changed than the labels of alerts")
	}
}

// Pages read their own ALERTS series to stay open, and that has the label too.
func TestChartRuleLabelsLeaveAlertsAsTheyWere(t *testing.T) {
	suite.Kubernetes(t)
	groups := groupsOf(t, "dead", "--set=preset=kubeadm", teamLabel)
	checkQuery(t, groups, troubles(), 19*time.Minute, `count by (cluster, team) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",cluster=~"prod.+"})`,
		`cluster="prod-events",team="storage"`, `cluster="prod.*|\"$1",team="storage"`)
}

func TestChartRefusesRuleLabelsThatAlertsUse(t *testing.T) {
	suite.Kubernetes(t)
	for label, values := range map[string]string{
		"severity": "", "member": "", "mountpoint": "", "cluster": "", "etcd_monitor_release": "", "no-name": "",
		"etcd":      "config.prometheus.cluster_label=etcd",
		"team":      "config.prometheus.keep_labels={team}",
		"namespace": "prometheusOperator.ownClustersOnly=true",
	} {
		_, err := templated(t, "", "preset=kubeadm,prometheusOperator.enabled=true,"+values, "prometheusOperator.additionalRuleLabels."+label+"=a")
		if err == nil || !strings.Contains(err.Error()[strings.Index(err.Error(), "Error"):], label) {
			t.Errorf("%s: %v", label, err)
		}
	}
}

func TestChartNotesLabelThatReachesNoAlert(t *testing.T) {
	suite.Kubernetes(t)
	const listed = "preset=external,config.clusters[0].name=a,config.clusters[0].endpoints={http://a:2379},config.clusters[0].labels.team=db"

	for values, want := range map[string]bool{
		"preset=kubeadm,config.etcd.labels.team=db": true, listed: true, listed + ",config.prometheus.keep_labels={team}": false,
	} {
		if got := strings.Contains(string(template(t, "", values)), "label team reaches no alert"); got != want {
			t.Errorf("with %s, the note is %t", values, got)
		}
	}
}

func TestChartDashboardsHaveALineForEachPanel(t *testing.T) {
	suite.Kubernetes(t)
	for _, o := range ofKind(render(t, "a", chart, "--set=preset=managed,apiServer.quota=8GiB,prometheusOperator.enabled=true", teamValues), "ConfigMap") {
		text := in[string](t, o, "data", "etcd-monitor-apiserver.json")
		var board struct{ Panels []any }
		if err := json.Unmarshal([]byte(text), &board); err != nil || strings.Count(text, "\n") < len(board.Panels) {
			t.Errorf("%d panels are on %d lines: %v", len(board.Panels), strings.Count(text, "\n"), err)
		}
	}
}
