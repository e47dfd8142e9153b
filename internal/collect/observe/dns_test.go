package observe

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// emptyResolver returns a resolver that finds no name.
func emptyResolver() *net.Resolver {
	return resolver(func(m *dnsmessage.Message) { m.RCode = dnsmessage.RCodeNameError })
}

// resolver returns a resolver whose server, in memory, completes each question with respond.
func resolver(respond func(*dnsmessage.Message)) *net.Resolver {
	const prefix = 2 // On a stream, each message begins with its length.
	serve := func(conn net.Conn) {
		defer conn.Close()
		buf := make([]byte, 1500)
		n, err := conn.Read(buf)
		var m dnsmessage.Message
		if err != nil || m.Unpack(buf[prefix:n]) != nil {
			return
		}

		m.Response, m.Additionals = true, nil
		respond(&m)
		if text, err := m.Pack(); err == nil {
			_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...))
		}
	}

	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serve(server)
		return client, nil
	}}
}

// silent returns a listener that accepts connections and never sends anything.
func silent(t *testing.T) net.Listener {
	t.Helper()
	l, err := simulated.Listen(t, "127.0.0.1:0")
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
func TestBadEndpointsDoNotAffectGoodOnes(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		web := fake.StartTCPServer(t, func(c net.Conn) {
			_, _ = io.WriteString(c, "HTTP/1.1 404 Not Found\r\n\r\n")
			_, _ = io.Copy(io.Discard, c)
		})
		want := map[string]cluster.Reason{
			"http://no.such.host.invalid:2379":       cluster.ReasonDNS,
			"http://" + silent(t).Addr().String():    cluster.ReasonTimeout,
			web:                                      cluster.ReasonInvalid,
			deadEndpoint(t):                          cluster.ReasonRefused,
			"http://user.supplied.name.invalid:2379": cluster.ReasonDNS,
		}
		endpoints := f.Endpoints()
		for bad := range want {
			endpoints = append(endpoints, bad)
		}
		c := newObserver(t, endpoints, func(o *Options) { o.resolver = emptyResolver() })
		for _, call := range []time.Duration{2 * trip, trip, trip} { // The first round has to connect.
			v := wantHealthy(t, c, 3)
			if v.Took != silence {
				t.Errorf("the round took %v, want %v", v.Took, silence)
			}
			for _, m := range v.Members {
				if m.Status.Took != call || m.Read.Took != call {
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
	})
}

// A member that we cannot reach is down as seen from here, but
// that does not suggest a partition.
func TestUnreachableMemberIsDownNotPartitioned(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		for _, test := range []struct {
			name string
			wire fake.ConnMode
			want cluster.Reason
		}{
			{name: "behind a black hole", wire: fake.Hang, want: cluster.ReasonTimeout},
			{name: "behind a reset", wire: fake.Reset, want: cluster.ReasonUnreachable},
		} {
			c := newObserver(t, f.Endpoints())
			wantHealthy(t, c, 3)
			etcdtest.OK(t, f.Server(1).SetConnMode(test.wire))
			v := judge(t, c)
			if got := reasons(v); len(got) != 1 || got[f.Endpoints()[1]] != test.want {
				t.Errorf("%s: failures %v", test.name, got)
			}
			if v.HasQuorum != cluster.Known(true) || v.VotersUp != cluster.Known(2) || v.FailureTolerance != cluster.Known(0) {
				t.Errorf("%s: want two of three members up: %s", test.name, summary(v))
			}
			for _, m := range v.Members {
				if there := m.ID != cluster.ID(f.Server(1).ID); m.Up != cluster.Known(there) || m.Partition.OK != there {
					t.Errorf("%s: member %s up is %v, partition is %v", test.name, m.Label, m.Up, m.Partition)
				}
			}
			etcdtest.OK(t, f.Server(1).SetConnMode(fake.Serve))
			wantHealthy(t, c, 3)
		}
	})
}

// While the name server does not respond, that is the reported reason, not the
// member.
func TestNameServerTimeoutIsReportedAsDNS(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := newObserver(t, []string{"http://etcd.invalid:2379"}, func(o *Options) {
			o.resolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
				<-t.Context().Done() // The timeout in this host's resolv.conf must not matter.
				return nil, net.ErrClosed
			}}
		})
		for range 2 {
			v := judge(t, c)
			allFailed(t, v, []string{"http://etcd.invalid:2379"}, cluster.ReasonDNS)
			wantAllUnknown(t, v, cluster.UnknownNoAnswer)
			if !strings.Contains(v.Failed[0].Failure.Text, "name server") || v.Took != silence {
				t.Errorf("the error is %q after %v", v.Failed[0].Failure.Text, v.Took)
			}
		}
	})
}
