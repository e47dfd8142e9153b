package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// AddLearner adds a learner, starts it and waits until it serves.
func (c *Cluster) AddLearner(ctx context.Context) (*Member, error) {
	return c.addAndStart(ctx, true)
}

// AddMember adds a voting member, starts it and waits until it serves.
func (c *Cluster) AddMember(ctx context.Context) (*Member, error) {
	return c.addAndStart(ctx, false)
}

func (c *Cluster) addAndStart(ctx context.Context, learner bool) (*Member, error) {
	m, err := c.NewLearner()
	if err != nil {
		return nil, err
	}
	m.learner.Store(learner)
	id, err := c.addToMemberList(ctx, m.PeerURL(), learner)
	if err != nil {
		return nil, err
	}
	m.setID(id)
	return m, m.Join(ctx)
}

// NewLearner returns a learner that is not in the member list yet. After it has
// been added there, Join starts it.
func (c *Cluster) NewLearner() (*Member, error) {
	i := len(c.Members())
	m, err := c.newMember(i, optionForMember(c.opts.ClientPorts, i))
	if err != nil {
		return nil, err
	}
	m.initialState = "existing"
	m.learner.Store(true)
	return m, nil
}

// Join starts a member that was added to the member list and waits until it serves. The given flags override
// all others, so a test can pass the flags printed by the command that added the member.
func (m *Member) Join(ctx context.Context, flags ...string) error {
	m.joinFlags = flags
	m.c.addMember(m)
	return startMembers(ctx, m)
}

// AddUnstartedVoter adds a voting member without a process and returns its ID.
// From then on, it counts towards the quorum size. It waits until all other
// voting members list it.
func (c *Cluster) AddUnstartedVoter(ctx context.Context) (uint64, error) {
	addr, err := freeport.Addr()
	if err != nil {
		return 0, err
	}
	peerURL := c.peerScheme() + addr
	id, err := c.addToMemberList(ctx, peerURL, false)
	if err != nil {
		return 0, err
	}
	c.mu.Lock()
	c.unstarted = append(c.unstarted, unstartedVoter{id, peerURL})
	c.mu.Unlock()
	return id, runConcurrently(c.Members(), func(m *Member) error {
		if m.learner.Load() {
			return nil // learners do not serve MemberList
		}
		return m.await(ctx, func(ctx context.Context) error { return m.checkListsMember(ctx, id) })
	})
}

// checkListsMember returns an error unless m's local member list contains the given ID.
func (m *Member) checkListsMember(ctx context.Context, id uint64) error {
	return m.withClient(ctx, callTimeout, func(ctx context.Context, cl *clientv3.Client) error {
		resp, err := cl.MemberList(ctx, clientv3.WithSerializable())
		if err != nil {
			return err
		}
		if slices.ContainsFunc(resp.Members, func(l *pb.Member) bool { return l.ID == id }) {
			return nil
		}
		return fmt.Errorf("%s does not list member %x yet", m.name, id)
	})
}

// addToMemberList adds a member to the member list. etcd accepts the change only after the existing members have been
// connected for 5 seconds.
func (c *Cluster) addToMemberList(ctx context.Context, peerURL string, learner bool) (uint64, error) {
	var id uint64
	err := c.withStableLeader(ctx, func(ctx context.Context, cl *clientv3.Client) error {
		add := cl.MemberAdd
		if learner {
			add = cl.MemberAddAsLearner
		}
		resp, err := add(ctx, []string{peerURL})
		if err == nil {
			id = resp.Member.ID
		}
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("add member %s: %w", peerURL, err)
	}
	return id, nil
}

// RemoveMember removes member i from the member list. Its process exits by itself shortly afterwards, and its
// data cannot be reused.
func (c *Cluster) RemoveMember(ctx context.Context, i int) error {
	m := c.Member(i)
	remove := func(ctx context.Context, cl *clientv3.Client) error {
		_, err := cl.MemberRemove(ctx, m.ID())
		return err
	}
	err := c.withStableLeader(ctx, remove)
	if errors.Is(err, rpctypes.ErrStopped) { // a leader that is removed may stop before it answers
		if err = c.withLeader(ctx, remove); errors.Is(err, rpctypes.ErrMemberNotFound) {
			err = nil
		}
	}
	if err != nil {
		return fmt.Errorf("remove %s: %w", m.name, err)
	}
	m.removed.Store(true)
	return nil
}

// ReplaceMember removes member i with its data, and starts an empty one with
// the same name and addresses, as when a machine is replaced. It waits until
// the new one serves requests.
func (c *Cluster) ReplaceMember(ctx context.Context, i int) error {
	if err := c.RemoveMember(ctx, i); err != nil {
		return err
	}
	return c.AddAgain(ctx, i)
}

// AddAgain adds member i, which was removed, as a new voting member without data, and waits until
// it serves requests.
func (c *Cluster) AddAgain(ctx context.Context, i int) error {
	m := c.Member(i)
	if err := m.Kill(); err != nil {
		return err
	}
	id, err := c.addToMemberList(ctx, m.PeerURL(), false)
	if err != nil {
		return err
	}
	m.setID(id)
	m.removed.Store(false)
	return c.Rejoin(ctx, i)
}

// Rejoin starts member i again without its data, as a new member that joins the
// cluster. It must already be in the member list.
func (c *Cluster) Rejoin(ctx context.Context, i int) error {
	m := c.Member(i)
	if err := errors.Join(m.Kill(), os.RemoveAll(m.dataDir)); err != nil {
		return fmt.Errorf("empty %s: %w", m.name, err)
	}
	m.initialState = "existing"
	return startMembers(ctx, m)
}

// Promote promotes learner i to a voting member, and first waits until it has
// caught up.
func (c *Cluster) Promote(ctx context.Context, i int) error {
	m := c.Member(i)
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		err := c.withLeader(ctx, func(ctx context.Context, cl *clientv3.Client) error {
			_, err := cl.MemberPromote(ctx, m.ID())
			return err
		})
		if err == nil {
			m.learner.Store(false)
			return nil
		}
		if pause(ctx) != nil {
			return fmt.Errorf("promote %s: %w", m.name, err)
		}
	}
}

// withStableLeader is like withLeader, but retries f while etcd rejects it because the members have not been
// connected for long enough.
func (c *Cluster) withStableLeader(ctx context.Context, f func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return retry(ctx, rpctypes.ErrUnhealthy, func() error { return c.withLeader(ctx, f) })
}

// withLeader calls f with a client connected directly to the leader, bypassing proxies. The timeout is long
// because a membership change may take several rounds of voting.
func (c *Cluster) withLeader(ctx context.Context, f func(context.Context, *clientv3.Client) error) error {
	i, err := c.WaitLeader(ctx)
	if err != nil {
		return err
	}
	return c.Member(i).withClient(ctx, 5*callTimeout, f)
}

// Removed reports whether RemoveMember has taken the member out of the member list.
func (m *Member) Removed() bool { return m.removed.Load() }
