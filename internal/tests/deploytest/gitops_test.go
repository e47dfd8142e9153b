package deploytest

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// gitValues is all that the site keeps in Git. SLACK is the address of the team's Slack.
const gitValues = `
preset: kubeadm
clusterName: prod
config:
  etcd: {labels: {team: platform}}
  prometheus: {keep_labels: [team]}
prometheusOperator: {enabled: true, ownClustersOnly: true, labels: {release: stack}}
alertmanager:
  receivers:
    critical: {slackConfigs: [{apiURL: {name: slack, key: url}}]}
extraManifests:
  - {apiVersion: v1, kind: Secret, metadata: {name: slack, namespace: kube-system}, stringData: {url: SLACK}}
`

// nodeExporters is how kube-prometheus-stack scrapes them.
const nodeExporters = `
{apiVersion: v1, kind: Service, metadata: {name: node-exporter, namespace: monitoring, labels: {app: node-exporter}},
  spec: {ports: [{name: http-metrics, port: 9100}]}}
---
{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: node-exporter, namespace: monitoring, labels: {release: stack}},
  spec: {selector: {matchLabels: {app: node-exporter}}, endpoints: [{port: http-metrics}]}}
`

// serve answers at the host's address, which is on loopback, and returns the URL.
func (h host) serve(t *testing.T, handler http.Handler) string {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", h.address+":0")
	etcdtest.OK(t, err)

	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

func (h host) nodeExporter(began time.Time) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		for mountpoint, used := range h.disks {
			for name, value := range diskSamples(used(time.Since(began))) {
				_, _ = fmt.Fprintf(w, "%s{mountpoint=%q} %v\n", name, mountpoint, value)
			}
		}
	}
}

// TestValuesFromGitOnOperator applies the output of helm template, as Argo CD does. Each node is an address on loopback,
// with a stand-in for node_exporter. The control-plane nodes share one exporter.
func TestValuesFromGitOnOperator(t *testing.T) {
	suite.Kubernetes(t)
	if os.Getenv("ETCD_MONITOR_TEST_OPERATOR") == "" {
		t.Skip("builds the Prometheus Operator, and waits for real alerts: make test-operator runs it")
	}
	k := startStack(t)
	k.apply(t, nodeExporters)

	prod := &team{cluster: "prod", namespace: "kube-system", release: "etcd-monitor", etcd: etcdtest.New(t, secured()), slack: alerttest.NewSinks(t)}
	k.write(t, "values.yaml", strings.Replace(gitValues, "SLACK", `"`+prod.slack.URL+`/slack"`, 1))
	manifest := template(t, "", "--namespace=kube-system", "--values="+k.file("values.yaml"))
	k.apply(t, string(manifest))
	prod.pod = startPod(t, prod.etcd, 0, objects(t, manifest))
	exporter, err := url.Parse(prod.pod.url)
	etcdtest.OK(t, err)

	const lasts = 9 * time.Minute
	full, fills := steady(1), filling(0.9, 7*time.Minute)
	began, targets := time.Now(), map[string][]object{}
	for _, h := range []host{
		{name: "cp-1", address: "127.0.0.11", disks: map[string]usage{"/": fills}},
		{name: "cp-2", address: "127.0.0.12", disks: map[string]usage{"/": full, "/var": fills}},
		{name: "cp-3", address: "127.0.0.13", disks: map[string]usage{"/": full, "/var": full, "/var/lib/etcd": fills}},
		{name: "cp-4", address: "127.0.0.14", disks: map[string]usage{"/": pulling(8 * time.Minute)}},
		{worker: true, address: "127.0.0.15", disks: map[string]usage{"/": full}},
	} {
		targets["monitoring"] = append(targets["monitoring"], k.discover(t, "monitoring", "node-exporter", h.serve(t, h.nodeExporter(began))))
		if !h.worker {
			pod := k.discover(t, prod.namespace, prod.release, h.serve(t, httputil.NewSingleHostReverseProxy(exporter)))
			labels := in[object](t, pod, "labels")
			labels["__meta_kubernetes_pod_controller_kind"], labels["__meta_kubernetes_pod_node_name"] = "DaemonSet", h.name
			targets[prod.namespace] = append(targets[prod.namespace], pod)
		}
	}

	alertmanager := k.runAlertmanager(t, []*team{prod})
	p := k.runPrometheus(t, alertmanager, []*team{prod}, targets)
	etcdtest.Eventually(t, 3*startLimit, "the rules know the volumes", func() bool { return len(p.query(t, "etcd_monitor:volume_avail_bytes")) == 4 })
	p.hasOurRules(t, alertmanager, "--config.file="+filepath.Join(prod.pod.config.dir, "etcd-monitor.yml"))

	etcdtest.OK(t, prod.etcd.Member(1).Kill())
	etcdtest.OK(t, prod.etcd.Member(2).Kill())
	prod.receives(t, "EtcdQuorumLost", "platform")
	for _, volume := range []string{"/ on 127.0.0.11", "/var on 127.0.0.12", "/var/lib/etcd on 127.0.0.13"} {
		prod.receives(t, "EtcdDataVolumeFillingUp", "platform", volume)
	}
	etcdtest.Eventually(t, 2*lasts, "the pull of images has ended", func() bool { return time.Since(began) > lasts })

	var pages []string
	for _, s := range p.query(t, `last_over_time(ALERTS{severity="critical",alertstate="firing",origin="exporter"}[1h])`) {
		node, _, _ := strings.Cut(s.labels["instance"], ":")
		pages = append(pages, s.labels["team"]+" "+node+s.labels["mountpoint"])
	}
	slices.Sort(pages)
	if want := []string{"platform ", "platform 127.0.0.11/", "platform 127.0.0.12/var", "platform 127.0.0.13/var/lib/etcd"}; !slices.Equal(pages, want) {
		t.Errorf("the pages are %q, want %q", pages, want)
	}
	if stored := p.query(t, `count by (__name__) ({etcd_node!="",__name__=~"etcd_.+"})`); len(stored) > 0 {
		t.Errorf("the exporter's series have a new label: %v", stored)
	}
}
