package membermetrics

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDigestsAreReadFromRealMembers: digests are read, also updated by other readers of the metrics,
// and attributed to the right member.
func TestDigestsAreReadFromRealMembers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{MetricsListener: true})
	etcdtest.OK(t, e.Put(t.Context(), 20, 100))
	for name, alter := range map[string]func(*config.Cluster){
		"client port":       func(*config.Cluster) {},
		"separate listener": func(c *config.Cluster) { c.MetricsURLs = metricsBases(e) },
	} {
		c := monitor(t, e.Endpoints(), alter)
		c.observe(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		c.Refresh(ctx, Want{MaxAge: time.Second})
		cancel()
		seen := map[cluster.ID]bool{}
		for _, d := range c.Members() {
			seen[d.Member] = true
			if d.Failure != nil || len(d.Digest.Histograms) < 2 || valueOf(d.Digest, "proposals_committed") < 20 {
				t.Errorf("%s: %s: failure %+v, %d values, %d histograms", name, d.URL, d.Failure, len(d.Digest.Values), len(d.Digest.Histograms))
			}
		}
		for _, m := range e.Members() {
			if !seen[cluster.ID(m.ID())] {
				t.Errorf("%s: no digest of %s", name, m.Name())
			}
		}
		readAlong(t, c, cluster.ID(e.Member(0).ID()))
		readLate(t, c, cluster.ID(e.Member(0).ID()))
	}
}

// Several URLs on one host can be the places where different releases of a distribution
// serve metrics: if one works, the others are no failure.
func TestOneWorkingMetricsURLPerHostIsEnough(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		works := fake.StartHTTP2Server(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, example) })
		missing := fake.StartHTTP2Server(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotFound) })
		for _, tt := range []struct {
			urls   []string
			member cluster.ID
		}{{[]string{missing, works}, 0x8e9e05c52164694d}, {[]string{missing}, 0}} {
			r := New(Options{Network: simulated.Network(t)})
			t.Cleanup(r.Close)
			var targets []Target
			for _, u := range tt.urls {
				targets = append(targets, Target{URL: u})
			}
			r.Follow(targets, nil)
			r.Refresh(t.Context(), Want{})
			if got := r.Members(); len(got) != 1 || got[0].Member != tt.member || (got[0].Failure == nil) != (tt.member != 0) {
				t.Errorf("%d URLs: %+v", len(tt.urls), got)
			}
		}
	})
}

// TestSilentAddressHasNoFailingMetrics: behind NAT, a healthy member may advertise an address that swallows everything.
func TestSilentAddressHasNoFailingMetrics(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		w := monitor(t, []string{fake.StartTCPServer(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })})
		w.observe(t)
		w.Refresh(t.Context(), Want{})

		if blocked, got := w.client.Blocked(), w.Members(); len(blocked) != 1 || len(got) != 0 {
			t.Errorf("%d endpoints are blocked, with the metrics %+v, want one without any", len(blocked), got)
		}
	})
}

// The metrics of a member that replaced another one are its own, as soon as the old one is
// removed.
func TestDigestFollowsReplacedMember(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		var serves atomic.Value
		base := fake.StartHTTP2Server(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, strings.ReplaceAll(example, "8e9e05c52164694d", serves.Load().(string)))
		})
		f := fake.New(t, 2)
		c := monitor(t, f.Endpoints()[:1], func(c *config.Cluster) { c.MetricsURLs = []string{base} })
		refreshed := func() Metrics {
			c.observe(t)
			c.Refresh(t.Context(), Want{})
			return c.Members()[0]
		}
		serves.Store("a001")
		if d := refreshed(); d.Member != 0xa001 || d.Failure != nil {
			t.Fatalf("the member's digest is %+v", d)
		}
		serves.Store("a00f")
		if d := refreshed(); d.Member != 0xa001 || d.Failure == nil || d.Failure.Reason != cluster.ReasonWrongMember {
			t.Errorf("metrics of an unknown member: %+v", d)
		}
		f.Server(0).SetScript(fake.Script{List: func(r *pb.MemberListResponse) { r.Members[1].ID = 0xa00f }})
		if d := refreshed(); d.Member != 0xa00f || d.Failure != nil {
			t.Errorf("the digest of the new member is %+v", d)
		}
	})
}

// Two URLs that lead to the same member are read one after the other. Only the newer digest
// counts: if either could be returned, counters would seem to go backwards, which Prometheus
// takes for a restart.
func TestMemberWithTwoMetricsURLsHasOneDigest(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		var reads atomic.Int64
		base := fake.StartHTTP2Server(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, "%setcd_server_slow_apply_total %d\n", example, reads.Add(1))
		})
		c := New(Options{Network: simulated.Network(t)})
		defer c.Close()
		targets := []Target{{URL: base}, {URL: strings.Replace(base, "127.0.0.1", "localhost", 1)}}
		for i := range targets {
			c.Follow(targets[:i+1], nil)
			c.Refresh(t.Context(), Want{MaxAge: time.Minute})
		}

		for range 20 { // the order of a map is random
			if m := c.Members(); len(m) != 1 || valueOf(m[0].Digest, "slow_applies_total") != 2 {
				t.Fatalf("%d digests, the first with %v slow applies, want one with 2", len(m), valueOf(m[0].Digest, "slow_applies_total"))
			}
		}
	})
}

