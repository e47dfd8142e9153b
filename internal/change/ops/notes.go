package ops

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// Operations keep short texts in the cluster itself: in a key as long as etcd accepts writes.
// Under the alarms NOSPACE and CORRUPT it accepts none, but every version still allows reads, logins
// and changes to roles. A text is then in the name of a role that is assigned to no user. So it is
// near the quota, where a key would raise NOSPACE. Roles are not used all the time, because each
// change of them makes clients with a JWT log in again.
//
// Under CORRUPT, a key cannot even be deleted. A role with the hash of its text then is its
// tombstone, until the key can be deleted.
const tombstoneRole = "etcd-monitor-void "

// tombstone returns the name of the role that marks a key with this text as deleted.
func tombstone(key, text string) string {
	return fmt.Sprintf("%s%s %x", tombstoneRole, key, sha256.Sum256([]byte(text)))
}

// nearQuota reports whether a write may raise the alarm NOSPACE, according to the last observation.
func (c *Cluster) nearQuota() bool {
	c.mu.Lock()
	f := c.last
	c.mu.Unlock()
	return f.survey().Tight()
}

// storeNote stores a note: with put if the cluster has space for a key, otherwise as that role. It
// reports whether it is the role.
func (c *Cluster) storeNote(ctx context.Context, put func(context.Context, *etcd.Conn) error, role string) (inRole bool, err error) {
	if !c.nearQuota() {
		err = c.retry(ctx, put)
		if !errors.Is(err, rpctypes.ErrNoSpace) && !errors.Is(err, rpctypes.ErrCorrupt) {
			return false, err
		}
	}
	return true, c.retry(ctx, addRole(role))
}

// putKey returns a call that writes a key.
func putKey(key, text string) func(context.Context, *etcd.Conn) error {
	return func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Txn(ctx).Then(clientv3.OpPut(key, text)).Commit()
		return err
	}
}

// readNotes returns the texts in a key, and in the names of the roles that begin with role.
func (c *Cluster) readNotes(ctx context.Context, key, role string) (texts []string, err error) {
	err = c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		texts = nil
		kv, err := conn.KV.Range(ctx, &pb.RangeRequest{Key: []byte(key)})
		if err != nil {
			return err
		}
		roles, err := conn.Auth.RoleList(ctx, &pb.AuthRoleListRequest{})
		for _, pair := range kv.GetKvs() {
			if text := string(pair.GetValue()); !slices.Contains(roles.GetRoles(), tombstone(key, text)) {
				texts = append(texts, text)
			}
		}
		for _, name := range roles.GetRoles() {
			if text, ours := strings.CutPrefix(name, role); ours {
				texts = append(texts, text)
			}
		}
		return err
	})
	return texts, err
}

// dropKey deletes a key if it has that text, or adds its tombstone if etcd does not allow that.
func (c *Cluster) dropKey(ctx context.Context, conn *etcd.Conn, key, text string) error {
	if c.nearQuota() {
		return dropKeyAtQuota(ctx, conn, key, text)
	}

	same := clientv3.Compare(clientv3.Value(key), "=", text)
	_, err := conn.Txn(ctx).If(same).Then(clientv3.OpDelete(key)).Commit()
	if errors.Is(err, rpctypes.ErrNoSpace) { // The quota is lower than we were told.
		return dropKeyAtQuota(ctx, conn, key, text)
	}
	if !errors.Is(err, rpctypes.ErrCorrupt) {
		return err
	}

	found, err := conn.Txn(ctx).If(same).Commit()
	if err != nil || !found.Succeeded {
		return err
	}
	return addRole(tombstone(key, text))(ctx, conn)
}

// dropKeyAtQuota is dropKey without a transaction. Older releases, such as 3.4.16, check the quota
// for each one, even if it only deletes.
func dropKeyAtQuota(ctx context.Context, conn *etcd.Conn, key, text string) error {
	kv, err := conn.KV.Range(ctx, &pb.RangeRequest{Key: []byte(key)})
	if err != nil || len(kv.GetKvs()) == 0 || string(kv.GetKvs()[0].GetValue()) != text {
		return err
	}
	if _, err = conn.KV.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(key)}); errors.Is(err, rpctypes.ErrCorrupt) {
		return addRole(tombstone(key, text))(ctx, conn)
	}
	return err
}

// sweep deletes a key that has a tombstone, and then the tombstones. Under the alarm CORRUPT, both stay.
func sweep(ctx context.Context, conn *etcd.Conn, key string) error {
	// The roles are read first, so that none is dropped that belongs to a later key.
	roles, err := conn.Auth.RoleList(ctx, &pb.AuthRoleListRequest{})
	marks := slices.DeleteFunc(roles.GetRoles(), func(name string) bool { return !strings.HasPrefix(name, tombstoneRole+key+" ") })
	if len(marks) == 0 {
		return err
	}

	kv, err := conn.KV.Range(ctx, &pb.RangeRequest{Key: []byte(key)})
	for _, pair := range kv.GetKvs() {
		if text := string(pair.GetValue()); slices.Contains(marks, tombstone(key, text)) {
			_, err = conn.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), "=", text)).Then(clientv3.OpDelete(key)).Commit()
		}
	}
	if errors.Is(err, rpctypes.ErrCorrupt) {
		return nil
	}
	if err != nil {
		return err
	}
	return dropRoles(ctx, conn, func(name string) bool { return slices.Contains(marks, name) })
}

// addRole returns a call that adds a role. It may have been added by an earlier call whose
// response was lost.
func addRole(name string) func(context.Context, *etcd.Conn) error {
	return func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name})
		if errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
			return nil
		}
		return err
	}
}

// dropRoles removes the roles that are ours.
func dropRoles(ctx context.Context, conn *etcd.Conn, ours func(name string) bool) error {
	roles, err := conn.Auth.RoleList(ctx, &pb.AuthRoleListRequest{})
	for _, name := range roles.GetRoles() {
		if !ours(name) {
			continue
		}
		if _, deleteErr := conn.Auth.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: name}); deleteErr != nil && !errors.Is(deleteErr, rpctypes.ErrRoleNotFound) {
			return deleteErr
		}
	}
	return err
}
