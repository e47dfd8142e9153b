package etcd

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Watches that end after each batch, one after the other, deliver every change:
// etcd sends old ones 1,000 revisions at a time, and splits what is large.
func TestWatchesResumeWhereDeliveryStopped(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	cl := e.Client(t)
	first, err := cl.Get(t.Context(), "a")
	etcdtest.OK(t, err)
	missing := map[string]bool{}
	write := func(revisions, keys, size int) {
		for range revisions {
			ops := make([]clientv3.Op, keys)
			for k := range ops {
				ops[k] = clientv3.OpPut(fmt.Sprint("keys/", k), strings.Repeat("x", size))
			}
			resp, err := cl.Txn(t.Context()).Then(ops...).Commit()
			etcdtest.OK(t, err)
			for k := range ops {
				missing[fmt.Sprint("keys/", k, "@", resp.Header.Revision)] = true
			}
		}
	}
	write(2500, 1, 1)
	write(8, 5, 200<<10)

	c := connTo(t, e.Endpoints()[0])
	next := Position{Cluster: first.Header.ClusterId, Revision: first.Header.Revision + 1}
	for batches := 0; len(missing) > 0; batches++ {
		if batches == 50 {
			t.Fatalf("%d changes were never delivered", len(missing))
		}
		ctx, cancel := context.WithCancel(t.Context())
		next, err = c.Watch(ctx, "keys/", next, func(events []*mvccpb.Event) {
			for _, ev := range events {
				delete(missing, fmt.Sprint(string(ev.Kv.Key), "@", ev.Kv.ModRevision))
			}
			if len(events) > 0 {
				cancel()
			}
		})
		if ctx.Err() == nil {
			t.Fatalf("the watch ended with %v", err)
		}
	}

	next.Cluster++
	if next, err = c.Watch(t.Context(), "keys/", next, nil); next != (Position{}) || err == nil {
		t.Errorf("a watch of another cluster's revisions ended at %v with %v", next, err)
	}
}
