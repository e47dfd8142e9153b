package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Action is the kind of a step.
type Action string

// The actions that a step can perform.
const (
	MoveLeader      Action = "move_leader"      // transfer leadership away from the member
	Defrag          Action = "defragment"       // defragment one member
	Compact         Action = "compact"          // compact the key history up to a revision
	Disarm          Action = "disarm"           // disarm the NOSPACE alarm
	DisarmCorrupt   Action = "disarm_corrupt"   // disarm the CORRUPT alarm if all members have the same data
	RemoveMember    Action = "remove_member"    // remove the member from the member list
	AddLearner      Action = "add_learner"      // add a member that does not vote yet
	AwaitMember     Action = "await_member"     // wait until the new member has started and caught up
	PromoteMember   Action = "promote_member"   // make a learner a voter
	UpdateMember    Action = "update_member"    // change the member's peer URLs
	EnableDowngrade Action = "enable_downgrade" // enable a downgrade of the whole cluster
	CreateKeys      Action = "create_keys"      // create keys that do not exist
)

// clusterClient is the set of cluster calls that steps need. [Cluster] implements it, and tests use fakes.
type clusterClient interface {
	// observe queries all members and returns facts that were gathered after the call began.
	observe(context.Context) (Facts, error)
	// freshDigests reads a member's metrics again, and returns the latest metrics of all members.
	freshDigests(context.Context, cluster.ID) map[cluster.ID]cluster.Digest
	// compare hashes the members' data. The result is stored in the given facts and included in later observations.
	compare(context.Context, *Facts)
	// lock takes the cluster lock, which prevents other operations from changing the cluster; see lock.go.
	lock(ctx context.Context, operation string) (heldLock, error)
	// attempts returns the stored history of remedy runs, oldest first. saveAttempts overwrites that history.
	attempts(context.Context) ([]Attempt, error)
	saveAttempts(context.Context, []Attempt) error
	// updateSizes makes the members commit, without which their size in use does not change; see [maxSizeUpdates].
	updateSizes(context.Context) error
	// startClients starts simulated clients that measure read latency until they are stopped.
	startClients(Facts) *simulatedClients

	defragment(context.Context, cluster.ID) error
	moveLeader(ctx context.Context, from, to cluster.ID) error
	compact(ctx context.Context, revision int64) error
	disarm(context.Context, cluster.Alarm) error
	raiseAlarm(context.Context, cluster.Alarm) error
	removeMember(context.Context, cluster.ID) error
	addLearner(ctx context.Context, name string, peerURLs []string) (cluster.ID, error)
	promote(context.Context, cluster.ID) error
	updateMember(ctx context.Context, id cluster.ID, peerURLs []string) error
	enableDowngrade(ctx context.Context, to cluster.Release) error
	// create creates all the keys atomically and returns the revision. If any of them already exists, it
	// creates nothing and returns the existing keys.
	create(context.Context, []keyValue) (revision int64, existing map[string]bool, err error)
	// readBack reads the keys and returns one response per key, in the same order.
	readBack(context.Context, []keyValue) ([]*pb.RangeResponse, error)
}

// heldLock is a cluster lock that this process has acquired.
type heldLock interface {
	// checkHeld returns an error if we no longer hold the lock.
	checkHeld(context.Context) error
	release(context.Context) error
	// leftovers describes the bookkeeping keys and roles (see notes.go) that are still in the cluster after
	// the lock was released, and how to delete them.
	leftovers(context.Context) ([]string, error)
}

// A stepHandler implements an action. The runner waits until check passes, calls do, and then waits until
// pending returns nil.
type stepHandler struct {
	// check returns an error if the step must not be done now.
	check func(*Facts, *Step) error
	// skippable reports whether the step can be skipped because there is nothing left to do. If the field is
	// nil, the step is never skipped.
	skippable func(*Facts, *Step) bool
	do        func(context.Context, clusterClient, *Facts, *Step) error
	// unfinished reports whether do must be called again, after another check. If the field is nil, do is
	// called once.
	unfinished func(*Step) bool
	// pending returns an error that describes what must still happen before the next step may start, or nil
	// if the step has taken effect.
	pending func(*Facts, *Step) error
}

