package main

import (
	"context"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// onHost is what this machine shows of one cluster.
type onHost struct {
	*host.Host

	found    bool   // the way to the cluster is that of a member here, and not the default
	ctl      string // see ctlFor
	recovers bool   // ctl --local leads to the member at the default endpoint
	logs     check.Logs
	read     []*host.Member // those that searchFurther has dealt with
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
		if there != nil && base.Site.Name == "" {
			base.Site = there.Site
		}

		h := &onHost{Host: only, ctl: s.ctl(base)}
		if there != nil { // Its peers may serve only with TLS. The files of a container are open only in this process.
			if base = there.WithTLS(base); !there.InContainer {
				h.ctl = s.ctl(base)
			}
		}
		h.recovers = len(hosts) == 1 && slices.Contains(hosts[0].Members, there) && s.file == "" && !s.overridesConnection()
		return file.WithClusters([]config.Cluster{base}), map[string]*onHost{base.Name: h}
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
		if !m.GetsLogin() && (base.Auth.Enabled() || base.TLS.Enabled) {
			h.Notes = append(slices.Clip(h.Notes), "Your credentials and certificates were not used for "+m.Describe()+
				", because another user can change its addresses. If you trust this member, specify it with --endpoints.")
		}
		byName[c.Name] = h
	}
	return file.WithClusters(clusters), byName
}

// vantage trusts a member list only as far as the member that returns it.
func (h *onHost) vantage() cluster.Vantage {
	switch {
	case len(h.Members) == 0, h.nothingRuns(), h.Members[0].OwnNetwork && h.unverified():
		return cluster.Anywhere
	case h.unverified():
		return cluster.SameNetwork
	case h.found:
		return cluster.BesideMember
	}
	return cluster.DefaultEndpoint
}

// unverified reports whether the member is known only from a process in a container, or from one of another user.
func (h *onHost) unverified() bool { return h.Members[0].Foreign || h.Members[0].InContainer }

// ctlFor returns how a command of ctl reaches the cluster; "" if by its flags.
func (h *onHost) ctlFor(v *cluster.Verdict) string {
	// Without a quorum, the steps need the unit and the files of the member, which only --local passes on.
	if h.recovers && h.vantage() == cluster.DefaultEndpoint && !cluster.IsTrue(v.HasQuorum) && len(v.List) > 1 {
		return localCtl
	}
	return h.ctl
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
	return encrypted != there.ServesPlainly(host.DefaultSocket)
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
