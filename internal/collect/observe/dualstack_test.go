package observe

import (
	"fmt"
	"net"
	"strconv"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDualStackMembersAreCountedOnce: members have an IPv4 and an IPv6 address and advertise both. A
// firewall drops what is sent to the IPv4 address that m2 advertises, which etcd lists
// first. Whichever addresses are configured, there are three healthy members, each of
// them once.
func TestDualStackMembersAreCountedOnce(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	o := etcdtest.DualStack(t, "http://"+silent(t).Addr().String())
	e := etcdtest.New(t, o)
	var v4, v6, names []string
	for _, port := range o.ClientPorts {
		at := ":" + strconv.Itoa(port)
		v4, v6, names = append(v4, "http://127.0.0.1"+at), append(v6, "http://[::1]"+at), append(names, "http://etcd.test"+at)
	}
	watched := map[string]*Observer{}
	for what, endpoints := range map[string][]string{
		"IPv4": v4, "IPv6": v6, "both": append(v6[:3:3], v4...), "one IPv6 address": v6[:1], "names with both": names,
	} {
		watched[what] = newObserver(t, endpoints, func(o *Options) { o.resolver = dualNames() })
	}
	for what, c := range watched {
		etcdtest.Eventually(t, startsWithin, "three confirmed voters", func() bool {
			v := judge(t, c)
			for _, m := range v.Members {
				if m.Up.OK && !m.Up.V {
					t.Errorf("%s: %s is down before it was ever found", what, m.Label)
				}
			}
			return v.VotersConfirmed == cluster.Known(3)
		})
		for range 5 {
			v := judge(t, c)
			healthy3().check(t, what, v)
			if len(v.Members) != 3 || len(v.Failed) > 0 {
				t.Errorf("%s: %d members, failures %+v", what, len(v.Members), v.Failed)
			}
		}
	}
	etcdtest.OK(t, e.Member(2).Kill())
	for what, c := range watched {
		expect{"quorum": true, "tolerance": 0, "voters_up": 2, "members": 3, "up m2": false}.check(t, what+", m2 was killed", judge(t, c))
	}
}

// One host name resolves to several members, as with a headless Kubernetes Service, and the
// connection reaches one of them. The other members are unreachable from here, but must not be
// reported as down.
func TestMembersBehindOneDNSNameAreNeverDown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ports := []int{etcdtest.FreeDualStackPort(t), etcdtest.FreeDualStackPort(t), etcdtest.FreeDualStackPort(t)}
	name := ":" + strconv.Itoa(ports[0])
	e := etcdtest.New(t, etcdtest.Options{ClientPorts: ports, MemberFlags: [][]string{
		nil, {"--listen-client-urls=http://127.0.0.1:" + strconv.Itoa(ports[1]) + ",http://[::1]" + name},
	}})
	c := newObserver(t, []string{"http://etcd.test" + name}, func(o *Options) { o.resolver = dualNames() })
	for _, alive := range []int{3, 2} {
		etcdtest.Eventually(t, startsWithin, "a quorum", func() bool { return judge(t, c).HasQuorum == cluster.Known(true) })
		for range 5 {
			v := judge(t, c)
			expect{
				"quorum": true, "voters": 3, "voters_up": nil, "tolerance": nil, "members": 3, "stale": false,
				"split_ids": false, "split_leaders": false,
			}.check(t, fmt.Sprintf("%d of three are alive", alive), v)
			for _, m := range v.Members {
				if m.Up.OK && !m.Up.V {
					t.Errorf("%s is down", m.Label)
				}
			}
		}
		if alive == 3 {
			etcdtest.OK(t, e.Member(behind(t, e, c)).Kill()) // from now on the name leads to another member
		}
	}
}

// dualNames resolves every name to both loopback addresses.
func dualNames() *net.Resolver {
	return resolver(func(m *dnsmessage.Message) {
		for _, q := range m.Questions {
			var body dnsmessage.ResourceBody = &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}
			if q.Type == dnsmessage.TypeAAAA {
				body = &dnsmessage.AAAAResource{AAAA: [16]byte{15: 1}}
			}
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class, TTL: 1}, Body: body,
			})
		}
	})
}
