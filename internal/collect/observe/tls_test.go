package observe

import (
	"crypto/x509"
	"os"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// startsWithin is the one deadline for anything that real members must do, such as to start.
const startsWithin = time.Minute

// files sets the TLS files of an Observer.
func files(f config.TLS) func(*Options) {
	return func(o *Options) { o.Cluster.TLS = f }
}

// longDeadlines is for tests about why a handshake fails. On a busy machine, that can take longer than the
// usual deadlines, and the reason would then be a timeout.
func longDeadlines(o *Options) {
	o.LocalTimeout, o.LinearizableTimeout, o.Cluster.DialTimeout = 9*time.Second, 9*time.Second, 9*time.Second
}

// issue creates a certificate, or fails the test.
func issue(t *testing.T, ca *etcdtest.CA, c etcdtest.Cert) etcdtest.KeyPair {
	t.Helper()
	pair, err := ca.Issue(c)
	etcdtest.OK(t, err)
	return pair
}

func newCA(t *testing.T, name string) *etcdtest.CA {
	t.Helper()
	ca, err := etcdtest.NewCA(t.TempDir(), name)
	etcdtest.OK(t, err)
	return ca
}

// replace overwrites one file with the content of another, as a rotation does.
func replace(t *testing.T, path, by string) {
	t.Helper()
	content, err := os.ReadFile(by)
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(path, content, 0o600))
}

// copied returns a copy of a file that the test may overwrite.
func copied(t *testing.T, of string) string {
	t.Helper()
	path := t.TempDir() + "/file.pem"
	replace(t, path, of)
	return path
}

func expired() time.Time { return time.Now().Add(-time.Minute) }

// Members that serve TLS and advertise http are found all the same, and never contacted without
// TLS.
func TestAdvertisedHTTPURLsAreDialledWithTLS(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		ca := newCA(t, "ca")
		pair := issue(t, ca, etcdtest.Cert{Name: "server", Hosts: []string{"127.0.0.1"}})
		served, err := ca.Config(pair)
		etcdtest.OK(t, err)
		f := fake.New(t, 3)
		for _, s := range f.Servers() {
			s.EnableTLS(served)
		}
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{List: func(r *pb.MemberListResponse) {
				for _, m := range r.Members {
					m.ClientURLs = []string{strings.Replace(m.ClientURLs[0], "https://", "http://", 1)}
				}
			}})
		}
		c := newObserver(t, f.Endpoints()[:1], files(config.TLS{CAFile: ca.File}))
		expect{"quorum": true, "voters_up": 3, "tolerance": 1}.check(t, "advertised with http", judge(t, c))
		for _, m := range c.Members() {
			if !etcd.Secure(m.URL) {
				t.Errorf("a member is queried at %s", m.URL)
			}
		}
	})
}

// A cluster that requires client certificates serves clients that have one.
// Others get the reason, the same in every round, and nothing is claimed about
// members that could not be asked.
func TestClientCertificateErrorsAreClassified(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true, Peer: true}})
	other := newCA(t, "other")
	good := e.ClientCert()
	old := issue(t, e.CA(), etcdtest.Cert{Name: "old", NotAfter: expired()})
	strange := issue(t, other, etcdtest.Cert{Name: "stranger"})

	t.Run("accepted", func(t *testing.T) {
		c := newObserver(t, e.Endpoints(), files(config.TLS{CAFile: e.CA().File, CertFile: good.CertFile, KeyFile: good.KeyFile}))
		wantHealthy(t, c, 3)
	})
	for _, test := range []struct {
		name   string
		ca     *etcdtest.CA
		pair   etcdtest.KeyPair
		rounds int
		want   cluster.Reason
	}{
		// The server's alert and the failure of our own write race with each
		// other.
		{"expired", e.CA(), old, 20, cluster.ReasonTLSClientCertRejected},
		{"missing", e.CA(), etcdtest.KeyPair{}, 20, cluster.ReasonTLSClientCertRejected},
		{"of another CA", e.CA(), strange, 3, cluster.ReasonTLSClientCertRejected},
		{"good, but we trust another CA", other, good, 3, cluster.ReasonTLSUnknownCA},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newObserver(t, e.Endpoints(), files(config.TLS{
				CAFile: test.ca.File, CertFile: test.pair.CertFile, KeyFile: test.pair.KeyFile,
			}), longDeadlines)
			for range test.rounds {
				v := judge(t, c)
				allFailed(t, v, e.Endpoints(), test.want)
				wantAllUnknown(t, v, cluster.UnknownTLS)
				if rejected := test.want == cluster.ReasonTLSClientCertRejected; v.Up != rejected {
					t.Errorf("up is %t: only a member that rejects our certificate has answered", v.Up)
				}
				if t.Failed() {
					t.Fatal(summary(v))
				}
			}
		})
	}
	t.Run("rotated", func(t *testing.T) { rotated(t, e, good, old) })
}

