package check_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"net"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var fileCases = hostCases{
	check.CertificateFiles: {
		{name: "https without a key", given: without("key-file"), finds: critical, says: "key-file is not set"},
		{
			name: "https without a certificate for peers", given: without("peer-cert-file"), finds: critical,
			says: "peer-cert-file is not set",
		},
		{
			name: "https in a file", given: configFile("listen-client-urls: " + clientURL), finds: critical,
			says: "Set cert-file under client-transport-security for the URL",
		},
		{
			name:  "the name of the flag in a file",
			given: configFile("listen-peer-urls: " + peerURL + "\npeer-transport-security:\n  peer-cert-file: /a"),
			finds: critical, says: "Write peer-cert-file as cert-file under peer-transport-security", also: "warning setting_ignored",
		},
		{name: "automatic certificates", given: all(without("cert-file"), without("key-file"), flags("--auto-tls"))},
		{name: "perhaps automatic certificates", given: all(without("key-file"), flags("--auto-tls=$AUTO"))},
		{name: "perhaps among unknown arguments", given: all(without("key-file"), flags("$ARGS"))},
		{name: "missing", given: file("key-file", missing), finds: critical, says: "cannot start: /etc/etcd/key-file"},
		{
			name: "a script may create it", given: all(file("key-file", missing), prepared), finds: critical,
			says: "may be kept from starting",
		},
		{
			name: "kubeadm replaces a lost key", given: all(ofKubeadm("key-file", "server.key"), file("key-file", missing)), finds: critical,
			says: "kubeadm init phase certs etcd-server",
		},
		{name: "missing, and not used", given: all(file("key-file", missing), plainClients)},
		{name: "only we cannot read it", given: file("key-file", unchecked)},
		{
			name: "the key of another certificate", given: file("key-file", invalid), finds: critical,
			says: "with /etc/etcd/cert-file",
		},
		{
			name: "the authority has gone since the start", given: all(running, file("trusted-ca-file", missing)),
			finds: warning, says: "will fail at its next start",
		},
		{
			name:  "a key among the authorities",
			given: file("trusted-ca-file", func(f *host.File) { f.Invalid, f.OtherBlocks = "it has a key", true }),
			finds: critical,
		},
		{name: "an empty authority", given: file("trusted-ca-file", invalid), also: "warning certificate_unusable"},
	},
	check.CertificateUnusable: {
		{name: "expired", given: certificate("cert-file", ourCA, expired), finds: warning, says: "expired on"},
		{
			name: "kubeadm issues another", given: all(ofKubeadm("cert-file", "server.crt"), flags("--advertise-client-urls=https://alias:2379")),
			finds: warning, says: "kubeadm init phase certs etcd-server",
		},
		{
			name: "kubeadm issues one from the right CA", given: all(certificate("peer-cert-file", otherCA, usage()), ofKubeadm("peer-cert-file", "peer.crt")),
			finds: warning, says: "kubeadm init phase certs etcd-peer",
		},
		{name: "in its last second", given: certificate("cert-file", ourCA, func(c *x509.Certificate) { c.NotAfter = Now })},
		{name: "expired, and not used", given: all(certificate("cert-file", ourCA, expired), plainClients)},
		{
			name:  "expired, and clients fail",
			given: all(running, certificate("cert-file", ourCA, expired), silent(cluster.ReasonTLSExpired)), finds: critical,
			says: "cannot serve its clients",
		},
		{
			name:  "expired, and it waits for a quorum",
			given: all(running, certificate("cert-file", ourCA, expired), silent(timeout)), finds: warning,
			also: "critical member_waits_for_peers",
		},
		{
			name:  "expired, and we may not read",
			given: all(running, certificate("peer-cert-file", ourCA, expired), answers(wantsLogin, wantsLogin, wantsLogin)),
			finds: warning, says: "may lose its peers",
		},
		{
			name:  "expired, and peers fail",
			given: all(running, certificate("peer-cert-file", ourCA, expired), answers(Leaderless, Healthy, Healthy)),
			finds: critical, says: "cannot talk to its peers",
		},
		{
			name: "expired, and peers are still connected", given: all(running, certificate("peer-cert-file", ourCA, expired)),
			finds: warning,
		},
		{
			name:  "not yet valid",
			given: certificate("cert-file", ourCA, func(c *x509.Certificate) { c.NotBefore = Now.Add(time.Second) }),
			finds: warning, says: "clock",
		},
		{
			name: "only for clients", given: certificate("cert-file", ourCA, usage(x509.ExtKeyUsageClientAuth)), finds: warning,
			says: "serverAuth",
		},
		{name: "only for servers", given: certificate("cert-file", ourCA, usage(x509.ExtKeyUsageServerAuth))},
		{name: "only for servers, among peers", given: peerOnlyServes, finds: warning, says: "clientAuth"},
		{
			name:  "the same with a second one as a client",
			given: all(peerOnlyServes, certificate("peer-client-cert-file", ourCA, usage(x509.ExtKeyUsageClientAuth))),
		},
		{
			name: "for peers, from another authority", given: certificate("peer-cert-file", otherCA, usage()), finds: warning,
			says: "is not signed by",
		},
		{
			name: "the authority may be the wrong one", given: certificate("peer-cert-file", otherCA, usage()), finds: warning,
			says: "compare /etc/etcd/peer-trusted-ca-file with",
		},
		{name: "clients have an authority of their own", given: certificate("cert-file", otherCA, usage())},
		{
			name:  "not from the only authority",
			given: all(certificate("cert-file", otherCA, usage()), flags("--peer-trusted-ca-file=/etc/etcd/trusted-ca-file")),
			finds: warning, says: "is not signed by",
		},
		{
			name: "without the advertised name", given: flags("--advertise-client-urls=https://alias:2379"), finds: warning,
			says: "does not cover the address alias",
		},
		{
			name:  "it verifies clients without an authority",
			given: all(flags("--client-cert-auth"), without("trusted-ca-file")), finds: warning, says: "public CAs",
		},
		{name: "it verifies them with one", given: flags("--client-cert-auth")},
	},
	check.PathNotMounted: {
		{name: "a key", given: file("key-file", unmounted), finds: critical, says: "cannot start"},
		{name: "the log", given: file("log-outputs", unmounted), finds: critical, says: "--log-outputs"},
		{name: "the write-ahead log", given: file("wal-dir", unmounted), finds: critical, says: "--wal-dir"},
		{
			name: "the data", given: all(running, func(s *scene) { s.Data.OnHost = "" }), finds: warning,
			says: "starts without data",
		},
		{name: "a restart loses it", given: all(running, func(s *scene) { s.Data.OnHost = "" }), finds: warning, says: "backup first"},
		{name: "the volume of a key is unknown", given: all(file("key-file", unmounted), file("key-file", unchecked))},
		{name: "that of the data is unknown", given: func(s *scene) { s.Data.OnHost, s.Data.Unchecked = "", "a claim" }},
	},
	check.FileAccessDenied: {
		{
			name: "a key", given: file("key-file", onlyForRoot("/etc/etcd/key-file")), finds: critical,
			says: "chown etcd /etc/etcd/key-file",
		},
		{
			name: "a key that others may use", given: file("key-file", onlyForRoot("/etc/ssl/key")), finds: critical,
			says: "setfacl -m u:etcd:r /etc/ssl/key",
		},
		{name: "its directory", given: file("key-file", onlyForRoot("/etc/etcd/")), finds: critical, says: "chmod g+x /etc/etcd"},
		{
			name: "a directory of others", given: file("key-file", onlyForRoot("/srv/private/")), finds: critical,
			says: "setfacl -m u:etcd:x /srv/private",
		},
		{name: "a key that is not used", given: all(file("key-file", onlyForRoot("/etc/ssl/key")), plainClients)},
		{
			name: "the log", given: all(file("log-outputs", onlyForRoot("/var/log")), file("log-outputs", missing)),
			finds: critical, says: "a dedicated directory",
		},
		{name: "a script may grant the log", given: all(file("log-outputs", onlyForRoot("/var/log")), prepared)},
		{
			name: "the write-ahead log", given: all(file("wal-dir", onlyForRoot("/mnt")), file("wal-dir", missing)),
			finds: critical, says: "member is not permitted to create",
		},
	},
}

