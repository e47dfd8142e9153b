package ops

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// clientPort is the port at which members usually serve clients.
const clientPort = "2379"

// CheckPeerURLs returns an error if etcd would reject one of the peer URLs, or if a URL cannot be used to
// reach a member. A replacement must detect such a URL before it removes the old member.
func CheckPeerURLs(urls []string) error {
	if len(urls) == 0 {
		return errors.New("a member needs a peer URL, such as https://10.0.0.4:2380")
	}
	for i, u := range urls {
		if why := peerURLProblem(u); why != "" {
			return fmt.Errorf("%s is not a peer URL like https://10.0.0.4:2380: %s", config.Quote(u), why)
		}
		if slices.ContainsFunc(urls[:i], func(other string) bool { return cluster.SameEndpoint(u, other) }) {
			return fmt.Errorf("the peer URL %s was given twice", u)
		}
	}
	return nil
}

// peerURLProblem returns what is wrong with a peer URL, or "".
func peerURLProblem(s string) string {
	scheme, rest, found := strings.Cut(s, "://")
	host, _, _ := strings.Cut(rest, "/")
	switch {
	case !found:
		return "it must start with http:// or https://"
	case scheme != "http" && scheme != "https":
		return "the scheme must be http or https"
	case strings.ContainsAny(s, "@, ?#") || host != rest:
		return "only a host and a port are allowed"
	case strings.Count(host, ":") > 1 && !strings.HasPrefix(host, "["):
		return "an IPv6 address needs brackets, as in http://[fd00::4]:2380"
	}

	u, err := url.Parse(s)
	if err != nil {
		return "the host or the port is not valid"
	}

	port, err := strconv.ParseUint(u.Port(), 10, 16)
	ip := net.ParseIP(u.Hostname())
	switch {
	case u.Hostname() == "":
		return "the host is missing"
	case u.Port() == "":
		return "the port is missing, usually 2380"
	case err != nil || port == 0:
		return "the port must be between 1 and 65535"
	case ip != nil && (ip.IsUnspecified() || ip.IsMulticast() || ip.Equal(net.IPv4bcast)):
		return "a member can listen at that address, but the others cannot reach it there"
	}
	return ""
}

// checkNewPeerURLs returns an error if the peer URLs are unsuitable for a member of this cluster, and advice
// about likely mistakes. own is the member that is being updated or that an earlier step removes, or 0. Its
// current peer URLs may be reused.
func (f *Facts) checkNewPeerURLs(urls []string, own cluster.ID) (advice []string, err error) {
	if err := CheckPeerURLs(urls); err != nil {
		return nil, err
	}

	others := slices.DeleteFunc(slices.Clone(f.List), func(l cluster.ListedMember) bool { return l.ID == own })
	for _, u := range urls {
		same := func(other string) bool { return cluster.SameEndpoint(u, other) }
		for _, l := range f.List {
			switch {
			case l.ID != own && slices.ContainsFunc(l.PeerURLs, same):
				return nil, fmt.Errorf("%s already belongs to member %s", u, f.describeOwner(l.ID))
			case slices.ContainsFunc(l.ClientURLs, same):
				return nil, fmt.Errorf("%s is a client URL of %s: specify a peer URL, usually on port 2380", u, f.LabelOf(l.ID))
			}
		}

		if elsewhere := slices.IndexFunc(others, func(l cluster.ListedMember) bool { return !allLoopback(l.PeerURLs) }); elsewhere >= 0 && etcd.Loopback(u) {
			return nil, fmt.Errorf("%s is a loopback address: specify an address at which %s can reach the member", u, f.LabelOf(others[elsewhere].ID))
		}

		if _, port, _ := net.SplitHostPort(cluster.HostPort(u)); port == clientPort {
			advice = append(advice, fmt.Sprintf("%s uses the standard client port; the peer port is usually 2380.", u))
		}
	}

	if other := findSchemeMismatch(urls[0], others); other != "" {
		advice = append(advice, fmt.Sprintf("The other members have peer URLs like %s: check whether this one should use the same scheme.",
			cluster.SafeEndpoint(other)))
	}
	return advice, nil
}

// findSchemeMismatch detects a peer URL that uses TLS when all the other members' URLs do not, or vice versa. It
// returns one of the other URLs as an example, or "" if there is no such mismatch.
func findSchemeMismatch(peerURL string, others []cluster.ListedMember) (other string) {
	for _, l := range others {
		for _, u := range l.PeerURLs {
			if etcd.Secure(u) == etcd.Secure(peerURL) {
				return ""
			}
			other = u
		}
	}
	return other
}

// describeOwner describes the member that already uses a requested name or peer URL.
func (f *Facts) describeOwner(id cluster.ID) string {
	if m := f.Member(id); m != nil {
		return f.describeBlocker(m)
	}
	return id.String()
}

// allLoopback reports whether urls is not empty and contains only loopback addresses.
func allLoopback(urls []string) bool {
	return len(urls) > 0 && !slices.ContainsFunc(urls, func(u string) bool { return !etcd.Loopback(u) })
}

// checkLoopbackPeers returns an error if a new member with the given peer URLs could not reach an existing
// member that advertises only loopback addresses. gone is a member that an earlier step removes, or 0.
func (f *Facts) checkLoopbackPeers(urls []string, gone cluster.ID) error {
	if allLoopback(urls) {
		return nil
	}
	for _, l := range f.List {
		if l.ID == gone || !allLoopback(l.PeerURLs) {
			continue
		}
		_, port, _ := net.SplitHostPort(cluster.HostPort(l.PeerURLs[0]))
		scheme, _, _ := strings.Cut(l.PeerURLs[0], "://")

		flags := []string{"--listen-peer-urls", "--initial-advertise-peer-urls"}
		if allLoopback(l.ClientURLs) {
			flags = append(flags, "--listen-client-urls", "--advertise-client-urls")
		}
		return fmt.Errorf("%s has the peer URL %s, which other machines cannot reach, so members on other machines cannot join. "+
			"Restart that member with a reachable address in %s, then run %s",
			f.LabelOf(l.ID), cluster.SafeEndpoint(l.PeerURLs[0]), f.settingsStyle().Rewrite(display.List(flags)),
			f.memberCommand("update", f.LabelOf(l.ID), "--peer-urls="+scheme+"://ADDRESS:"+port))
	}
	return nil
}
