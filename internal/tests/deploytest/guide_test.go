package deploytest

import (
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// team has one release of the chart, and a Slack of its own.
type team struct {
	cluster, namespace, release string

	etcd  *etcdtest.Cluster
	pod   *pod
	slack *alerttest.Sinks
}

// TestGuideOnOperator follows "On Kubernetes" of docs/getting-started.md beside a stand-in for
// kube-prometheus-stack. The files of the real Prometheus Operator then run with their real waiting times.
func TestGuideOnOperator(t *testing.T) {
	suite.Kubernetes(t)
	if os.Getenv("ETCD_MONITOR_TEST_OPERATOR") == "" {
		t.Skip("builds the Prometheus Operator, and waits for real alerts: make test-operator runs it")
	}
	k := startStack(t)

	five := secured()
	five.Members = 5
	prod := &team{cluster: "prod", namespace: "kube-system", release: "etcd-monitor", etcd: etcdtest.New(t, secured())}
	billing := &team{cluster: "billing", namespace: "monitoring", release: "etcd-monitor", etcd: etcdtest.New(t, five)}
	search := &team{cluster: "search", namespace: "kube-system", release: "etcd-monitor-2", etcd: etcdtest.New(t, secured())}
	teams := []*team{prod, billing, search}
	k.followGuide(t, prod)
	k.addRelease(t, billing)
	k.addRelease(t, search)

	alertmanager := k.runAlertmanager(t, teams)
	p := k.runPrometheus(t, alertmanager, teams, map[string][]object{})
	etcdtest.Eventually(t, 3*startLimit, "the rules know all clusters, and the stack scrapes etcd", func() bool {
		return len(p.query(t, "etcd_monitor:exporter_cluster")) == len(teams) && len(p.query(t, `up{job="kube-etcd"} == 1`)) == 3
	})

	p.hasOurRules(t, alertmanager)

	search.pod.Stop()
	etcdtest.OK(t, prod.etcd.Member(1).Kill())
	etcdtest.OK(t, prod.etcd.Member(2).Kill())
	_, err := billing.etcd.Client(t).MemberAddAsLearner(t.Context(), []string{"http://" + freeport.For(t)})
	etcdtest.OK(t, err)
	billing.receives(t, "EtcdMembershipChanged") // before any warning, which would end InfoInhibitor

	etcdtest.OK(t, billing.etcd.Member(3).Kill())
	etcdtest.OK(t, billing.etcd.Member(4).Kill())
	prod.receives(t, "EtcdQuorumLost")
	search.receives(t, "EtcdMonitorDown")
	billing.receives(t, "EtcdMemberDown", "m3", "m4")

	var pages []string
	for _, s := range p.query(t, `last_over_time(ALERTS{severity="critical",alertstate="firing"}[1h])`) {
		pages = append(pages, s.labels["alertname"])
	}
	slices.Sort(pages)
	if want := []string{"EtcdMonitorDown", "EtcdQuorumLost"}; !slices.Equal(pages, want) {
		t.Errorf("the pages are %s, want %s", pages, want)
	}
	for _, team := range teams {
		for _, note := range team.slack.Notifications() {
			t.Logf("to %s: %s", team.cluster, note.Title)
			if !strings.Contains(note.Title, team.cluster) {
				t.Errorf("the message is not about %s: %s", team.cluster, note.Text)
			}
		}
	}

	sendTestAlert(t, alertmanager, prod)
}

// hasOurRules: "check prometheus" recognises the rules of the releases, and finds each cluster covered once.
func (p *prometheus) hasOurRules(t *testing.T, alertmanager *alerttest.Alertmanager, flags ...string) {
	t.Helper()
	program, err := binary()
	etcdtest.OK(t, err)

	// The exit code also depends on the inhibition rules of the stack.
	args := append([]string{"check", "prometheus", p.url, "--alertmanager.url=" + alertmanager.URL, "--format=json"}, flags...)
	out, err := suite.Command(t, program, args...).Output()
	if len(out) == 0 {
		t.Errorf("check prometheus: %v", err)
	}
	findings, _ := decode(t, string(out))["findings"].([]any)
	for _, finding := range findings {
		t.Log(finding)
		if code := in[string](t, finding.(object), "code"); strings.HasPrefix(code, "rules_") || code == "cluster_not_covered" {
			t.Errorf("check prometheus reports %s", code)
		}
	}
}

// receives waits for a message that names the alert, and has the cluster in its title.
func (m *team) receives(t *testing.T, alert string, words ...string) {
	t.Helper()
	m.slack.Await(t, 12*time.Minute, alert+" of "+m.cluster, func(n alerttest.Notification) bool {
		lacks := slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(n.Title+n.Text, w) })
		return strings.Contains(n.Text, alert) && strings.Contains(n.Title, m.cluster) && !lacks
	})
}

