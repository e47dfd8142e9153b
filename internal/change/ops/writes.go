package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

const (
	// maxWatchLag is how far a watch on all keys may fall behind before it is stopped. To let a watcher catch
	// up, the member reads the missing revisions while blocking writes, and repeats that read for every
	// thousand revisions that it sends.
	maxWatchLag = 2 * time.Second
	// revisionPollInterval is how often the member's revision is polled to measure the watch's lag.
	revisionPollInterval = 200 * time.Millisecond
)

// ErrWatchBehind is returned by WatchWrites if it stopped because the watch fell too far behind.
var ErrWatchBehind = fmt.Errorf("the watch fell more than %s behind and was stopped, because catching up could stall the member", maxWatchLag)

// WatchOptions holds the options of [Cluster.WatchWrites]: how long to watch, and the callbacks that receive
// the changes.
type WatchOptions struct {
	Duration time.Duration
	// Started is called once, when the member has accepted the watch.
	Started func(member string)
	// Count is called for every change, in order. size is the encoded size of etcd's KeyValue record,
	// including the key, value and revisions, in bytes.
	Count func(key, value []byte, size int, deleted bool)
}

// Watched describes the period and the revisions that a watch covered. Started is zero if no member accepted
// the watch.
type Watched struct {
	Member  string
	Cluster cluster.ID
	Started time.Time
	// Duration is the length of the period that the delivered changes cover.
	Duration time.Duration
	// All changes after the revision From were delivered, up to and including To. After an
	// error, a part of the next revision may have been delivered too.
	From, To int64
}

// WatchWrites reports changes to all keys, starting at the current revision. It uses a single watch and never
// resumes it. If the watch ends early, it returns the range covered so far together with the error.
func (c *Cluster) WatchWrites(ctx context.Context, f *Facts, o WatchOptions) (Watched, error) {
	id, err := f.memberToWatch()
	if err != nil {
		return Watched{}, err
	}
	conn, err := c.conn(id)
	if err != nil {
		return Watched{}, err
	}

	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	changes, err := conn.WatchAll(ctx)
	if err != nil {
		return Watched{}, watchError(f.LabelOf(id), err)
	}
	created := changes.Created
	w := &writeWatcher{
		options: o, responses: make(chan *pb.WatchResponse), samples: make(chan revisionSample), failures: make(chan error, 2),
		Member: f.LabelOf(cluster.ID(created.GetMemberId())), Cluster: cluster.ID(created.GetClusterId()),
		Started: time.Now(), From: created.GetRevision(), To: created.GetRevision(),
	}
	o.Started(w.Member)

	tasks.Go(func() { w.failures <- w.receive(ctx, changes) })
	tasks.Go(func() { w.failures <- w.sample(ctx, conn) })
	err = w.run(ctx)
	return w.Watched, err
}

// memberToWatch selects the member that serves the watch. It prefers a healthy follower, because the leader
// has more work. If no voter is healthy, any responding voter will do, because users inspect the writes
// precisely when the cluster is overloaded.
func (f *Facts) memberToWatch() (cluster.ID, error) {
	if !f.Up || cluster.DescribeSplit(&f.Verdict) != "" || cluster.IsFalse(f.HasQuorum) {
		return 0, f.checkOperable()
	}

	responding := f.membersWhere(func(m *cluster.Member) bool { return !m.Learner && cluster.IsTrue(m.Up) })
	for _, m := range append(f.withLeaderLast(f.healthyVoters()), responding...) {
		if f.Endpoints[m.ID] != "" {
			return m.ID, nil
		}
	}
	return 0, cmp.Or(f.checkOperable(), errors.New("no voting member is available to serve the watch: "+f.describeUnhealthy(0)))
}

// watchError explains why a watch of all keys failed on a member.
func watchError(member string, err error) error {
	switch {
	case status.Code(err) == codes.PermissionDenied:
		return errors.New("permission denied: watching all writes requires read access to all keys; log in as a user with the root role")
	case errors.Is(err, rpctypes.ErrNoLeader):
		return fmt.Errorf("%s has lost its leader and is no longer receiving writes: `etcd-monitor diagnose` shows why", member)
	}
	return fmt.Errorf("watch %s: %w", member, err)
}

// revisionSample records the revision that the member had reached at a given time.
type revisionSample struct {
	revision int64
	at       time.Time
	final    bool // taken after the watch duration elapsed
}

