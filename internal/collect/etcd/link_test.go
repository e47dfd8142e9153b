package etcd

import "testing"

// A call can time out before a busy exporter has even begun to dial, and is then blamed on the name server.
func TestNewLinkWaitsForNameServerOnlyIfHostHasName(t *testing.T) {
	for url, want := range map[string]bool{
		"https://etcd.example:2379":    true,
		"http://127.0.0.1:2379":        false,
		"http://[::1]:2379":            false,
		"http://[fe80::1%25eth0]:2379": false,
		"unix:///run/etcd.sock":        false,
	} {
		if got := newLink(Address{URL: url}).unresolved(); got != want {
			t.Errorf("%s: waits for a name server: %t, want %t", url, got, want)
		}
	}
}
