package diagnose

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

func TestMismatches(t *testing.T) {
	type cert = cluster.Certificate
	peer := func(host, keyID string) cert {
		return cert{Kind: "peer", Endpoint: "https://" + host, Subject: "CN=" + host, Issuer: "CN=ca", IssuerKeyID: keyID}
	}
	ours := cert{Kind: "ca", File: "ca.crt", Subject: "CN=ca", KeyID: "01"}

	for name, c := range map[string]struct {
		certs      []cert
		want       string
		ifAllWorks bool
	}{
		"copied":        {[]cert{{Kind: "peer", MissingName: "b", Names: "a"}}, "does not name b. It names a.", true},
		"server only":   {[]cert{{Kind: "peer", NotForClients: true}}, "not allow client authentication", true},
		"client only":   {[]cert{{Kind: "peer", NotForServers: true}}, "not allow server authentication", true},
		"rebuilt":       {[]cert{peer("a", "02"), peer("b", "01"), peer("c", "01")}, "CN=a at https://a was issued by CN=ca (key ID 02), but", true},
		"not ours":      {[]cert{ours, {Kind: "server", Issuer: "CN=ca", Foreign: true}}, "two CAs with the same name", false},
		"CA for peers":  {certs: []cert{ours, peer("a", "02"), peer("b", "02")}},
		"not yet valid": {certs: []cert{{Kind: "peer", Issuer: "CN=ca", IssuerKeyID: "01", Trusted: true}, peer("b", "01")}},
		"automatic":     {certs: []cert{{Kind: "peer", SelfSigned: true, MissingName: "a", NotForClients: true}}},
	} {
		m := mismatchesOf(c.certs, []cluster.HealthReason{{Code: "quorum_lost"}})
		if got := strings.Join(m.texts, "\n"); !strings.Contains(got, c.want) || len(m.texts) != min(1, len(c.want)) || (len(m.steps()) > 0) != (c.want != "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if m := mismatchesOf(c.certs, nil); (len(m.texts) > 0) != c.ifAllWorks {
			t.Errorf("%s, in a cluster that works: %q", name, m.texts)
		}
	}
}

// Without a member list, the addresses of the peers are guessed from our endpoints, which may be
// names for clients only. They count only if the members do not answer at all.
func TestGuessedPeerAddresses(t *testing.T) {
	for reason, want := range map[cluster.Reason]int{cluster.ReasonTimeout: 1, cluster.ReasonTLSClientCertRejected: 0, cluster.ReasonAuth: 0} {
		view := fleet.View{Certificates: []cluster.Certificate{{Kind: "peer", MissingName: "alias", Names: "m1"}}}
		view.Verdict.Failed = []cluster.EndpointFailure{{Failure: cluster.Failure{Reason: reason}}}
		if got := mismatchesIn(&view).texts; len(got) != want {
			t.Errorf("%s: %q", reason, got)
		}
	}
}
