package deploytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	ownOnly    = "--set=prometheusOperator.ownClustersOnly=true"
	stackChart = testdata + "stack"
)

// groupsOf returns the rule groups of a release in the namespace "team", whose Service has its name.
func groupsOf(t *testing.T, release string, flags ...string) []any {
	t.Helper()
	flags = append(flags, "--set=dashboards.enabled=false,prometheusOperator.enabled=true,fullnameOverride="+release)
	return groupsIn(t, render(t, release, chart, flags...))
}

func writeJSON(t *testing.T, file string, value any) {
	t.Helper()
	text, err := json.Marshal(value)
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))
}

// Helm finds the selectors with a regular expression. PromQL's parser checks that it found all, and nothing else.
func TestChartScopesEveryPromQLSelectorToRelease(t *testing.T) {
	suite.Kubernetes(t)
	flags := []string{
		"--set=preset=kubeadm,prometheusOperator.nativeRules=true,config.etcd.data_volume=job='node'",
		`--set-json=config.prometheus={"cluster_label": "etcd_name", "keep_labels": ["our_team"], "etcd_selector": "a_b=~'up{1}'"}`,
	}
	plain, scoped := groupsOf(t, "a", flags...), groupsOf(t, "a", append(flags, ownOnly)...)
	foreign := map[string]string{"etcd_name": "b", "service": "b", "etcd_monitor_release": "team/b"}

	for g, group := range scoped {
		for r, rule := range in[[]any](t, group.(object), "rules") {
			expr := in[string](t, rule.(object), "expr")
			query, err := promql.Parse(expr)
			etcdtest.OK(t, err)
			for _, selector := range query.Selectors() {
				ofSite := strings.HasPrefix(selector.String(), "node_") // data_volume selects these
				if _, scope := promql.Unscope(selector.String()); !ofSite && scope.MayMatch(foreign) {
					t.Errorf("%s reads the series of another release", selector)
				}
			}

			rest, _ := promql.Unscope(expr)
			got, err := promql.Normalize(rest)
			etcdtest.OK(t, err)
			want, err := promql.Normalize(in[string](t, plain[g].(object), "rules", r, "expr"))
			etcdtest.OK(t, err)
			if got != want {
				t.Errorf("without its scope, the rule is\n%s\nwant\n%s", got.Exact, want.Exact)
			}
		}
	}
}

// troubles returns the series of three releases over 20 minutes. Their job is the same, as in different namespaces.
func troubles() (series []object) {
	add := func(release, instance, name, labels, values string) {
		text := fmt.Sprintf(`%s{job="etcd-monitor",namespace="team",service=%q,instance=%q,%s}`, name, release, instance, labels)
		series = append(series, object{"series": text, "values": values})
	}
	const always, never, ends = "1x20", "0x20", "1x5 stale"
	exporter := func(release, instance, up, present string, quorums map[string]string) {
		add(release, instance, "up", "", up)
		add(release, instance, "etcd_monitor_build_info", "", present)
		for name, quorum := range quorums {
			add(release, instance, "etcd_monitor_cluster_up", fmt.Sprintf("cluster=%q", name), present)
			add(release, instance, "etcd_monitor_cluster_identity", fmt.Sprintf(`cluster=%q,subject="name"`, name), present)
			add(release, instance, "etcd_monitor_cluster_has_quorum", fmt.Sprintf("cluster=%q", name), quorum)
		}
	}

	exporter("kops", "a", always, always, map[string]string{"prod": always, "prod-events": never})
	exporter("kops", "b", "1 0x19", "1 stale", map[string]string{"prod": "1 stale"})
	add("kops", "a", "etcd_monitor_member_db_size_bytes", `cluster="prod",member="m"`, "99x20")
	add("kops", "a", "etcd_monitor_member_db_quota_bytes", `cluster="prod",member="m"`, "100x20")
	add("kops", "a", "etcd_monitor_threshold", `cluster="prod",name="db_quota_ratio_critical"`, "0.95x20")
	add("kops", "a", "etcd_monitor_config_last_reload_successful", "", never)
	add("kops", "a", "etcd_monitor_storage_up", "", never)
	exporter("dead", "c", "1x5 0x14", ends, map[string]string{`prod.*|"$1`: "0x5 stale"})
	exporter("gone", "d", ends, ends, map[string]string{"billing/orders": "0x5 stale", "search/index": ends})
	return series
}

