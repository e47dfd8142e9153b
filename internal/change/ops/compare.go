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
	// hashTimeout limits the hashing of one database, which reads all of it.
	hashTimeout = 2 * time.Minute
	// comparisons is how often the members are hashed if writes or compactions come in between.
	comparisons = 3
)

// Comparison is what the voting members said about their data. Learners reject the request.
type Comparison struct {
	Fingerprints map[cluster.ID]cluster.Fingerprint
	Failed       map[cluster.ID]error // of the healthy members that have no fingerprint
	Alarm        bool                 // the alarm CORRUPT was raised before the comparison began
}

// compares reports whether an operation needs a [Comparison]: it decides which copies of the
// data remain, or which one is multiplied.
func compares(o Operation) bool {
	switch o.(type) {
	case AddToCluster, Promote, RemoveFromCluster, Replace, RepairCorrupt:
		return true
	}
	return false
}

// compare implements clusterClient.
func (c *Cluster) compare(ctx context.Context, f *Facts) {
	if f.checkOperable() != nil {
		return // Nothing is allowed, whatever the data are.
	}

	// Hashing loads a member, so they take turns, and the leader comes last.
	var order []cluster.ID
	for _, m := range f.healthyVoters(f.Leader.Leader) {
		order = append(order, m.ID)
	}
	if leader := f.Member(f.Leader.Leader); leader != nil && unhealthyReason(leader) == "" {
		order = append(order, leader.ID)
	}

	written := false
	for range comparisons {
		f.Data = &Comparison{Fingerprints: map[cluster.ID]cluster.Fingerprint{}, Failed: map[cluster.ID]error{}, Alarm: f.corrupt()}
		steady := c.fingerprints(ctx, f.Data, order, written && !f.corrupt())
		if steady {
			break
		}

		// Different compactions are no sign of writes: those of members that have diverged stay different.
		for _, err := range f.Data.Failed {
			written = written || errors.Is(err, errWritten)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.compared = f.Data
}

// errWritten means that a member was to be hashed at its latest revision, and got another one.
var errWritten = errors.New("the member received a write during the comparison")

// fingerprints hashes the members at one point in their history. It reports false if a write or a
// compaction may have come in between. busy means that writes are expected.
func (c *Cluster) fingerprints(ctx context.Context, d *Comparison, order []cluster.ID, busy bool) (steady bool) {
	first := c.revisions(ctx, d, order)
	second := c.revisions(ctx, d, order)
	if len(second) == 0 {
		return true
	}

	// Without writes, each member is hashed at its own revision, so that one with more or fewer
	// writes differs, too. Otherwise the revision is one that most members have reached.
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

		// It lacks writes that were confirmed before it was read, or had some that most lacked later.
		// That needs no hash, which it may not have at the common revision.
		differs := revision < reached || first[id] > notPassed
		if differs && common != 0 {
			d.Fingerprints[id] = cluster.Fingerprint{Revision: revision}
			continue
		}

		h, err := c.fingerprint(ctx, id, common)
		if err == nil && common == 0 && h.Revision != revision {
			err = errWritten
		}
		if err != nil && differs {
			d.Fingerprints[id] = cluster.Fingerprint{Revision: revision}
			continue
		}
		if err != nil {
			d.Failed[id] = err
			steady = steady && !errors.Is(err, errWritten) && !errors.Is(err, rpctypes.ErrCompacted)
			continue
		}
		d.Fingerprints[id], compacted[h.Compacted] = h, true
	}
	return steady && len(compacted) <= 1
}

// majorityRevisions returns the revision that most members had reached in the first pass, and the
// one that most had not passed in the second. Neither pass may be empty.
func majorityRevisions(first, second map[cluster.ID]int64) (reached, notPassed int64) {
	before, after := slices.Sorted(maps.Values(first)), slices.Sorted(maps.Values(second))
	return before[len(before)-cluster.QuorumSize(len(before))], after[cluster.QuorumSize(len(after))-1]
}

// revisions returns what a linearizable read through each member says, except for members that
// have failed.
func (c *Cluster) revisions(ctx context.Context, d *Comparison, order []cluster.ID) map[cluster.ID]int64 {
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

// fingerprint hashes the data of a member up to a revision, or with 0 up to its latest one.
func (c *Cluster) fingerprint(ctx context.Context, id cluster.ID, revision int64) (h cluster.Fingerprint, err error) {
	err = c.callMember(ctx, id, hashTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		r, err := conn.Maintenance.HashKV(ctx, &pb.HashKVRequest{Revision: revision})
		h = cluster.Fingerprint{Sum: r.GetHash(), Revision: cmp.Or(revision, r.GetHeader().GetRevision()), Compacted: r.GetCompactRevision()}
		return err
	})
	return h, err
}
