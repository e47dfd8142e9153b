package observe

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPresentedAndLocalCertificatesAreListed covers certificates that endpoints present, trusted or
// not, and those in the configured files.
func TestPresentedAndLocalCertificatesAreListed(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	end := time.Now().Add(5 * time.Hour).Truncate(time.Second)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true, ClientAuth: true, Peer: true, ServerNotAfter: end}})
	own := config.TLS{CAFile: e.CA().File, CertFile: e.ClientCert().CertFile, KeyFile: e.ClientCert().KeyFile}
	c := newObserver(t, e.Endpoints(), files(own))
	if first := c.Certificates(); len(first) != 2 || first[0].IsLeaf || !first[1].IsLeaf { // The first scrape's identity needs them.
		t.Errorf("before the first round: %+v, want the CA and the client's certificate", first)
	}
	expect{"quorum": true}.check(t, "mTLS", judge(t, c))
	c.RefreshCertificates()
	kinds := map[string]cluster.Certificate{}
	etcdtest.Eventually(t, startsWithin, "the certificate for peers", func() bool {
		for _, cert := range c.Certificates() {
			kinds[cert.Kind] = cert
		}
		return kinds["peer"].Endpoint == e.Member(0).PeerURL()
	})
	if p := kinds["peer"]; !p.Trusted || p.MissingName != "" || p.NotForClients || p.IssuerKeyID != kinds["ca"].KeyID || p.Names != "localhost, 127.0.0.1" {
		t.Errorf("the certificate for peers: %+v", p)
	}
	server := kinds["server"]
	if !server.NotAfter.Equal(end) || server.Endpoint != e.Endpoints()[0] || server.File != "" || server.Subject == "" {
		t.Errorf("the server's certificate: %+v, want one that ends at %v", server, end)
	}
	for kind, file := range map[string]string{"client": own.CertFile, "ca": own.CAFile} {
		if got := kinds[kind]; got.File != file || got.Endpoint != "" || !got.NotAfter.After(time.Now()) {
			t.Errorf("%s: %+v, want that of %s", kind, got, file)
		}
	}

	stranger := newObserver(t, e.Endpoints(), files(config.TLS{CAFile: newCA(t, "other").File}))
	expect{"quorum": nil, "quorum_unknown": "tls"}.check(t, "another CA", judge(t, stranger))
	found := false
	for _, cert := range stranger.Certificates() {
		found = found || cert.Kind == "server" && cert.NotAfter.Equal(end) && cert.Foreign && cert.Issuer == "CN=ca"
	}
	if !found {
		t.Errorf("an untrusted certificate is missing: %+v", stranger.Certificates())
	}
}

// Nothing is dialled here.
func TestPeerAddressesFallBackToEndpoints(t *testing.T) {
	endpoints := []string{"https://10.0.0.1:2379", "https://10.0.0.2:443", "http://10.0.0.3:2379", "https://127.0.0.1:2379"}
	c := &Observer{opts: Options{Cluster: config.Cluster{DiscoverMembers: true, Endpoints: endpoints}}}
	if got := c.peerAddresses(); len(got) != 1 || got[0].URL != "https://10.0.0.1:2380" {
		t.Errorf("got %+v", got)
	}
}

// TestPeerAddressesExcludeUnsafeURLs: peer URLs come from the member list, so they are checked like any
// other remote input. Nothing is dialled here.
func TestPeerAddressesExcludeUnsafeURLs(t *testing.T) {
	c := &Observer{opts: Options{Cluster: config.Cluster{DiscoverMembers: true}}}
	c.peers = []cluster.ListedMember{
		{ID: 1, PeerURLs: []string{"https://10.0.0.1:2380", "https://etcd-1.example:2380", "http://10.0.0.1:2381"}},
		{ID: 2, PeerURLs: []string{"https://169.254.169.254:443", "https://[fd00:ec2::254]:443", "https://[fe80::1%25eth0]:2380"}},
		{ID: 3, PeerURLs: []string{"https://127.0.0.1:2380"}},
		{ID: 4, PeerURLs: []string{"https://user:secret@10.0.0.4:2380", "https://10.0.0.4", "unixs:///run/etcd.sock"}},
	}
	var urls []string
	for _, a := range c.peerAddresses() {
		if !a.Advertised || !a.Peer || a.Loopback {
			t.Errorf("%+v is not checked when its name is resolved", a)
		}
		urls = append(urls, a.URL)
	}
	if want := []string{"https://10.0.0.1:2380", "https://etcd-1.example:2380"}; !slices.Equal(urls, want) {
		t.Errorf("addresses %v, want %v", urls, want)
	}
	c.allowLoopback.Store(true)
	if n := len(c.peerAddresses()); n != 3 {
		t.Errorf("%d addresses for a monitor beside a member, want 3", n)
	}
	c.opts.Cluster.DiscoverMembers = false
	if all := c.peerAddresses(); all != nil {
		t.Errorf("without discovery: %v", all)
	}
}

// With a password, members are not discovered, so a member that loses its endpoint has no other address.
func TestCertificateOfDroppedMemberIsKept(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 3, TLS: etcdtest.TLS{Client: true}})
	o := newObserver(t, e.Endpoints(), files(config.TLS{CAFile: e.CA().File}), func(o *Options) { o.Cluster.DiscoverMembers = false })
	dropped := e.Endpoints()[2]
	isKept := func() bool {
		judge(t, o)
		o.dialer.ExpireCertificates(true)
		o.RefreshCertificates()
		return slices.ContainsFunc(o.Certificates(), func(c cluster.Certificate) bool { return c.Endpoint == dropped })
	}
	judge(t, o)
	etcdtest.Eventually(t, startsWithin, "the certificate is seen", isKept)

	e.Member(2).Kill()
	etcdtest.OK(t, o.SetEndpoints(e.Endpoints()[:2]))
	for range 3 {
		if !isKept() {
			t.Fatal("the certificate is forgotten, although the member will return with it")
		}
	}
}
