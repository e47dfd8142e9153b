package snapshot

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// A plan is given only the members' new peer URLs. This file infers their client URLs, on the assumption that a
// member serves clients on the host of its peer URL, with the same scheme and port as before.

// IsOnHostOf reports whether one of the URLs has the host of a member's peer URL.
func IsOnHostOf(urls []string, members ...backup.Member) bool {
	return slices.ContainsFunc(networkURLs(urls), func(u host.URL) bool { return slices.Contains(peerHosts(members), u.Host) })
}

// OnHostsOf returns each of the client URLs on each host of the members.
func OnHostsOf(clientURLs []string, members ...backup.Member) (urls []string) {
	for _, u := range networkURLs(clientURLs) {
		for _, u.Host = range peerHosts(members) {
			urls = host.AppendUnique(urls, u.String())
		}
	}
	return urls
}

// EndpointsAfter returns the endpoints of a restored cluster, or nil if the given ones still apply. An endpoint on a
// host that the members have left is replaced, because the old cluster may still be running there.
func EndpointsAfter(endpoints []string, old, planned []backup.Member) (after []string) {
	for _, endpoint := range endpoints {
		urls := []string{endpoint}
		if IsOnHostOf(urls, old...) && !IsOnHostOf(urls, planned...) {
			urls = OnHostsOf(urls, planned...)
		}
		after = host.AppendUnique(after, urls...)
	}

	if slices.Equal(after, endpoints) {
		return nil
	}
	return after
}

// EndpointsBeside returns the endpoints of a cluster that is restored beside another one, whose members are given. It
// returns nil if they are unknown, because the two share their hosts.
func EndpointsBeside(others []cluster.ListedMember, planned []backup.Member) []string {
	var taken []string
	for _, m := range others {
		taken = append(taken, m.ClientURLs...)
	}
	return lists.Filter(OnHostsOf(taken, planned...), func(url string) bool {
		return !cluster.IsLocal(url) && !slices.Contains(taken, url)
	})
}

func peerHosts(members []backup.Member) (hosts []string) {
	for _, m := range members {
		for _, u := range networkURLs(m.PeerURLs) {
			hosts = append(hosts, u.Host)
		}
	}
	return hosts
}

// networkURLs parses the URLs that have a host. It skips all others, such as Unix sockets.
func networkURLs(texts []string) (urls []host.URL) {
	for _, text := range texts {
		if u, err := host.ParseURL(text); err == nil && !u.Unix() {
			urls = append(urls, u)
		}
	}
	return urls
}
