package ctl

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/recovery"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// addLocalSources adds the data directories of the cluster's members on this host to the sources. The steps replace
// those directories, so a plan that had not compared them could put older data in their place.
//
// isLocal is true if the command is about the member on this host, whichever cluster the other sources belong to.
func (q *repairQuorum) addLocalSources(ctx context.Context, files *recovery.Files, facts *ops.Facts, isLocal bool) {
	var own []*host.Member
	if isLocal {
		own = []*host.Member{q.target.localMember(facts.Cluster), q.target.ownMember}
	}

	for _, m := range slices.Concat(own, q.target.directories.members) {
		if m == nil || m.Foreign {
			continue
		}

		local.ReadMemberList(ctx, m)
		if (slices.Contains(own, m) || mayBelongTo(m, slices.Concat(facts.List, files.Members()))) && !hasResponded(m, facts) {
			q.addDirectoryOf(m, files)
		}
	}
}

// mayBelongTo reports whether a member is, or may be, one of those in the list. If its directory does not show its ID,
// as when we may not read it, its name has to do.
func mayBelongTo(m *host.Member, list []cluster.ListedMember) bool {
	id := m.Data.Stored.Or(host.Stored{}).ID
	return slices.ContainsFunc(list, func(listed cluster.ListedMember) bool {
		if id != 0 {
			return listed.ID == id
		}
		return listed.Name == m.Name() && !runsOnOtherPorts(m, listed)
	})
}

// runsOnOtherPorts tells a running member from its namesake in another cluster on the same host. Addresses would not
// do, because a member that has moved is still listed under its old one.
func runsOnOtherPorts(m *host.Member, listed cluster.ListedMember) bool {
	portsOf := func(urls []string) (ports []string) {
		for _, text := range urls {
			if u, err := host.ParseURL(text); err == nil && !u.Unix() {
				ports = append(ports, u.Port)
			}
		}
		return ports
	}

	own, theirs := portsOf(hostFit{member: m}.ownURLs()), portsOf(listed.PeerURLs)
	isShared := func(port string) bool { return slices.Contains(theirs, port) }
	return m.Process != nil && len(own) > 0 && len(theirs) > 0 && !slices.ContainsFunc(own, isShared)
}

// hasResponded reports whether a member is already a source, as a running member.
func hasResponded(m *host.Member, facts *ops.Facts) bool {
	stored, isIdentified := m.Data.Stored.Get()
	return m.Process != nil && slices.ContainsFunc(facts.Members, func(seen cluster.Member) bool {
		if isIdentified {
			return seen.Status != nil && seen.ID == stored.ID
		}
		return seen.Status != nil && seen.Label == m.Name()
	})
}

func (q *repairQuorum) addDirectoryOf(m *host.Member, files *recovery.Files) {
	switch dir := m.Site.DataDir; {
	case dir == "":
		files.AddUnread(cmp.Or(m.Data.Name, "of "+m.Name()), cmp.Or(m.Data.Unchecked, "its path on this host is unknown"))
	case m.Data.NotMounted != "":
		files.AddUnread(dir, m.Data.NotMounted+" is not mounted")
	case isWiped(filepath.Join(dir, "member")) && isWiped(m.Site.WALDir):
	case files.AddDirectory(m.Site):
		q.directories = append(q.directories, dir) // The commands that we print may lack --local.
	}
}

// isWiped reports whether dir is known to contain no file. A plan may have left a file in its place, which is no data.
func isWiped(dir string) bool {
	if info, err := os.Stat(dir); dir == "" || (err == nil && info.Mode().IsRegular()) {
		return true
	}

	wiped := true
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error { // The function returns no error.
		if errors.Is(err, fs.ErrNotExist) || err == nil && entry.IsDir() {
			return nil
		}
		wiped = false
		return fs.SkipAll
	})
	return wiped
}