var stepHandlers = map[Action]stepHandler{
	MoveLeader: {
		check:     func(f *Facts, s *Step) error { return errors.Join(f.checkHours(s.hours), f.checkTransfer(s)) },
		skippable: func(f *Facts, s *Step) bool { return f.Leader.Leader != s.member || f.gainTooSmall(s) },
		do:        transferLeadership,
		pending: func(f *Facts, s *Step) error {
			return errorIf(f.Leader.Leader == s.member, s.Member+" is still the leader")
		},
	},
	Defrag: {
		check: func(f *Facts, s *Step) error {
			return cmp.Or(f.checkHealthy(s), f.checkHours(s.hours), f.checkCanSpare(s.member, s.riskAccepted))
		},
		skippable: (*Facts).gainTooSmall,
		do:        defragment,
		pending:   (*Facts).checkHealthy,
	},
	Compact: {
		check:   func(f *Facts, s *Step) error { return f.checkWatchers(s.riskAccepted) },
		do:      func(ctx context.Context, c clusterClient, _ *Facts, s *Step) error { return c.compact(ctx, s.Revision) },
		pending: checkCompactionDone,
	},
	Disarm: {
		check: func(f *Facts, s *Step) error {
			if s.initialFacts != nil {
				return f.checkSpaceFreed(s.initialFacts)
			}
			return f.checkSpace(s.repair)
		},
		skippable: func(f *Facts, _ *Step) bool { return !f.NoSpace() },
		do:        disarmNoSpace,
		pending:   func(f *Facts, _ *Step) error { return errorIf(f.NoSpace(), "the NOSPACE alarm is still active") },
	},
	DisarmCorrupt: {
		check:     noCheck,
		skippable: func(f *Facts, _ *Step) bool { return !f.hasCorruptAlarm() },
		do:        disarmCorrupt,
		pending: func(f *Facts, _ *Step) error {
			return errorIf(f.hasCorruptAlarm(), "the CORRUPT alarm is still active")
		},
	},
	RemoveMember: {
		check: func(f *Facts, s *Step) error {
			return cmp.Or(f.checkDataCanBeDiscarded(f.Member(s.member)), f.checkRemovable(s.member))
		},
		skippable: func(f *Facts, s *Step) bool { return !f.isListed(s.member) },
		do: func(ctx context.Context, c clusterClient, _ *Facts, s *Step) error {
			return c.removeMember(ctx, s.member)
		},
		pending: func(f *Facts, s *Step) error {
			return errorIf(f.isListed(s.member), s.Member+" is still in the member list")
		},
	},
	AddLearner: {
		check: func(f *Facts, _ *Step) error { return cmp.Or(f.checkLeaderData(), f.checkAddable(0)) },
		do: func(ctx context.Context, c clusterClient, f *Facts, s *Step) (err error) {
			s.member, err = c.addLearner(ctx, s.Member, s.PeerURLs)
			if errors.Is(err, rpctypes.ErrTooManyLearners) {
				return errors.New(tooManyLearners(f.describeLearners()))
			}
			s.ID = s.member.String()
			if warning, ok := errors.AsType[warningError](err); ok {
				s.warning = warning.Error()
				return nil
			}
			return err
		},
		pending: noCheck,
	},
	AwaitMember: {
		check:   noCheck,
		do:      func(context.Context, clusterClient, *Facts, *Step) error { return nil },
		pending: func(f *Facts, s *Step) error { return f.checkCaughtUp(s.member) },
	},
	PromoteMember: {
		check: func(f *Facts, s *Step) error { return cmp.Or(f.checkLeaderData(), f.checkPromotable(s.member)) },
		do:    promote,
		pending: func(f *Facts, s *Step) error {
			m := f.Member(s.member)
			return errorIf(m == nil || m.Learner, s.Member+" is still a learner")
		},
	},
	UpdateMember: {
		check: func(f *Facts, s *Step) error {
			m := f.Member(s.member)
			if m == nil {
				return fmt.Errorf("%s is no longer in the cluster", s.Member)
			}
			return f.checkPeerURLUpdate(m, s.PeerURLs)
		},
		skippable: func(f *Facts, s *Step) bool { return f.hasPeerURLs(s.member, s.PeerURLs) },
		do: func(ctx context.Context, c clusterClient, _ *Facts, s *Step) error {
			return c.updateMember(ctx, s.member, s.PeerURLs)
		},
		pending: func(f *Facts, s *Step) error {
			return errorIf(!f.hasPeerURLs(s.member, s.PeerURLs), s.Member+" still has its old peer URLs")
		},
	},
	EnableDowngrade: {
		check: func(f *Facts, s *Step) error { return f.checkDowngrade(s.release) },
		do: func(ctx context.Context, c clusterClient, _ *Facts, s *Step) error {
			return c.enableDowngrade(ctx, s.release)
		},
		pending: func(f *Facts, s *Step) error { return f.checkStorageVersion(s.release) },
	},
	CreateKeys: {
		check:      func(f *Facts, s *Step) error { return f.checkQuotaHeadroom(s.creation.neededBytes) },
		do:         createKeys,
		unfinished: func(s *Step) bool { return len(s.creation.pendingKeys) > 0 },
		pending:    noCheck,
	},
}

