package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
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

// A member cannot split one large value, and etcd's gRPC proxy splits nothing at all.
func TestWatchDeliversChangesOfAnySize(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, ExtraFlags: []string{"--max-request-bytes=10485760"}})
	proxy, err := e.GRPCProxy(t.Context())
	etcdtest.OK(t, err)

	cl := e.Client(t)
	first, err := cl.Get(t.Context(), "a")
	etcdtest.OK(t, err)

	var want []string
	write := func(size int, keys ...string) {
		txn := &pb.TxnRequest{}
		for _, key := range keys {
			put := &pb.PutRequest{Key: []byte(key), Value: make([]byte, size)}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
			want = append(want, key[:min(len(key), maxWatchedKey)])
		}
		_, err := pb.NewKVClient(cl.ActiveConnection()).Txn(t.Context(), txn)
		etcdtest.OK(t, err)
	}
	write(9<<20, "keys/large")
	write(1, "keys/large")
	write(2<<20, "keys/a", "keys/b", "keys/c")
	write(1, "keys/"+strings.Repeat("long", 5<<18))
	write(1, "keys/last")

	for _, endpoint := range []string{e.Endpoints()[0], "http://" + proxy} {
		ctx, cancel := context.WithCancel(t.Context())
		var got []string
		from := Position{Cluster: first.Header.ClusterId, Revision: first.Header.Revision + 1}
		_, err := connTo(t, endpoint).Watch(ctx, "keys/", from, func(events []*mvccpb.Event) {
			for _, ev := range events {
				got = append(got, string(ev.Kv.Key))
			}
			if slices.Contains(got, "keys/last") {
				cancel()
			}
		})
		cancel()

		if !slices.Equal(got, want) {
			t.Errorf("%s: the watch ended with %v after %.12q, want %.12q", endpoint, err, got, want)
		}
	}
}

// etcd accepts a watch from a revision that it has not reached, and sends nothing until it has.
func TestWatchContinuesAfterRestoreWithSameClusterID(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	backup, err := e.Snapshot(t.Context())
	etcdtest.OK(t, err)
	lost, err := e.Client(t).Put(t.Context(), "keys/lost", "")
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Rewind(t.Context(), backup, 0))

	c := connTo(t, e.Endpoints()[0])
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	next := Position{Cluster: lost.Header.ClusterId, Revision: lost.Header.Revision + 1}
	next, err = c.Watch(ctx, "keys/", next, func([]*mvccpb.Event) { cancel() })

	written, putErr := e.Client(t).Put(t.Context(), "keys/new", "")
	etcdtest.OK(t, putErr)
	if !errors.Is(err, ErrWatchEnded) || next.Revision != written.Header.Revision {
		t.Errorf("the watch ended with %v and continues at revision %d, want %d", err, next.Revision, written.Header.Revision)
	}
}

// Going back to the revision of a lagging member would report changes twice.
func TestWatchKeepsItsPositionOnLaggingMember(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		member := fake.New(t, 1).Server(0)
		member.SetScript(fake.Script{Range: func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header.Revision = 9 }})
		c := connsTo(t, config.Cluster{}, member.URL)[0]

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		from := Position{Cluster: fake.ClusterID, Revision: 10}
		next, err := c.Watch(ctx, "keys/", from, func([]*mvccpb.Event) { cancel() })
		if next != from || ctx.Err() == nil {
			t.Errorf("the watch ended at %v with %v", next, err)
		}
	})
}
