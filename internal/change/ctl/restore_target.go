package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/change/recovery"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
)

// This file looks up the cluster that snapshot restore would replace, and says what the plan does to it.

// A restore is needed most when its target is down, so that must not hold up the plan for long.
const (
	// listTimeout limits the wait for the member list.
	listTimeout = 3 * time.Second
	// detailsTimeout limits the questions about keys, and is what the names of hosts may take in addition to the list.
	detailsTimeout = 1500 * time.Millisecond
)

// seenCluster is the running cluster, or the one in this host's data.
type seenCluster struct {
	*snapshot.Target

	id    cluster.ID
	title string // a noun phrase, such as "the running cluster 5e"
	// foreign is the evidence that the backup is of another cluster, or "".
	foreign string
	keys    cluster.Opt[int64]
	// keysNotCompared is why only the IDs could be compared, or nil.
	keysNotCompared error
}

// findTarget returns the cluster that the plan replaces, or else the one that it leaves alone. If there is neither, the
// error says why the running cluster could not be read. isNamed is true if the user has said which cluster is meant.
func (s *snapshotRestore) findTarget(ctx context.Context, r *snapshot.Restore, isNamed bool) (*seenCluster, error) {
	limited, cancel := context.WithTimeout(ctx, listTimeout+detailsTimeout)
	defer cancel()
	lookUp := local.NewLookUp(limited)
	compare := func(listed []cluster.ListedMember) *snapshot.Target {
		return snapshot.CompareMembers(listed, snapshot.Planned(r.Members), lookUp)
	}

	running, err := s.runningCluster(ctx, r, compare)
	if running != nil && running.IsReplaced {
		return running, nil
	}

	stored := s.storedCluster(ctx, r, compare)
	switch {
	case stored == nil:
		return running, err
	case running != nil && running.id == stored.id: // Only the host knows if its member is getting a new address.
		running.Target = stored.Target
		return running, nil
	case running != nil && (isNamed || !stored.IsReplaced):
		return running, nil
	case isNamed && !s.target.local && !stored.IsReplaced: // This host's etcd has nothing to do with the plan.
		return nil, err
	}
	return stored, nil
}

// storedCluster returns the cluster in the data of this host's member, or nil.
func (s *snapshotRestore) storedCluster(
	ctx context.Context, r *snapshot.Restore, compare func([]cluster.ListedMember) *snapshot.Target,
) *seenCluster {
	own := s.target.ownMember
	if own == nil {
		return nil
	}
	local.ReadMemberList(ctx, own)
	stored, _ := own.Data.Stored.Get()
	if len(stored.Members) == 0 {
		return nil
	}

	// The member's settings may already have the address that the plan gives it.
	members := slices.Clone(stored.Members)
	for i, m := range members {
		if m.ID == stored.ID {
			members[i].PeerURLs = slices.Concat(m.PeerURLs, hostFit{member: own}.ownURLs())
		}
	}
	return &seenCluster{
		Target: compare(members), id: stored.ClusterID, title: "cluster " + stored.ClusterID.String() + " in " + own.Site.DataDir,
		foreign: recovery.ClusterMismatch(s.record.ClusterID, r.Listed, stored.ClusterID, members),
	}
}

// runningCluster asks the cluster of the connection settings. It never asks for a password.
func (s *snapshotRestore) runningCluster(
	ctx context.Context, r *snapshot.Restore, compare func([]cluster.ListedMember) *snapshot.Target,
) (*seenCluster, error) {
	limited, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	quiet := *s.target
	quiet.stdin, quiet.stderr = nil, nil
	if _, err := quiet.auth(limited); err != nil { // Many releases list their members to anybody.
		quiet.user = ""
	}
	c, err := quiet.connect(limited)
	if err != nil {
		return nil, err
	}
	defer c.Close()

	v := c.Glance(limited)
	if len(v.List) == 0 {
		return nil, errors.New(cmp.Or(strings.Join(cluster.DescribeFailures(&v), "; "), "no member has returned the member list"))
	}

	seen := &seenCluster{
		Target: compare(v.List), id: v.MainCluster, title: "the running cluster " + v.MainCluster.String(),
		foreign: recovery.ClusterMismatch(s.record.ClusterID, r.Listed, v.MainCluster, v.List),
	}
	if cluster.IsTrue(v.HasQuorum) { // A member without a quorum may be behind its own cluster's backup.
		seen.keysNotCompared = s.compareKeys(ctx, c, &v, seen)
	}
	return seen, nil
}

