package snapshot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3alarm"
	"go.etcd.io/etcd/server/v3/etcdserver/apply"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// This file writes the data directory of a restored member. etcd's own code does the work, so a machine needs no
// etcdutl. TestEveryReleaseStartsFromRestoredData shows that all supported releases read the result.

// MemberData describes the data directory of one member of a new cluster.
type MemberData struct {
	From datadir.Committed
	// Copied is true if the database may lack a hash, because it is not a backup.
	Copied bool

	Member  step.Member
	Cluster step.Restore

	// Warn receives doubts about the requests. It may be nil if there are no requests.
	Warn func(string)
}

// WriteMemberData creates the data directory dir, which must not exist. After an error, the caller must remove it.
func WriteMemberData(ctx context.Context, m MemberData, dir string) (err error) {
	defer recoverAsError(&err, "etcd's code has failed")
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))

	database := m.From.Database
	if database == "" {
		database = dir + ".empty"
		defer func() { err = errors.Join(err, os.Remove(database)) }()
		if err := createEmptyDatabase(database); err != nil {
			return err
		}
	}

	err = snapshot.NewV3(logging.SilentZap()).Restore(snapshot.RestoreConfig{
		SnapshotPath: database, SkipHashCheck: m.Copied, OutputDataDir: dir,
		Name: m.Member.Name, PeerURLs: m.Member.PeerURLs,
		InitialCluster: m.Cluster.InitialCluster, InitialClusterToken: m.Cluster.Token,
	})
	if err != nil {
		return err
	}

	// The requests may compare revisions, so they must be applied before it is raised. etcdutl's own bump would
	// come too early.
	restored := backend.NewDefaultBackend(logging.SilentZap(), filepath.Join(dir, "member", "snap", "db"))
	if err = applyRequests(ctx, restored, m.From.Requests, m.Warn); err == nil {
		err = raiseRevision(restored, m.Cluster)
	}
	return errors.Join(err, restored.Close())
}

func createEmptyDatabase(file string) error {
	if err := os.RemoveAll(file); err != nil { // An attempt that was killed may have left it.
		return err
	}
	empty := backend.NewDefaultBackend(logging.SilentZap(), file)

	tx := empty.BatchTx()
	tx.LockOutsideApply()
	for _, bucket := range schema.AllBuckets {
		tx.UnsafeCreateBucket(bucket)
	}
	tx.Unlock()
	return empty.Close()
}

// applyRequests does what a member does with the committed entries of its log.
func applyRequests(ctx context.Context, database backend.Backend, requests [][]byte, warn func(string)) (err error) {
	if len(requests) == 0 { // Loading the keys takes long in a large database.
		return nil
	}
	log := logging.SilentZap()

	alarms, err := v3alarm.NewAlarmStore(log, schema.NewAlarmBackend(log, database))
	if err != nil {
		return err
	}
	noTokens, err := auth.NewTokenProvider(log, "", nil, 0)
	if err != nil {
		return err
	}

	// The lessor is never promoted, so no lease expires meanwhile.
	members := membership.NewCluster(log)
	leases := lease.NewLessor(log, database, members, lease.LessorConfig{})
	defer leases.Stop()
	keys := mvcc.New(log, database, leases, mvcc.StoreConfig{})
	users := auth.NewAuthStore(log, schema.NewAuthBackend(log, database), noTokens, bcrypt.DefaultCost)
	defer func() { err = errors.Join(err, users.Close(), keys.Close()) }()

	applier := apply.NewUberApplier(apply.ApplierOptions{
		Logger: log, Backend: database, KV: keys, Lessor: leases, AuthStore: users, AlarmStore: alarms,
		Cluster: members, RaftStatus: noRaft{},
	})
	for _, encoded := range requests {
		var request pb.InternalRaftRequest
		if err := errors.Join(proto.Unmarshal(encoded, &request), ctx.Err()); err != nil {
			return fmt.Errorf("apply the write-ahead log: %w", err)
		}

		// The result is the client's answer. A request that fails here has failed in the cluster too, and changes nothing.
		// The exception is a transaction, of which older releases check fewer parts against the user's permissions.
		result := applier.Apply(&apply.InternalRaftRequestWrapper{InternalRaftRequest: &request}, membership.ApplyBoth)
		if request.Txn != nil && errors.Is(result.Err, auth.ErrPermissionDenied) {
			warn(fmt.Sprintf("a transaction of the user %q in the log was not applied, because the user lacks a permission. "+
				"An older etcd may have accepted it. Its keys: %q", request.GetHeader().GetUsername(), datadir.KeysOfRequest(encoded)))
		}
	}
	return nil
}

// noRaft fills the headers of responses, which nobody reads.
type noRaft struct{}

func (noRaft) MemberID() types.ID     { return 0 }
func (noRaft) Leader() types.ID       { return 0 }
func (noRaft) CommittedIndex() uint64 { return 0 }
func (noRaft) AppliedIndex() uint64   { return 0 }
func (noRaft) Term() uint64           { return 0 }

// raiseRevision has the effect of etcdutl's --bump-revision and --mark-compacted: it stores a change without a key at a
// later revision, and has etcd compact up to there at its start. Every older watch then ends with an error.
func raiseRevision(database backend.Backend, to step.Restore) error {
	if to.Bump == 0 && to.RaiseTo == 0 {
		return nil
	}
	database.ForceCommit() // The search for the last change does not see those that are buffered.

	tx := database.BatchTx()
	tx.LockOutsideApply()
	defer tx.Unlock()

	var last int64
	err := tx.UnsafeForEach(schema.Key, func(stored, _ []byte) error {
		last = max(last, mvcc.BytesToRev(stored).Main)
		return nil
	})
	if err != nil {
		return err
	}

	raised := last + to.Bump
	if to.RaiseTo > 0 {
		raised = last + BumpTo(to.RaiseTo, last)
	}
	tx.UnsafePut(schema.Key, mvcc.RevToBytes(mvcc.Revision{Main: raised}, mvcc.NewRevBytes()), []byte{})
	mvcc.UnsafeSetScheduledCompact(tx, raised)
	return nil
}
