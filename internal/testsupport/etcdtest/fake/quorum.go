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
	// ElectionTimeout is how long members still report a leader that they have lost. A majority
	// then elects the first of its voters. etcd takes between once and twice as long.
	ElectionTimeout = time.Second

	// requestTimeout is how long etcd lets a request wait for a quorum.
	requestTimeout = 5*time.Second + 2*ElectionTimeout
)

// view is what a member has learned from its leader.
type view struct {
	leader, term uint64
	revision     int64
	noSpace      bool
}

// condition is how a member takes part in the cluster. The zero value is a healthy member.
type condition struct {
	dead, frozen, isolated bool

	lostAt time.Time // when it lost its leader; zero while it has one
	last   view      // as of lostAt
}

func (c condition) absent() bool { return c.dead || c.frozen || c.isolated }

// Kill closes the member's connections and refuses new ones. Unlike with Wire(Refuse), the other
// members miss it too: they elect another leader, or lose the quorum.
func (s *Server) Kill() {
	s.cluster.change(func() { s.condition.dead, s.condition.frozen = true, false })
	_ = s.port.set(Refuse, false) // Only listening can fail.
	s.port.thaw()
}

// Restart undoes Kill.
func (s *Server) Restart() {
	s.cluster.change(func() { s.condition.dead = false })
	if err := s.port.set(Serve, false); err != nil {
		s.port.t.Errorf("restart %s: %v", s.Name, err)
	}
}

// Freeze stops the member as SIGSTOP does. Its connections stay open and new ones are accepted, but
// it answers nothing, not even a ping.
func (s *Server) Freeze() {
	s.port.freeze()
	s.cluster.change(func() { s.condition.frozen = true })
}

// Thaw undoes Freeze. The member answers what it has received meanwhile.
func (s *Server) Thaw() {
	s.cluster.change(func() { s.condition.frozen = false })
	s.port.thaw()
}

// Isolate cuts the member off from the others, but not from clients. It answers from what it had
// learned before, and requests that need a quorum wait.
func (s *Server) Isolate() { s.cluster.change(func() { s.condition.isolated = true }) }

// Heal undoes Isolate for all members.
func (c *Cluster) Heal() {
	c.change(func() {
		for _, s := range c.servers {
			s.condition.isolated = false
		}
	})
}

// SetNoSpace raises or disarms the alarm NOSPACE of all members. While it is raised, Put is rejected.
func (c *Cluster) SetNoSpace(raised bool) { c.change(func() { c.noSpace = raised }) }

// Elect makes member i the leader of the next term.
func (c *Cluster) Elect(i int) { c.change(func() { c.leader, c.term = memberID(i), c.term+1 }) }

// change calls f, works out which members still have a leader, and wakes the requests that wait.
func (c *Cluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()

	majority, led := c.majority(), c.led()
	for _, s := range c.servers {
		switch {
		case led && !s.condition.absent():
			s.condition.lostAt = time.Time{}
		case s.condition.lostAt.IsZero():
			s.condition.lostAt, s.condition.last = time.Now(), c.view
		}
	}
	if !led && (majority != nil || c.leader != 0) {
		time.AfterFunc(ElectionTimeout, func() { c.change(c.replaceLeader) })
	}

	close(c.changed)
	c.changed = make(chan struct{})
}

// majority returns the voters that reach each other, or nil if they are too few. Entries from List
// do not count. The caller holds mu.
func (c *Cluster) majority() []*Server {
	voters := slices.DeleteFunc(c.Servers(), func(s *Server) bool { return s.script().Learner })
	quorum := len(voters)/2 + 1
	present := slices.DeleteFunc(voters, func(s *Server) bool { return s.condition.absent() })
	if len(present) < quorum {
		return nil
	}
	return present
}

// led reports whether the leader reaches a majority. The caller holds mu.
func (c *Cluster) led() bool {
	return slices.ContainsFunc(c.majority(), func(s *Server) bool { return s.ID == c.leader })
}

// replaceLeader ends the term of a leader without a majority. The caller holds mu.
func (c *Cluster) replaceLeader() {
	switch majority := c.majority(); {
	case c.led():
	case majority == nil:
		c.leader = 0
	default:
		c.leader, c.term = majority[0].ID, c.term+1
	}
}

// viewOf returns what the member with that ID reports.
func (c *Cluster) viewOf(member uint64) view {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.servers[member-memberID(0)].condition
	if own.lostAt.IsZero() {
		return c.view
	}

	if time.Since(own.lostAt) >= ElectionTimeout {
		own.last.leader = 0
	}
	return own.last
}

// statusErrors returns the errors in the status of a member with that view.
func (c *Cluster) statusErrors(v view) (all []string) {
	if v.leader == 0 {
		all = append(all, rpctypes.ErrNoLeader.Error())
	}
	if v.noSpace {
		for _, s := range c.servers {
			all = append(all, fmt.Sprintf("memberID:%d alarm:NOSPACE ", s.ID))
		}
	}
	return all
}

// awaitQuorum holds a request that needs a quorum until the member has a leader.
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
		case !own.lostAt.IsZero():
		case waited && isRead && term != own.last.term:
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