// blocksOf returns the code blocks of a section of the manual: each whole, its language, and its text.
func blocksOf(t *testing.T, page, heading string) [][]string {
	t.Helper()
	_, section, found := strings.Cut(string(read(t, "../docs/"+page)), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(section, -1)
}

// sendTestAlert also shows that an alert cannot notify a whole channel.
func sendTestAlert(t *testing.T, alertmanager *alerttest.Alertmanager, to *team) {
	t.Helper()
	guide := blocksOf(t, "getting-started.md", "On Kubernetes")
	_, command, _ := strings.Cut(strings.TrimSpace(guide[len(guide)-1][2]), " -- ") // Alertmanager runs in no pod here.
	command = regexp.MustCompile(`http://\S+`).ReplaceAllString(command, alertmanager.URL)
	command = strings.Replace(command, "amtool", buildtest.Tool(t, "amtool"), 1)
	command += ` 'member="<!channel>"' --annotation='description="<!channel>"'`
	if out, err := suite.Command(t, "bash", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", command, err, out)
	}

	note := to.slack.Await(t, 3*startLimit, "the test alert", func(n alerttest.Notification) bool { return strings.Contains(n.Text, "EtcdTest") })
	if n := strings.Count(note.Text, "!channel"); n == 0 || n != strings.Count(note.Text, "lt;!channel") {
		t.Errorf("the markup is not escaped: %s", note.Text)
	}
}

// startStack starts an API server that looks like kubeadm's, with the operator and the stack.
func startStack(t *testing.T) *controlPlane {
	t.Helper()
	operator := buildtest.Tool(t, "prometheus-operator")
	const module = "github.com/prometheus-operator/prometheus-operator"
	download, err := suite.Command(t, "go", "-C", "../tools/pinned/operator", "mod", "download", "-json", module).Output()
	etcdtest.OK(t, err)
	source := decode(t, string(download))

	one := secured()
	one.Members = 1
	k := startAPIServer(t, one)
	k.apply(t, nodes())
	k.kubectl(t, "create", "configmap", "kubeadm-config", "--namespace=kube-system", "--from-literal=ClusterConfiguration={}")
	k.kubectl(t, "create", "--filename="+filepath.Join(in[string](t, source, "Dir"), "example/prometheus-operator-crd"))
	k.kubectl(t, "wait", "--for=condition=Established", "--timeout=2m", "customresourcedefinitions", "--all")
	k.helm(t, "install", "stack", stackChart, "--namespace=monitoring", "--create-namespace")

	start(t, "prometheus-operator", "env", "KUBECONFIG="+k.file("kubeconfig"), operator,
		"--web.listen-address="+freeport.For(t), "--prometheus-config-reloader=reloader:"+in[string](t, source, "Version"))
	return k
}

func decode(t *testing.T, text string) (o object) {
	t.Helper()
	etcdtest.OK(t, yaml.Unmarshal([]byte(text), &o))
	return o
}

// followGuide runs the commands of the guide. There is no kubelet: the pod is a process, which needs no
// image and is asked directly. TestPresetPodsRunOnRealNode runs an image, and asks through the API server.
func (k *controlPlane) followGuide(t *testing.T, m *team) {
	t.Helper()
	m.slack = alerttest.NewSinks(t)
	here := strings.NewReplacer(
		"REGISTRY", "registry.example.com", "STACK", "stack", "VERSION", "88.5.3", "deploy/"+chart, chart,
		"prometheus-community/kube-prometheus-stack", stackChart, "receivers.yaml", k.file("receivers.yaml"))
	slackURL := regexp.MustCompile(`https://\S+`)

	for _, block := range blocksOf(t, "getting-started.md", "On Kubernetes") {
		switch language, text := block[1], block[2]; {
		case language == "yaml":
			k.write(t, "receivers.yaml", text)
		case language == "console":
			k.runPod(t, m)
			etcdtest.Eventually(t, startLimit, text, func() bool {
				metrics, err := m.pod.metrics(t.Context())
				return err == nil && strings.Contains(metrics, text)
			})
		case !strings.Contains(text, "docker push") && !strings.Contains(text, "alert add"):
			for line := range strings.Lines(slackURL.ReplaceAllString(here.Replace(text), m.slack.URL+"/slack")) {
				if !strings.Contains(line, "/proxy/metrics") {
					_, err := k.run(t, "", strings.Fields(line)...)
					etcdtest.OK(t, err)
				}
			}
		}
	}
}

// addRelease installs a release for an external etcd, with the values that the guide has led to.
func (k *controlPlane) addRelease(t *testing.T, m *team) {
	t.Helper()
	m.slack = alerttest.NewSinks(t)
	k.kubectl(t, "create", "secret", "generic", m.cluster, "--namespace="+m.namespace, "--from-literal=url="+m.slack.URL+"/slack")
	values := k.helm(t, "get", "values", "etcd-monitor", "--namespace=kube-system", "--output=yaml")
	k.write(t, "values.yaml", strings.ReplaceAll(values, "name: slack", "name: "+m.cluster))

	notes := k.helm(t, "install", m.release, chart, "--namespace="+m.namespace, "--values="+k.file("values.yaml"),
		"--set=prometheusOperator.checkOtherRules=true",
		"--set=dashboards.enabled=false,tls.secretName=tls,clusterName="+m.cluster, "--set=endpoints={"+m.etcd.Member(0).ClientURL()+"}")
	if strings.Contains(notes, "WARNING") {
		t.Errorf("a warning after the guide: %s", notes)
	}
	k.runPod(t, m)
}

func (k *controlPlane) runPod(t *testing.T, m *team) {
	t.Helper()
	manifest := objects(t, []byte(k.helm(t, "get", "manifest", m.release, "--namespace="+m.namespace)))
	manifest["ConfigMap"] = decode(t, k.kubectl(t, "get", "configmap", m.release, "--namespace="+m.namespace, "--output=yaml"))
	m.pod = startPod(t, m.etcd, 0, manifest)
}

// awaitTeams waits until the operator has written a text that names the releases of all teams.
func awaitTeams(t *testing.T, what string, teams []*team, get func() string) (text string) {
	t.Helper()
	etcdtest.Eventually(t, 3*startLimit, "the operator has all releases in "+what, func() bool {
		text = get()
		return !slices.ContainsFunc(teams, func(m *team) bool { return !strings.Contains(text, m.namespace+"/"+m.release) })
	})
	return text
}

// generated returns the configuration that the operator has written for a program.
func (k *controlPlane) generated(t *testing.T, secret, program string, teams []*team) string {
	t.Helper()
	return awaitTeams(t, secret, teams, func() string {
		packed := k.get(t, "{.data."+program+`\.yaml\.gz}`, "secret", secret, "--namespace=monitoring", "--ignore-not-found")
		if packed == "" {
			return ""
		}
		unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed)))
		etcdtest.OK(t, err)
		text, err := io.ReadAll(unpacked)
		etcdtest.OK(t, err)
		return string(text)
	})
}