// Metrics URLs do not identify the member. A request for the metrics of one member
// identifies it first, and does not wait for a URL that does not respond.
func TestMetricsURLIsMatchedToMemberOnDemand(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		f.SetMetricsText(example + quotaMetric + " 1e+09\n")
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.Version = "3.5.30" }})
		}
		silent, err := simulated.Listen(t, "127.0.0.1:0") // accepts nothing
		etcdtest.OK(t, err)
		defer silent.Close()
		urls := append(f.Endpoints(), "http://"+silent.Addr().String())
		c := monitor(t, f.Endpoints(), func(c *config.Cluster) { c.MetricsURLs = urls })
		c.observe(t)
		ctx, cancel := context.WithTimeout(t.Context(), readTimeout-time.Second)
		defer cancel()
		for _, s := range f.Servers() {
			body, err := c.Open(ctx, cluster.ID(s.ID))
			etcdtest.OK(t, err)
			text, err := io.ReadAll(body)
			etcdtest.OK(t, err)
			etcdtest.OK(t, body.Close())
			if own := fmt.Sprintf("{server_id=%q}", cluster.ID(s.ID)); !strings.Contains(string(text), own) {
				t.Errorf("%s: the exposition is not its own: %.200s", s.Name, text)
			}
		}

		c = monitor(t, f.Endpoints(), func(c *config.Cluster) { c.MetricsURLs = urls })
		c.observe(t)
		etcdtest.Eventually(t, 10*time.Second, "the quota of every member is known", func() bool {
			c.refreshQuotas(t.Context())
			for _, s := range f.Servers() {
				if q := c.Quota(cluster.ID(s.ID)); !q.OK || q.V != 1e9 {
					return false
				}
			}
			return true
		})
	})
}

// readAlong reads a member's metrics, which must update the digest.
func readAlong(t *testing.T, c *monitored, member cluster.ID) {
	t.Helper()
	before := digestOf(c, member).Digest.At
	body, err := c.Open(t.Context(), member)
	etcdtest.OK(t, err)
	text, err := io.ReadAll(body)
	etcdtest.OK(t, err)
	etcdtest.OK(t, body.Close())
	if !strings.Contains(string(text), "etcd_server_has_leader 1") {
		t.Errorf("no exposition of etcd: %.200s", text)
	}
	if after := digestOf(c, member).Digest.At; !after.After(before) {
		t.Error("reading the metrics did not update the digest")
	}
	half, err := c.Open(t.Context(), member)
	etcdtest.OK(t, err)
	_, err = half.Read(make([]byte, 100))
	etcdtest.OK(t, err)
	at := digestOf(c, member).Digest.At
	etcdtest.OK(t, half.Close())
	if digestOf(c, member).Digest.At != at {
		t.Error("a partial reading updated the digest")
	}
}

// readLate reads a member's metrics to the end after a newer digest was stored. The newer
// one must stay, so that counters never go back.
func readLate(t *testing.T, c *monitored, member cluster.ID) {
	t.Helper()
	late, err := c.Open(t.Context(), member)
	etcdtest.OK(t, err)
	c.Refresh(t.Context(), Want{})
	newer := digestOf(c, member).Digest.At
	_, err = io.Copy(io.Discard, late)
	etcdtest.OK(t, err)
	etcdtest.OK(t, late.Close())
	if at := digestOf(c, member).Digest.At; at != newer {
		t.Errorf("a digest that is %v older replaced a newer one", newer.Sub(at))
	}
}

func digestOf(c *monitored, member cluster.ID) Metrics {
	for _, d := range c.Members() {
		if d.Member == member {
			return d
		}
	}
	return Metrics{}
}

func valueOf(d cluster.Digest, name string) float64 {
	for _, v := range d.Values {
		if v.Name == name {
			return v.Value
		}
	}
	return -1
}

func metricsBases(e *etcdtest.Cluster) []string {
	var urls []string
	for _, m := range e.Members() {
		urls = append(urls, strings.TrimSuffix(m.MetricsURL(), "/metrics"))
	}
	return urls
}

// A renewed certificate of a metrics URL is noticed, although the connection for the metrics
// is still the first one.
func TestRenewedMetricsCertificateIsDetected(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		ca, err := etcdtest.NewCA(t.TempDir(), "metrics")
		etcdtest.OK(t, err)
		var shown atomic.Pointer[tls.Certificate]
		renew := func(end time.Time) {
			pair, err := ca.Issue(etcdtest.Cert{Name: "metrics", Hosts: []string{"127.0.0.1"}, NotAfter: end})
			etcdtest.OK(t, err)
			cert, err := tls.LoadX509KeyPair(pair.CertFile, pair.KeyFile)
			etcdtest.OK(t, err)
			shown.Store(&cert)
		}
		s := unstartedServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, example)
		}))
		s.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return &tls.Config{Certificates: []tls.Certificate{*shown.Load()}}, nil
		}}
		soon := time.Now().Add(time.Hour).Truncate(time.Second)
		renew(soon)
		s.StartTLS()
		defer s.Close()

		c := monitor(t, fake.New(t, 1).Endpoints(), func(c *config.Cluster) {
			c.TLS, c.MetricsURLs = config.TLS{CAFile: ca.File}, []string{s.URL}
		})
		c.observe(t)
		ends := func(at time.Time) bool {
			return slices.ContainsFunc(c.client.Certificates(), func(got cluster.Certificate) bool {
				return got.Endpoint == s.URL && got.Kind == "server" && got.NotAfter.Equal(at)
			})
		}
		c.Refresh(t.Context(), Want{})
		if !ends(soon) {
			t.Fatalf("the first certificate is missing: %+v", c.client.Certificates())
		}
		later := soon.Add(time.Hour)
		renew(later)
		c.client.RefreshCertificates()
		etcdtest.Eventually(t, 5*time.Second, "the renewed certificate is shown", func() bool {
			c.Refresh(t.Context(), Want{})
			return ends(later)
		})
	})
}
