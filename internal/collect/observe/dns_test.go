package observe

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// nameServer returns a resolver that finds no name, or whose server does not even
// respond.
func nameServer(t *testing.T, answers bool) *net.Resolver {
	t.Helper()
	return resolver(t, func(m *dnsmessage.Message) bool {
		m.RCode = dnsmessage.RCodeNameError
		return answers
	})
}

// resolver returns a resolver whose server completes each question with respond. If that
// returns false, the server does not respond.
func resolver(t *testing.T, respond func(*dnsmessage.Message) bool) *net.Resolver {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		buf := make([]byte, 1500)
		for {
			n, from, err := conn.ReadFrom(buf)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(buf[:n]) != nil {
				continue
			}
			m.Response, m.Additionals = true, nil
			if !respond(&m) {
				continue
			}
			if text, err := m.Pack(); err == nil {
				_, _ = conn.WriteTo(text, from)
			}
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "udp", conn.LocalAddr().String())
	}}
}

// silent returns a listener that accepts connections and never sends anything.
func silent(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// deadEndpoint returns an endpoint on which nothing is listening.
func deadEndpoint(t *testing.T) string {
	t.Helper()
	l := silent(t)
	etcdtest.OK(t, l.Close())
	return "http://" + l.Addr().String()
}

// Endpoints that fail, each in a different way, among three good ones. Each gets
// its own reason, and the good ones are not affected.
func TestBadEndpointsAmongGoodOnes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{ClientProxied: true})
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	want := map[string]cluster.Reason{
		"http://no.such.host.invalid:2379":       cluster.ReasonDNS,
		"http://" + silent(t).Addr().String():    cluster.ReasonTimeout,
		web.URL:                                  cluster.ReasonInvalid,
		deadEndpoint(t):                          cluster.ReasonRefused,
		"http://user.supplied.name.invalid:2379": cluster.ReasonDNS,
	}
	endpoints := e.Endpoints()
	for bad := range want {
		endpoints = append(endpoints, bad)
	}
	c := newObserver(t, endpoints, func(o *Options) { o.resolver = nameServer(t, true) })
	for range 3 { // reasons stay the same
		start := time.Now()
		v := wantHealthy(t, c, 3)
		if took := time.Since(start); took > etcd.LocalTimeout+time.Second {
			t.Errorf("the round took %v, which is more than the deadline of one call", took)
		}
		for _, m := range v.Members {
			if m.Status.Took > time.Second || m.Read.Took > time.Second {
				t.Errorf("member %s had to wait for others: %v, %v", m.Label, m.Status.Took, m.Read.Took)
			}
		}
		got := reasons(v)
		for bad, reason := range want {
			if got[bad] != reason {
				t.Errorf("%s failed because of %q, want %q: %+v", bad, got[bad], reason, v.Failed)
			}
		}
		if len(got) != len(want) {
			t.Errorf("failures %v", got)
		}
	}
	t.Run("a member", func(t *testing.T) { unreachableMember(t, e) })
}

// unreachableMember: a member that we cannot reach is down as seen from here, but
// that does not suggest a partition.
func unreachableMember(t *testing.T, e *etcdtest.Cluster) {
	for _, test := range []struct {
		name  string
		fault func(int) error
		want  cluster.Reason
	}{
		{"behind a black hole", e.BlackholeClient, cluster.ReasonTimeout},
		{"behind a reset", e.CutClient, cluster.ReasonUnreachable},
	} {
		c := newObserver(t, e.Endpoints())
		wantHealthy(t, c, 3)
		etcdtest.OK(t, test.fault(1))
		v := judge(t, c)
		if got := reasons(v); len(got) != 1 || got[e.Endpoints()[1]] != test.want {
			t.Errorf("%s: failures %v", test.name, got)
		}
		if v.HasQuorum != cluster.Known(true) || v.VotersUp != cluster.Known(2) || v.FailureTolerance != cluster.Known(0) {
			t.Errorf("%s: want two of three members up: %s", test.name, summary(v))
		}
		for _, m := range v.Members {
			if there := m.ID != cluster.ID(e.Member(1).ID()); m.Up != cluster.Known(there) || m.Partition.OK != there {
				t.Errorf("%s: member %s up is %v, partition is %v", test.name, m.Label, m.Up, m.Partition)
			}
		}
		etcdtest.OK(t, e.HealClient(1))
		etcdtest.Eventually(t, 10*time.Second, "the member is back", func() bool { return healthy(judge(t, c), 3) })
	}
}

// While the name server does not respond, that is the reported reason, not the
// member.
func TestSilentNameServer(t *testing.T) {
	t.Parallel()
	c := newObserver(t, []string{"http://etcd.invalid:2379"}, func(o *Options) {
		o.resolver = nameServer(t, false)
		o.LocalTimeout = 300 * time.Millisecond
	})
	for range 2 {
		v := judge(t, c)
		allFailed(t, v, []string{"http://etcd.invalid:2379"}, cluster.ReasonDNS)
		unknowable(t, v, cluster.UnknownNoAnswer)
		if !strings.Contains(v.Failed[0].Failure.Text, "name server") {
			t.Errorf("the error is %q", v.Failed[0].Failure.Text)
		}
	}
}
