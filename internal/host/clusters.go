package host

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// DefaultSocket is the socket address of config.DefaultEndpoint.
var DefaultSocket = netip.MustParseAddrPort("127.0.0.1:2379")

// Clusters groups the local members by cluster, and returns one copy of the host for each cluster that the
// user most likely wants to check. Members of the remaining clusters are placed in Others.
func (h *Host) Clusters() (clusters []*Host) {
	best := rankUnreachable
	for _, m := range h.Members {
		best = min(best, h.rank(m))
	}

	var taken []*Member
	for _, m := range h.Members {
		if best < rankUnreachable && h.rank(m) == best && !slices.Contains(taken, m) {
			clusters = append(clusters, h.With(m))
			taken = append(taken, clusters[len(clusters)-1].Members...)
		}
	}

	for i, c := range clusters { // List the remaining members only under the first cluster.
		c.Others = slices.DeleteFunc(c.Others, func(m *Member) bool { return i > 0 || slices.Contains(taken, m) })
	}
	return clusters
}

// With returns a copy of the host whose Members are those in the same cluster as member. If member is nil,
// all members are placed in Others.
func (h *Host) With(member *Member) *Host {
	chosen := *h
	chosen.Members, chosen.Others = nil, nil
	for _, m := range h.Members {
		if m == member || member != nil && inSameCluster(m, member) {
			chosen.Members = append(chosen.Members, m)
		} else {
			chosen.Others = append(chosen.Others, m)
		}
	}
	return &chosen
}

// These ranks order members by how likely it is that the user wants to check them, the most likely first.
const (
	rankOnHost = iota
	rankInContainer
	rankOtherUser
	rankLeftover
	rankUnreachable
)

func (h *Host) rank(m *Member) int {
	switch {
	case m.Definition == "" && m.Connection.Endpoint == "":
		return rankUnreachable
	case m.Foreign:
		return rankOtherUser
	case m.InContainer:
		return rankInContainer
	case m.Process == nil && (!m.Wanted || h.isClientPortTaken(m)):
		return rankLeftover
	}
	return rankOnHost
}

// isClientPortTaken reports whether another local member is already listening on one of m's client addresses.
func (h *Host) isClientPortTaken(m *Member) bool {
	return slices.ContainsFunc(m.Settings.URLs("listen-client-urls"), func(u URL) bool {
		socket, _ := u.Socket()
		holder := h.MemberAt(socket)
		return holder != nil && holder.Definition != ""
	})
}

// MemberAt returns the member that is listening on an address, or nil if there is none.
func (h *Host) MemberAt(socket netip.AddrPort) *Member {
	holder, held := h.Holder(socket)
	for _, m := range h.Members {
		if !held || m.Process == nil || m.OwnNetwork {
			continue
		}

		claims := func(u URL) bool { its, ok := u.Socket(); return ok && AddressesOverlap(its, socket) }
		if holder.PID == m.Process.PID || holder.PID == 0 && slices.ContainsFunc(m.InUse().URLs("listen-client-urls"), claims) {
			return m
		}
	}
	return nil
}

// ServesPlainly reports whether the member serves clients on an address without TLS.
func (m *Member) ServesPlainly(socket netip.AddrPort) bool {
	return slices.ContainsFunc(m.InUse().URLs("listen-client-urls"), func(u URL) bool {
		its, ok := u.Socket()
		return ok && !u.TLS() && AddressesOverlap(its, socket)
	})
}

// inSameCluster reports whether two members belong to the same cluster, according to their --initial-cluster settings.
func inSameCluster(a, b *Member) bool {
	lists := func(a, b *Member) bool {
		initial, own := a.InUse().InitialCluster(), URLStrings(b.InUse().URLs("initial-advertise-peer-urls"))
		return len(initial) > 1 && len(own) > 0 && slices.Contains(initial[b.InUse().Value("name")], own[0])
	}
	return !a.Foreign && !b.Foreign && a.OwnNetwork == b.OwnNetwork && a.Name() != b.Name() && (lists(a, b) || lists(b, a))
}

// Running is like [Host.With], but also moves the cluster's stopped members to Others.
func (h *Host) Running(member *Member) *Host {
	chosen := h.With(member)
	isStopped := func(m *Member) bool { return m.Process == nil }
	chosen.Others = append(chosen.Others, lists.Filter(chosen.Members, isStopped)...)
	chosen.Members = slices.DeleteFunc(chosen.Members, isStopped)
	return chosen
}

