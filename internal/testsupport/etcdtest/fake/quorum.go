package fake

import (
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	// ElectionTimeout is how long members keep reporting a leader after losing contact with it. After that
	// time, if a majority is still connected, the first voter in that majority becomes the leader. Real etcd
	// takes between one and two election timeouts.
	ElectionTimeout = time.Second

	// requestTimeout is how long etcd lets a request wait for a quorum.
	requestTimeout = 5*time.Second + 2*ElectionTimeout
)

// view is the replicated cluster state as one member sees it.
type view struct {
	id           uint64 // of the cluster
	leader, term uint64
	revision     int64
	noSpace      bool
}

// condition records the faults injected into a member. The zero value is a healthy member.
type condition struct {
	dead, frozen, isolated bool

	leaderLostAt time.Time // when it lost its leader; zero while it has one
	lastView     view      // the member's view at leaderLostAt
}

func (c condition) outOfQuorum() bool { return c.dead || c.frozen || c.isolated }

// Kill closes the member's connections and refuses new ones. Unlike SetConnMode(Refuse), it also affects the
// other members, which may elect a new leader or lose the quorum.
func (s *Server) Kill() {
	s.cluster.change(func() { s.condition.dead, s.condition.frozen = true, false })
	_ = s.port.setMode(Refuse, false) // set can fail only when it reopens the listener.
	s.port.thaw()
}

// Restart undoes Kill.
func (s *Server) Restart() {
	s.cluster.change(func() { s.condition.dead = false })
	if err := s.port.setMode(Serve, false); err != nil {
		s.port.t.Errorf("restart %s: %v", s.Name, err)
	}
}

// Freeze stops the member as SIGSTOP does. Its connections stay open and new ones are accepted, but
// it answers nothing, not even a ping.
func (s *Server) Freeze() {
	s.port.freeze()
	s.cluster.change(func() { s.condition.frozen = true })
}

// Thaw undoes Freeze. The member then responds to the requests that arrived while it was frozen.
func (s *Server) Thaw() {
	s.cluster.change(func() { s.condition.frozen = false })
	s.port.thaw()
}

// Isolate cuts the member off from its peers, but not from clients. The member responds with its last known
// state, and requests that need a quorum block.
func (s *Server) Isolate() { s.cluster.change(func() { s.condition.isolated = true }) }

// Heal undoes Isolate for all members.
func (c *Cluster) Heal() {
	c.change(func() {
		for _, s := range c.servers {
			s.condition.isolated = false
		}
	})
}

// SetNoSpace raises or disarms the NOSPACE alarm on all members. While the alarm is active, Put is rejected.
func (c *Cluster) SetNoSpace(raised bool) { c.change(func() { c.noSpace = raised }) }

// Write raises the revision, as a client's write does.
func (c *Cluster) Write() { c.change(func() { c.revision++ }) }

// Restore takes the cluster back to its first revision, and gives it that ID.
func (c *Cluster) Restore(id uint64) { c.change(func() { c.id, c.revision = id, 1 }) }

// Elect makes member i the leader of the next term.
func (c *Cluster) Elect(i int) { c.change(func() { c.leader, c.term = memberID(i), c.term+1 }) }

// change calls f, works out which members still have a leader, and wakes any blocked requests.
func (c *Cluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()

	majority, led := c.majority(), c.leaderHasQuorum()
	for _, s := range c.servers {
		switch {
		case led && !s.condition.outOfQuorum():
			s.condition.leaderLostAt = time.Time{}
		case s.condition.leaderLostAt.IsZero():
			s.condition.leaderLostAt, s.condition.lastView = time.Now(), c.view
		}
	}
	if !led && (majority != nil || c.leader != 0) {
		time.AfterFunc(ElectionTimeout, func() { c.change(c.replaceLeader) })
	}

	close(c.changed)
	c.changed = make(chan struct{})
}

// majority returns the voters that can reach each other, or nil if they do not form a quorum. Entries added
// by Cluster.List do not count. The caller holds mu.
func (c *Cluster) majority() []*Server {
	voters := slices.DeleteFunc(c.Servers(), func(s *Server) bool { return s.script().Learner })
	quorum := len(voters)/2 + 1
	present := slices.DeleteFunc(voters, func(s *Server) bool { return s.condition.outOfQuorum() })
	if len(present) < quorum {
		return nil
	}
	return present
}

// leaderHasQuorum reports whether the leader reaches a majority. The caller holds mu.
func (c *Cluster) leaderHasQuorum() bool {
	return slices.ContainsFunc(c.majority(), func(s *Server) bool { return s.ID == c.leader })
}

// replaceLeader replaces a leader that has lost its majority, or leaves the cluster leaderless if there is no
// quorum. The caller holds mu.
func (c *Cluster) replaceLeader() {
	switch majority := c.majority(); {
	case c.leaderHasQuorum():
	case majority == nil:
		c.leader = 0
	default:
		c.leader, c.term = majority[0].ID, c.term+1
	}
}

// viewOf returns the cluster state as seen by the member with the given ID.
func (c *Cluster) viewOf(member uint64) view {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.servers[member-memberID(0)].condition
	if own.leaderLostAt.IsZero() {
		return c.view
	}

	if time.Since(own.leaderLostAt) >= ElectionTimeout {
		own.lastView.leader = 0
	}
	return own.lastView
}

// statusErrors returns the Errors field of the Status response for a member with view v.
func (c *Cluster) statusErrors(v view) (all []string) {
	if v.leader == 0 {
		all = append(all, rpctypes.ErrNoLeader.Error())
	}
	if v.noSpace {
		for _, s := range c.servers {
			all = append(all, fmt.Sprintf("memberID:%d alarm:NOSPACE ", c.reportedID(s.ID)))
		}
	}
	return all
}

// awaitQuorum blocks a request that needs a quorum until the member has a leader or the request times out.
func (s *Server) awaitQuorum(ctx context.Context, request any) error {
	if !needsQuorum(request) || s.script().Learner {
		return nil
	}

	c, deadline := s.cluster, time.Now().Add(requestTimeout)
	_, isRead := request.(*pb.RangeRequest)
	for waited := false; ; waited = true {
		c.mu.Lock()
		own, term, changed := s.condition, c.term, c.changed
		c.mu.Unlock()

		switch {
		case !own.leaderLostAt.IsZero():
		case waited && isRead && term != own.lastView.term:
			return rpctypes.ErrGRPCLeaderChanged
		default:
			return nil
		}

		select {
		case <-changed:
		case <-time.After(time.Until(deadline)):
			return rpctypes.ErrGRPCTimeout
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func needsQuorum(request any) bool {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return !r.GetSerializable()
	case *pb.MemberListRequest:
		return r.GetLinearizable()
	case *pb.StatusRequest, *pb.HashKVRequest, *pb.DefragmentRequest:
		return false
	}
	return true
}
