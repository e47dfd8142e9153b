package collector

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// watcher is an exporter of one cluster. An ID of 0 means that it has never reached it.
type watcher struct {
	name, group, host, endpoint string
	id, replaced                cluster.ID
	peerURL, clientURL, ca      string
	isLeafPinned                bool
	isOwnCertificateTrusted     bool
}

// identities returns the exporter's own identity, or "", and all that it exports.
func (w watcher) identities() (own string, all []string) {
	list := []cluster.ListedMember{{ID: 1, PeerURLs: []string{w.peerURL}, ClientURLs: []string{w.clientURL}}}
	view := fleet.View{Verdict: cluster.Verdict{Cluster: w.name}, Configured: []string{w.endpoint}}
	view.Certificates = []cluster.Certificate{{Kind: "ca", KeyID: w.ca, IsLeaf: w.isLeafPinned}}
	if w.isOwnCertificateTrusted {
		view.Certificates = append(view.Certificates, cluster.Certificate{Kind: "ca", KeyID: w.host, IsLeaf: true})
	}
	if w.id != 0 {
		view.Track.Seen, view.Track.Replaced = cluster.Membership{Main: w.id, List: list}, cluster.Membership{Main: w.replaced, List: list}
	}

	s := newSink()
	s.vantage, s.cluster = vantage{group: w.group, host: w.host}, clusterLabels{name: labelPair("cluster", w.name)}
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
	onLoopback := func(w *watcher) { w.peerURL = "http://localhost:2380" }
	booting := func(w *watcher) { w.id = 0 }
	otherID := func(w *watcher) { w.id = 0xb }
	sameHost := func(w *watcher) { w.host = "first" }
	otherCA := func(w *watcher) { w.ca = "other" }
	asOnRKE2 := func(w *watcher) { w.isOwnCertificateTrusted = true }
	remote := func(w *watcher) { w.endpoint = "http://192.0.2.1:2379" }

	// The first exporter works. The second is on another host, and sees an outage.
	for what, c := range map[string]struct {
		both, first, second []change
		contradicts         bool
	}{
		"one cluster":                    {contradicts: true},
		"two clusters":                   {second: []change{otherID}},
		"two clusters with a name":       {both: []change{named, grouped}, second: []change{otherID}},
		"two sites from one template":    {both: []change{grouped}, second: []change{otherCA}},
		"two sites without a real CA":    {both: []change{func(w *watcher) { w.isLeafPinned = true }}, second: []change{otherCA}},
		"two CA files, with a name":      {both: []change{named}, second: []change{otherCA}, contradicts: true},
		"one cluster, on RKE2":           {both: []change{grouped, asOnRKE2}, contradicts: true},
		"no ID, on RKE2":                 {both: []change{grouped, asOnRKE2}, second: []change{booting}, contradicts: true},
		"after a restore":                {first: []change{otherID, func(w *watcher) { w.replaced = 0xa }}, contradicts: true},
		"no ID":                          {second: []change{booting}},
		"no ID, with a name":             {both: []change{named}, second: []change{booting}, contradicts: true},
		"no ID, with the chart's name":   {both: []change{func(w *watcher) { w.name = "default-events" }}, second: []change{booting}},
		"no ID, in one release":          {both: []change{grouped}, second: []change{booting}, contradicts: true},
		"no ID, in another release":      {first: []change{grouped}, second: []change{booting, func(w *watcher) { w.group = "shop/etcd" }}},
		"no ID, at another site":         {both: []change{grouped}, second: []change{booting, otherCA}},
		"no ID, for other endpoints":     {both: []change{grouped}, second: []change{booting, remote}},
		"twins":                          {both: []change{onLoopback}},
		"twins with a name":              {both: []change{onLoopback, named}},
		"twins in one release":           {both: []change{onLoopback, grouped}},
		"twins at one address":           {both: []change{onLoopback, remote}},
		"twins on two ports":             {both: []change{onLoopback, sameHost}, second: []change{func(w *watcher) { w.endpoint += "0" }}},
		"twins that advertise two ports": {both: []change{onLoopback, sameHost, named}, second: []change{func(w *watcher) { w.clientURL += "0" }}},
		"twins that have grown": {
			both:   []change{func(w *watcher) { w.id = defaultClusterID }},
			second: []change{func(w *watcher) { w.peerURL = "http://192.0.2.9:2380" }},
		},
		"a local cluster, from its host":   {both: []change{onLoopback, sameHost}, contradicts: true},
		"a sole member with a name, twice": {both: []change{onLoopback, named, remote}, contradicts: true},
	} {
		first := watcher{
			name: "default", host: "first", endpoint: "http://127.0.0.1:2379",
			id: 0xa, peerURL: "http://192.0.2.1:2380", clientURL: "http://localhost:2379",
		}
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
		if got := own == "" || slices.Contains(vouched, own); got != c.contradicts {
			t.Errorf("%s: %q contradicts %q: %v, want %v", what, vouched, own, got, c.contradicts)
		}
	}
}
