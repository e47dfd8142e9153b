package ops

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

const (
	// hashTimeout bounds the hashing of one member's data, which reads the whole database.
	hashTimeout = 2 * time.Minute
	// maxCompareAttempts is the maximum number of attempts to compare the members when writes or compactions interfere.
	maxCompareAttempts = 3
)

// Comparison is the result of hashing the data of the voting members. Learners are not included, because they
// reject hash requests.
type Comparison struct {
	Fingerprints map[cluster.ID]cluster.Fingerprint
	Failed       map[cluster.ID]error // the error for each healthy member without a fingerprint
	Alarm        bool                 // the CORRUPT alarm was already active when the comparison began
}

// needsComparison reports whether an operation needs a [Comparison]. That is the case if the operation determines
// which copies of the data survive, or which copy is replicated to a new member.
func needsComparison(o Operation) bool {
	switch o.(type) {
	case AddToCluster, Promote, RemoveFromCluster, Replace, RepairCorrupt:
		return true
	}
	return false
}

// compare implements clusterClient.
func (c *Cluster) compare(ctx context.Context, f *Facts) {
	if f.checkOperable() != nil {
		return // Hashing is pointless, because the operation will be refused.
	}

	// Hashing puts load on a member, so the members are hashed one at a time, with the leader last.
	order := idsOf(f.withLeaderLast(f.healthyVoters()))

	written := false
	for range maxCompareAttempts {
		f.Data = &Comparison{Fingerprints: map[cluster.ID]cluster.Fingerprint{}, Failed: map[cluster.ID]error{}, Alarm: f.hasCorruptAlarm()}
		steady := c.hashMembers(ctx, f.Data, order, written && !f.hasCorruptAlarm())
		if steady {
			break
		}

		// Treat the cluster as receiving writes only after errConcurrentWrite. Differing compaction revisions
		// are no evidence of writes, because diverged members show them permanently.
		for _, err := range f.Data.Failed {
			written = written || errors.Is(err, errConcurrentWrite)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.comparison = f.Data
}

// errConcurrentWrite means that a member's revision changed between reading the revision and hashing the data.
var errConcurrentWrite = errors.New("the member received a write during the comparison")

// hashMembers hashes the members at the same point in their history and stores the results in d. It returns
// false if a write or a compaction may have interfered. busy means that concurrent writes are expected.
func (c *Cluster) hashMembers(ctx context.Context, d *Comparison, order []cluster.ID, busy bool) (steady bool) {
	first := c.readRevisions(ctx, d, order)
	second := c.readRevisions(ctx, d, order)
	if len(second) == 0 {
		return true
	}

	// If there are no writes, each member is hashed at its own latest revision, so that a member with extra
	// or missing writes also gets a different fingerprint. Otherwise, all are hashed at a revision that a
	// majority has reached.
	var common int64
	reached, notPassed := majorityRevisions(first, second)
	if busy || !maps.Equal(first, second) {
		common = reached
	}

	steady = true
	compacted := map[int64]bool{}
	for _, id := range order {
		revision, read := second[id]
		if !read {
			continue
		}

		// The member differs if it lacks writes that were confirmed before it was read, or if it had writes
		// that a majority still lacked afterwards. No hash is needed to show this, and the member may be
		// unable to compute one at the common revision.
		differs := revision < reached || first[id] > notPassed
		if differs && common != 0 {
			d.Fingerprints[id] = cluster.Fingerprint{Revision: revision}
			continue
		}

		h, err := c.fingerprint(ctx, id, common)
		if err == nil && common == 0 && h.Revision != revision {
			err = errConcurrentWrite
		}
		if err != nil && differs {
			d.Fingerprints[id] = cluster.Fingerprint{Revision: revision}
			continue
		}
		if err != nil {
			d.Failed[id] = err
			steady = steady && !errors.Is(err, errConcurrentWrite) && !errors.Is(err, rpctypes.ErrCompacted)
			continue
		}
		d.Fingerprints[id], compacted[h.Compacted] = h, true
	}
	return steady && len(compacted) <= 1
}

// majorityRevisions takes two consecutive readings of the members' revisions. It returns the highest revision
// that a majority had reached in the first reading, and the lowest revision that a majority had not exceeded
// in the second. Neither map may be empty.
func majorityRevisions(first, second map[cluster.ID]int64) (reached, notPassed int64) {
	before, after := slices.Sorted(maps.Values(first)), slices.Sorted(maps.Values(second))
	return before[len(before)-cluster.QuorumSize(len(before))], after[cluster.QuorumSize(len(after))-1]
}

// readRevisions returns each member's revision according to a linearizable read. It skips members that are
// already in d.Failed, and adds members whose read fails to d.Failed.
func (c *Cluster) readRevisions(ctx context.Context, d *Comparison, order []cluster.ID) map[cluster.ID]int64 {
	found := map[cluster.ID]int64{}
	for _, id := range order {
		if d.Failed[id] != nil {
			continue
		}

		var resp *pb.RangeResponse
		err := c.callMember(ctx, id, callTimeout, func(ctx context.Context, conn *etcd.Conn) (err error) {
			resp, err = conn.KV.Range(ctx, &pb.RangeRequest{Key: []byte(lockKey), CountOnly: true})
			return err
		})
		if err != nil {
			d.Failed[id] = err
			continue
		}
		found[id] = resp.GetHeader().GetRevision()
	}
	return found
}

// fingerprint hashes a member's data up to the given revision, or up to its latest revision if revision is 0.
func (c *Cluster) fingerprint(ctx context.Context, id cluster.ID, revision int64) (h cluster.Fingerprint, err error) {
	err = c.callMember(ctx, id, hashTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		r, err := conn.Maintenance.HashKV(ctx, &pb.HashKVRequest{Revision: revision})
		h = cluster.Fingerprint{Sum: r.GetHash(), Revision: cmp.Or(revision, r.GetHeader().GetRevision()), Compacted: r.GetCompactRevision()}
		return err
	})
	return h, err
}