// Claim moves a stopped member from Others to Members if the cluster's member list includes it and it is not
// up. The member list is needed as proof, because a stopped member could be left over from an earlier
// cluster.
func (h *Host) Claim(v *cluster.Verdict) {
	missed := func(m *Member) bool {
		id := h.Identify(m, v)
		return m.Process == nil && id.Corroborated && !cluster.IsTrue(id.Live.Up)
	}

	h.Members = append(h.Members, lists.Filter(h.Others, missed)...)
	h.Others = slices.DeleteFunc(slices.Clone(h.Others), missed)
}

// ClientEndpoint returns the first advertised URL that is usable from this host, as a slice of at most one
// element. A loopback address is the last choice, because it always points to this host. Link-local addresses
// are skipped, because cloud metadata services use them.
func ClientEndpoint(advertised []string) (endpoint []string) {
	for _, text := range advertised {
		u, err := ParseURL(text)
		socket, _ := u.Socket()
		switch address := socket.Addr(); {
		case err != nil, u.Unix(), address.IsUnspecified(), address.IsLinkLocalUnicast():
		case !address.IsLoopback():
			return []string{u.String()}
		case endpoint == nil:
			endpoint = []string{u.String()}
		}
	}
	return endpoint
}

// ClusterConfigs returns, for each host, a copy of base that is configured to connect to that host's members. The
// first copy keeps the name of base.
func ClusterConfigs(hosts []*Host, base config.Cluster) (clusters []config.Cluster) {
	for i, h := range hosts {
		c := h.clusterConfig(base)
		if unit := h.Members[0].Site.Unit; i > 0 && unit != "" && unit != "etcd" && !strings.ContainsAny(unit, `@\`) {
			c.Name = unit
		} else if i > 0 {
			c.Name = "local-" + strconv.Itoa(i+1)
		}
		clusters = append(clusters, c)
	}
	return clusters
}

// clusterConfig configures c to connect to the host's members. TLS and metrics settings from the user take precedence.
func (h *Host) clusterConfig(c config.Cluster) config.Cluster {
	lead := h.Members[0]
	var endpoints, metrics []string
	for _, m := range h.Members {
		endpoints, metrics = AppendUnique(endpoints, m.Connection.Endpoint), AppendUnique(metrics, m.Connection.MetricsURL)
		c = m.withAliases(c)
		if lead.Process == nil && m.Process != nil {
			lead = m
		}
	}
	if peers := lead.peerEndpoints(); lead.Process == nil && len(peers) > 0 {
		// For the stopped member, use its advertised client URLs, which the member list also contains. A
		// failure there shows that the member is down and not merely unreachable.
		endpoints = AppendUnique(nil, slices.Concat(URLStrings(lead.Settings.URLs("advertise-client-urls")), endpoints[min(len(endpoints), 1):], peers)...)
	}

	if !lead.GetsLogin() {
		c.Auth, c.TLS = config.Auth{}, config.TLS{}
	}
	if len(endpoints) > 0 {
		c.Endpoints = endpoints
	}
	if len(c.MetricsURLs) == 0 {
		c.MetricsURLs = metrics
	}

	given := c.Site.Name
	c.Site, c.DiscoverMembers = lead.Site, c.DiscoverMembers && !lead.Foreign
	c.Site.Name = cmp.Or(given, c.Site.Name)
	return lead.WithTLS(c)
}

// WithTLS returns c with the member's TLS files filled in, unless the user has specified other files or no
// connection would use them.
func (m *Member) WithTLS(c config.Cluster) config.Cluster {
	encrypted := func(endpoint string) bool { u, err := ParseURL(endpoint); return err == nil && u.TLS() }
	used := (c.Discovers() && !m.Foreign) || slices.ContainsFunc(slices.Concat(c.Endpoints, c.MetricsURLs), encrypted)

	if to := m.Connection; used && (to.CA != "" || to.Cert != "" || to.ServerName != "") {
		c.TLS.Enabled, c.TLS.CAFile = true, cmp.Or(c.TLS.CAFile, to.CA)
		c.TLS.CertFile, c.TLS.KeyFile = cmp.Or(c.TLS.CertFile, to.Cert), cmp.Or(c.TLS.KeyFile, to.Key)
	}
	return m.withAliases(c)
}

// withAliases returns c with the member's server name, if it needs one, applied to its own addresses only.
func (m *Member) withAliases(c config.Cluster) config.Cluster {
	advertised := m.InUse().URLs("advertise-client-urls")
	i := slices.IndexFunc(advertised, func(u URL) bool { return u.TLS() && u.Host == m.Connection.ServerName })
	if i < 0 {
		return c
	}

	byName := strings.Replace(m.Connection.Endpoint, "//127.0.0.1:", "//localhost:", 1) // The default endpoint is spelled so.
	for _, local := range AppendUnique(nil, m.Connection.Endpoint, byName, m.Connection.MetricsURL) {
		c = config.WithAlias(c, local, advertised[i].String())
	}
	return c
}

// Summary describes in one line which members were found and how the cluster is reached.
func (h *Host) Summary(c config.Cluster) string {
	found := lists.Map(h.Members, (*Member).Describe)

	using := strings.Join(c.Endpoints, ",")
	if c.TLS.CertFile != "" {
		using += " with " + c.TLS.CertFile
	}
	if len(found) == 0 && len(h.Others) > 0 {
		return "Using " + using + "."
	}
	if len(found) == 0 {
		return "No member was found on this host; using " + using + "."
	}
	return "Found " + display.List(found) + " on this host; using " + using + "."
}

// PrintableConfig returns a copy of c for use in printed commands. It replaces paths to our own file descriptors,
// which other processes cannot open, with placeholders.
func PrintableConfig(c config.Cluster) config.Cluster {
	for placeholder, file := range map[string]*string{"CA": &c.TLS.CAFile, "CERTIFICATE": &c.TLS.CertFile, "KEY": &c.TLS.KeyFile} {
		if strings.HasPrefix(*file, OwnFDPrefix) {
			*file = "ITS_" + placeholder
		}
	}
	return c
}

// WithPeerHosts returns c with the hosts that the members' settings name, unless the user has turned discovery off.
func (h *Host) WithPeerHosts(c config.Cluster) config.Cluster {
	if c.DiscoveryChosen && !c.DiscoverMembers {
		return c
	}

	for _, m := range lists.Filter(h.Members, (*Member).GetsLogin) {
		for _, peer := range PeersInSettings(m) {
			if u, err := ParseURL(peer.Endpoint); err == nil {
				c.PeerHosts = AppendUnique(c.PeerHosts, strings.ToLower(u.Host))
			}
		}
		c = m.WithTLS(c) // The peers may require TLS although this member does not.
	}
	return c
}

// EndpointsFromSettings returns the endpoints of the peers that only a stopped member's settings name, because it has
// no data with a member list.
func (h *Host) EndpointsFromSettings() []string {
	m := h.Members[0]
	isRunning := slices.ContainsFunc(h.Members, func(m *Member) bool { return m.Process != nil })
	if isRunning || len(m.Data.Stored.Or(Stored{}).Members) > 0 {
		return nil
	}
	return m.peerEndpoints()
}

// peerEndpoints returns the client endpoints of a stopped member's peers, because the advice depends on whether they
// have a quorum. If the member has never started, the peers are assumed to use its scheme and port.
func (m *Member) peerEndpoints() (endpoints []string) {
	stored, known := m.Data.Stored.Get()
	for _, other := range stored.Members {
		if other.ID != stored.ID && other.Name != m.Settings.Value("name") {
			endpoints = AppendUnique(endpoints, ClientEndpoint(other.ClientURLs)...)
		}
	}

	// Prefer the advertised URL, because the member may use a different scheme or port on the loopback interface.
	own, err := ParseURL(append(ClientEndpoint(URLStrings(m.Settings.URLs("advertise-client-urls"))), m.Connection.Endpoint)[0])
	if known && len(stored.Members) > 0 || err != nil {
		return endpoints
	}
	initial := m.Settings.InitialCluster()
	here := m.Settings.URLs("initial-advertise-peer-urls")
	for _, name := range slices.Sorted(maps.Keys(initial)) {
		u, err := ParseURL(initial[name][0])
		if err == nil && len(initial) > 1 && name != m.Settings.Value("name") && !slices.Contains(here, u) {
			guess := URL{Scheme: own.Scheme, Host: u.Host, Port: own.Port}
			endpoints = AppendUnique(endpoints, ClientEndpoint([]string{guess.String()})...)
		}
	}
	return endpoints
}

// AppendUnique appends the texts that are not empty, and not in the list yet.
func AppendUnique(all []string, more ...string) []string {
	for _, text := range more {
		if text != "" && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}
