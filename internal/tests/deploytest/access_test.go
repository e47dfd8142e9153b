package deploytest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// guarded are values for a port with TLS that requires a token, with which
// Prometheus is provided.
var guarded = []string{
	"--set=access.secretName=etcd-monitor-access", "--set=access.webConfig=web.yml", "--set=access.tls=true",
	"--set-json=config.api.auth=" + `{"reading": "bound", "tokens_file": "/etc/etcd-monitor/access/tokens", "bindings": [{"role": "viewer", "users": ["token:prometheus"]}]}`,
	"--set-json=prometheusOperator.endpoint=" + `{
		"authorization": {"credentials": {"name": "etcd-monitor-access", "key": "prometheus.token"}},
		"tlsConfig": {"ca": {"secret": {"name": "etcd-monitor-access", "key": "ca.crt"}}, "serverName": "etcd-monitor"}}`,
}

// The chart gives pods the Secret for TLS and logins. Probes still work, and the
// ServiceMonitor has the credentials that a scrape needs.
func TestChartSecuresMetricsPortWithTLSAndAuth(t *testing.T) {
	suite.Kubernetes(t)
	values := append([]string{"preset=kubeadm", "prometheusOperator.enabled=true"}, guarded...)
	manifest := objects(t, template(t, "", values...))
	c := etcdtest.New(t, secured())
	own, err := c.CA().Issue(etcdtest.Cert{Name: "etcd-monitor", NotAfter: time.Now().Add(time.Hour)})
	etcdtest.OK(t, err)
	secret, line, err := config.NewToken("prometheus", nil)
	etcdtest.OK(t, err)
	p := startPod(t, c, 0, manifest, map[string]string{
		"web.yml": "tls_server_config: {cert_file: server.crt, key_file: server.key}\n", "tokens": line + "\n",
		"server.crt": string(read(t, own.CertFile)), "server.key": string(read(t, own.KeyFile)),
	})
	if !strings.HasPrefix(p.url, "https:") {
		t.Errorf("probes use %s", p.url)
	}
	for token, want := range map[string]int{"": http.StatusUnauthorized, "wrong": http.StatusUnauthorized, secret.Reveal(): http.StatusOK} {
		status, text, err := p.get(t.Context(), "/metrics", http.Header{"Authorization": {"Bearer " + token}})
		if err != nil || status != want || strings.Contains(text, "etcd_monitor_cluster_has_quorum{") != (want == http.StatusOK) {
			t.Errorf("a token of %d bytes: status %d, %v, want %d", len(token), status, err, want)
		}
	}
	endpoint := in[object](t, manifest["ServiceMonitor"], "spec", "endpoints", 0)
	if endpoint["scheme"] != "https" || in[string](t, endpoint, "authorization", "credentials", "key") != "prometheus.token" || in[string](t, endpoint, "tlsConfig", "serverName") != "etcd-monitor" {
		t.Errorf("Prometheus cannot scrape the pods: %v", endpoint)
	}
	for want, values := range map[string][]string{
		"set access.secretName":                  {"access.webConfig=web.yml"},
		"set access.webConfig":                   {"access.tls=true", "access.secretName=a"},
		"set prometheusOperator.endpoint.tlsCon": {"access.tls=true", "access.secretName=a", "access.webConfig=web.yml", "prometheusOperator.enabled=true"},
		"requires Prometheus to authenticate":    {"config.api.auth.reading=authenticated", "prometheusOperator.enabled=true", "prometheusOperator.endpoint.tlsConfig.serverName=a"},
		"config refers to files":                 {"config.api.auth.tokens_file=/etc/etcd-monitor/access/tokens"},
		"'interval'":                             {"prometheusOperator.endpoint.interval=5s"},
	} {
		if _, err := templated(t, "", append([]string{"preset=kubeadm"}, values...)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", values, err, want)
		}
	}
	template(t, "", "preset=kubeadm", "config.api.auth.reading=bound", "prometheusOperator.enabled=true", "prometheusOperator.endpoint.tlsConfig.cert.secret.name=client")
}