func TestChartReleaseAlertsOnlyOnItsOwnClusters(t *testing.T) {
	suite.Kubernetes(t)
	releases := map[string][]any{
		"kops":   groupsOf(t, "kops", ownOnly, "--set=preset=kops,clusterName=prod"),
		"dead":   groupsOf(t, "dead", ownOnly, `--set-json=config.etcd={"name": "prod.*|\"$1", "endpoints": ["a:1"]}`, "--set=preset=external"),
		"gone":   groupsOf(t, "gone", ownOnly, "--set=preset=external,operator.enabled=true,operator.namespaces={billing,search}"),
		"unseen": groupsOf(t, "unseen", ownOnly, "--set=preset=kubeadm"),
		"all":    groupsOf(t, "all", "--set=preset=kubeadm"),
	}
	alerts := []struct{ release, name, about string }{
		{release: "kops", name: "EtcdQuorumLost", about: `cluster="prod-events"`},
		{release: "kops", name: "EtcdDatabaseNearQuota", about: `cluster="prod"`},
		{release: "kops", name: "EtcdMonitorDown", about: `instance="b"`},
		{release: "kops", name: "EtcdMonitorConfigRejected", about: `instance="a"`},
		{release: "kops", name: "EtcdMonitorStorageFailing", about: `instance="a"`},
		{release: "dead", name: "EtcdQuorumLost", about: `cluster="prod.*|\"$1"`},
		{release: "dead", name: "EtcdMonitorDown", about: `instance="c"`},
		{release: "gone", name: "EtcdQuorumLost", about: `cluster="billing/orders"`},
		{release: "gone", name: "EtcdMonitorDown", about: `instance="d"`},
		{release: "unseen", name: "EtcdMonitorDown"},
	}

	// A release that covers all clusters records the same series, which must not break the joins of either.
	for _, names := range [][]string{{"kops", "dead", "gone", "unseen"}, {"all", "kops"}} {
		var groups, order, want []any
		for _, name := range names {
			for _, group := range releases[name] {
				group := maps.Clone(group.(object))
				group["name"] = fmt.Sprint(name, "/", group["name"])
				groups, order = append(groups, group), append(order, group["name"])
			}
		}

		for _, a := range alerts {
			if slices.Contains(names, a.release) {
				labels := fmt.Sprintf(`{etcd_monitor_release="team/%s",alertname=%q,%s}`, a.release, a.name, a.about)
				want = append(want, object{"labels": labels, "value": 1})
			}
			if slices.Contains(names, "all") && a.release != "unseen" {
				want = append(want, object{"labels": fmt.Sprintf(`{alertname=%q,%s}`, a.name, a.about), "value": 1})
			}
		}

		const firing = `group by (etcd_monitor_release, alertname, cluster, instance) (ALERTS{alertstate="firing",severity="critical"}
			or ALERTS{alertstate="firing",severity="warning",alertname=~"EtcdMonitor.+"})`
		dir := t.TempDir()
		writeJSON(t, filepath.Join(dir, "rules.json"), object{"groups": groups})
		writeJSON(t, filepath.Join(dir, "test.json"), object{
			"rule_files": []string{"rules.json"}, "group_eval_order": order, "evaluation_interval": "2m",
			"tests": []object{{
				"interval": "1m", "input_series": troubles(),
				"promql_expr_test": []object{{"expr": firing, "eval_time": "20m", "exp_samples": want}},
			}},
		})
		out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", filepath.Join(dir, "test.json")).CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v: %s", names, err, out)
		}
	}
}

