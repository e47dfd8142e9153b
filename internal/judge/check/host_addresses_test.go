package check_test

import (
	"net/netip"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var joins = flags("--initial-cluster-state=existing")

var addressCases = hostCases{
	check.AddressNotOfHost: {
		{name: "of another host", given: metricsAt("192.0.2.9:2381"), finds: critical, says: "it has 192.0.2.1"},
		{name: "of another family", given: metricsAt("[2001:db8::1]:2381"), finds: critical, says: "none in that address family"},
		{name: "all addresses", given: metricsAt("0.0.0.0:2381")},
		{name: "any loopback address", given: metricsAt("127.0.0.9:2381")},
		{name: "the kernel allows any", given: all(metricsAt("192.0.2.9:2381"), func(s *scene) { s.here.AnyAddress = true })},
		{
			name:  "those of the host are unknown",
			given: all(metricsAt("192.0.2.9:2381"), func(s *scene) { s.here.Addresses = nil }),
		},
		{name: "in a network of its own", given: all(metricsAt("192.0.2.9:2381"), func(s *scene) { s.OwnNetwork = true })},
	},
	check.AddressInUse: {
		{name: "by another program", given: listener("192.0.2.1:2379", 7), finds: critical, says: "server (process 7)"},
		{name: "by an unknown one, at all addresses", given: listener("[::]:2379", 0), finds: critical, says: "sport = :2379"},
		{
			name: "two ports are one finding", given: all(listener("192.0.2.1:2379", 7), listener("192.0.2.1:2380", 7)),
			finds: critical,
		},
		{name: "perhaps by the etcd in use", given: listener("192.0.2.1:2380", 7), finds: critical, says: "If it is not needed, stop and disable it"},
		{name: "at another address", given: listener("127.0.0.1:2379", 7)},
		{name: "at an IPv6 address, and it wants all", given: all(metricsAt("0.0.0.0:2381"), listener("[::1]:2381", 7)), finds: critical},
		{name: "only for IPv4", given: all(hasIPv6, metricsAt("[2001:db8::1]:2381"), listener("0.0.0.0:2381", 7))},
		{name: "at another port", given: listener("192.0.2.1:2378", 7)},
		{name: "by the member", given: running},
		{name: "probably by the member", given: all(listener("192.0.2.1:2379", 0), running)},
		{
			name: "at the next start", given: all(running, metricsAt("127.0.0.1:80"), listener("127.0.0.1:80", 7)),
			finds: warning, also: "warning settings_changed",
		},
		{name: "by two of its flags", given: metricsAt("0.0.0.0:2380"), finds: critical, says: "overlaps"},
		{name: "the same with SO_REUSEPORT", given: all(metricsAt("0.0.0.0:2380"), flags("--socket-reuse-port"))},
		{name: "http and https for clients", given: flags("--listen-client-urls=http://192.0.2.1:2379," + clientURL)},
	},
	check.AdvertisedNotServed: {
		{
			name: "it listens only at the loopback", given: flags("--listen-client-urls=https://127.0.0.1:2379"),
			finds: warning, says: "contains https://192.0.2.1:2379",
		},
		{
			name:  "with another scheme",
			given: all(flags("--listen-peer-urls=http://192.0.2.1:2380"), running, answers(Leaderless, Healthy, Healthy)),
			finds: critical, says: "cannot talk to its peers",
		},
		{
			name: "it advertises http", given: flags("--advertise-client-urls=http://192.0.2.1:2379"), finds: warning,
			says: "only if others may connect without TLS",
		},
		{name: "it listens everywhere", given: flags("--listen-client-urls=https://0.0.0.0:2379")},
		{
			name:  "0.0.0.0 includes IPv6",
			given: all(hasIPv6, flags("--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://[2001:db8::1]:2379")),
		},
		{name: "etcd replaces the default", given: flags("--listen-client-urls=http://0.0.0.0:4001", "--advertise-client-urls=http://localhost:2379")},
		{name: "behind a proxy", given: all(flags("--listen-client-urls=https://127.0.0.1:2379"), listener("192.0.2.1:2379", 7))},
		{name: "behind another host", given: flags("--advertise-client-urls=http://192.0.2.9:2379")},
	},
	check.PeersThroughProxy: {
		{name: "no exceptions", given: variables(proxy), finds: critical, says: "HTTPS_PROXY (etcd.env:1)"},
		{name: "one peer is forgotten", given: variables(proxy, "NO_PROXY=192.0.2.2"), finds: critical, says: "192.0.2.3"},
		{name: "it works all the same", given: all(variables(proxy), running), finds: warning},
		{name: "their network is excepted", given: variables(proxy, "no_proxy=192.0.2.0/24")},
		{name: "for another scheme", given: variables("HTTP_PROXY=http://proxy.invalid")},
		{name: "no peers", given: all(variables(proxy), initially("m1="+peerURL))},
	},
	check.InitialClusterWrong: {
		{name: "right", given: neverStarted},
		{name: "etcd replaces the default", given: all(defaultPeerURL, initially("m1=http://192.0.2.1:2390"))},
		{name: "another name", given: initially("m9=" + peerURL), finds: critical, says: "which is not in --initial-cluster"},
		{name: "a member with data ignores it", given: flags("--initial-cluster=m9=" + peerURL)},
		{
			name:  "it may have data",
			given: all(initially("m9="+peerURL), func(s *scene) { s.Data.Unchecked = "permission denied" }),
		},
		{name: "another address", given: initially("m1=https://192.0.2.9:2380"), finds: critical, says: "192.0.2.9"},
		{name: "a joining member may advertise another", given: all(initially("m1=https://192.0.2.9:2380"), joins)},
		{name: "a joining member needs its name", given: all(initially("m9="+peerURL), joins), finds: critical, says: "which is not in"},
		{
			name:  "a joining member is not dialled at what it advertises",
			given: all(neverStarted, joins, flags("--initial-advertise-peer-urls=https://192.0.2.1:2390")), also: "warning advertised_not_served",
		},
		{name: "a name that may have its address", given: initially("m1=https://m1:2380")},
		{name: "a name with another port", given: initially("m1=https://m1:2379"), finds: critical},
		{name: "one URL for two", given: initially("m1=" + peerURL + ",m2=" + peerURL), finds: critical, says: "twice"},
		{
			name: "a peer without a port", given: initially("m1=" + peerURL + ",m2=https://m2"), finds: critical,
			says: "lacks its port",
		},
		{name: "its name is known only at the start", given: all(neverStarted, flags("--name=$HOST"))},
	},
	check.InitialClusterIgnored: {
		{name: "alone in the member list", given: all(running, answers(Healthy)), finds: warning, says: "without m2 and m3"},
		{name: "alone in its data", given: stored(func(d *host.Stored) { d.Members = d.Members[:1] }), finds: warning},
		{name: "one member was removed", given: all(running, answers(Healthy, Healthy))},
		{name: "meant to be alone", given: all(flags("--initial-cluster=m1="+peerURL), running, answers(Healthy))},
	},
	check.PeerURLChanged: {
		{
			name: "not that in its data", given: flags("--initial-advertise-peer-urls=https://m1:2380"), finds: warning,
			says: "member update 1 --peer-urls=https://m1:2380",
		},
		{
			name:  "not that in the member list",
			given: all(running, answers(WithListedURLs(clientURL, "https://old:2380"), Healthy, Healthy)), finds: warning,
			says: "has https://old:2380",
		},
		{
			name:  "in another order",
			given: all(flags("--initial-advertise-peer-urls="+peerURL+",https://m1:2380"), storedPeerURLs("https://m1:2380", peerURL)),
		},
		{name: "etcd replaces the default", given: all(defaultPeerURL, storedPeerURLs("http://192.0.2.1:2390"))},
		{name: "not set", given: without("initial-advertise-peer-urls")},
		{
			name: "not set, and it listens elsewhere", given: all(without("initial-advertise-peer-urls"), flags("--listen-peer-urls=https://192.0.2.1:2390")),
			finds: warning, says: "the member list has " + peerURL,
		},
		{
			name: "another scheme, and it waits", given: all(movedTo("http://192.0.2.1:2380"), waiting),
			finds: critical, says: "cannot talk to its peers: the member list has " + peerURL,
		},
		{
			name: "another port, and it serves", given: all(movedTo("https://192.0.2.1:2390"), waiting, answers(Healthy, Healthy, Healthy)),
			finds: warning, says: "may lose its peers",
		},
		{
			name: "an address that the host has lost", given: all(waiting, storedPeerURLs("https://192.0.2.9:2380")),
			finds: critical, says: "the member list has https://192.0.2.9:2380",
		},
		{
			name: "the others may have a quorum", given: all(waiting, storedPeerURLs("https://192.0.2.9:2380")),
			finds: critical, says: "on one of their hosts",
		},
		{
			name: "a name that may be its address", given: all(waiting, storedPeerURLs("https://m1:2380")),
			finds: warning, says: "reads that flag only", also: "critical member_waits_for_peers",
		},
		{
			name: "only the flag has changed", given: all(flags("--initial-advertise-peer-urls=https://192.0.2.1:2390"), running),
			finds: warning, also: "warning advertised_not_served",
		},
		{name: "behind another host", given: all(without("initial-advertise-peer-urls"), storedPeerURLs("https://192.0.2.9:2380"))},
	},
}

const proxy = "HTTPS_PROXY=http://ann:" + secret + "@proxy.invalid"

var defaultPeerURL = flags("--listen-peer-urls=http://0.0.0.0:2390", "--initial-advertise-peer-urls=http://localhost:2380")

func hasIPv6(s *scene) {
	s.here.Addresses = append(s.here.Addresses, netip.MustParseAddr("2001:db8::1"))
}

func movedTo(url string) hostChange {
	return flags("--listen-peer-urls="+url, "--initial-advertise-peer-urls="+url)
}

// waiting starts the member, which answers no client, so that only its data has the member list.
func waiting(s *scene) {
	s.Process, s.stopped = &host.Process{PID: ownPID, Settings: s.Settings}, ""
	silent(timeout)(s)
}

func metricsAt(address string) hostChange { return flags("--listen-metrics-urls=http://" + address) }

func initially(members string) hostChange {
	return all(neverStarted, flags("--initial-cluster="+members))
}

func storedPeerURLs(urls ...string) hostChange {
	return stored(func(d *host.Stored) { d.Members[0].PeerURLs = urls })
}