func missing(f *host.File)     { f.Missing = true }
func noDirectory(f *host.File) { f.Missing, f.NoDirectory = true, true }
func unmounted(f *host.File)   { f.OnHost = "" }
func unchecked(f *host.File)   { f.Unchecked, f.Denied = "permission denied", true }
func invalid(f *host.File)     { f.Invalid, f.Certificates = "its content is wrong", nil }

// wantsLogin returns its status, but whether it has a quorum stays unknown.
func wantsLogin(a *cluster.Answer, _ *cluster.ListedMember) {
	a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{Reason: cluster.ReasonAuth}}
}

func onlyForRoot(path string) func(*host.File) {
	return func(f *host.File) { f.Refused = refusal(path) }
}

// refusal is that of a path of root. One that ends with a slash is a directory on the way.
func refusal(path string) *host.Refusal {
	path, above := strings.CutSuffix(path, "/")
	return &host.Refusal{User: host.User{ID: 990, Group: 990, Name: "etcd"}, Path: path, Owner: "root", Mode: 0o700, Above: above}
}

var (
	plainClients   = flags("--listen-client-urls=http://192.0.2.1:2379", "--advertise-client-urls=http://192.0.2.1:2379")
	peerOnlyServes = certificate("peer-cert-file", ourCA, usage(x509.ExtKeyUsageServerAuth))
)

// authority is the seed of the key of a CA.
type authority byte

const ourCA, otherCA authority = 1, 2

func (a authority) key() ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{byte(a)}, ed25519.SeedSize))
}

func (a authority) certificate() *x509.Certificate {
	return &x509.Certificate{IsCA: true, BasicConstraintsValid: true, PublicKeyAlgorithm: x509.Ed25519, PublicKey: a.key().Public()}
}

// certificate issues one that fits m1, except for the change.
func certificate(flag string, ca authority, change func(*x509.Certificate)) hostChange {
	return func(s *scene) {
		template := &x509.Certificate{
			NotBefore: Now.Add(-time.Minute), NotAfter: Now.AddDate(1, 0, 0),
			DNSNames: []string{"m1"}, IPAddresses: []net.IP{net.ParseIP("192.0.2.1")},
		}
		change(template)

		der, err := x509.CreateCertificate(rand.Reader, template, ca.certificate(), ca.key().Public(), ca.key())
		if err != nil {
			s.t.Fatal(err)
		}
		chain, err := x509.ParseCertificates(der)
		if err != nil {
			s.t.Fatal(err)
		}
		file(flag, func(f *host.File) { f.Certificates = chain })(s)
	}
}

func expired(c *x509.Certificate) { c.NotAfter = Now.Add(-time.Second) }

// usage limits a certificate to these purposes, if there are any.
func usage(only ...x509.ExtKeyUsage) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.ExtKeyUsage = only }
}

func ofKubeadm(flag, name string) hostChange {
	return func(s *scene) {
		s.Site = platform.Site{Name: platform.Kubeadm}
		file(flag, func(f *host.File) { f.OnHost = "/etc/kubernetes/pki/etcd/" + name })(s)
	}
}
