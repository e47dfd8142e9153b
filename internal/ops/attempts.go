package ops

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/etcd"
)

// The last remedies are a note beside the lock, whose holder alone changes them.
const (
	attemptsKey  = "/etcd-monitor/remedies"
	attemptsRole = "etcd-monitor-remedies "
)

var errNotOurs = errors.New("the record of the last remedies cannot be read; to delete it, use `etcd-monitor remedies reset`")

// Forget removes the record of the last remedies, so that policies which were stopped can act
// again.
func (c *Cluster) Forget(ctx context.Context) error {
	if _, err := c.Look(ctx); err != nil {
		return err
	}
	return c.within(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		if _, err := conn.KV.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(attemptsKey)}); err != nil {
			return err
		}
		return dropRoles(ctx, conn, func(name string) bool { return strings.HasPrefix(name, attemptsRole) })
	})
}

// attempts implements hands.
func (c *Cluster) attempts(ctx context.Context) ([]Attempt, error) {
	texts, err := c.notes(ctx, attemptsKey, attemptsRole)
	if err != nil {
		return nil, err
	}
	return newest(texts)
}

// newest returns the record with the latest attempt. There are several if the process was
// killed while it replaced one.
func newest(texts []string) (list []Attempt, err error) {
	for _, text := range texts {
		var one []Attempt
		if json.Unmarshal([]byte(text), &one) != nil || len(one) == 0 {
			return nil, errNotOurs
		}
		if len(list) == 0 || one[len(one)-1].Begun.After(list[len(list)-1].Begun) {
			list = one
		}
	}
	return list, nil
}

// remember implements hands.
func (c *Cluster) remember(ctx context.Context, list []Attempt) error {
	text, err := json.Marshal(list)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	keep := ""
	err = c.insist(ctx, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Txn(ctx).Then(clientv3.OpPut(attemptsKey, string(text))).Commit()
		return err
	})
	if errors.Is(err, rpctypes.ErrNoSpace) {
		keep = attemptsRole + string(text)
		err = c.insist(ctx, addRole(keep))
	}
	if err != nil {
		return err
	}
	return c.insist(ctx, func(ctx context.Context, conn *etcd.Conn) error {
		return dropRoles(ctx, conn, func(name string) bool { return strings.HasPrefix(name, attemptsRole) && name != keep })
	})
}
