package faulttest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Each cluster has an exporter of its own, which keeps the default name. One cluster stays healthy.
func TestEachOutagePagesBesideAHealthyNamesake(t *testing.T) {
	suite.Integration(t)

	var addresses []string
	watched := func(o etcdtest.Options) (*etcdtest.Cluster, *exporter) {
		c := etcdtest.New(t, o)
		flags := []string{"--endpoints=" + strings.Join(c.Endpoints(), ",")}
		if o.TLS.Client {
			flags = append(flags, "--cacert="+c.CA().File)
		}
		addresses = append(addresses, freeport.For(t))
		return c, startExporterOfDefault(t, addresses[len(addresses)-1], flags...)
	}
	alone := etcdtest.Options{Members: 1}
	watched(alone)
	divided, _ := watched(proxied(2))
	dead, _ := watched(alone)
	locked, _ := watched(alone)
	expired, _ := watched(etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true}})
	_, lonely := watched(alone)

	p := startPrometheus(t, addresses, new(atomic.Bool))
	seen := p.watch()
	etcdtest.Eventually(t, detect, "Prometheus has seen each quorum", func() bool {
		var answer struct{ Data struct{ Result []any } }
		err := getJSON(t.Context(), p.url+"/api/v1/query?query=etcd_monitor:quorum_seen", &answer)
		return err == nil && len(answer.Data.Result) == len(addresses)
	})

	seen.start(0)
	etcdtest.OK(t, divided.Partition([][]int{{0}, {1}}, etcdtest.Cut))
	etcdtest.OK(t, dead.Member(0).Kill())
	etcdtest.OK(t, locked.EnableAuth(t.Context(), etcdtest.Auth{RootPassword: "root"}))
	pair, err := expired.CA().Issue(etcdtest.Cert{Name: "server", Hosts: []string{"127.0.0.1"}, NotAfter: time.Now().Add(-time.Hour)})
	etcdtest.OK(t, err)
	etcdtest.OK(t, expired.ReplaceServerCert(pair))
	etcdtest.OK(t, lonely.kill())

	pages := []string{
		"EtcdQuorumLost/critical", "EtcdNetworkPartition/critical", "EtcdClusterUnreachable/critical",
		"EtcdMonitorScrapeErrors/critical", "EtcdNewConnectionsFailing/critical", "EtcdMonitorDown/critical",
	}
	defer func() { t.Logf("missed: %v", missing(pages, seen.fired())) }()
	etcdtest.Eventually(t, detect, "each outage pages", func() bool { return len(missing(pages, seen.fired())) == 0 })
}