func noCheck(*Facts, *Step) error { return nil }

// errorIf returns an error with the given text if condition is true, and nil otherwise.
func errorIf(condition bool, text string) error {
	if condition {
		return errors.New(text)
	}
	return nil
}

// checkHealthy returns an error if the step's member is unhealthy or has left the cluster.
func (f *Facts) checkHealthy(s *Step) error {
	m := f.Member(s.member)
	if m == nil {
		return fmt.Errorf("%s is no longer in the cluster", s.Member)
	}
	if why := unhealthyReason(m); why != "" {
		return fmt.Errorf("%s: %s", s.Member, why)
	}
	return nil
}

// gainTooSmall reports whether defragmenting the step's member would free less than the minimum, as happens
// if the member was defragmented after the plan was made. It returns false while the NOSPACE alarm is active.
func (f *Facts) gainTooSmall(s *Step) bool {
	m := f.Member(s.member)
	if m == nil || f.NoSpace() {
		return false
	}
	d, known := databaseSizesOf(m)
	return known && d.gain() < s.minGain
}

// checkTransfer returns an error if the step's member cannot transfer leadership.
func (f *Facts) checkTransfer(s *Step) error {
	if f.transfereeOf(s) == nil {
		return errNoTransferee
	}
	if len(f.healthyVoters()) < f.quorumSize() {
		return errors.New(f.describeUnhealthy(0))
	}
	return nil
}

var errNoTransferee = errors.New("no other member can take over the leadership")

func transferLeadership(ctx context.Context, c clusterClient, f *Facts, s *Step) error {
	transferee := f.transfereeOf(s)
	if transferee == nil {
		return errNoTransferee
	}
	return c.moveLeader(ctx, s.member, transferee.ID)
}

// promote promotes the step's learner. A learner that no endpoint reaches may be dead. In that case promote
// uses a short timeout, because the operator cannot interrupt a running step.
func promote(ctx context.Context, c clusterClient, f *Facts, s *Step) error {
	if s.unreached {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, lockTimeout)
		defer cancel()
	}

	err := c.promote(ctx, s.member)
	if errors.Is(err, rpctypes.ErrMemberLearnerNotReady) {
		return fmt.Errorf("%w: retry the promotion when %s is running and has caught up, or remove it with %s", err, s.Member, f.memberCommand("remove", s.ID))
	}
	return err
}

// transfereeOf returns the member that the step transfers leadership to, or nil if there is no eligible member.
func (f *Facts) transfereeOf(s *Step) *cluster.Member {
	if s.transferee == 0 {
		return f.bestTransferee(s.member)
	}
	if m := f.Member(s.transferee); m != nil && CanLead(m) {
		return m
	}
	return nil
}

// warningError wraps a non-fatal error: the call that returned it has still made its change.
type warningError struct{ error }