// rotated: a key pair that changes on disk is used in the next handshake, as soon
// as both files are there. A member that rejects it does not count as down.
func rotated(t *testing.T, e *etcdtest.Cluster, good, old etcdtest.KeyPair) {
	cert, key := copied(t, good.CertFile), copied(t, good.KeyFile)
	c := newObserver(t, e.Endpoints(), files(config.TLS{CAFile: e.CA().File, CertFile: cert, KeyFile: key}))
	wantHealthy(t, c, 3)

	replace(t, cert, old.CertFile) // the key still has to follow
	etcdtest.OK(t, e.Member(0).Restart(t.Context()))
	wantHealthy(t, c, 3)

	replace(t, key, old.KeyFile)
	etcdtest.OK(t, e.Member(0).Restart(t.Context()))
	v := judge(t, c)
	if got := reasons(v)[e.Endpoints()[0]]; got != cluster.ReasonTLSClientCertRejected {
		t.Errorf("the endpoint failed because of %q: %s", got, summary(v))
	}
	for _, m := range v.Members {
		if restarted := m.ID == cluster.ID(e.Member(0).ID()); m.Up.OK == restarted {
			t.Errorf("member %s up is %v", m.Label, m.Up)
		}
	}
	if v.HasQuorum != cluster.Known(true) || v.VotersUp.OK || v.FailureTolerance.OK {
		t.Errorf("want two confirmed members and one unknown: %s", summary(v))
	}

	replace(t, cert, good.CertFile)
	replace(t, key, good.KeyFile)
	wantHealthy(t, c, 3) // no restart, neither of the monitor nor of etcd
}

// How different server certificates are judged. The member is restarted with one
// after the other, while the same Observer monitors it.
func TestServerCertificateErrorsAreClassified(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true}})
	local := []string{"127.0.0.1"}
	ca := copied(t, e.CA().File)
	c := newObserver(t, e.Endpoints(), files(config.TLS{CAFile: ca}))
	named := newObserver(t, e.Endpoints(), files(config.TLS{CAFile: ca, ServerName: "etcd.example"}))
	_, _ = x509.SystemCertPool() // on a busy machine, loading them outlasts the timeout of a call
	system := newObserver(t, e.Endpoints())
	blind := newObserver(t, e.Endpoints(), files(config.TLS{InsecureSkipVerify: true}))

	wantHealthy(t, c, 1)
	wantHealthy(t, blind, 1)
	allFailed(t, judge(t, system), e.Endpoints(), cluster.ReasonTLSUnknownCA)
	allFailed(t, judge(t, named), e.Endpoints(), cluster.ReasonTLSNameMismatch)

	present(t, e, issue(t, e.CA(), etcdtest.Cert{Name: "server", Hosts: []string{"etcd.example"}}))
	fails(t, c, cluster.ReasonTLSNameMismatch)
	wantHealthy(t, named, 1)

	present(t, e, issue(t, e.CA(), etcdtest.Cert{Name: "server", Hosts: local, NotAfter: expired()}))
	fails(t, c, cluster.ReasonTLSExpired)

	next := newCA(t, "next")
	present(t, e, issue(t, next, etcdtest.Cert{Name: "server", Hosts: local}))
	fails(t, c, cluster.ReasonTLSUnknownCA)
	replace(t, ca, next.File)
	wantHealthy(t, c, 1)

	etcdtest.OK(t, os.Truncate(ca, 0)) // as with a full disk, or while an editor is saving
	present(t, e, issue(t, next, etcdtest.Cert{Name: "server", Hosts: local}))
	etcdtest.Eventually(t, startsWithin, "the previous CA is still in use", func() bool {
		return healthy(judge(t, c), 1)
	})
}

// present restarts the cluster's only member with another certificate.
func present(t *testing.T, e *etcdtest.Cluster, pair etcdtest.KeyPair) {
	t.Helper()
	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(0).Launch("--cert-file="+pair.CertFile, "--key-file="+pair.KeyFile))
}

// fails waits until the connection to the cluster's only member, which is just
// starting, fails for that reason. The member is then neither up nor down.
func fails(t *testing.T, c *Observer, want cluster.Reason) {
	t.Helper()
	var v cluster.Verdict
	etcdtest.Eventually(t, startsWithin, "failure for reason "+string(want), func() bool {
		v = judge(t, c)
		return len(v.Failed) == 1 && v.Failed[0].Failure.Reason == want
	})
	if len(v.Members) != 1 || v.Up {
		t.Errorf("want one known member in an unknown state: %s", summary(v))
	}
	wantAllUnknown(t, v, cluster.UnknownTLS)
}

// The wrong scheme is an error in our configuration, not a failure of etcd.
func TestWrongSchemeIsReportedAsTLSError(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	secure := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true}})
	plain := etcdtest.New(t, etcdtest.Options{Members: 1})
	for _, test := range []struct{ endpoint, says string }{
		{"http://" + secure.Member(0).Endpoint(), "the port expects TLS, but the endpoint is http"},
		{"https://" + plain.Member(0).Endpoint(), "the port does not use TLS, but the endpoint is https"},
	} {
		c := newObserver(t, []string{test.endpoint})
		for range 5 {
			v := judge(t, c)
			allFailed(t, v, []string{test.endpoint}, cluster.ReasonTLS)
			wantAllUnknown(t, v, cluster.UnknownTLS)
			if len(v.Failed) != 1 || !strings.Contains(v.Failed[0].Failure.Text, test.says) {
				t.Errorf("failures are %+v, want %q", v.Failed, test.says)
			}
		}
	}
}
