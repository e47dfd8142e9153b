package ops

import (
	"context"
	"errors"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/etcd"
)

// Operations keep short texts in the cluster itself: in a key as long as etcd accepts writes.
// Under the alarm NOSPACE it accepts none, but every version still allows changes to users and
// roles. A text is then in the name of a role that is assigned to no user.

// notes returns the texts in a key, and in the names of the roles that begin with role.
func (c *Cluster) notes(ctx context.Context, key, role string) (texts []string, err error) {
	err = c.within(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		texts = nil
		kv, err := conn.KV.Range(ctx, &pb.RangeRequest{Key: []byte(key)})
		if err != nil {
			return err
		}
		for _, pair := range kv.GetKvs() {
			texts = append(texts, string(pair.GetValue()))
		}
		roles, err := conn.Auth.RoleList(ctx, &pb.AuthRoleListRequest{})
		for _, name := range roles.GetRoles() {
			if text, ours := strings.CutPrefix(name, role); ours {
				texts = append(texts, text)
			}
		}
		return err
	})
	return texts, err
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
		if _, gone := conn.Auth.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: name}); gone != nil && !errors.Is(gone, rpctypes.ErrRoleNotFound) {
			return gone
		}
	}
	return err
}
