package deploytest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestKubernetes installs everything on a real control plane, and monitors its
// etcd under load and while members fail.
func TestKubernetes(t *testing.T) {
	suite.Kubernetes(t)
	tools(t)
	crds := os.Getenv("ETCD_MONITOR_OPERATOR_CRDS")
	if crds == "" {
		t.Fatal("ETCD_MONITOR_OPERATOR_CRDS is not set: make test-kubernetes")
	}
	k := startControlPlane(t)
	k.apply(t, string(read(t, crds)))
	k.kubectl(t, "wait", "--for=condition=Established", "--timeout=1m", "customresourcedefinitions", "--all")
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"the API server accepts all objects", k.accepts},
		{"the chart detects the distribution", k.detects},
		{"the notes warn of other rules", k.warns},
		{"the objects are selected, or the notes say why not", k.selects},
		{"an installation needs few rights", k.installsWithFewRights},
		{"install, change, upgrade, uninstall", k.lives},
		{"monitoring an external etcd needs no privileges", k.restricts},
		{"EtcdClusters are monitored", k.operates},
		{"a thousand EtcdClusters are monitored", k.scales},
		{"members fail under load", k.fails},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

// accepts: the API server accepts every object of every preset, and knows all
// of their fields.
func (k *controlPlane) accepts(t *testing.T) {
	k.helm(t, "lint", "--strict", chart)
	strict := []string{"--dry-run=server", "--validate=strict", "--namespace=kube-system"}
	found, err := filepath.Glob("kubernetes/*.yaml")
	if err != nil || len(found) != len(presets)+3 {
		t.Fatalf("%v, %v", found, err)
	}
	for _, file := range found {
		k.apply(t, string(read(t, file)), strict...)
	}
	everything := []string{
		"template", "etcd-monitor", chart, "--namespace=kube-system", "--set=endpoints={https://10.0.0.1:2379}", "--set=prometheusOperator.enabled=true", "--set=prometheusOperator.nativeRules=true",
		"--set-json=alertmanager.receivers=" + `{"critical": {"pagerdutyConfigs": [{"routingKey": {"name": "pagerduty", "key": "key"}}]}, "watchdog": {"webhookConfigs": [{"url": "https://watchdog.example.com"}]}}`,
		"--set=alertmanager.labels.team=infra",
	}
	k.apply(t, k.helm(t, everything...), strict...)
	for _, values := range [][]string{
		{"--set=storage.file.enabled=true", "--set=replicas=1"},
		{"--set=storage.postgresql.host=db", "--set=storage.postgresql.secretName=db"},
		{"--set=backup.enabled=true", "--set=preset=talos"},
		append([]string{"--set=prometheusOperator.enabled=true"}, guarded...),
		{"--set-file=alertmanager.config=../rules/alertmanager.yml"},
		{"--set=operator.enabled=true", "--set=operator.namespaces={*}"},
	} {
		k.apply(t, k.helm(t, append([]string{"template", "etcd-monitor", chart, "--namespace=kube-system", "--set=endpoints={https://10.0.0.1:2379}"}, values...)...), strict...)
	}
	// Legal names that YAML would take for a boolean or a number, or that are as
	// long as possible.
	k.kubectl(t, "create", "namespace", "123")
	for _, release := range []string{"no", strings.Repeat("n", 53)} {
		k.apply(t, k.helm(t, "template", release, chart, "--namespace=123", "--set=endpoints={https://10.0.0.1:2379}", "--set=replicas=1",
			"--set=storage.file.enabled=true", "--set=backup.enabled=true", "--set=backup.volume.persistentVolumeClaim.claimName=backup",
			"--set-string=tls.secretName=1,storage.postgresql.secretName=2,access.secretName=3,access.webConfig=a: b #c",
			"--set-string=priorityClassName=4,storage.file.storageClassName=5,alertmanager.namespace=123", "--set-file=alertmanager.config=../rules/alertmanager.yml",
		), "--dry-run=server", "--validate=strict", "--namespace=123")
	}
	if _, err := k.run(t, strings.Replace(string(read(t, "kubernetes/kubeadm.yaml")), "hostNetwork", "hostNetwrk", 1),
		append([]string{"kubectl", "apply", "--server-side", "--filename=-"}, strict...)...); err == nil {
		t.Error("an unknown field was accepted")
	}
}

