package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// stallTimeout is how long a download may receive no data before it is aborted. etcd starts sending
// immediately, from a copy-on-write view of its database.
const stallTimeout = 30 * time.Second

const (
	// readTimeout is how long a member that is cut off or blocked can delay the backup of a cluster that works.
	readTimeout = 4 * time.Second
	// electionTimeout is how long a backup waits for a leader. An election takes up to twice etcd's election timeout,
	// which k3s sets to five seconds.
	electionTimeout = 12 * time.Second
	// defragmentationTimeout is how long a backup waits if the only members that it could come from are being defragmented.
	defragmentationTimeout = 10 * time.Minute
)

// source is a member from which a backup can be taken.
type source struct {
	conn       *etcd.Conn
	status     cluster.Status
	configured bool // its endpoint was not discovered
	members    []backup.Member
	// revision is one that the cluster has confirmed, and that the member has reached. Its database then has everything
	// that was acknowledged before the backup. It is 0 if unknown.
	revision int64
	// confirmed is true if the member has served a linearizable read, or is a learner that has caught up with one.
	confirmed bool
	// doubt explains why a backup from the member would not count, and suspicion ranks that; see assessSources.
	doubt     string
	suspicion suspicion
	// largestDatabase is the size of the largest database among all members that answered, in bytes.
	largestDatabase int64
	isLast          bool // no other member is left to try
}

// findSources looks at the cluster, and returns the members that answer, best first; see compareSources.
func findSources(ctx context.Context, looker *look.Looker, notice func(string)) ([]source, error) {
	seen, err := awaitConfirmedMember(ctx, looker, notice)
	if err != nil {
		return nil, err
	}

	found := sourcesIn(&seen, looker.Observer)
	if len(found) == 0 {
		return nil, NoSourceError{errors.New(strings.Join(cluster.DescribeFailures(&seen.Verdict), "\n"))}
	}

	assessSources(ctx, found, &seen, looker.Observer)
	slices.SortStableFunc(found, compareSources)
	return found, nil
}

// awaitConfirmedMember looks at the cluster until a member is confirmed, or waiting is of no use.
func awaitConfirmedMember(ctx context.Context, looker *look.Looker, notice func(string)) (look.Look, error) {
	began, waitsForDefragmentation := time.Now(), false
	end := began.Add(electionTimeout)

	return looker.Until(ctx, func(l *look.Look) bool {
		if slices.ContainsFunc(l.Answers, func(a cluster.Answer) bool { return a.Status != nil && a.Read.Confirmed() }) {
			return true
		}

		busy := cluster.DescribeDefragmentation(&l.Verdict, looker.Defragmenting(ctx))
		if busy != "" && time.Since(began) < defragmentationTimeout {
			if !waitsForDefragmentation {
				notice("waiting, because " + busy)
			}
			waitsForDefragmentation, end = true, time.Now().Add(electionTimeout) // Afterwards, a login may need several looks.
		}
		return time.Now().After(end) || !waitsForDefragmentation && !mayBeElecting(l)
	})
}

// mayBeElecting reports whether an election may be why no member is confirmed.
func mayBeElecting(l *look.Look) bool {
	v := &l.Verdict
	turnsUsAway := func(f cluster.EndpointFailure) bool {
		isWrongPassword := f.Failure.Reason == cluster.ReasonAuth && f.Failure.Login == 0
		return isWrongPassword || f.Failure.Reason == cluster.ReasonDenied || f.Failure.Reason.TLS()
	}
	shutOut := len(v.Failed) == len(l.Answers) && slices.ContainsFunc(v.Failed, turnsUsAway)
	up, counted := v.VotersUp.Get()
	noMajorityIsUp := counted && up < v.QuorumSize.Or(0)

	return v.Up && !shutOut && !noMajorityIsUp && v.QuorumUnknown != cluster.UnknownLearnerOnly
}

// sourcesIn returns the members of the main cluster that have returned their status, once for each endpoint.
func sourcesIn(seen *look.Look, observer *observe.Observer) (found []source) {
	var largest int64
	for _, a := range seen.Answers {
		conn := observer.ConnOf(a)
		if conn == nil || a.Status == nil || a.Status.ClusterID != seen.Verdict.MainCluster {
			continue
		}

		list := seen.Verdict.List
		if own, exists := lists.Find(seen.PartLists, func(l cluster.MemberList) bool { return l.Endpoint == a.Endpoint }); exists {
			list = own.Members
		}
		found = append(found, source{
			conn: conn, status: *a.Status, configured: a.Configured, members: Voters(list),
			confirmed: a.Read.Confirmed(), revision: a.Read.Revision.Or(0),
		})
		largest = max(largest, a.Status.DBSize.Or(largest))
	}

	for i := range found {
		found[i].largestDatabase = largest
	}
	return found
}

// compareSources orders sources by preference. The least suspect data comes first. If it is in doubt, the most
// recent one loses the least. Otherwise, the user's choice of endpoints counts, and then who can best spare the work.
func compareSources(a, b source) int {
	trueFirst := func(a, b bool) int {
		switch {
		case a == b:
			return 0
		case a:
			return -1
		}
		return 1
	}

	order := cmp.Compare(a.suspicion, b.suspicion)
	if order == 0 && a.doubt != "" {
		order = cmp.Compare(b.status.Revision.Or(0), a.status.Revision.Or(0))
	}
	return cmp.Or(
		order,
		trueFirst(a.configured, b.configured),
		trueFirst(!a.status.IsLearner, !b.status.IsLearner), // Only voters are compared with each other.
		trueFirst(!a.isLeader(), !b.isLeader()),
		cmp.Compare(b.status.Applied.Or(0), a.status.Applied.Or(0)), // An unknown index comes last.
	)
}

func (s source) isLeader() bool { return s.status.Leader == s.status.MemberID }

// Voters returns the voting members that have a name, sorted by name.
func Voters(list []cluster.ListedMember) []backup.Member {
	var members []backup.Member
	for _, m := range list {
		if m.Name != "" && !m.IsLearner {
			members = append(members, backup.Member{Name: m.Name, PeerURLs: m.PeerURLs})
		}
	}
	slices.SortFunc(members, func(a, b backup.Member) int { return strings.Compare(a.Name, b.Name) })
	return members
}

// download copies the member's database to w.
func (s source) download(ctx context.Context, w io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallTimeout, func() { cancel(fmt.Errorf("the member has sent no data for %s", stallTimeout)) })
	defer stalled.Stop()

	err := s.conn.Call(ctx, func(ctx context.Context) error {
		stream, err := s.conn.Maintenance.Snapshot(ctx, &pb.SnapshotRequest{})
		if err != nil {
			return err
		}

		for {
			part, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil {
				return err
			}

			// Pause the stall timer while writing, because a slow destination, such as a pipe, is not the
			// member's fault.
			stalled.Stop()
			if _, err := w.Write(part.GetBlob()); err != nil {
				return writeError{err}
			}
			stalled.Reset(stallTimeout)
		}
	})

	if cause := context.Cause(ctx); err != nil && cause != nil {
		err = cause
	}
	return err
}

// writeError means that the backup could not be written. Trying another member
// would not help.
type writeError struct{ error }

func (e writeError) Unwrap() error { return e.error }

// NoSourceError means that the connection or the login failed at every endpoint. Its message has one line per
// endpoint.
type NoSourceError struct{ error }
