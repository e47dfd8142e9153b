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

// Operations store short texts, called notes, in the cluster itself. A note is normally a key. While the
// NOSPACE or CORRUPT alarm is active, etcd rejects writes, but every version still allows reads, logins and
// changes to roles. A note is then encoded in the name of a role that is assigned to no user. A role is also
// used when the database is near its quota, where writing a key would raise NOSPACE. Roles are not used all
// the time, because every change to a role forces clients with a JWT to log in again.
//
// While CORRUPT is active, a key cannot even be deleted. A role whose name contains the hash of the key's
// value then serves as a tombstone until the key can be deleted.
const tombstoneRolePrefix = "etcd-monitor-void "

// tombstone returns the name of the role that marks a key with this text as deleted.
func tombstone(key, text string) string {
	return fmt.Sprintf("%s%s %x", tombstoneRolePrefix, key, sha256.Sum256([]byte(text)))
}

// nearQuota reports whether a write might raise the NOSPACE alarm, according to the last observation.
func (c *Cluster) nearQuota() bool {
	f := c.latestFacts()
	return f.spaceSurvey().MayBeNearQuota()
}

// storeNote stores a note as a key by calling put. If the cluster is near its quota or an alarm blocks the
// write, it creates the given role instead. It reports whether it used the role.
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

// readNotes returns the notes stored in the given key and in the roles whose names start with the given
// prefix. It ignores a key that has a tombstone.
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

// dropKey deletes a key if its value is text. If the CORRUPT alarm prevents the deletion, it adds a tombstone
// instead.
func (c *Cluster) dropKey(ctx context.Context, conn *etcd.Conn, key, text string) error {
	if c.nearQuota() {
		return dropKeyAtQuota(ctx, conn, key, text)
	}

	same := clientv3.Compare(clientv3.Value(key), "=", text)
	_, err := conn.Txn(ctx).If(same).Then(clientv3.OpDelete(key)).Commit()
	if errors.Is(err, rpctypes.ErrNoSpace) { // The cluster is full after all, so its configured quota is too high.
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

// dropKeyAtQuota is like dropKey, but avoids a transaction. Older releases, such as 3.4.16, check the quota
// for every transaction, even one that only deletes.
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

// sweepTombstones deletes the key if it has a tombstone, and then deletes the key's tombstones. While the CORRUPT alarm
// is active, a tombstoned key and its tombstones remain.
func sweepTombstones(ctx context.Context, conn *etcd.Conn, key string) error {
	// Read the roles before the key, so that the tombstone of a key written later is never deleted.
	roles, err := conn.Auth.RoleList(ctx, &pb.AuthRoleListRequest{})
	marks := slices.DeleteFunc(roles.GetRoles(), func(name string) bool { return !strings.HasPrefix(name, tombstoneRolePrefix+key+" ") })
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

// addRole returns a call that adds a role. An existing role is not an error, because an earlier attempt whose
// response was lost may have added it.
func addRole(name string) func(context.Context, *etcd.Conn) error {
	return func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name})
		if errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
			return nil
		}
		return err
	}
}

// dropRoles deletes every role whose name satisfies the given predicate.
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