// writeWatcher is a running watch. Only run changes its fields.
type writeWatcher struct {
	options WatchOptions
	Watched

	responses chan *pb.WatchResponse
	samples   chan revisionSample
	failures  chan error

	pending      []revisionSample // samples that the watch has not reached yet, oldest first
	lastRevision int64            // revision of the last event; more events with this revision may follow
	finalSample  revisionSample   // the first sample taken after the watch duration elapsed; zero until then
}

func (w *writeWatcher) receive(ctx context.Context, changes *etcd.Changes) error {
	for {
		resp, err := changes.Next()
		if err != nil {
			return err
		}
		select {
		case w.responses <- resp:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// sample polls the member's revision. It uses a read rather than Status, because a read needs no permission
// beyond what the watch needs. The final read is linearizable: a member takes seconds to report that it has
// lost its leader, and until then the lack of events would look like a cluster without writes.
func (w *writeWatcher) sample(ctx context.Context, conn *etcd.Conn) error {
	for background.Sleep(ctx, revisionPollInterval) {
		final := time.Since(w.Started) >= w.options.Duration
		once, cancel := context.WithTimeout(ctx, callTimeout)
		resp, err := etcd.Ask(once, conn, conn.KV.Range, &pb.RangeRequest{Key: []byte(etcd.HealthKey), Serializable: !final, CountOnly: true})
		cancel()

		switch {
		case status.Code(err) == codes.DeadlineExceeded:
			return fmt.Errorf("the member has not responded for %s", callTimeout)
		case err != nil && etcd.LeaderChanged(err.Error()):
			continue
		case err != nil:
			return err
		}

		select {
		case w.samples <- revisionSample{revision: resp.GetHeader().GetRevision(), at: time.Now(), final: final}:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// run delivers changes until the watch duration has elapsed and the watch has reached the revision that was
// current at that moment.
func (w *writeWatcher) run(ctx context.Context) error {
	tick := time.NewTicker(revisionPollInterval)
	defer tick.Stop()

	for awake := w.Started; !w.finalSample.final || w.To < w.finalSample.revision; {
		var resp *pb.WatchResponse
		var err error
		select {
		case resp = <-w.responses:
		case s := <-w.samples:
			w.recordSample(s)
		case err = <-w.failures:
			err = watchError(w.Member, err)
		case <-tick.C:
		case <-ctx.Done():
		}

		// Measure the lag from the previous iteration at the latest. If this process was suspended since
		// then, the member may have a backlog of events that no sample shows yet.
		now, current := time.Now(), awake
		w.pending = slices.DeleteFunc(w.pending, func(s revisionSample) bool { return s.revision <= w.To })
		if len(w.pending) > 0 && w.pending[0].at.Before(current) {
			current = w.pending[0].at
		}
		w.Duration, awake = current.Sub(w.Started), now
		if now.Sub(current) > maxWatchLag {
			return ErrWatchBehind
		}

		if err := cmp.Or(ctx.Err(), err); err != nil {
			return err
		}
		if err := w.deliver(resp); err != nil {
			return err
		}
	}

	w.Duration = w.finalSample.at.Sub(w.Started)
	return nil
}

// recordSample records a sample. The first final sample sets the revision at which the watch ends.
func (w *writeWatcher) recordSample(s revisionSample) {
	if w.finalSample.final {
		return
	}
	s.revision = max(s.revision, w.lastRevision)
	w.pending = append(w.pending, s)
	if s.final {
		w.finalSample = s
	}
}

// deliver calls the Count callback for each event in resp, which may be nil.
func (w *writeWatcher) deliver(resp *pb.WatchResponse) error {
	for _, e := range resp.GetEvents() {
		revision := e.GetKv().GetModRevision()
		switch {
		case revision <= w.From: // Skip events from just before From, as etcd starts the watch slightly earlier.
			continue
		case revision > max(w.lastRevision, w.From)+1: // Every revision changes a key, so a gap means lost events.
			return fmt.Errorf("%s did not send the watch events for revision %d", w.Member, max(w.lastRevision, w.From)+1)
		case w.finalSample.final && revision > w.finalSample.revision:
			w.To = w.finalSample.revision
			return nil
		}
		w.To, w.lastRevision = revision-1, revision
		w.options.Count(e.Kv.Key, e.Kv.Value, proto.Size(e.Kv), e.Type == mvccpb.Event_DELETE)
	}

	if len(resp.GetEvents()) > 0 && !resp.Fragment {
		w.To = max(w.To, w.lastRevision)
	}
	return nil
}
