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

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxHashTime is how long a member may take to hash its keyspace. It applies no
// entries meanwhile, and etcd carries on even after the caller has given up.
const maxHashTime = 10 * time.Second

// divergenceRounds is how many more rounds may look for a divergence that the statuses suggest.
const divergenceRounds = 3

// ErrCompacted means that a member no longer has the revision at which the hashes
// are compared. It was compacted while they were being read, or just before.
var ErrCompacted = errors.New("the revision chosen for the hash comparison has been compacted: try again after the next write")

var errOtherMember = errors.New("a different member responded at this address")

// Hashes returns the hash of each voting member's keyspace at one common
// revision, the lowest current revision of any of them. It needs root if
// authentication is on.
//
// A member reads its whole keyspace for this and applies nothing meanwhile. So
// the members are asked one after the other, the leader last, and the loop stops
// if one takes longer than 10 seconds. Members that fail are missing from the
// result and named in the error. The error is ErrCompacted if a compaction ended
// the comparison, unless the members have diverged, which another try does not change.
func (c *Observer) Hashes(ctx context.Context, v cluster.Verdict) ([]cluster.Hash, error) {
	var revision int64
	label := map[cluster.ID]string{}
	for _, m := range v.Members {
		if m.Status == nil || !m.Status.Revision.OK || m.Learner {
			continue // learners reject the call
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
	failed := map[request]cluster.Failure{}
	defer c.misses.replace(cluster.SubjectHash, failed)
	for _, t := range c.leaderLast(v.Leader.Leader) {
		if label[t.Member] == "" {
			continue
		}

		began := time.Now()
		h, slow, err := c.hash(ctx, t, revision)
		switch {
		case errors.Is(err, rpctypes.ErrCompacted) && c.diverged(ctx, v):
			return nil, fmt.Errorf("the members' revisions differ: %s has already compacted revision %d, which is another member's latest", label[t.Member], revision)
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
		failed[request{cluster.SubjectHash, t.Member, t.URL}] = *f
		errs = append(errs, fmt.Errorf("endpoint %s: %w", t.URL, err))
		if slow {
			break
		}
	}
	return hashes, errors.Join(errs...)
}

// diverged reports whether a member is confirmed to have other data. The first round cannot
// confirm that, so more follow while the statuses suggest it.
func (c *Observer) diverged(ctx context.Context, v cluster.Verdict) bool {
	confirmed := func() bool {
		return slices.ContainsFunc(c.Mark().At(time.Now()).Findings, func(f cluster.RevisionFinding) bool { return f.Member != 0 })
	}

	for range divergenceRounds {
		if confirmed() || !mayHaveDiverged(v) {
			break
		}
		v = c.Observe(ctx).Verdict
	}
	return confirmed()
}

// mayHaveDiverged reports whether a member is more revisions than entries ahead of another: an
// entry of the log raises the revision by at most one. That is no proof, because etcd reads the
// two numbers of a status at different moments.
func mayHaveDiverged(v cluster.Verdict) bool {
	positioned := func(m cluster.Member) bool { return m.Status != nil && m.Status.Revision.OK && m.Status.Applied.OK }
	for _, ahead := range v.Members {
		for _, behind := range v.Members {
			if !positioned(ahead) || !positioned(behind) {
				continue
			}
			entries := max(int64(ahead.Status.Applied.Or(0))-int64(behind.Status.Applied.Or(0)), 0)
			if ahead.Status.Revision.Or(0)-behind.Status.Revision.Or(0) > entries {
				return true
			}
		}
	}
	return false
}

// leaderLast lists the members that have ever answered, the leader last.
func (c *Observer) leaderLast(leader cluster.ID) []MemberEndpoint {
	var followers, last []MemberEndpoint
	for _, m := range c.Members() {
		if m.Member == leader {
			last = append(last, m)
		} else {
			followers = append(followers, m)
		}
	}
	return append(followers, last...)
}

// hash also reports whether the member took too long.
func (c *Observer) hash(ctx context.Context, t MemberEndpoint, revision int64) (h cluster.Hash, slow bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxHashTime)
	defer cancel()
	h, err = t.Conn.HashKV(ctx, revision)
	return h, ctx.Err() != nil || status.Code(err) == codes.DeadlineExceeded, err
}
