package observe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxHashTime is the timeout for hashing one member's keyspace. The member applies no entries while
// it is hashing, and continues to hash even after the timeout.
const maxHashTime = 10 * time.Second

// divergenceRounds is the maximum number of extra rounds run to confirm a suspected divergence.
const divergenceRounds = 3

// ErrCompacted means that a member compacted the revision chosen for the hash comparison, either
// during the comparison or just before it.
var ErrCompacted = errors.New("the revision chosen for the hash comparison has been compacted: try again after the next write")

var errOtherMember = errors.New("a different member responded at this address")

// Hashes returns the hash of each voting member's keyspace. All members are hashed at the same
// revision, which is the lowest of their current revisions. If authentication is enabled, this
// requires the root role.
//
// Hashing reads a member's whole keyspace and blocks its applies. The members are therefore queried
// one at a time, with the leader last, and the loop stops if one takes more than 10 seconds.
// Members that fail are omitted from the result and named in the error.
//
// If a compaction interrupts the comparison, the error is ErrCompacted and the caller can retry. If
// the members' revisions have also diverged, a different error is returned, because retrying would
// not help.
func (o *Observer) Hashes(ctx context.Context, v cluster.Verdict) ([]cluster.Hash, error) {
	var revision int64
	label := map[cluster.ID]string{}
	for _, m := range v.Members {
		if m.Status == nil || !m.Status.Revision.OK || m.Learner {
			// Learners reject the HashKV RPC, and members with an unknown revision cannot be compared.
			continue
		}
		label[m.ID] = m.Label
		if r := m.Status.Revision.Or(revision); revision == 0 || r < revision {
			revision = r
		}
	}
	if revision == 0 {
		return nil, errors.New("no voting member reported its revision")
	}

	var (
		hashes []cluster.Hash
		errs   []error
	)
	failed := map[requestKey]cluster.Failure{}
	defer func() {
		if !errors.Is(ctx.Err(), context.Canceled) { // A reload is no fault of the members.
			o.failures.replace(cluster.SubjectHash, failed)
		}
	}()

	for _, t := range o.endpointsWithLeaderLast(v.Leader.Leader) {
		if label[t.Member] == "" {
			continue
		}

		began := time.Now()
		h, timedOut, err := o.hash(ctx, t, revision)
		switch {
		case errors.Is(err, rpctypes.ErrCompacted) && o.diverged(ctx, v):
			return nil, fmt.Errorf("the members' revisions differ: %s has already compacted revision %d, which is another member's latest revision",
				label[t.Member], revision)
		case errors.Is(err, rpctypes.ErrCompacted):
			return hashes, ErrCompacted
		case err == nil && h.Member == t.Member:
			h.Label = label[h.Member]
			hashes = append(hashes, h)
			continue
		case err == nil:
			err = errOtherMember
		}

		f := t.Conn.Failure(err, began)
		if errors.Is(err, errOtherMember) {
			f.Reason = cluster.ReasonWrongMember
		}
		failed[requestKey{cluster.SubjectHash, t.Member, t.URL}] = *f
		errs = append(errs, fmt.Errorf("endpoint %s: %w", t.URL, err))
		if timedOut {
			break
		}
	}
	return hashes, errors.Join(errs...)
}

// diverged reports whether a member's data is confirmed to have diverged. One round cannot confirm
// this, so it runs more rounds while the Status responses suggest a divergence.
func (o *Observer) diverged(ctx context.Context, v cluster.Verdict) bool {
	confirmed := func() bool {
		return slices.ContainsFunc(o.Mark().At(time.Now()).Findings, func(f cluster.RevisionFinding) bool { return f.Member != 0 })
	}

	for range divergenceRounds {
		if confirmed() || !v.MayHaveDiverged() {
			break
		}
		v = o.Observe(ctx).Verdict
	}
	return confirmed()
}

// endpointsWithLeaderLast returns an endpoint for each member that has ever responded, with the leader at the
// end.
func (o *Observer) endpointsWithLeaderLast(leader cluster.ID) []MemberEndpoint {
	members := o.Members()
	isLeader := func(m MemberEndpoint) bool { return m.Member == leader }
	last := lists.Filter(members, isLeader)
	return append(slices.DeleteFunc(members, isLeader), last...)
}

// hash requests one member's hash at the given revision, and reports whether the request timed out.
func (o *Observer) hash(ctx context.Context, t MemberEndpoint, revision int64) (h cluster.Hash, timedOut bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxHashTime)
	defer cancel()
	h, err = t.Conn.HashKV(ctx, revision)
	return h, ctx.Err() != nil || status.Code(err) == codes.DeadlineExceeded, err
}
