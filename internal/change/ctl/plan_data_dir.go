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
	// elsewhere has this host's members, unless one of them uses the planned directory.
	elsewhere []*host.Member
}

// checkDataDir returns a warning for the outline if a planned member is on this host and uses another directory. If
// mustMatch is true, that is an error instead, unless the user has chosen the directory or the member may be another.
func (t *target) checkDataDir(ctx context.Context, planned []backup.Member, mustMatch bool) (notes []string, _ error) {
	dirs := t.directories
	for _, m := range dirs.elsewhere {
		if m.Foreign || m.Site.DataDir == "" || !m.Wanted && m.Process == nil {
			continue
		}

		local.ReadMemberList(ctx, m)
		shared := slices.DeleteFunc(slices.Clone(hostFit{member: m}.ownURLs()), func(url string) bool {
			return !slices.ContainsFunc(planned, func(p backup.Member) bool { return slices.Contains(p.PeerURLs, url) })
		})
		if len(shared) == 0 {
			continue
		}

		problem := fmt.Sprintf("etcd on this host keeps its data in %s, but the plan is for %s", m.Site.DataDir, dirs.planned)
		remedy := dirs.flag.name + "=" + display.ShellQuote(m.Site.DataDir)
		isCertain := !dirs.flag.given && !slices.ContainsFunc(shared, etcd.Loopback) // Any host has a loopback address.
		if mustMatch && isCertain {
			return nil, fmt.Errorf("%s: repeat the command with %s, or with the directory that etcd will start from", problem, remedy)
		}
		notes = append(notes, t.planWarning(problem+". Unless etcd is to move, use "+remedy))
	}
	return notes, nil
}
