package undelete

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Origin records whether a backup comes from this cluster. The zero value means that it does.
type Origin struct {
	// Foreign describes the evidence that the backup comes from another cluster, or from this cluster before
	// a restore. If it is set, the backup's revisions are not comparable with the cluster's.
	Foreign string
	// Unknown explains why the backup's origin could not be determined.
	Unknown string
}

// OriginOf determines whether a backup comes from the cluster. file is the path of the backup's database, and
// record may be empty.
func OriginOf(r Request, file string, record backup.Record, v *cluster.Verdict) Origin {
	switch id := v.MainCluster.String(); {
	case record.ClusterID != "" && record.ClusterID != id:
		return Origin{Foreign: fmt.Sprintf("its record has the cluster ID %s, not %s", ops.FormatKey(record.ClusterID), id)}
	case r.Backup.Revision > r.Live.Revision:
		return Origin{Foreign: fmt.Sprintf("it ends at revision %d, but the cluster is only at %d", r.Backup.Revision, r.Live.Revision)}
	case record.ClusterID != "":
		return Origin{}
	}

	// A database file contains the member IDs but not the cluster ID.
	members, err := datadir.Members(file)
	switch {
	case err != nil:
		return Origin{Unknown: "it has no record, and its members cannot be read: " + err.Error()}
	case len(members) == 0:
		return Origin{Unknown: "it has no record, and lists no members"}
	case !slices.ContainsFunc(members, func(m cluster.ListedMember) bool { return cluster.FindMember(v.List, m.ID).ID != 0 }):
		return Origin{Foreign: "none of its members is a member of this cluster"}
	}
	return Origin{}
}

// maxComparedChanges is the maximum number of the cluster's changes that are compared with a backup.
const maxComparedChanges = 10000

// findDivergence describes a revision whose content differs between the two databases, or returns "" if it
// finds none. This distinguishes clusters that have the same IDs because they were created with the same peer
// URLs and token.
func findDivergence(ctx context.Context, live, saved *Database) (text string, err error) {
	type place struct{ revision, position int64 }
	checksum := func(r census.Revision) uint32 {
		return crc32.Update(crc32.ChecksumIEEE(r.Key), crc32.IEEETable, r.Value)
	}

	sample := map[place]uint32{}
	err = live.reader.Revisions(func(r census.Revision) error {
		if r.Revision <= saved.Revision && len(sample) < maxComparedChanges {
			sample[place{r.Revision, int64(r.SubRevision)}] = checksum(r)
		}
		return ctx.Err()
	})
	if err != nil {
		return "", fmt.Errorf("%s: %w", live.name, err)
	}

	err = saved.reader.Revisions(func(r census.Revision) error {
		if sum, ok := sample[place{r.Revision, int64(r.SubRevision)}]; ok && text == "" && sum != checksum(r) {
			text = fmt.Sprintf("its revision %d differs from that of the cluster", r.Revision)
		}
		return ctx.Err()
	})
	if err != nil {
		return "", fmt.Errorf("%s: %w", saved.name, err)
	}
	return text, nil
}

// addRefusalOrAdvice adds a refusal or advice to the operation if the backup is foreign or of unknown origin.
func (o Origin) addRefusalOrAdvice(u *ops.Undelete, force bool) {
	switch {
	case o.Foreign != "" && !force:
		u.Refusals = append(u.Refusals, "the backup is from another cluster, or from this one before it was restored: "+o.Foreign+
			"; use --force to restore its keys anyway")
	case o.Foreign != "":
		u.Advice = append(u.Advice, "The backup is from another cluster, or from this one before it was restored: "+o.Foreign+".")
	case o.Unknown != "":
		u.Advice = append(u.Advice, "It is unknown whether the backup is from this cluster: "+o.Unknown+".")
	}
}
