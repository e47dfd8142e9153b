package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Action is the kind of a step.
type Action string

// All actions.
const (
	MoveLeader      Action = "move_leader"      // the member hands over the leadership
	Defrag          Action = "defragment"       // one member
	Compact         Action = "compact"          // the key history, up to a revision
	Disarm          Action = "disarm"           // the alarm NOSPACE
	DisarmCorrupt   Action = "disarm_corrupt"   // the alarm CORRUPT, if all members have the same data
	RemoveMember    Action = "remove_member"    // from the member list
	AddLearner      Action = "add_learner"      // add a member that does not vote yet
	AwaitMember     Action = "await_member"     // wait until the operator has started it and it has caught up
	PromoteMember   Action = "promote_member"   // make a learner a voter
	UpdateMember    Action = "update_member"    // change its peer URLs
	EnableDowngrade Action = "enable_downgrade" // of the whole cluster
)

// hands are the calls to the cluster that steps need. Tests replace them.
type hands interface {
	// look queries all members, and returns facts that are no older than the
	// call.
	look(context.Context) (Facts, error)
	// compare hashes the data of the members, for these facts and all later ones.
	compare(context.Context, *Facts)
	// lock prevents other operations from changing the cluster; see lock.
	lock(ctx context.Context, operation string) (held, error)
	// attempts returns the last remedies, oldest first; remember replaces their record.
	attempts(context.Context) ([]Attempt, error)
	remember(context.Context, []Attempt) error
	// clients measures how long clients have to wait, until it is stopped.
	clients(Facts) *clients

	defragment(context.Context, cluster.ID) error
	moveLeader(ctx context.Context, from, to cluster.ID) error
	compact(ctx context.Context, revision int64) error
	disarm(context.Context, cluster.Alarm) error
	raise(context.Context, cluster.Alarm) error
	removeMember(context.Context, cluster.ID) error
	addLearner(ctx context.Context, name string, peerURLs []string) (cluster.ID, error)
	promote(context.Context, cluster.ID) error
	updateMember(ctx context.Context, id cluster.ID, peerURLs []string) error
	enableDowngrade(ctx context.Context, to cluster.Release) error
}

// held is a lock that was taken.
type held interface {
	// still returns an error if we no longer hold the lock.
	still(context.Context) error
	release(context.Context) error
	// left describes the notes of the operation that remain after the release, and how to delete them.
	left(context.Context) ([]string, error)
}

// deed implements an action.
type deed struct {
	// check returns an error if the step must not be done now.
	check func(*Facts, *Step) error
	// needless reports whether there is nothing left to do; nil means never.
	needless func(*Facts, *Step) bool
	do       func(context.Context, hands, *Facts, *Step) error
	// left returns what is still missing before the next step may start, or nil.
	left func(*Facts, *Step) error
}

