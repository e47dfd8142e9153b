package main

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/run/cli"
)

// onHost is what this machine shows of one cluster.
type onHost struct {
	*host.Host

	found bool   // the way to the cluster is that of a member here, and not the default
	ctl   string // how a command of ctl reaches the cluster; "" if by its flags
	logs  check.Logs
	read  []*host.Member // those that searchFurther has dealt with
}

const localCtl = "etcd-monitor ctl --local"

// lookAtHost returns the configuration with the clusters of this host, and what that shows of each, unless the
// user has named an endpoint.
func (s *settings) lookAtHost(ctx context.Context, file *config.File) (*config.File, map[string]*onHost) {
	if file.NamesEndpoints() {
		return file, nil
	}
	base, here := file.Clusters()[0], local.Look(ctx)

	// Scripts rely on what our releases said about the default endpoint.
	hosts, there := cli.Clusters(ctx, here), here.MemberAt(host.DefaultSocket)
	if defaultAnswers(ctx, there, base.TLS.Enabled) {
		only := here.Running(there)
		only.NoEtcd, only.Denied = "", nil
		ctl := s.ctl(base)
		if there != nil && base.Site.Name == "" {
			base.Site = there.Site
		}

		byName := map[string]*onHost{base.Name: {Host: only, ctl: ctl}}
		file = withStoppedPeers(ctx, file.WithClusters([]config.Cluster{base}), byName)

		// Without a quorum, the steps need the unit and the files of the member, which only --local passes on.
		withoutQuorum := len(file.Clusters()[0].Endpoints) > len(base.Endpoints)
		if withoutQuorum && len(hosts) == 1 && slices.Contains(hosts[0].Members, there) && s.file == "" && !s.overridesConnection() {
			byName[base.Name].ctl = localCtl
		}
		return file, byName
	}
	if len(hosts) == 0 {
		return file, map[string]*onHost{base.Name: {Host: here.With(nil)}}
	}

	clusters, byName := host.Reach(hosts, base), map[string]*onHost{}
	for i, c := range clusters {
		h := &onHost{Host: hosts[i], found: true}
		// --local knows the peers of a stopped member from its data, which the steps may move away.
		m := h.Members[0]
		if !m.Foreign && !m.InContainer && (m.Process != nil || len(c.Endpoints) == 1) && s.file == "" && !s.overridesConnection() {
			h.ctl = localCtl
			if len(clusters) > 1 {
				h.ctl += " --cluster=" + display.ShellQuote(c.Name)
			}
		}
		if m.Foreign && (base.Auth.Enabled() || base.TLS.Enabled) {
			h.Notes = append(slices.Clip(h.Notes), "Your login and certificates were not used for "+m.Describe()+
				", which no unit or manifest describes. If you trust it, name it with --endpoints.")
		}
		byName[c.Name] = h
	}
	return withStoppedPeers(ctx, file.WithClusters(clusters), byName), byName
}

// withStoppedPeers adds the endpoints of the other members that do not answer. From anywhere else, an address
// that we have only discovered may be of another network, and proves nothing. From the host of a member, it does.
func withStoppedPeers(ctx context.Context, file *config.File, hosts map[string]*onHost) *config.File {
	clusters := file.Clusters()
	trusted := func(c config.Cluster) bool {
		h := hosts[c.Name]
		return len(h.Members) > 0 && !h.nothingRuns() && !h.Members[0].Foreign && !h.Members[0].InContainer
	}
	if !slices.ContainsFunc(clusters, trusted) {
		return file
	}

	monitor, err := startFleet(ctx, file, "", time.Minute, hosts)
	if err != nil {
		return file // The caller gets the same error.
	}
	defer monitor.Stop()
	monitor.AwaitTurns(ctx)

	// The first round finds the members, and the second asks them.
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	for _, v := range slices.Concat(monitor.Views(ctx), monitor.Views(ctx)) {
		c := &clusters[slices.IndexFunc(clusters, func(c config.Cluster) bool { return c.Name == v.Verdict.Cluster })]

		// The default endpoint gets further ones only if there is no other way to see a lost quorum.
		if !trusted(*c) || !c.DiscoverMembers || !hosts[c.Name].found && cluster.IsTrue(v.Verdict.HasQuorum) {
			continue
		}
		for _, endpoint := range silentPeers(&v.Verdict) {
			if !slices.Contains(c.Endpoints, endpoint) {
				c.Endpoints = append(c.Endpoints, endpoint)
			}
		}
	}
	return file.WithClusters(clusters)
}

// silentPeers returns the endpoints of the members whose state is unknown, and at which nothing listens. While no quorum
// is confirmed, it returns those of all such members: a round then waits for its read, and has not come to ask them.
func silentPeers(v *cluster.Verdict) (endpoints []string) {
	if !cluster.IsTrue(v.HasQuorum) {
		for _, listed := range v.List {
			if m := v.Member(listed.ID); m != nil && !m.Up.OK {
				endpoints = append(endpoints, host.ClientEndpoint(listed.ClientURLs)...)
			}
		}
		return endpoints
	}

	for _, f := range v.Failed {
		silent := f.Failure.Reason == cluster.ReasonRefused || f.Failure.Reason == cluster.ReasonUnreachable
		if m := memberLabelled(v, f.Member); silent && m != nil && !m.Up.OK {
			endpoints = append(endpoints, f.Endpoint)
		}
	}
	return endpoints
}

func memberLabelled(v *cluster.Verdict, label string) *cluster.Member {
	if i := slices.IndexFunc(v.Members, func(m cluster.Member) bool { return m.Label == label }); i >= 0 {
		return &v.Members[i]
	}
	return nil
}

// defaultAnswers asks only if the settings of the member there leave a doubt. One with TLS would log the attempt.
func defaultAnswers(ctx context.Context, there *host.Member, encrypted bool) bool {
	if there == nil || there.InUse().Partial || there.Process.FileChanged {
		return cli.DefaultAnswers(ctx, encrypted)
	}
	return encrypted || there.ServesPlainly(host.DefaultSocket)
}

// nothingRuns reports whether there is no point in watching, because the host has no member that could answer.
func (h *onHost) nothingRuns() bool {
	if len(h.Members) == 0 {
		return h.NoEtcd != "" || len(h.Denied) > 0
	}
	return !slices.ContainsFunc(h.Members, func(m *host.Member) bool { return m.Process != nil })
}

// siteOr returns the given site if its platform is known, and otherwise that of a member here that has one.
func (h *onHost) siteOr(given platform.Site) platform.Site {
	for _, m := range h.Members {
		if !given.Known() && m.Site.Known() && !m.Foreign {
			return m.Site
		}
	}
	return given
}

// needsThePeers reports whether it is worth waiting for the other members: if the cause is not certain yet, or if
// its steps depend on whether they have a quorum.
func (h *onHost) needsThePeers() bool {
	return slices.ContainsFunc(h.Members, func(m *host.Member) bool {
		cause := check.StopsOnHost(h.Host, m, time.Now())
		return cause == "" || cause.Has(check.LosesData)
	})
}
