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

// suspicion ranks the doubts about the data of members, the least first.
type suspicion int

const (
	unsuspected     suspicion = iota
	matchesMajority           // the alarm CORRUPT is active, but most voting members have these data
	undecided                 // it is active, and nothing speaks for or against the member
	namedByAlarm              // it names the member, and no majority speaks for it
	different                 // the member is known to have other data than its peers
)

// hashTimeout limits the hashing of a database, which reads all of it.
const hashTimeout = 2 * time.Minute

// assess sets the doubt about the data of each member. It makes requests only if there is a sign
// of trouble, or if a write came between the members' reads.
func assess(ctx context.Context, found []source) {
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
			s.suspicion = different
			s.doubt = fmt.Sprintf("it is at revision %d, although another member had confirmed revision %d before", revision, newest)
		}
	}
}

// assessHashes judges the members while the alarm CORRUPT is active. The member that it names
// counts for little: etcd's periodic check blames a follower if the leader is the one that differs.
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
			s.suspicion, finding = different, "a majority of the members has different data from this one"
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

// staysBelow reports whether linearizable reads of the member return less than a revision that
// was confirmed before they began. It reads twice, because some releases of etcd return one stale
// read after a pause.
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