// detects: without a preset, the chart inspects the nodes and the objects that
// kubeadm created.
func (k *controlPlane) detects(t *testing.T) {
	dry := func() (string, error) {
		return k.run(t, "", "helm", "install", "etcd-monitor", chart, "--namespace=kube-system", "--dry-run=server", "--set=dashboards.enabled=false")
	}
	if out, err := dry(); err == nil || !strings.Contains(err.Error(), "Cannot find etcd.") || !strings.Contains(err.Error(), "docs/platforms.md") {
		t.Errorf("nodes without any hint: %v, %s", err, out)
	}
	for _, c := range []struct{ field, value, want string }{
		{"kubeletVersion", "v1.37.3+k3s1", "/var/lib/rancher/k3s/"},
		{"kubeletVersion", "v1.37.3+rke2r1", "/var/lib/rancher/rke2/"},
		{"osImage", "Talos (v1.13.0)", "/system/secrets/etcd/"},
	} {
		before := k.get(t, "{.status.nodeInfo."+c.field+"}", "node", "node-0")
		patch := func(value string) {
			k.kubectl(t, "patch", "node", "node-0", "--subresource=status", fmt.Sprintf(`--patch={"status": {"nodeInfo": {%q: %q}}}`, c.field, value))
		}
		patch(c.value)
		if out, err := dry(); err != nil || !strings.Contains(out, c.want) {
			t.Errorf("%s: %v, %s", c.value, err, out)
		}
		patch(before)
	}
	k.apply(t, "{apiVersion: v1, kind: ConfigMap, metadata: {name: kubeadm-config, namespace: kube-system}, data: {ClusterConfiguration: 'etcd: {local: {}}'}}")
	if out, err := dry(); err != nil || !strings.Contains(out, "/etc/kubernetes/pki/etcd/") {
		t.Errorf("kubeadm: %v, %s", err, out)
	}
}

// lives follows a release from install to uninstall, on a kubeadm cluster with
// a Prometheus and an Alertmanager that select objects by label.
func (k *controlPlane) lives(t *testing.T) {
	k.apply(t, `{apiVersion: monitoring.coreos.com/v1, kind: Prometheus, metadata: {name: stack, namespace: default}, spec: {
		serviceMonitorSelector: {matchLabels: {selected: monitors}}, ruleSelector: {matchLabels: {selected: rules}}}}`)
	k.apply(t, `{apiVersion: monitoring.coreos.com/v1, kind: Alertmanager, metadata: {name: stack, namespace: default}, spec: {
		alertmanagerConfigSelector: {matchLabels: {selected: configs}}}}`)
	release := []string{"etcd-monitor", chart, "--namespace=kube-system", "--set=alertmanager.receivers.critical.webhookConfigs[0].url=https://alerts.example.com"}
	if notes := k.helm(t, append([]string{"install", "--dry-run=server", "--set=config.api.auth.reading=bound", "--set=prometheusOperator.enabled=false"}, release...)...); !strings.Contains(notes, "port-forward") || strings.Contains(notes, "kubectl get --raw") {
		t.Errorf("the notes for a port that requires a login: %s", notes)
	}
	notes := k.helm(t, append([]string{"install"}, release...)...)
	if !strings.Contains(notes, "the etcd of this kubeadm cluster") {
		t.Errorf("notes: %s", notes)
	}
	k.becomes(t, fmt.Sprint(etcdNodes), "{.status.numberReady}", "daemonset", "etcd-monitor", "--namespace=kube-system")
	for kind, want := range map[string]string{"servicemonitor": "monitors", "prometheusrule": "rules", "alertmanagerconfig": "configs"} {
		if got := k.get(t, "{.metadata.labels.selected}", kind, "etcd-monitor", "--namespace=kube-system"); got != want {
			t.Errorf("%s has selected=%q, want %q", kind, got, want)
		}
	}
	// Argo CD would report defaults that the API server adds as a difference.
	want, err := json.Marshal(in[object](t, objects(t, read(t, "kubernetes/servicemonitor.yaml"))["ServiceMonitor"], "spec"))
	etcdtest.OK(t, err)
	if got := k.get(t, "{.spec}", "servicemonitor", "etcd-monitor", "--namespace=kube-system"); got != string(want) {
		t.Errorf("the ServiceMonitor is %s, not %s", got, want)
	}
	pods := func() string {
		return k.get(t, "{.items[*].metadata.uid}", "pods", "--namespace=kube-system", "--selector=app.kubernetes.io/name=etcd-monitor")
	}

	before := pods()
	k.helm(t, append([]string{"upgrade", "--set=config.monitoring.thresholds.max_latency_ms=50"}, release...)...)
	if got := k.get(t, `{.data.etcd-monitor\.yml}`, "configmap", "etcd-monitor", "--namespace=kube-system"); !strings.Contains(got, "max_latency_ms: 50") {
		t.Errorf("the configuration after a change: %s", got)
	}
	if after := pods(); after != before {
		t.Errorf("a change of the configuration replaced pods: %s, then %s", before, after)
	}

	// Pods younger than minReadySeconds would all be replaced at once.
	k.becomes(t, fmt.Sprint(etcdNodes), "{.status.numberAvailable}", "daemonset", "etcd-monitor", "--namespace=kube-system")
	k.helm(t, append([]string{"upgrade", "--set=image.tag=next"}, release...)...)
	least := etcdNodes
	etcdtest.Eventually(t, 3*startLimit, "the first pod is updated", func() bool {
		var ready, updated int
		_, err := fmt.Sscan(k.get(t, "{.status.numberReady} {.status.updatedNumberScheduled}", "daemonset", "etcd-monitor", "--namespace=kube-system"), &ready, &updated)
		least = min(least, ready)
		return err == nil && updated > 0 && updated < etcdNodes && ready == etcdNodes
	})
	if least < etcdNodes-1 {
		t.Errorf("only %d of %d pods were ready during the update", least, etcdNodes)
	}

	k.helm(t, "uninstall", "etcd-monitor", "--namespace=kube-system", "--wait")
	k.leaves(t, "kube-system")
}

