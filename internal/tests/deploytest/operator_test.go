package deploytest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// The CustomResourceDefinitions are generated from the Go types.
func TestChartCRDsMatchGoTypes(t *testing.T) {
	suite.Kubernetes(t)
	tools(t)
	dir := t.TempDir()
	out, err := suite.Command(t, buildtest.Tool(t, "controller-gen"), "crd", "paths=../api/etcd/v1alpha1", "output:crd:dir="+dir).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	made, err := os.ReadDir(dir)
	if err != nil || len(made) != 2 {
		t.Fatalf("%v, %v", made, err)
	}
	for _, file := range made {
		golden.Check(t, filepath.Join(chart, "files/crds", file.Name()), read(t, filepath.Join(dir, file.Name())))
	}
}

// Only the operator gets a token for the API server, and it can read Secrets only in
// the namespaces that it was given.
func TestChartGivesOperatorMinimalPermissions(t *testing.T) {
	suite.Kubernetes(t)
	external := []string{"preset=external", "operator.enabled=true"}
	made := objects(t, template(t, "", append([]string{"operator.namespaces={team}"}, external...)...))
	pod := in[object](t, made["Deployment"], "spec", "template", "spec")
	for _, list := range []string{"initContainers", "containers"} {
		for _, c := range in[[]any](t, pod, list) {
			name := in[string](t, c.(object), "name")
			if has := strings.Contains(fmt.Sprint(c), "serviceaccount"); has != (name == "operator") {
				t.Errorf("%s has a token: %v", name, has)
			}
		}
	}
	if in[bool](t, pod, "automountServiceAccountToken") || made["ClusterRole"] != nil {
		t.Error("the pod has more rights than it needs")
	}
	if everywhere := objects(t, template(t, "", append([]string{"operator.namespaces={*}"}, external...)...)); everywhere["ClusterRoleBinding"] == nil {
		t.Error("no right to read all namespaces")
	}
	for want, values := range map[string][]string{
		"runs in a Deployment":     {"preset=kubeadm", "operator.enabled=true"},
		"does not cover clusters":  append([]string{"backup.enabled=true", "backup.address=s3://bucket"}, external...),
		"use config.clusters":      append([]string{"config.etcd.endpoints={http://10.0.0.1:2379}"}, external...),
		"set operator.tokenFile":   append([]string{"config.api.auth.reading=bound"}, external...),
		"'/operator/namespaces/0'": append([]string{"operator.namespaces={a b}"}, external...),
	} {
		if _, err := templated(t, "", values...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", values, err, want)
		}
	}
}

// operatorBinary builds the operator once.
var operatorBinary = sync.OnceValues(func() (string, error) {
	path := filepath.Join(scratch, "etcd-monitor-operator")
	return path, buildtest.Compile(context.Background(), "../cmd/etcd-monitor-operator", path)
})

// replica is a pod of a Deployment with the operator. Its containers are processes, with
// the arguments of the manifest and the files that it mounts, which are below root.
type replica struct {
	*pod

	operator *local.Process
	args     []string // of the operator
	own      string   // the operator's address
	root     string
}

func (k *controlPlane) startReplica(t *testing.T, namespace string, manifest map[string]object) *replica {
	t.Helper()
	r := &replica{root: t.TempDir(), own: freeport.For(t)}
	address := freeport.For(t)
	const account = "/var/run/secrets/kubernetes.io/serviceaccount"
	here := strings.NewReplacer("/etc/etcd-monitor/", r.root+"/etc/etcd-monitor/", account, r.root+account, "=:9379", "="+address, "=:9380", "="+r.own, "localhost:9379", address)
	for _, dir := range []string{"/etc/etcd-monitor/config", "/etc/etcd-monitor/clusters", account} {
		etcdtest.OK(t, os.MkdirAll(r.root+dir, 0o700))
	}
	config := configMap{r.root + "/etc/etcd-monitor/config"}
	config.hold(t, map[string]string{"etcd-monitor.yml": in[string](t, manifest["ConfigMap"], "data", "etcd-monitor.yml")})
	configMap{r.root + account}.hold(t, map[string]string{
		"token":  strings.TrimSpace(k.kubectl(t, "create", "token", "etcd-monitor", "--namespace="+namespace)),
		"ca.crt": k.get(t, `{.data.ca\.crt}`, "configmap", "kube-root-ca.crt", "--namespace="+namespace),
	})
	exporter, err := binary()
	etcdtest.OK(t, err)
	operator, err := operatorBinary()
	etcdtest.OK(t, err)
	spec := in[object](t, manifest["Deployment"], "spec", "template", "spec")
	args := func(list string, i int) []string {
		var args []string
		for _, a := range in[[]any](t, spec, list, i, "args") {
			args = append(args, here.Replace(a.(string)))
		}
		return args
	}
	if out, err := suite.Command(t, operator, args("initContainers", 0)...).CombinedOutput(); err != nil {
		t.Fatalf("prepare: %v: %s", err, out)
	}
	r.pod = &pod{start(t, "exporter", exporter, args("containers", 0)...), "http://" + address, &http.Client{Timeout: time.Minute}, config}
	t.Cleanup(r.client.CloseIdleConnections)
	host, port, err := net.SplitHostPort(k.server)
	etcdtest.OK(t, err)
	r.args = append([]string{"KUBERNETES_SERVICE_HOST=" + host, "KUBERNETES_SERVICE_PORT=" + port, operator}, args("containers", 1)...)
	r.operator = start(t, "operator", "env", r.args...)
	return r
}