func (k *controlPlane) runAlertmanager(t *testing.T, teams []*team) *alerttest.Alertmanager {
	t.Helper()
	k.write(t, "alertmanager.yml", k.generated(t, "alertmanager-stack-generated", "alertmanager", teams))
	return alerttest.Run(t, buildtest.Tool(t, "alertmanager"), k.file("alertmanager.yml"))
}

// runPrometheus changes only the paths and the discovery in the operator's files. The relabelling stays.
// It adds etcd and the teams' pods to the targets, which are listed by namespace.
func (k *controlPlane) runPrometheus(t *testing.T, alertmanager *alerttest.Alertmanager, teams []*team, targets map[string][]object) *prometheus {
	t.Helper()
	p := &prometheus{dir: t.TempDir()}

	// A release has several rule objects, which the operator may pick up at different times. It names
	// each rule file after the object's UID.
	uids := strings.Fields(k.get(t, "{.items[*].metadata.uid}", "prometheusrules", "--all-namespaces"))
	var list string
	etcdtest.Eventually(t, 3*startLimit, "the operator has all rule objects", func() bool {
		list = k.kubectl(t, "get", "configmaps", "--namespace=monitoring", "--selector=prometheus-name=stack", "--output=yaml")
		return !slices.ContainsFunc(uids, func(uid string) bool { return !strings.Contains(list, uid) })
	})
	for _, item := range in[[]any](t, decode(t, list), "items") {
		files, _ := item.(object)["data"].(object)
		for name, text := range files {
			etcdtest.OK(t, os.WriteFile(filepath.Join(p.dir, name), []byte(text.(string)), 0o600))
		}
	}

	for i := range 3 {
		targets["kube-system"] = append(targets["kube-system"], k.discover(t, "kube-system", "kube-etcd", teams[0].etcd.Member(i).MetricsURL()))
	}
	for _, m := range teams {
		targets[m.namespace] = append(targets[m.namespace], k.discover(t, m.namespace, m.release, m.pod.url))
	}

	inPod := strings.NewReplacer("$(SHARD)", "0", "$(POD_NAME)", "prometheus-stack-0")
	config := decode(t, inPod.Replace(k.generated(t, "prometheus-stack", "prometheus", teams)))
	config["rule_files"] = []string{"*.yaml"}
	address := strings.TrimPrefix(alertmanager.URL, "http://")
	in[object](t, config, "alerting")["alertmanagers"] = []object{{"static_configs": []object{{"targets": []string{address}}}}}
	for _, job := range in[[]any](t, config, "scrape_configs") {
		job := job.(object)
		job["static_configs"] = targets[in[string](t, job, "kubernetes_sd_configs", 0, "namespaces", "names", 0)]
		delete(job, "kubernetes_sd_configs")
	}

	writeJSON(t, filepath.Join(p.dir, "prometheus.yml"), config)
	p.start(t)
	return p
}

// discover returns what Prometheus would discover for an endpoint of a Service. Kubernetes rejects endpoints on loopback.
func (k *controlPlane) discover(t *testing.T, namespace, name, url string) object {
	t.Helper()
	const meta = "__meta_kubernetes_"
	service := decode(t, k.kubectl(t, "get", "service", name, "--namespace="+namespace, "--output=yaml"))
	labels := object{
		meta + "namespace": namespace, meta + "service_name": name,
		meta + "endpoint_port_name": in[string](t, service, "spec", "ports", 0, "name"),
	}
	for key, value := range in[object](t, service, "metadata", "labels") {
		key = regexp.MustCompile(`\W`).ReplaceAllString(key, "_")
		labels[meta+"service_label_"+key], labels[meta+"service_labelpresent_"+key] = fmt.Sprint(value), "true"
	}

	address := strings.TrimSuffix(strings.TrimPrefix(url, "http://"), "/metrics")
	return object{"targets": []string{address}, "labels": labels}
}
