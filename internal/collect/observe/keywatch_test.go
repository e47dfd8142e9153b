package observe

import (
	"context"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// sendOneChange serves a watch on which a single key changes.
func sendOneChange(stream pb.Watch_WatchServer) error {
	header := &pb.ResponseHeader{ClusterId: fake.ClusterID, MemberId: 1, Revision: 1}
	for _, response := range []*pb.WatchResponse{
		{Header: header, Created: true},
		{Header: header, Events: []*mvccpb.Event{{Kv: &mvccpb.KeyValue{Key: []byte("/a"), ModRevision: 2}}}},
	} {
		if err := stream.Send(response); err != nil {
			return err
		}
	}
	<-stream.Context().Done()
	return nil
}

// denyUnaryCalls leaves a user nothing but the login and watches.
func denyUnaryCalls(_ context.Context, method string) error {
	if method == "Auth/Authenticate" {
		return nil
	}
	return rpctypes.ErrGRPCPermissionDenied
}

func TestKeysAreWatchedWhoeverIsBehindTheEndpoint(t *testing.T) {
	for name, test := range map[string]struct {
		members int
		denies  bool // the user may read only the watched keys
		want    cluster.DestinationKind
	}{
		"one member":      {members: 1, want: cluster.OneMember},
		"several members": {members: 3, want: cluster.SeveralMembers},
		"unknown":         {members: 1, denies: true, want: cluster.UnknownDestination},
	} {
		simulate(t, name, func(t *testing.T) {
			f, logins := fakeWithLogins(t)
			routes := simulated.NewRoutes(t)
			routes.Point(alias, f.Endpoints()[:test.members]...)
			c := loggedInObserver(t, routes, alias)

			script := fake.Script{Logins: logins, Watch: sendOneChange}
			if test.denies {
				script.Before = denyUnaryCalls
			}
			scriptAll(f, script)
			judge(t, c)
			if got := c.currentEndpoints()[0].destination().Kind; got != test.want {
				t.Fatalf("the destination is of kind %d, want %d", got, test.want)
			}

			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			var changes []KeyChange
			c.WatchKeys(ctx, "/", func(seen []KeyChange) { changes = append(changes, seen...) })
			if len(changes) != 1 || changes[0].Key != "/a" {
				t.Errorf("the changes are %+v", changes)
			}
		})
	}
}