var deeds = map[Action]deed{
	MoveLeader: {
		check:    func(f *Facts, s *Step) error { return errors.Join(f.allowed(s.hours), f.handOver(s)) },
		needless: func(f *Facts, s *Step) bool { return f.Leader.Leader != s.member || f.lean(s) },
		do:       handOver,
		left:     func(f *Facts, s *Step) error { return still(f.Leader.Leader == s.member, s.Member+" still leads") },
	},
	Defrag: {
		check: func(f *Facts, s *Step) error {
			return cmp.Or(f.present(s), f.allowed(s.hours), f.spare(s.member, s.accepted))
		},
		needless: (*Facts).lean,
		do:       defragment,
		left:     (*Facts).present,
	},
	Compact: {
		check: func(f *Facts, s *Step) error { return f.behind(s.accepted) },
		do:    func(ctx context.Context, h hands, _ *Facts, s *Step) error { return h.compact(ctx, s.Revision) },
		left:  freeing,
	},
	Disarm: {
		check: func(f *Facts, s *Step) error {
			if s.earlier != nil {
				return f.roomMade(s.earlier)
			}
			return f.room(s.repair)
		},
		needless: func(f *Facts, _ *Step) bool { return !f.NoSpace() },
		do:       disarmAll,
		left:     func(f *Facts, _ *Step) error { return still(f.NoSpace(), "the alarm NOSPACE is still raised") },
	},
	DisarmCorrupt: {
		check:    nothing,
		needless: func(f *Facts, _ *Step) bool { return !f.corrupt() },
		do:       disarmCorrupt,
		left:     func(f *Facts, _ *Step) error { return still(f.corrupt(), "the alarm CORRUPT is still raised") },
	},
	RemoveMember: {
		check:    func(f *Facts, s *Step) error { return cmp.Or(f.dispensable(f.Member(s.member)), f.removable(s.member)) },
		needless: func(f *Facts, s *Step) bool { m := f.Member(s.member); return m == nil || !m.Listed },
		do:       func(ctx context.Context, h hands, _ *Facts, s *Step) error { return h.removeMember(ctx, s.member) },
		left: func(f *Facts, s *Step) error {
			m := f.Member(s.member)
			return still(m != nil && m.Listed, s.Member+" is still in the member list")
		},
	},
	AddLearner: {
		check: func(f *Facts, _ *Step) error { return cmp.Or(f.copyable(), f.addable(0)) },
		do: func(ctx context.Context, h hands, f *Facts, s *Step) (err error) {
			s.member, err = h.addLearner(ctx, s.Member, s.PeerURLs)
			if errors.Is(err, rpctypes.ErrTooManyLearners) {
				return errors.New(tooManyLearners(f.learners()))
			}
			s.ID = s.member.String()
			return err
		},
		left: nothing,
	},
	AwaitMember: {
		check: nothing,
		do:    func(context.Context, hands, *Facts, *Step) error { return nil },
		left:  func(f *Facts, s *Step) error { return f.caughtUp(s.member) },
	},
	PromoteMember: {
		check: func(f *Facts, s *Step) error { return cmp.Or(f.copyable(), f.promotable(s.member)) },
		do:    promote,
		left: func(f *Facts, s *Step) error {
			m := f.Member(s.member)
			return still(m == nil || m.Learner, s.Member+" is still a learner")
		},
	},
	UpdateMember: {
		check: func(f *Facts, s *Step) error {
			m := f.Member(s.member)
			if m == nil {
				return fmt.Errorf("%s is gone", s.Member)
			}
			return f.movable(m)
		},
		needless: func(f *Facts, s *Step) bool { return f.hasPeerURLs(s.member, s.PeerURLs) },
		do: func(ctx context.Context, h hands, _ *Facts, s *Step) error {
			return h.updateMember(ctx, s.member, s.PeerURLs)
		},
		left: func(f *Facts, s *Step) error {
			return still(!f.hasPeerURLs(s.member, s.PeerURLs), s.Member+" still has its old peer URLs")
		},
	},
	EnableDowngrade: {
		check: func(f *Facts, s *Step) error { return f.downgradable(s.release) },
		do:    func(ctx context.Context, h hands, _ *Facts, s *Step) error { return h.enableDowngrade(ctx, s.release) },
		left:  func(f *Facts, s *Step) error { return f.converted(s.release) },
	},
}

func nothing(*Facts, *Step) error { return nil }

// still returns an error with that text as long as it is true.
func still(is bool, text string) error {
	if is {
		return errors.New(text)
	}
	return nil
}

// present returns an error if the member of the step is gone or in trouble.
func (f *Facts) present(s *Step) error {
	m := f.Member(s.member)
	if m == nil {
		return fmt.Errorf("%s is gone", s.Member)
	}
	if why := trouble(m); why != "" {
		return fmt.Errorf("%s: %s", s.Member, why)
	}
	return nil
}

// lean reports whether the member of the step would free too little by now, because
// it was defragmented since the plan was made.
func (f *Facts) lean(s *Step) bool {
	m := f.Member(s.member)
	if m == nil || f.NoSpace() {
		return false
	}
	d, known := databaseOf(m)
	return known && d.gain() < s.minGain
}

// handOver returns an error if the member of the step cannot hand over the
// leadership.
func (f *Facts) handOver(s *Step) error {
	if f.heirOf(s) == nil {
		return errNoHeir
	}
	if len(f.well()) < f.quorum() {
		return errors.New(f.absent(0))
	}
	return nil
}

var errNoHeir = errors.New("no other member can take over the leadership")

func handOver(ctx context.Context, h hands, f *Facts, s *Step) error {
	heir := f.heirOf(s)
	if heir == nil {
		return errNoHeir
	}
	return h.moveLeader(ctx, s.member, heir.ID)
}

// promote waits only briefly for a learner that may be dead, because a step cannot be interrupted.
func promote(ctx context.Context, h hands, f *Facts, s *Step) error {
	if s.unseen {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, lockTimeout)
		defer cancel()
	}

	err := h.promote(ctx, s.member)
	if errors.Is(err, rpctypes.ErrMemberLearnerNotReady) {
		return fmt.Errorf("%w: repeat the promotion when %s runs and has caught up, or remove it with %s", err, s.Member, f.command("remove", s.ID))
	}
	return err
}

// heirOf returns the member that takes over the leadership in this step, or nil if it
// cannot.
func (f *Facts) heirOf(s *Step) *cluster.Member {
	if s.heir == 0 {
		return f.heir(s.member)
	}
	if m := f.Member(s.heir); m != nil && !m.Learner && trouble(m) == "" {
		return m
	}
	return nil
}
