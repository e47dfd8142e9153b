package app

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDiscoveryDelaysNoAlert monitors a real cluster with a password twice: with a static list, and with a file that
// lists only the members whose /health passes. Prometheus evaluates the bundled rules at their real speed.
func TestDiscoveryDelaysNoAlert(t *testing.T) {
	suite.Integration(t)
	for name, c := range map[string]struct {
		members int
		fault   func(*etcdtest.Cluster) error
		alert   string
	}{
		"partition": {members: 3, alert: "EtcdNetworkPartition", fault: func(e *etcdtest.Cluster) error { return e.Isolate(2, etcdtest.Blackhole) }},
		"lost quorum": {members: 5, alert: "EtcdQuorumLost", fault: func(e *etcdtest.Cluster) error {
			for _, m := range e.Members()[2:] {
				if err := m.Kill(); err != nil {
					return err
				}
			}
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := etcdtest.New(t, etcdtest.Options{Members: c.members, Proxied: true})
			etcdtest.OK(t, e.EnableAuth(t.Context(), etcdtest.Auth{RootPassword: "secret"}))
			d := &healthDiscovery{t: t, file: filepath.Join(t.TempDir(), "targets.yml"), all: e.Endpoints(), listed: e.Endpoints()}
			d.write()

			s := start(t, nil, func(o *Options) {
				o.Watch.Digest, o.Watch.MetricsInterval = true, 10*time.Second
				o.Clusters = []config.Cluster{clusterAt("discovered", nil), clusterAt("static", e.Endpoints())}
				o.Clusters[0].TargetsFile = d.file
				for i := range o.Clusters {
					o.Clusters[i].Auth, o.Clusters[i].DiscoverMembers = config.Auth{Username: "root", Password: "secret"}, false
				}
			})
			p := servePrometheus(t, adapt(t, "exporter.yml", strings.TrimPrefix(s.url, "http://"), "10s"))
			voters := fmt.Sprint(c.members)
			p.await("etcd_monitor_cluster_voters_confirmed", map[string]string{"discovered": voters, "static": voters}, "cluster")

			began := time.Now()
			etcdtest.OK(t, c.fault(e))
			after := map[string]time.Duration{}
			etcdtest.Eventually(t, 10*time.Minute, c.alert+" fires for both", func() bool {
				d.update()
				for cluster := range p.query(fmt.Sprintf(`ALERTS{alertname=%q,alertstate="firing"}`, c.alert), "cluster") {
					if after[cluster] == 0 {
						after[cluster] = time.Since(began).Round(time.Second)
					}
				}
				return len(after) == 2
			})

			t.Logf("%s fired after %v, with the endpoints %q", c.alert, after, d.listed)
			if after["discovered"] > after["static"]+time.Minute || len(d.listed) >= c.members {
				t.Fail()
			}
		})
	}
}

// healthDiscovery stands in for Consul or a readiness probe.
type healthDiscovery struct {
	t           *testing.T
	file        string
	all, listed []string
}

// update unlists the members that fail their health check. The exporter would ignore an empty list.
func (d *healthDiscovery) update() {
	for _, url := range d.all {
		if len(d.listed) > 1 && slices.Contains(d.listed, url) && !passesHealthCheck(d.t.Context(), url) {
			d.listed = slices.DeleteFunc(d.listed, func(listed string) bool { return listed == url })
			d.write()
		}
	}
}

func (d *healthDiscovery) write() {
	targets(d.t, d.file, fmt.Sprintf("- targets: ['%s']\n", strings.Join(d.listed, "', '")))
}

func passesHealthCheck(ctx context.Context, url string) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/health", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return err == nil && strings.Contains(string(body), `"true"`)
}
