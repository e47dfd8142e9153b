package main

import (
	"context"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// localCluster holds what was found on this host about one cluster.
type localCluster struct {
	*host.Host

	// discovered is true if the endpoints were read from a local member's settings. It is false if the default
	// endpoint is used.
	discovered bool
	// configured is how commands reach the cluster without anything that was found on this host.
	configured config.Connection
	givenTLS   config.TLS // the user's own settings for the default endpoint
	// localCtlWorks is true if "ctl --local" would select this cluster, given localName.
	localCtlWorks    bool
	localName        string     // the value of --cluster, if the host has several
	acceptsAutoTLS   bool       // see acceptAutoTLS
	verifiedTLS      config.TLS // the settings that acceptAutoTLS has replaced
	logs             check.Logs
	inspectedMembers []*host.Member // the members that collectEvidence has already processed
}

// discoverLocalClusters looks for etcd on this host. It returns the configuration with the discovered
// clusters, and the details of each cluster by name. If the user has specified endpoints, it returns the
// configuration unchanged.
func (s *settings) discoverLocalClusters(ctx context.Context, file *config.File) (*config.File, map[string]*localCluster) {
	if file.HasExplicitEndpoints() {
		return file, nil
	}
	base, localHost := file.Clusters()[0], local.Look(ctx)
	configured := s.connections(file)[base.Name]

	// Prefer the default endpoint if it responds, as etcdctl would use it.
	hosts, defaultMember := cli.Clusters(ctx, localHost), localHost.MemberAt(host.DefaultSocket)
	if defaultEndpointResponds(ctx, defaultMember, base.TLS.Enabled) {
		defaultHost := localHost.Running(defaultMember)
		defaultHost.NoEtcd, defaultHost.Denied = "", nil
		if defaultMember != nil && base.Site.Name == "" {
			base.Site = defaultMember.Site
		}

		h := &localCluster{Host: defaultHost, configured: configured, givenTLS: config.WithAbsolutePaths(base).TLS}
		if defaultMember != nil { // Use the member's certificates, because its peers may require TLS.
			base = h.acceptAutoTLS(defaultMember.WithTLS(base), base)
		}

		at := slices.IndexFunc(hosts, func(other *host.Host) bool { return slices.Contains(other.Members, defaultMember) })
		if at >= 0 && len(hosts) > 1 {
			h.localName = host.ClusterConfigs(hosts, base)[at].Name
		}
		h.localCtlWorks = at >= 0 && len(hosts) == 1 && s.file == "" && !s.overridesConnection()
		return file.WithClusters([]config.Cluster{base}), map[string]*localCluster{base.Name: h}
	}
	if len(hosts) == 0 {
		return file, map[string]*localCluster{base.Name: {Host: localHost.With(nil), configured: configured}}
	}

	clusters, byName := host.ClusterConfigs(hosts, base), map[string]*localCluster{}
	for i, c := range clusters {
		h := &localCluster{Host: hosts[i], discovered: true, configured: configured}
		c, withheld := cli.WithoutUnlistedPeers(h.acceptAutoTLS(c, base), h.Host, false)
		if withheld != "" {
			h.note(withheld)
		}
		c.Endpoints = h.withPeersInSettings(ctx, c)
		clusters[i] = c

		// For a stopped member, --local reads the peers from the data directory. The suggested steps may move that
		// directory, so do not suggest --local in that case.
		m := h.Members[0]
		h.localCtlWorks = !m.Foreign && !m.InContainer && (m.Process != nil || len(c.Endpoints) == 1) && s.file == "" && !s.overridesConnection()
		if len(clusters) > 1 {
			h.localName = c.Name
		}
		if !m.GetsLogin() && (base.Auth.Enabled() || base.TLS.Enabled) {
			h.note("Your credentials and certificates were not used for " + m.Describe() +
				", because another user can change its addresses. If you trust this member, specify it with --endpoints.")
		}
		byName[c.Name] = h
	}
	return file.WithClusters(clusters), byName
}

const unverifiedNote = "The members' certificates were not verified: with --auto-tls, each member signs its own."

// acceptAutoTLS returns c without certificate verification if the local member uses --auto-tls, because no CA
// can verify such peers. Verification stays on if the user has given a CA, or a password that could be stolen.
func (h *localCluster) acceptAutoTLS(c, given config.Cluster) config.Cluster {
	hasCredentials := given.Auth.Enabled() || given.Operations.Enabled
	if hasCredentials || given.TLS.CAFile != "" || h.Members[0].Foreign || !host.UsesAutoTLS(h.Members[0].InUse()) {
		return c
	}

	h.acceptsAutoTLS = true
	h.verifiedTLS = host.PrintableConfig(c).TLS
	h.note(unverifiedNote)

	c.TLS.Enabled, c.TLS.InsecureSkipVerify = true, true
	c.TLS.CAFile = ""
	return c
}

// needsLogin reports whether the steps for a finding make the operator enter a password.
func needsLogin(f check.Finding) bool {
	return f.ID == check.LoginRejected || f.ID == check.StatusDenied || f.ID == check.HashDenied
}

// vantage returns where the cluster is being observed from. This determines how far the addresses in its
// member list are trusted.
func (h *localCluster) vantage() cluster.Vantage {
	switch {
	case len(h.Members) == 0, h.noMemberRunning(), h.Members[0].OwnNetwork && h.unverified():
		return cluster.FromAnywhere
	case h.unverified():
		return cluster.OnUnverifiedMemberHost
	case h.discovered:
		return cluster.OnMemberHost
	}
	return cluster.OnDefaultMemberHost
}

// unverified reports whether the member's process runs in a container, or belongs to another user and is not
// described by any trusted file.
func (h *localCluster) unverified() bool { return h.Members[0].Foreign || h.Members[0].InContainer }

// askUnlistedPeers looks for other parts of the cluster. A member that was restored on its own has no peers in
// its member list, so only its settings lead to them.
func (h *localCluster) askUnlistedPeers(ctx context.Context, c config.Cluster, v *cluster.Verdict) []cluster.UnlistedPeer {
	if !cluster.IsTrue(v.HasQuorum) {
		return nil
	}

	peers := h.UnlistedPeers(v.List)
	if err := observe.AskUnlistedPeers(ctx, c, peers); err != nil {
		h.note("The peers in --initial-cluster that the member list lacks were not checked: " + err.Error() + ".")
		return peers
	}

	// A silent peer is only noted, because it has usually been removed for good.
	for _, p := range peers {
		if !p.Answered() {
			h.note(cluster.SafeLabel(p.Name) + " is in --initial-cluster but not in the member list, and could not be checked at " +
				cluster.SafeEndpoint(p.Endpoint) + ".")
		}
	}
	return peers
}

// withPeersInSettings returns c's endpoints. For a stopped member whose data leads to no peer, it adds the working
// peers in its settings. Endpoints get the login, so with one, a peer must first show the ID of the member's cluster.
func (h *localCluster) withPeersInSettings(ctx context.Context, c config.Cluster) []string {
	m := h.Members[0]
	if !h.noMemberRunning() || !host.NeverReachedPeers(m) {
		return c.Endpoints
	}

	var working []string
	for _, p := range h.askOtherPeers(ctx, c, &cluster.Verdict{}) {
		isOurs := p.Status != nil && p.Status.ClusterID == m.Data.Stored.Or(host.Stored{}).ClusterID
		hidesID := p.Status == nil && !c.Auth.Enabled()
		if p.HasQuorum() && (isOurs || hidesID) {
			working = append(working, p.Endpoint)
		}
	}
	if len(working) == 0 {
		return c.Endpoints
	}
	return append(host.URLStrings(m.Settings.URLs("advertise-client-urls")), working...)
}

// askOtherPeers looks for a majority among the peers in the settings to which neither an endpoint nor the member list
// leads. It returns nil unless the cluster appears to be down.
func (h *localCluster) askOtherPeers(ctx context.Context, c config.Cluster, v *cluster.Verdict) []cluster.UnlistedPeer {
	appearsDown := !v.Up || cluster.IsFalse(v.HasQuorum)
	if len(h.Members) == 0 || !appearsDown {
		return nil
	}

	peers := slices.DeleteFunc(host.PeersInSettings(h.Members[0]), func(p cluster.UnlistedPeer) bool {
		isListed := slices.ContainsFunc(v.List, func(m cluster.ListedMember) bool { return m.Advertises(p.Endpoint) })
		return slices.Contains(c.Endpoints, p.Endpoint) || isListed && c.DiscoverMembers
	})
	if err := observe.AskUnlistedPeers(ctx, c, peers); err != nil {
		h.note("The peers in --initial-cluster were not checked: " + err.Error() + ".")
	}
	return peers
}

// note adds a note once, although a report may be built several times.
func (h *localCluster) note(text string) {
	if !slices.Contains(h.Notes, text) {
		h.Notes = append(slices.Clip(h.Notes), text)
	}
}

func memberByLabel(v *cluster.Verdict, label string) *cluster.Member {
	return lists.FirstInPlace(v.Members, func(m *cluster.Member) bool { return m.Label == label })
}

// defaultEndpointResponds reports whether etcd can be reached at the default endpoint. Where possible, it
// works this out from the member's settings, because a member that uses TLS would log a test connection.
func defaultEndpointResponds(ctx context.Context, defaultMember *host.Member, clientUsesTLS bool) bool {
	if defaultMember == nil || defaultMember.InUse().Partial || defaultMember.Process.FileChanged {
		return cli.DefaultEndpointResponds(ctx, clientUsesTLS)
	}
	return clientUsesTLS != defaultMember.ServesPlainly(host.DefaultSocket)
}

// noMemberRunning reports whether this host has no running member to observe.
func (h *localCluster) noMemberRunning() bool {
	if len(h.Members) == 0 {
		return h.NoEtcd != "" || len(h.Denied) > 0
	}
	return !slices.ContainsFunc(h.Members, func(m *host.Member) bool { return m.Process != nil })
}

// siteOrDetected returns the deployment details used to tailor suggested commands. If the configuration
// does not specify a platform, it uses the details detected for a trusted local member.
func (h *localCluster) siteOrDetected(configured platform.Site) platform.Site {
	for _, m := range h.Members {
		if !configured.Known() && m.Site.Known() && !m.Foreign {
			return m.Site
		}
	}
	return configured
}