// start runs a program until the test ends, and shows its log if the test fails.
func start(t *testing.T, name, program string, args ...string) *local.Process {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	etcdtest.OK(t, err)
	process, err := local.Start(name, program, args, log)
	etcdtest.OK(t, err)
	t.Cleanup(func() {
		process.Stop()
		_ = log.Close()
		if t.Failed() {
			t.Logf("%s: %s", name, read(t, log.Name()))
		}
	})
	return process
}

// has waits until a page of the exporter contains a text, or no longer.
func (r *replica) has(t *testing.T, limit time.Duration, path, text string, want bool) {
	t.Helper()
	began := time.Now()
	etcdtest.Eventually(t, limit, fmt.Sprintf("%s has %s: %v", path, text, want), func() bool {
		_, page, err := r.get(t.Context(), path, nil)
		return err == nil && strings.Contains(page, text) == want
	})
	t.Logf("%s has %s: %v, after %v", path, text, want, time.Since(began).Round(100*time.Millisecond))
}

// operates follows an EtcdCluster from its creation to its end. Both pods monitor it, and
// one of them reports what they see.
func (k *controlPlane) operates(t *testing.T) {
	const soon, rotation = 10 * time.Second, 30 * time.Second
	c := etcdtest.New(t, secured())
	values := []string{"--namespace=monitoring", "--set=preset=external", "--set=operator.enabled=true", "--set=operator.namespaces={team}", "--set=extraArgs={--collector.hash,--collector.hash.interval=10s}"}
	k.kubectl(t, "create", "namespace", "team")
	k.helm(t, append([]string{"install", "etcd-monitor", chart, "--create-namespace"}, values...)...)
	k.kubectl(t, "wait", "--for=condition=Established", "--timeout=1m", "customresourcedefinitions", "etcdclusters.etcd.clay.io", "etcdinspections.etcd.clay.io")
	const account = "--as=system:serviceaccount:monitoring:etcd-monitor"
	for _, question := range []string{"list secrets --namespace=team", "get secrets --namespace=monitoring", "get secrets --namespace=default"} {
		if out, _ := k.run(t, "", append([]string{"kubectl", "auth", "can-i", account}, strings.Fields(question)...)...); out == "yes\n" {
			t.Errorf("the operator can %s", question)
		}
	}
	manifest := objects(t, template(t, "", values...))
	pods := []*replica{k.startReplica(t, "monitoring", manifest), k.startReplica(t, "monitoring", manifest)}
	first := pods[0]
	first.has(t, startLimit, "/", "No cluster is configured", true)

	login := func(issuer *etcdtest.CA) {
		own, err := issuer.Issue(etcdtest.Cert{Name: "etcd-monitor", NotAfter: nextYear()})
		etcdtest.OK(t, err)
		k.apply(t, k.kubectl(t, "create", "secret", "generic", "login", "--dry-run=client", "--output=yaml",
			"--from-file=ca.crt="+c.CA().File, "--from-file=tls.crt="+own.CertFile, "--from-file=tls.key="+own.KeyFile), "--namespace=team")
	}
	cluster := func(name, endpoint string) {
		k.apply(t, fmt.Sprintf(`{apiVersion: etcd.clay.io/v1alpha1, kind: EtcdCluster,
			metadata: {name: %s, namespace: team, annotations: {kstone.tkestack.io/feature: "healthy=true,alarm=true,request=true,consistency=true"}},
			spec: {clusterType: imported, storageBackend: v3, size: 3, secureConfig: {tlsSecret: {name: login}}, endpoints: [%q]}}`, name, endpoint), "--validate=strict")
	}
	login(k.etcd.CA()) // which etcd rejects
	cluster("typo", "https://10.0.0.1:99999")
	cluster("billing", c.Member(0).ClientURL())
	for _, p := range pods {
		p.has(t, soon, "/metrics", `etcd_monitor_cluster_up{cluster="team/billing"}`, true)
	}
	login(c.CA())
	for _, p := range pods {
		p.has(t, rotation, "/metrics", `etcd_monitor_cluster_has_quorum{cluster="team/billing"} 1`, true)
		p.sees(t, "team/billing", 3)
	}
	status := func(want, path, name string) {
		t.Helper()
		k.becomes(t, want, path, "etcdclusters", name, "--namespace=team")
	}
	const message = `{.status.conditions[?(@.type=="Healthy")].message}`
	const health = "{.status.phase} {.status.healthyMembers}"
	status("Running 3/3", health, "billing")
	object := func() string { return k.get(t, "{}", "etcdcluster", "billing", "--namespace=team") }
	before := object()
	status(`endpoints: endpoint "https://10.0.0.1:99999": port "99999" is not between 1 and 65535 (etcd's client port is usually 2379)`, message, "typo")
	inspections := func(want string) {
		t.Helper()
		k.becomes(t, want, `{range .items[?(@.spec.clusterName=="billing")]}{.metadata.name}={.status.phase} {end}`, "etcdinspections", "--namespace=team")
	}
	inspections("billing-alarm=Passed billing-consistency=Passed billing-healthy=Passed billing-request=Passed ")
	if now := object(); now != before {
		t.Errorf("written without a change:\n%s\n%s", before, now)
	}

	cluster("billing", c.Member(1).ClientURL())
	for _, p := range pods {
		p.has(t, soon, "/api/v1/clusters", c.Member(1).ClientURL(), true)
		p.has(t, soon, "/api/v1/clusters", c.Member(0).ClientURL(), false)
		p.sees(t, "team/billing", 3)
	}

	// Open connections must not hide that new credentials are wrong.
	login(k.etcd.CA())
	status("Unknown ", health, "billing")
	const quorum = `etcd_monitor_cluster_has_quorum{cluster="team/billing"} 1`
	for _, p := range pods {
		p.has(t, rotation, "/metrics", quorum, false)
	}
	login(c.CA())
	for _, p := range pods { // Each must have found all members again before one is killed.
		p.has(t, rotation, "/metrics", quorum, true)
		p.sees(t, "team/billing", 3)
	}
	status("Running 3/3", health, "billing")

	etcdtest.OK(t, c.Member(2).Kill())
	for _, p := range pods {
		p.sees(t, "team/billing", 2, "etcd_monitor_cluster_failure_tolerance 0")
	}
	status("Degraded 2/3", health, "billing")
	inspections("billing-alarm=Passed billing-consistency=Unknown billing-healthy=Failed billing-request=Passed ")

	// The condition and the page have the same finding and first step, and the same sentences in their
	// summaries. Only the page puts the effect first.
	condition := k.get(t, message, "etcdcluster", "billing", "--namespace=team")
	parts := regexp.MustCompile(`^(.+) Findings: (member_down)\b.* Next: ([^:]+):`).FindStringSubmatch(condition)
	if parts == nil {
		t.Fatalf("the condition lacks its summary, finding or step: %s", condition)
	}
	for _, part := range slices.Concat(strings.Split(parts[1], ". "), parts[2:]) {
		first.has(t, soon, "/?cluster=team%2Fbilling", part, true)
	}

	// Without the API server, a restarted operator changes nothing, and the other one reports.
	first.operator.Stop()
	unreachable := slices.Clone(first.args)
	unreachable[1] = "KUBERNETES_SERVICE_PORT=" + portOf(t)
	cut := start(t, "operator without an API server", "env", unreachable...)
	etcdtest.OK(t, c.Member(2).Restart(t.Context()))
	status("Running 3/3", health, "billing")
	first.sees(t, "team/billing", 3)
	cut.Stop()
	first.operator = start(t, "operator", "env", first.args...)

	k.kubectl(t, "delete", "etcdclusters", "--all", "--namespace=team")
	for _, p := range pods {
		p.has(t, soon, "/metrics", `cluster="team/billing"`, false)
	}
	k.becomes(t, "", "{.items[*].metadata.name}", "etcdinspections", "--namespace=team")
	k.helm(t, "uninstall", "etcd-monitor", "--namespace=monitoring", "--wait")
	k.kubectl(t, "delete", "namespace", "team", "--timeout=1m")
}