// leaves: after uninstalling, nothing of the release is left.
func (k *controlPlane) leaves(t *testing.T, namespace string) {
	t.Helper()
	k.becomes(t, "", "{.items[*].metadata.name}", "--namespace="+namespace, "--selector=app.kubernetes.io/name=etcd-monitor",
		"daemonsets,deployments,pods,services,configmaps,secrets,networkpolicies,poddisruptionbudgets,servicemonitors,prometheusrules,alertmanagerconfigs")
}

// restricts: to monitor an external etcd, the pods run in a namespace with the
// `restricted` Pod Security Standard.
func (k *controlPlane) restricts(t *testing.T) {
	k.apply(t, `{apiVersion: v1, kind: Namespace, metadata: {name: restricted, labels: {pod-security.kubernetes.io/enforce: restricted}}}`)
	k.helm(t, "install", "etcd-monitor", chart, "--namespace=restricted", "--set=endpoints={https://10.0.0.1:2379}", "--set=tls.secretName=tls")
	k.becomes(t, "2", "{.status.readyReplicas}", "deployment", "etcd-monitor", "--namespace=restricted")
	k.becomes(t, "1", "{.status.disruptionsAllowed}", "poddisruptionbudget", "etcd-monitor", "--namespace=restricted")
	k.helm(t, "uninstall", "etcd-monitor", "--namespace=restricted", "--wait")
	k.leaves(t, "restricted")
}

// The load consists of pods in Deployments that are scaled up and down.
const loadPods, loadDeployments = 1000, 4

// fails: while the control plane is under load, the exporter reports what
// happens to etcd. The test logs the cost. Its limit is generous, because both
// figures depend on the machine.
func (k *controlPlane) fails(t *testing.T) {
	underLoad(t)
	began, before := time.Now(), k.etcd.CPU(t)
	for i := range loadDeployments {
		k.kubectl(t, "create", "deployment", fmt.Sprintf("load-%d", i), "--image=none", "--replicas=0")
	}
	k.scale(t, loadPods)
	k.scale(t, 0)
	servers := (k.etcd.CPU(t) - before).Seconds() / time.Since(began).Seconds()

	p := startPod(t, k.etcd, 0, objects(t, read(t, "kubernetes/kubeadm.yaml")))
	healthy := []string{"etcd_monitor_cluster_has_quorum 1", "etcd_monitor_cluster_failure_tolerance 1"}
	p.sees(t, "default", 3, healthy...)

	etcdtest.OK(t, k.etcd.Member(2).Kill())
	p.sees(t, "default", 2, "etcd_monitor_cluster_has_quorum 1", "etcd_monitor_cluster_failure_tolerance 0")
	k.scale(t, loadPods/2) // the API server still works
	etcdtest.OK(t, k.etcd.Member(1).Freeze())
	p.sees(t, "default", 1, "etcd_monitor_cluster_has_quorum 0")
	etcdtest.OK(t, k.etcd.Member(1).Thaw())
	etcdtest.OK(t, k.etcd.Member(2).Restart(t.Context()))
	p.sees(t, "default", 3, healthy...)
	k.scale(t, 0)

	exporters := cost(t)
	t.Logf("etcd needs %.3f cores for the API server under load, and %.4f for the exporters of %d nodes: %.2f %%",
		servers, exporters, etcdNodes, 100*exporters/servers)
	if exporters > servers/20 {
		t.Error("monitoring costs etcd too much CPU")
	}
}

// scale gives the Deployments n pods in total, and waits for them.
func (k *controlPlane) scale(t *testing.T, n int) {
	t.Helper()
	want := fmt.Sprint(n / loadDeployments)
	k.kubectl(t, "scale", "deployment", "--selector=app", "--replicas="+want)
	if n == 0 {
		want = ""
	}
	for i := range loadDeployments {
		k.becomes(t, want, "{.status.readyReplicas}", "deployment", fmt.Sprintf("load-%d", i))
	}
}

// cost returns how much CPU the exporters of a whole DaemonSet cost etcd, in
// cores: the difference that they make to an idle cluster. Both figures are CPU
// time, which a busy machine hardly affects.
func cost(t *testing.T) float64 {
	t.Helper()
	const window, scrape = 20 * time.Second, 10 * time.Second
	c := etcdtest.New(t, secured())
	used := func(pods ...*pod) float64 {
		began, before := time.Now(), c.CPU(t)
		for time.Since(began) < window {
			for _, p := range pods {
				_, err := p.metrics(t.Context())
				etcdtest.OK(t, err)
			}
			wait(t, scrape)
		}
		return (c.CPU(t) - before).Seconds() / time.Since(began).Seconds()
	}
	wait(t, scrape/3) // elections
	idle := used()
	manifest := objects(t, read(t, "kubernetes/kubeadm.yaml"))
	var pods []*pod
	for i := range c.Members() {
		p := startPod(t, c, i, manifest)
		p.sees(t, "default", 3)
		pods = append(pods, p)
	}
	return used(pods...) - idle
}
