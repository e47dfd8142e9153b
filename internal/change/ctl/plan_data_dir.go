package ctl

import (
	"context"
	"fmt"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file chooses the data directory of a plan, and compares it with this host. A restore into a directory that etcd
// does not use would succeed, and change nothing. So each step looks at its own machine too.

// dataDirFlag is the flag for the members' data directory.
type dataDirFlag struct {
	name, typed string
	given       bool
}

func addDataDirFlag(cmd *kingpin.CmdClause, name, help string) *dataDirFlag {
	f := &dataDirFlag{name: "--" + name}
	cmd.Flag(name, help+" Without this flag, each step uses the one that etcd's settings name on its machine. "+
		"The default applies where they name none, and in plain etcdutl commands.").
		Default(platform.DefaultDataDir).IsSetByUser(&f.given).StringVar(&f.typed)
	return f
}

// applyTo returns the site with the flag's value as its data directory, or with its default.
func (f *dataDirFlag) applyTo(site platform.Site) platform.Site {
	if f.given {
		site.DataDir = f.typed
		return site
	}

	site.DataDir = site.Data()
	return platform.WithAssumedDataDir(site)
}

// hostDirectories holds what this host says about the data directory of a plan.
type hostDirectories struct {
	flag    *dataDirFlag
	planned string
	members []*host.Member
}

// checkDataDir handles a planned member on this host that uses another directory, while none uses the planned one. It
// returns a warning for the outline if the plan's directory must stand. Otherwise it puts the member's into site, for
// the machines whose settings a step cannot read. isFinal is true if no step will look at its machine.
func (t *target) checkDataDir(ctx context.Context, site *platform.Site, planned []backup.Member, isFinal bool) (notes []string) {
	dirs := t.directories
	var other *host.Member
	var address string
	for _, m := range dirs.members {
		switch url := plannedURLOf(ctx, m, planned); {
		case url == "":
		case local.SameDirectory(m.Site.DataDir, dirs.planned):
			return nil
		case m.Wanted || m.Process != nil:
			other, address = m, url
		}
	}
	if other == nil {
		return nil
	}

	if !dirs.flag.given && !isFinal && !etcd.Loopback(address) { // Any host has a loopback address.
		site.DataDir = other.Site.DataDir
		return nil
	}
	if !dirs.flag.given && !isFinal && other.Definition != "" { // The step will find that.
		return nil
	}
	return []string{t.planWarning(fmt.Sprintf("etcd on this host keeps its data in %s, but the plan is for %s. Unless etcd is to move, use %s=%s",
		other.Site.DataDir, dirs.planned, dirs.flag.name, display.ShellQuote(other.Site.DataDir)))}
}

// plannedURLOf returns a peer URL that m shares with a planned member. It returns "" if there is none, or if m's data
// directory is unknown.
func plannedURLOf(ctx context.Context, m *host.Member, planned []backup.Member) string {
	if m.Foreign || m.Site.DataDir == "" {
		return ""
	}

	local.ReadMemberList(ctx, m)
	for _, url := range (hostFit{member: m}).ownURLs() {
		if slices.ContainsFunc(planned, func(p backup.Member) bool { return slices.Contains(p.PeerURLs, url) }) {
			return url
		}
	}
	return ""
}
