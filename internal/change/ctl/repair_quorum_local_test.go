package ctl

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

func TestMemberWithUnreadDirectoryIsToldFromItsNamesake(t *testing.T) {
	list := []cluster.ListedMember{{ID: 1, Name: "node", PeerURLs: []string{"http://192.0.2.1:2380"}}}

	for _, c := range []struct {
		what, name, peerURL string
		running, want       bool
	}{
		{what: "the member itself", name: "node", peerURL: "http://192.0.2.1:2380", running: true, want: true},
		{what: "it has moved", name: "node", peerURL: "http://192.0.2.9:2380", running: true, want: true},
		{what: "its URL is unknown", name: "node", running: true, want: true},
		{what: "its settings may be newer than its data", name: "node", peerURL: "http://192.0.2.1:2381", want: true},
		{what: "a second cluster on the host", name: "node", peerURL: "http://192.0.2.1:2381", running: true},
		{what: "another name", name: "events", peerURL: "http://192.0.2.1:2380", running: true},
	} {
		words := []host.Word{{Text: "--name=" + c.name}}
		if c.peerURL != "" {
			words = append(words, host.Word{Text: "--initial-advertise-peer-urls=" + c.peerURL})
		}
		m := &host.Member{Settings: host.NewSettings(words, nil)}
		if c.running {
			m.Process = &host.Process{Settings: m.Settings}
		}

		if got := mayBelongTo(m, list); got != c.want {
			t.Errorf("%s: may belong to the cluster: %v, want %v", c.what, got, c.want)
		}
	}
}
