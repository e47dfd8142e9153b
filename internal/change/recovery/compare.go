package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// rankSources sorts the sources so that the one that preserves the most data comes first. It compares raft
// indexes rather than revisions, because indexes also reflect leases, users and writes that are only in a
// member's log. [historyConflict] decides whether two indexes are comparable at all.
func rankSources(sources []*Source) {
	kinds := []Kind{RunningMember, Backup, DataDirectory, DatabaseFile}
	index := func(s *Source) uint64 { return *cmp.Or(s.Index, new(uint64)) }
	learnersLast := func(s *Source) int { return slices.Index([]Role{Learner}, s.Role) }

	slices.SortStableFunc(sources, func(a, b *Source) int {
		return cmp.Or(
			cmp.Compare(index(b), index(a)),
			cmp.Compare(a.method, b.method),
			cmp.Compare(learnersLast(a), learnersLast(b)),
			cmp.Compare(slices.Index(kinds, a.Kind), slices.Index(kinds, b.Kind)),
		)
	})
}

// historyConflict returns the reason why other cannot be confirmed to share the chosen source's history. It returns
// "" if other is an earlier or later state of that history.
func historyConflict(chosen, other *Source, difference Difference) string {
	if other.Revision == nil && !other.hasCompleteLog() {
		return fmt.Sprintf("%v cannot be read and may contain newer data (%s)", other, other.Damage)
	}
	if why := clusterMismatch(chosen, other); why != "" {
		return why
	}

	// Detect a restore between the two sources. A restore resets the raft index but keeps the revision.
	if hasImpossibleRevision(chosen, other) || hasImpossibleRevision(other, chosen) {
		return fmt.Sprintf("%v has revision %d at raft entry %d, but %v has revision %d at entry %d: "+
			"the cluster was restored or recreated in between, or one of them has lost data",
			other, *other.Revision, other.appliedIndex, chosen, *chosen.Revision, chosen.appliedIndex)
	}

	switch revision, err := difference(chosen, other); {
	case err != nil && chosen.id != 0 && chosen.id == other.id && *chosen.Revision == *other.Revision:
		// Ignore the error: this is a running member and its own directory at the same revision, and the
		// operator may simply lack permission to read the keys.
	case err != nil:
		return fmt.Sprintf("the keys of %v cannot be compared with those of %v: %v", other, chosen, err)
	case revision != 0:
		return fmt.Sprintf("%v and %v differ at revision %d: they have different histories, or one is damaged", other, chosen, revision)
	}
	return ""
}

// clusterMismatch returns the reason to suspect that a and b belong to different clusters, or "" if there is none. A
// database stores member IDs but no cluster ID, so the member IDs are compared if a cluster ID is missing.
func clusterMismatch(a, b *Source) string {
	if a.ClusterID != "" && b.ClusterID != "" {
		if a.ClusterID == b.ClusterID {
			return ""
		}
		return fmt.Sprintf("%v belongs to cluster %s, and %v to another cluster, %s", b, b.ClusterID, a, a.ClusterID)
	}

	knows := func(m cluster.ListedMember) bool {
		return m.ID != 0 && (m.ID == a.id || cluster.FindMember(a.members, m.ID).ID != 0)
	}
	if knows(cluster.ListedMember{ID: b.id}) || slices.ContainsFunc(b.members, knows) {
		return ""
	}
	return fmt.Sprintf("%v has no member in common with %v, so it may belong to another cluster", b, a)
}

// ClusterMismatch returns the evidence that a backup is of another cluster than the one with the given ID and members,
// or "". recorded is the cluster ID in the backup's record, if it has one, and listed is its member list.
func ClusterMismatch(recorded string, listed []cluster.ListedMember, id cluster.ID, members []cluster.ListedMember) string {
	saved := &Source{ClusterID: recorded, members: listed}
	switch {
	case recorded == "" && len(listed) == 0, clusterMismatch(&Source{ClusterID: id.String(), members: members}, saved) == "":
		return ""
	case recorded != "":
		return "its record has the cluster ID " + ops.FormatKey(recorded)
	}
	return "they have no member ID in common"
}

// hasImpossibleRevision reports whether a has a higher revision than b without having applied more raft entries. That is
// impossible if they share a history.
func hasImpossibleRevision(a, b *Source) bool {
	return a.Revision != nil && b.Revision != nil && *a.Revision > *b.Revision && a.appliedIndex <= b.appliedIndex
}

// reasonToDistrust returns a reason to distrust the chosen source, based on the related source s. It returns
// "" if there is none.
func (p *planner) reasonToDistrust(s *Source) string {
	switch chosen := p.chosen; {
	case s == chosen && s.Doubt != "":
		return fmt.Sprintf("the data in %v may be wrong: %s", s, s.Doubt)
	case chosen.Kind == RunningMember && s.id == chosen.id && s.Damage != "":
		return fmt.Sprintf("%v may not start again, because %v is damaged: "+
			"before you stop it, save its data with etcdctl snapshot save, and pass that file with --snapshot", chosen, s)
	case s.repaired != nil && s.database == nil && s.dir.Start == 0 && s.dir.Log.Commit > *chosen.Index:
		return fmt.Sprintf("the log in %v has newer data: run sudo etcd-monitor diagnose on that member's host, follow its repair steps, "+
			"and run this command again", s)
	}
	return ""
}

// hasUninspectedMember reports whether a member is running but rejects the login, and no source provides that
// member's data. After a rejected login, it is also true if all the sources are backups or database files.
func (p *planner) hasUninspectedMember() bool {
	if p.Facts.QuorumUnknown != cluster.UnknownAuth {
		return false
	}

	for _, m := range p.members() {
		rejects := func(e cluster.EndpointFailure) bool {
			return e.Failure.Reason == cluster.ReasonAuth && advertisesEndpoint(m, e.Endpoint)
		}
		shows := func(s *Source) bool { return s.id == m.ID || (s.id == 0 && s.dir != nil) }
		if slices.ContainsFunc(p.Facts.Failed, rejects) && !slices.ContainsFunc(p.Sources, shows) {
			return true
		}
	}
	return !slices.ContainsFunc(p.Sources, (*Source).isMemberState)
}

func advertisesEndpoint(m cluster.ListedMember, endpoint string) bool {
	return slices.ContainsFunc(m.ClientURLs, func(url string) bool { return cluster.SameEndpoint(url, endpoint) })
}
