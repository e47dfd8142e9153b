package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// stallTimeout is how long a download may receive no data before it is aborted. etcd starts sending
// immediately, from a copy-on-write view of its database.
const stallTimeout = 30 * time.Second

// source is a member from which a backup can be taken.
type source struct {
	conn   *etcd.Conn
	status cluster.Status
	// confirmed is true if a linearizable read through the member succeeded before the
	// backup, so its database has everything that was acknowledged by then.
	confirmed bool
	revision  int64 // the revision of the linearizable read; 0 if unknown
	// doubt explains why the member's data may be wrong, and suspicion ranks how likely that is; see assessSources.
	doubt     string
	suspicion suspicion
	// largestDatabase is the size of the largest database among all members that answered, in bytes.
	largestDatabase int64
	isLast          bool // no other member is left to try
}

// findSources queries all endpoints concurrently and returns the members that answer,
// best first; see compareSources.
func findSources(ctx context.Context, dialer *etcd.Dialer, endpoints []string) ([]source, error) {
	found := make([]source, len(endpoints))
	errs := make([]error, len(endpoints))
	var all sync.WaitGroup
	for i, url := range endpoints {
		all.Go(func() { found[i], errs[i] = probeSource(ctx, dialer, url) })
	}
	all.Wait()

	found = slices.DeleteFunc(found, func(s source) bool { return s.conn == nil })
	if len(found) == 0 {
		return nil, NoSourceError{errors.Join(errs...)}
	}

	var largest int64
	for _, s := range found {
		largest = max(largest, s.status.DBSize.Or(largest))
	}
	for i := range found {
		found[i].largestDatabase = largest
	}

	assessSources(ctx, found)
	slices.SortStableFunc(found, compareSources)
	return found, nil
}

func probeSource(ctx context.Context, dialer *etcd.Dialer, url string) (source, error) {
	conn, err := dialer.Dial(etcd.Address{URL: url})
	if err != nil {
		return source{}, err
	}

	reading, cancel := context.WithTimeout(ctx, etcd.LinearizableTimeout)
	defer cancel()
	read := make(chan cluster.Read, 1)
	go func() { read <- conn.ConfirmingRead(reading) }()
	status, failure := conn.Status(ctx)
	if failure != nil { // Do not wait for the read, which a hung member would not answer either.
		cancel()
	}

	r := <-read
	if failure != nil {
		conn.Close()
		return source{}, errors.New(cluster.DescribeFailure(url, *failure))
	}
	revision := r.Revision.Or(0) // 0 if unknown, which sets no minimum revision for the backup
	return source{conn: conn, status: *status, confirmed: r.Confirmed(), revision: revision}, nil
}

// compareSources orders sources by preference. It prefers the least suspect data, then members that confirmed
// a linearizable read, then followers because the leader has more work, and finally the highest applied
// index.
func compareSources(a, b source) int {
	falseFirst := func(a, b bool) int {
		switch {
		case a == b:
			return 0
		case b:
			return -1
		}
		return 1
	}
	return cmp.Or(
		cmp.Compare(a.suspicion, b.suspicion),
		falseFirst(!a.confirmed, !b.confirmed),
		falseFirst(a.isLeader(), b.isLeader()),
		cmp.Compare(b.status.Applied.Or(0), a.status.Applied.Or(0)), // An unknown index comes last.
	)
}

func (s source) isLeader() bool { return s.status.Leader == s.status.MemberID }

// members returns the voting members of the cluster, according to this member.
func (s source) members(ctx context.Context) []backup.Member {
	list, failure := s.conn.MemberList(ctx, 1000)
	if failure != nil {
		return nil
	}
	return Voters(list.Members)
}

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