func TestChartRejectsValuesThatBreakRuleScoping(t *testing.T) {
	suite.Kubernetes(t)
	var many []string
	for i := range 1000 {
		many = append(many, fmt.Sprint("some-team-", i))
	}

	const endpoint = "--set-json=prometheusOperator.endpoint."
	for value, want := range map[string]string{
		"extraArgs={--cluster.name=b}":                                             "use clusterName",
		endpoint + `relabelings=[{"action": "LabelDrop", "regex": "pod|service"}]`: "needs the service label",
		endpoint + `metricRelabelings=[{"targetLabel": "cluster"}]`:                "needs the cluster label",
		"operator.namespaces={" + strings.Join(many, ",") + "}":                    "too large",
	} {
		_, err := templated(t, "", "preset=external,operator.enabled=true,prometheusOperator.enabled=true", ownOnly, value)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", value, err, want)
		}
	}
}

// warns: the notes name the rules with which alerts would fire twice, or be muted.
func (k *controlPlane) warns(t *testing.T) {
	const values = "--set=preset=kubeadm,dashboards.enabled=false,alertmanager.receivers.info.slackConfigs[0].channel=a"
	k.kubectl(t, "create", "namespace", "others")
	defer k.kubectl(t, "delete", "prometheusrules", "--all", "--namespace=others")
	add := func(args ...string) {
		k.apply(t, k.helm(t, append([]string{"template", "--namespace=others"}, args...)...), "--namespace=others")
	}
	expect := func(flags []string, warnings ...string) {
		t.Helper()
		flags = append(flags, "--set=prometheusOperator.checkOtherRules=true")
		_, notes, _ := strings.Cut(k.helm(t, append([]string{"install", "new", chart, "--dry-run=server", values}, flags...)...), "\nNOTES:")
		lacks := slices.ContainsFunc(warnings, func(w string) bool { return !strings.Contains(notes, w) })
		if lacks || strings.Count(notes, "WARNING") != len(warnings) {
			t.Errorf("%s: want the warnings %q: %s", flags, warnings, notes)
		}
	}

	add("first", chart, values, ownOnly, "--set=prometheusOperator.enabled=true", "--show-only=templates/prometheusrule.yaml")
	expect([]string{ownOnly, "--set=clusterName=other"})
	expect(nil, "others/first-etcd-monitor has the same alerts")

	add("stack", stackChart, "--show-only=templates/rules.yaml")
	k.apply(t, string(read(t, "kubernetes/prometheusrule.yaml")), "--namespace=others")
	expect([]string{ownOnly}, "covers the cluster default", "in the other release", "rules.etcd=false", "InfoInhibitor=true")
}

// installsWithFewRights: the installer lists only Prometheus and Alertmanager objects, even in its own namespace.
func (k *controlPlane) installsWithFewRights(t *testing.T) {
	k.kubectl(t, "create", "namespace", "pipeline")
	k.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: installer, namespace: pipeline}, rules: [
		{apiGroups: ["*"], resources: ["*"], verbs: [get, create, update, patch, delete]}, {apiGroups: [""], resources: [secrets], verbs: [list]}]}`)
	k.kubectl(t, "create", "rolebinding", "installer", "--namespace=pipeline", "--role=installer", "--user=pipeline")
	k.kubectl(t, "create", "clusterrole", "finder", "--verb=list", "--resource=prometheuses.monitoring.coreos.com,alertmanagers.monitoring.coreos.com")
	k.kubectl(t, "create", "clusterrolebinding", "finder", "--clusterrole=finder", "--user=pipeline")
	etcdtest.Eventually(t, startLimit, "the rights apply", func() bool {
		_, err := k.run(t, "", "kubectl", "get", "prometheuses,secrets", "--namespace=pipeline", "--as=pipeline")
		return err == nil
	})

	k.helm(t, "install", "few", chart, "--namespace=pipeline", "--kube-as-user=pipeline", "--set=endpoints={http://127.0.0.1:1}", ownOnly,
		"--set=alertmanager.receivers.critical.slackConfigs[0].channel=a")
	k.helm(t, "uninstall", "few", "--namespace=pipeline")
}