// compareKeys counts the cluster's keys, and tells it from a cluster with the same IDs. etcd derives those from the peer
// URLs and the token, so every cluster that is built from the same settings has them. It fails for a user who may not read
// the keys.
func (s *snapshotRestore) compareKeys(ctx context.Context, c *ops.Cluster, v *cluster.Verdict, seen *seenCluster) error {
	var puts []datadir.Put
	if seen.foreign == "" {
		puts, _ = s.contents.LastPuts(s.file, os.TempDir(), recovery.PutSampleSize) // The plan has warned if it cannot read keys.
	}

	ctx, cancel := context.WithTimeout(ctx, detailsTimeout)
	defer cancel()
	keys, revision, err := c.CountKeys(ctx, 0)
	if seen.keys = keys; err != nil || len(puts) == 0 {
		return err
	}

	if puts[0].Revision > revision {
		seen.foreign = fmt.Sprintf("it has revision %d, but the cluster is only at %d", puts[0].Revision, revision)
		return nil
	}
	witness := lists.First(v.Members, func(m cluster.Member) bool { return cluster.IsTrue(m.Confirmed) })
	differs, err := recovery.FirstMissingPut(ctx, c, witness.ID, puts)
	if differs != 0 {
		seen.foreign = fmt.Sprintf("its revision %d differs from that of the cluster", differs)
	}
	return err
}

// compareWithTarget adapts the plan to its target. It returns what is lost, and lines for the outline.
func (s *snapshotRestore) compareWithTarget(ctx context.Context, r *snapshot.Restore, isNamed bool) (lost string, notes []string) {
	lost = "all writes later than the backup " + s.file
	seen, err := s.findTarget(ctx, r, isNamed)
	const notCompared = "Not compared with the cluster, which may have other members or data"
	switch {
	case seen == nil && isNamed:
		return lost, []string{s.target.planNote(notCompared + ": " + strings.ReplaceAll(err.Error(), "\n", "; ") + ".")}
	case seen == nil:
		return lost, []string{notCompared + ". For that, add --endpoints or --local."}
	case !isNamed && !seen.IsReplaced && seen.foreign != "" && !platform.HasOwnProcedures(r.Site):
		// Nothing ties this etcd to the plan, so the cluster that the plan replaces is elsewhere.
		return lost, []string{s.target.planNote(notCompared + ": only " + seen.title + " was found, which has no planned member, " +
			"and the backup is of another cluster. For the right one, add --endpoints.")}
	}

	// A platform's own procedure restores the machine on which it runs, whatever addresses the backup has.
	isOwnProcedure := platform.HasOwnProcedures(r.Site)
	if seen.IsReplaced || !isOwnProcedure {
		r.Target = seen.Target
	}
	notes = s.target.describeTarget(r.Target, seen.title)

	if r.Target.IsBystander() {
		lost = "the data on the planned machines, which the backup " + s.file + " replaces"
	} else if seen.foreign != "" {
		lost = "ALL KEYS of " + seen.title
		if count, isKnown := seen.keys.Get(); isKnown {
			lost += fmt.Sprintf(" (%d now)", count)
		}
		lost += ", which gets only those of the backup " + s.file
	}

	if seen.foreign != "" {
		notes = append(notes, s.target.planWarning("the backup is of another cluster than "+seen.title+": "+seen.foreign+
			". That is expected only if the cluster was rebuilt or restored since, or if the data is to move."))
	} else if err := seen.keysNotCompared; err != nil {
		notes = append(notes, s.target.planNote("Only the IDs were compared with "+seen.title+", not the keys: "+strings.ReplaceAll(err.Error(), "\n", "; ")+"."))
	}
	return lost, notes
}

// describeTarget returns lines for the outline about the members that a plan does not restore. compared may be nil.
func (t *target) describeTarget(compared *snapshot.Target, title string) []string {
	describe := func(members []cluster.ListedMember) string {
		return display.List(lists.Map(members, func(m cluster.ListedMember) string {
			return snapshot.LabelOf(m) + " at " + cluster.SafeEndpoint(cmp.Or(m.PeerURLs...))
		}))
	}

	switch {
	case compared.IsBystander():
		return []string{t.planNote("No planned member belongs to " + title + " (" + describe(compared.Members) + "), " +
			"so this may be a rehearsal or a copy, and no step is for that cluster. If it is to be replaced, stop it yourself.")}
	case compared != nil && len(compared.Former) > 0:
		return []string{t.planNote("The plan does not restore " + describe(compared.Former) + ", which " + title + " lists. " +
			"etcd must stop there for good.")}
	}
	return nil
}
