package snapshot

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// suspicion ranks how likely a member's data is to be wrong. Lower values are more trustworthy.
type suspicion int

const (
	unsuspected     suspicion = iota
	matchesMajority           // CORRUPT is active, but a majority of voters has the same data
	undecided                 // CORRUPT is active, and there is no evidence either way
	namedByAlarm              // CORRUPT names the member, and no majority confirms its data
	dataDiffers               // the member's data is known to differ from its peers' data
)

// hashTimeout bounds the hashing of a member's data, which reads the whole database.
const hashTimeout = 2 * time.Minute

// assessSources sets the doubt and suspicion fields of each source. It sends requests only if the CORRUPT alarm is
// active or the members reported different revisions, which a write between their reads can also cause.
func assessSources(ctx context.Context, found []source) {
	var named []cluster.ID
	for _, s := range found {
		for _, a := range s.status.Alarms {
			if a.Type == cluster.Corrupt {
				named = append(named, a.Member)
			}
		}
	}
	if len(named) > 0 {
		assessHashes(ctx, found, named)
	}

	var newest int64
	for _, s := range found {
		newest = max(newest, s.revision)
	}
	for i := range found {
		s := &found[i]
		if revision, behind := s.staysBelow(ctx, newest); behind {
			s.suspicion = dataDiffers
			s.doubt = fmt.Sprintf("it is at revision %d, although another member had confirmed revision %d before", revision, newest)
		}
	}
}

// assessHashes ranks the sources by comparing their hashes while the CORRUPT alarm is active. Being named by
// the alarm carries little weight, because etcd's periodic check blames a follower when it is the leader's
// data that differs.
func assessHashes(ctx context.Context, found []source, named []cluster.ID) {
	hashes := make([]cluster.Fingerprint, len(found))
	errs := make([]error, len(found))
	var all sync.WaitGroup
	for i, s := range found {
		all.Go(func() { hashes[i], errs[i] = s.hash(ctx) })
	}
	all.Wait()

	votes := map[cluster.ID]cluster.Fingerprint{} // by member, as two endpoints may lead to the same one
	for i, s := range found {
		if errs[i] == nil && !s.status.IsLearner {
			votes[s.status.MemberID] = hashes[i]
		}
	}
	common, exists := cluster.MajorityFingerprint(votes, len(found[0].members(ctx)))

	for i := range found {
		s := &found[i]
		finding := "no majority of the members was found to have the same data"
		s.suspicion = undecided
		switch {
		case errs[i] != nil:
			finding = "its data could not be compared: " + errs[i].Error()
		case exists && hashes[i] == common:
			s.suspicion, finding = matchesMajority, "a majority of the members has the same data as this one"
		case exists:
			s.suspicion, finding = dataDiffers, "a majority of the members has different data from this one"
		}

		s.doubt = "the alarm CORRUPT is active; " + finding
		if slices.Contains(named, s.status.MemberID) {
			s.doubt = "the alarm CORRUPT is active and names this member; " + finding
			if s.suspicion == undecided {
				s.suspicion = namedByAlarm
			}
		}
	}
}

func (s source) hash(ctx context.Context) (cluster.Fingerprint, error) {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()

	r, err := etcd.Ask(ctx, s.conn, s.conn.Maintenance.HashKV, &pb.HashKVRequest{})
	return cluster.Fingerprint{Sum: r.GetHash(), Revision: r.GetHeader().GetRevision(), Compacted: r.GetCompactRevision()}, err
}

// staysBelow reports whether the member's linearizable reads keep returning a revision lower than one that
// another member has already confirmed. It reads twice, because some etcd releases return one stale read
// after a pause.
func (s source) staysBelow(ctx context.Context, confirmed int64) (revision int64, below bool) {
	if s.revision == 0 || s.revision >= confirmed {
		return s.revision, false
	}

	for range 2 {
		reading, cancel := context.WithTimeout(ctx, etcd.LinearizableTimeout)
		r, known := s.conn.ConfirmingRead(reading).Revision.Get()
		cancel()
		if !known || r >= confirmed {
			return r, false
		}
		revision = r
	}
	return revision, true
}
