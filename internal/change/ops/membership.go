package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// namePrefix is the key prefix under which the name of an added member is stored, by ID, until the member is
// promoted or removed. etcd itself learns a member's name only when the member first starts. If another tool
// promotes or removes the member, the key is left behind.
const namePrefix = "/etcd-monitor/members/"

// explainUnhealthy adds an explanation to an ErrUnhealthy that persisted for the whole of lockTimeout. etcd
// counts a peer as connected only if the member that handles the request has been connected to it for 5
// seconds.
func explainUnhealthy(err error) error {
	if errors.Is(err, rpctypes.ErrUnhealthy) {
		return fmt.Errorf("%w: too few voting members have been connected to each other for the required 5 seconds; wait and repeat the command", err)
	}
	return err
}

func (c *Cluster) removeMember(ctx context.Context, id cluster.ID) error {
	err := c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Cluster.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: uint64(id)})
		return err
	})
	if err == nil || errors.Is(err, rpctypes.ErrMemberNotFound) { // removed by an earlier attempt whose response was lost
		c.forgetName(ctx, id)
		return nil
	}
	return explainUnhealthy(err)
}

// addLearner implements clusterClient. If the error is a warningError, the member was still added.
func (c *Cluster) addLearner(ctx context.Context, name string, peerURLs []string) (cluster.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()

	var id cluster.ID
	add := func(ctx context.Context, conn *etcd.Conn) error {
		resp, err := conn.Cluster.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: peerURLs, IsLearner: true})
		id = cluster.ID(resp.GetMember().GetID())
		return err
	}

	// etcd derives a member's ID from its peer URLs and the current time in seconds. If a member with the
	// same ID was added and removed within the same second, etcd returns ErrMemberNotFound, so retry a second
	// later.
	err := c.retry(ctx, add)
	if errors.Is(err, rpctypes.ErrMemberNotFound) && background.Sleep(ctx, time.Second) {
		err = c.retry(ctx, add)
	}

	if errors.Is(err, rpctypes.ErrPeerURLExist) { // perhaps added by an earlier attempt whose response was lost
		f, observeErr := c.observe(ctx)
		for _, l := range f.List {
			if observeErr == nil && !l.Started() && f.hasPeerURLs(l.ID, peerURLs) {
				id, err = l.ID, nil
			}
		}
	}
	if err != nil {
		return 0, explainUnhealthy(err)
	}

	if err := c.storeName(ctx, id, name); err != nil {
		return id, warningError{fmt.Errorf("the member's name could not be stored (%w), so refer to it as %s until it has started", err, id)}
	}
	return id, nil
}

// promote promotes a learner, retrying until the leader considers it to have caught up or the Settle timeout expires.
func (c *Cluster) promote(ctx context.Context, id cluster.ID) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeouts.Settle)
	defer cancel()
	for {
		err := c.retry(ctx, func(ctx context.Context, conn *etcd.Conn) error {
			_, err := conn.Cluster.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: uint64(id)})
			return err
		})

		switch {
		case err == nil, errors.Is(err, rpctypes.ErrMemberNotLearner): // promoted by an earlier attempt whose response was lost
			c.forgetName(ctx, id)
			return nil
		case !errors.Is(err, rpctypes.ErrMemberLearnerNotReady):
			return err
		}

		if !background.Sleep(ctx, pollInterval) {
			return err
		}
	}
}

func (c *Cluster) updateMember(ctx context.Context, id cluster.ID, peerURLs []string) error {
	return c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Cluster.MemberUpdate(ctx, &pb.MemberUpdateRequest{ID: uint64(id), PeerURLs: peerURLs})
		return err
	})
}

// nameRolePrefix returns the prefix of the role that stores a member's name when no key can be written.
func nameRolePrefix(id cluster.ID) string { return "etcd-monitor-member " + id.String() + " " }

// storeName stores the name with which a member was added.
func (c *Cluster) storeName(ctx context.Context, id cluster.ID, name string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := c.storeNote(ctx, putKey(namePrefix+id.String(), name), nameRolePrefix(id)+name)
	c.rememberName(id, name)
	return err
}

// forgetName deletes the name with which a member was added. If that fails, deleteStaleNames tries again.
func (c *Cluster) forgetName(ctx context.Context, id cluster.ID) {
	err := c.dropName(ctx, id)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.names[id] = ""
	if err != nil {
		c.staleNameIDs = append(c.staleNameIDs, id)
	}
}

func (c *Cluster) dropName(ctx context.Context, id cluster.ID) error {
	return c.retryFor(ctx, callTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		if err := dropRoles(ctx, conn, func(role string) bool { return strings.HasPrefix(role, nameRolePrefix(id)) }); err != nil {
			return err
		}
		_, err := conn.KV.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(namePrefix + id.String())})
		return err
	})
}

// deleteStaleNames retries deleting the names that forgetName failed to delete, and describes any that may remain.
// It ignores ErrCorrupt: no key can be deleted while the CORRUPT alarm is active, and that must not fail the
// operation that repairs the corruption.
func (c *Cluster) deleteStaleNames(ctx context.Context) (left []string) {
	c.mu.Lock()
	stale := c.staleNameIDs
	c.mu.Unlock()

	var remain []cluster.ID
	for _, id := range stale {
		if err := c.dropName(ctx, id); err != nil && !errors.Is(err, rpctypes.ErrCorrupt) {
			remain = append(remain, id)
			left = append(left, fmt.Sprintf("the stored name of member %s could not be deleted (%v): "+
				"delete it with %s or, if it was stored as a role, find it with %s",
				id, err, c.quotedCommand("del "+namePrefix+id.String()), c.quotedCommand("role list")))
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.staleNameIDs = remain
	return left
}

// addedNames maps members that have never started to the names they were added with. A name that cannot be
// read is empty or missing.
func (c *Cluster) addedNames(ctx context.Context, f *Facts) map[cluster.ID]string {
	names := map[cluster.ID]string{}
	for _, l := range f.List {
		if l.Started() || !cluster.IsTrue(f.HasQuorum) {
			continue
		}
		c.mu.Lock()
		name, known := c.names[l.ID]
		c.mu.Unlock()
		if !known {
			name = c.readName(ctx, l.ID)
		}
		names[l.ID] = name
	}
	return names
}

func (c *Cluster) readName(ctx context.Context, id cluster.ID) string {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	texts, err := c.readNotes(ctx, namePrefix+id.String(), nameRolePrefix(id))
	if err == nil {
		c.rememberName(id, cmp.Or(texts...))
	}
	return cmp.Or(texts...)
}

func (c *Cluster) rememberName(id cluster.ID, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names[id] = name
}
