package h2

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// roundTrip writes, reads and deletes a key.
func roundTrip(t *testing.T, c rpc.Conn) {
	t.Helper()
	value := string(bytes.Repeat([]byte("v"), 300<<10))
	okay(t, c, rpc.Put, put("k", value), &pb.PutResponse{})
	var got pb.RangeResponse
	okay(t, c, rpc.Range, get("k"), &got)
	if len(got.Kvs) != 1 || string(got.Kvs[0].Value) != value {
		t.Fatalf("read %d keys", len(got.Kvs))
	}
	var removed pb.DeleteRangeResponse
	okay(t, c, rpc.DeleteRange, &pb.DeleteRangeRequest{Key: []byte("k")}, &removed)
	if removed.Deleted != 1 {
		t.Fatalf("removed %d keys", removed.Deleted)
	}
}

func TestRoundTripToEtcdWithAndWithoutTLS(t *testing.T) {
	suite.Integration(t)
	for name, o := range map[string]etcdtest.TLS{
		"plain": {}, "TLS": {Client: true}, "mutual TLS": {Client: true, ClientAuth: true},
	} {
		t.Run(name, func(t *testing.T) {
			cl := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: o})
			roundTrip(t, dial(t, cl.Endpoints()[0], func(target *rpc.Target) { target.TLS = cl.TLSConfig() }))
		})
	}
}

func TestCallReturnsEtcdErrorCodeAndMessage(t *testing.T) {
	suite.Integration(t)
	cl := etcdtest.New(t, etcdtest.Options{Members: 1})
	c := dial(t, cl.Endpoints()[0], nil)
	call := do(t, c, &rpc.Call{Method: rpc.Put, Request: encode(t, put("", "v"))})[0]
	if call.Code != codes.InvalidArgument || call.Message != "etcdserver: key is not provided" {
		t.Fatalf("%s: %s", call.Code, call.Message)
	}
}

// authenticate returns a token for a user.
func authenticate(t *testing.T, cl *etcdtest.Cluster, name, password string) string {
	t.Helper()
	r, err := cl.Client(t).Authenticate(t.Context(), name, password)
	etcdtest.OK(t, err)
	return r.Token
}

// Calls have the current token, which may change on an open connection.
func TestCallsSendCurrentAuthToken(t *testing.T) {
	suite.Integration(t)
	const password = "secret"
	cl := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: password}})
	var token atomic.Pointer[string]
	c := dial(t, cl.Endpoints()[0], func(target *rpc.Target) {
		target.Token = func() string { return *token.Load() }
	})
	for _, test := range []struct {
		token string
		code  codes.Code
	}{
		{"", codes.InvalidArgument},
		{"unknown", codes.Unauthenticated},
		{authenticate(t, cl, "root", password), codes.OK},
		{"expired", codes.Unauthenticated},
		{authenticate(t, cl, "root", password), codes.OK},
	} {
		token.Store(&test.token)
		for range 3 {
			got := do(t, c, &rpc.Call{Method: rpc.Put, Request: encode(t, put("k", "v"))})[0]
			if got.Code != test.code {
				t.Errorf("token %q: %s %q, want %s", test.token, got.Code, got.Message, test.code)
			}
		}
	}
}

func TestDialReportsTLSErrors(t *testing.T) {
	suite.Integration(t)
	cl := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true, ClientAuth: true}})
	noCertificate := cl.TLSConfig()
	noCertificate.Certificates = nil
	wrongName := cl.TLSConfig()
	wrongName.ServerName = "elsewhere"
	for name, test := range map[string]struct {
		config *tls.Config
		url    string
		text   string
	}{
		"unknown authority": {&tls.Config{}, cl.Endpoints()[0], "certificate signed by unknown authority"},
		"wrong name":        {wrongName, cl.Endpoints()[0], "not elsewhere"},
		"no certificate":    {noCertificate, cl.Endpoints()[0], "certificate required"},
		"no TLS":            {nil, strings.Replace(cl.Endpoints()[0], "https", "http", 1), "connection"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Engine{}.Dial(t.Context(), rpc.Target{Endpoint: test.url, TLS: test.config, Timeout: time.Second, InFlight: 1})
			if err == nil || !strings.Contains(err.Error(), test.text) {
				t.Errorf("%v, want %q in it", err, test.text)
			}
			awaitGoroutineExit(t)
		})
	}
}

// Dial fails if the server does not negotiate HTTP/2.
func TestDialFailsIfTLSDoesNotNegotiateHTTP2(t *testing.T) {
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	defer s.Close()
	trusting := s.Client().Transport.(*http.Transport).TLSClientConfig
	silent := fake.StartTCPServer(t, func(c net.Conn) {
		_ = tls.Server(c, &tls.Config{Certificates: s.TLS.Certificates}).HandshakeContext(t.Context())
	})
	for url, want := range map[string]string{
		s.URL: "no application protocol",
		strings.Replace(silent, "http", "https", 1): errNotH2.Error(),
	} {
		_, err := Engine{}.Dial(t.Context(), rpc.Target{Endpoint: url, TLS: trusting, Timeout: time.Second, InFlight: 1})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q in it", err, want)
		}
	}
}

// Connections survive a freeze of their member, and end when it is stopped or killed.
func TestConnectionSurvivesEtcdPauseButNotExit(t *testing.T) {
	suite.Integration(t)
	cl := etcdtest.New(t, etcdtest.Options{Members: 1})
	m := cl.Member(0)
	get := func() *rpc.Call { return &rpc.Call{Method: rpc.Range, Request: encode(t, get("k"))} }
	t.Run("frozen", func(t *testing.T) {
		c := dial(t, m.ClientURL(), limit(200*time.Millisecond))
		etcdtest.OK(t, m.Freeze())
		if got := do(t, c, get())[0]; got.Code != codes.DeadlineExceeded {
			t.Errorf("%s %q", got.Code, got.Message)
		}
		etcdtest.OK(t, m.Thaw())
		etcdtest.Eventually(t, time.Minute, "a response on the same connection", func() bool {
			return do(t, c, get())[0].Code == codes.OK
		})
	})
	t.Run("stopped", func(t *testing.T) {
		c := dial(t, m.ClientURL(), nil)
		etcdtest.OK(t, m.Stop(t.Context()))
		over(t, c)
		etcdtest.OK(t, m.Restart(t.Context()))
	})
	t.Run("killed", func(t *testing.T) {
		c := dial(t, m.ClientURL(), nil)
		etcdtest.OK(t, m.Freeze())
		c.Send(get())
		c.Flush()
		etcdtest.OK(t, m.Kill())
		if got := receive(t, c, 1)[0]; got.Code != codes.Unavailable || got.Unsent {
			t.Errorf("%s %q, unsent %v", got.Code, got.Message, got.Unsent)
		}
		over(t, c)
		_, err := Engine{}.Dial(t.Context(), rpc.Target{Endpoint: m.ClientURL(), Timeout: time.Second, InFlight: 1})
		if !errors.Is(err, syscall.ECONNREFUSED) {
			t.Error(err)
		}
	})
}
