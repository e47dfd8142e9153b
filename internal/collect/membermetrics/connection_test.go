package membermetrics

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// over reads the metrics at a URL with TLS, when there is also a connection for gRPC, and reports
// whether they came over that.
func over(t *testing.T, url string, member cluster.ID, files config.TLS) (m Metrics, shared bool) {
	t.Helper()
	d, err := etcd.NewDialer(etcd.Options{Cluster: config.Cluster{TLS: files, DialTimeout: time.Minute, Network: simulated.Network(t)}})
	etcdtest.OK(t, err)
	t.Cleanup(d.Close)
	conn, err := d.Dial(etcd.Address{URL: url})
	etcdtest.OK(t, err)
	t.Cleanup(conn.Close)
	r := New(Options{Network: simulated.Network(t)})
	t.Cleanup(r.Close)
	own := &tls.Config{MinVersion: tls.VersionTLS12} // trusts nobody here: a connection of its own fails
	if files.InsecureSkipVerify {
		own = d.TLSConfig(url)
	}
	r.Follow([]Target{{URL: url, Member: member, TLS: own, Conn: conn}}, nil)
	r.Refresh(t.Context(), Want{})
	return r.Members()[0], !r.sources[targetKey{url, member}].separateConn
}

// TestMetricsShareGRPCConnectionOverTLS: with TLS, every release of etcd serves its metrics over the connection for gRPC.
func TestMetricsShareGRPCConnectionOverTLS(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", ""} {
		t.Run("etcd "+release, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true, ClientAuth: true}}
			if release != "" {
				o.Binary = etcdtest.Binary(t, release)
			}
			c := etcdtest.New(t, o)
			pair := c.ClientCert()
			files := config.TLS{CAFile: c.CA().File, CertFile: pair.CertFile, KeyFile: pair.KeyFile}
			m, shared := over(t, c.Endpoints()[0], cluster.ID(c.Member(0).ID()), files)
			if m.Failure != nil || m.Digest.At.IsZero() || !shared {
				t.Errorf("%+v, %+v, over the connection for gRPC: %t", m.Digest.At, m.Failure, shared)
			}
		})
	}
}

// TestMetricsFallBackToHTTP1: a proxy that knows only gRPC over HTTP/2 may still lead to the metrics over HTTP/1.
func TestMetricsFallBackToHTTP1(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s := unstartedServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.ProtoMajor == 2 {
				http.NotFound(w, r)
				return
			}
			_, _ = io.WriteString(w, "process_open_fds 7\n")
		}))
		s.EnableHTTP2 = true
		s.StartTLS()
		t.Cleanup(s.Close)
		if m, shared := over(t, s.URL, 7, config.TLS{InsecureSkipVerify: true}); m.Failure != nil || m.Digest.At.IsZero() || shared {
			t.Errorf("%+v, %+v, over the connection for gRPC: %t", m.Digest.At, m.Failure, shared)
		}
	})
}

// unstartedServer is httptest.NewUnstartedServer on the network of the test.
func unstartedServer(t *testing.T, h http.Handler) *httptest.Server {
	t.Helper()
	l, err := simulated.Listen(t, "127.0.0.1:0")
	etcdtest.OK(t, err)
	return &httptest.Server{Listener: l, Config: &http.Server{Handler: h, ReadHeaderTimeout: time.Minute}}
}
