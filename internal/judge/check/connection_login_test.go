package check

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func TestExportersCommandsTakeNoPasswordToDiscoveredPlainAddress(t *testing.T) {
	t.Parallel()
	const configured = "http://10.0.0.1:2379"
	ownLogin := func(endpoints ...string) string { return "ctl --config.file=c.yml " + strings.Join(endpoints, ",") }

	for _, c := range []struct {
		endpoint, operator string
		usesOwnLogin       bool
	}{
		{endpoint: "http://10.0.0.3:2379", operator: "root"},
		{endpoint: "http://10.0.0.3:2379", usesOwnLogin: true},
		{endpoint: "https://10.0.0.3:2379", operator: "root", usesOwnLogin: true},
		{endpoint: configured, operator: "root", usesOwnLogin: true},
	} {
		s := Situation{Ctl: ownLogin, Config: config.Cluster{Operations: config.Operations{Username: c.operator}}}
		s.Configured, s.Endpoints = []string{configured}, map[cluster.ID]string{3: c.endpoint}
		s.Verdict = cluster.Verdict{
			List:    []cluster.ListedMember{{ID: 3, ClientURLs: []string{c.endpoint}}},
			Members: []cluster.Member{{ID: 3, Label: "m3", Listed: true, Up: cluster.Known(true)}},
			Failed:  []cluster.EndpointFailure{{Endpoint: configured}},
		}

		for _, command := range []string{s.ctl("repair quorum"), s.ctlAt(c.endpoint), s.withConnection(s.etcdctlAt(3, "defrag"))} {
			if got := strings.Contains(command, "c.yml") && strings.Contains(command, c.endpoint); got != c.usesOwnLogin {
				t.Errorf("%+v: %s", c, command)
			}
		}
	}
}
