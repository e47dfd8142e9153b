package membermetrics

import (
	"crypto/tls"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Target is the location of one member's metrics.
type Target struct {
	URL    string      // without the path /metrics
	Member cluster.ID  // 0 if only the metrics themselves identify the member
	TLS    *tls.Config // nil for http
	// Conn is a connection to the same address, for gRPC. With TLS, the metrics are read over it,
	// if the member serves them there; nil for none.
	Conn *etcd.Conn
	// Control can reject an address before a connection is made, like the field of net.Dialer; nil
	// accepts all.
	Control etcd.Control
	// IsGuess is true if no member has responded at the address, so that nothing says that it serves metrics.
	IsGuess bool
}

// Targets returns the configured metrics URLs of the cluster or, if there are none, the
// given client URLs. The dialer provides the TLS configuration.
func Targets(c config.Cluster, from []observe.MemberEndpoint, dialer *etcd.Dialer) []Target {
	targets := lists.Map(c.MetricsURLs, func(u string) Target { return Target{URL: u, TLS: dialer.TLSConfig(u)} })
	if len(targets) > 0 {
		return targets
	}
	for _, e := range from {
		targets = append(targets, Target{URL: e.URL, Member: e.Member, TLS: dialer.TLSConfig(e.URL), Conn: e.Conn, Control: e.Control()})
	}
	return targets
}

// FollowMembers updates the targets with the members that an observer of the cluster has found. These include
// a member that has been blocked from the start, because it may still serve its metrics.
func (r *Reader) FollowMembers(c config.Cluster, o *observe.Observer) {
	r.following.Lock()
	defer r.following.Unlock()

	endpoints := o.Members()
	responders := len(endpoints)
	for _, blocked := range o.Blocked() {
		isFollowed := func(e observe.MemberEndpoint) bool {
			return e.URL == blocked.URL || e.Member == blocked.Member && e.Member != 0
		}
		if !slices.ContainsFunc(endpoints, isFollowed) {
			endpoints = append(endpoints, blocked)
		}
	}

	targets := Targets(c, endpoints, o.Dialer())
	for i := range targets {
		targets[i].IsGuess = len(c.MetricsURLs) == 0 && i >= responders
	}
	r.Follow(targets, o.MemberIDs())
}
