package collector

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// watcher is an exporter of one cluster. An ID of 0 means that it has never reached it.
type watcher struct {
	name, group, host, ca, dnsSRV string
	endpoints                     []string
	id                            cluster.ID
	isLeafPinned                  bool
	isOwnCertificateTrusted       bool
}

// identities returns the exporter's own identity, or "", and all that it exports.
func (w watcher) identities() (own string, all []string) {
	view := fleet.View{Verdict: cluster.Verdict{Cluster: w.name}, Track: cluster.Track{LastCluster: w.id}}
	view.Config.Endpoints, view.Config.DNSSRV = w.endpoints, w.dnsSRV
	view.Certificates = []cluster.Certificate{{Kind: "ca", KeyID: w.ca, IsLeaf: w.isLeafPinned}}
	if w.isOwnCertificateTrusted {
		view.Certificates = append(view.Certificates, cluster.Certificate{Kind: "ca", KeyID: w.host, IsLeaf: true})
	}

	s := newSink()
	s.group, s.cluster = w.group, clusterLabels{name: labelPair("cluster", w.name)}
	collectIdentity(s, &view)
	for _, m := range s.families[clusterIdentity].GetMetric() {
		identity := m.GetLabel()[1].GetValue()
		if all = append(all, identity); m.GetGauge().GetValue() == 1 {
			own = identity
		}
	}
	return own, all
}

func TestOnlyAnExporterOfTheSameClusterContradictsAnother(t *testing.T) {
	type change func(*watcher)
	named := func(w *watcher) { w.name = "prod" }
	grouped := func(w *watcher) { w.group = "monitoring/etcd" }
	otherGroup := func(w *watcher) { w.group = "shop/etcd" }
	booting := func(w *watcher) { w.id = 0 }
	otherID := func(w *watcher) { w.id = 0xb }
	otherCA := func(w *watcher) { w.ca = "other" }
	pinned := func(w *watcher) { w.isLeafPinned = true }
	asOnRKE2 := func(w *watcher) { w.isOwnCertificateTrusted = true }
	otherEndpoints := func(w *watcher) { w.endpoints = []string{"http://192.0.2.1:2379"} }
	reordered := func(w *watcher) { w.endpoints = []string{w.endpoints[1], w.endpoints[0]} }
	byDNS := func(w *watcher) { w.dnsSRV = "example.com" }
	otherDomain := func(w *watcher) { w.dnsSRV = "example.org" }

	// The first exporter works. The second is on another host, and sees an outage.
	for what, c := range map[string]struct {
		both, first, second []change
		contradicts         bool
	}{
		"nothing is declared":         {},
		"nothing is declared, no ID":  {second: []change{booting}},
		"the chart's second name":     {both: []change{func(w *watcher) { w.name = "default-events" }}},
		"a name":                      {both: []change{named}, contradicts: true},
		"a name, no ID":               {both: []change{named}, second: []change{booting}, contradicts: true},
		"a name, two IDs":             {both: []change{named, grouped}, second: []change{otherID}},
		"a name, only the second ID":  {both: []change{named}, first: []change{booting}},
		"a name, all else differs":    {both: []change{named, grouped}, second: []change{otherGroup, otherCA, otherEndpoints}, contradicts: true},
		"a group":                     {both: []change{grouped}, contradicts: true},
		"a group, no ID":              {both: []change{grouped}, second: []change{booting}, contradicts: true},
		"a group, two IDs":            {both: []change{grouped}, second: []change{otherID}},
		"a group of one":              {first: []change{grouped}},
		"two groups":                  {first: []change{grouped}, second: []change{otherGroup}},
		"a group, two CAs":            {both: []change{grouped}, second: []change{otherCA}},
		"a group, two CAs, no ID":     {both: []change{grouped}, second: []change{otherCA, booting}},
		"a group without a real CA":   {both: []change{grouped, pinned}, second: []change{otherCA}},
		"a group on RKE2":             {both: []change{grouped, asOnRKE2}, contradicts: true},
		"a group, other endpoints":    {both: []change{grouped}, second: []change{otherEndpoints}},
		"a group, in another order":   {both: []change{grouped}, second: []change{reordered}, contradicts: true},
		"a group, an outdated lookup": {both: []change{grouped, byDNS}, second: []change{otherEndpoints}, contradicts: true},
		"a group, two domains":        {both: []change{grouped, byDNS}, second: []change{otherDomain}},
	} {
		first := watcher{name: "default", host: "first", endpoints: []string{"http://127.0.0.1:2379", "http://127.0.0.2:2379"}, id: 0xa}
		second := first
		second.host = "second"
		for _, apply := range slices.Concat(c.both, c.first) {
			apply(&first)
		}
		for _, apply := range slices.Concat(c.both, c.second) {
			apply(&second)
		}

		_, vouched := first.identities()
		own, _ := second.identities()
		if got := slices.Contains(vouched, own); got != c.contradicts {
			t.Errorf("%s: %q contradicts %q: %v, want %v", what, vouched, own, got, c.contradicts)
		}
	}
}
