package ctl

import (
	"context"
	"fmt"
	"os"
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
// does not use succeeds, and changes nothing. The steps check again on each machine; see [platform.RequireDataDir].

// dataDirFlag is the flag for the members' data directory.
type dataDirFlag struct {
	name, typed string
	given       bool
}

func addDataDirFlag(cmd *kingpin.CmdClause, name, help string) *dataDirFlag {
	f := &dataDirFlag{name: "--" + name}
	cmd.Flag(name, help+" With --local or --platform, the default is the member's or the platform's data directory.").
		Default(defaultDataDir).IsSetByUser(&f.given).StringVar(&f.typed)
	return f
}

// applyTo returns the site with the flag's value as its data directory, or with its default.
func (f *dataDirFlag) applyTo(site platform.Site) platform.Site {
	if f.given {
		site.DataDir = f.typed
		return site
	}

	site.DataDir = site.Data()
	return platform.WithAssumedDataDir(site, f.name)
}

// hostDirectories holds what this host says about the data directory of a plan.
type hostDirectories struct {
	flag    *dataDirFlag
	planned string
	members []*host.Member
}

// checkDataDir returns a warning for the outline if a planned member on this host uses another directory, and none
// uses the planned one. If mustMatch is true, that is an error instead, unless the user has chosen the directory or the
// member may be another.
func (t *target) checkDataDir(ctx context.Context, planned []backup.Member, mustMatch bool) (notes []string, _ error) {
	dirs := t.directories
	var other *host.Member
	var address string
	for _, m := range dirs.members {
		switch url := plannedURLOf(ctx, m, planned); {
		case url == "":
		case sameDirectory(m.Site.DataDir, dirs.planned):
			return nil, nil
		case m.Wanted || m.Process != nil:
			other, address = m, url
		}
	}
	if other == nil {
		return nil, nil
	}

	problem := fmt.Sprintf("etcd on this host keeps its data in %s, but the plan is for %s", other.Site.DataDir, dirs.planned)
	remedy := dirs.flag.name + "=" + display.ShellQuote(other.Site.DataDir)
	isCertain := !dirs.flag.given && !etcd.Loopback(address) // Any host has a loopback address.
	if mustMatch && isCertain {
		return nil, fmt.Errorf("%s: repeat the command with %s, or with the directory that etcd will start from", problem, remedy)
	}
	return []string{t.planWarning(problem + ". Unless etcd is to move, use " + remedy)}, nil
}

// sameDirectory reports whether two paths lead to one directory, through links or a bind mount. It need not exist.
func sameDirectory(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return os.SameFile(first, second)
	}
	return resolvePath(a) == resolvePath(b)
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
