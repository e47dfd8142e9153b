package benchmark

import (
	"context"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/grpc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// accessTimeout limits each call of checkAccess.
const accessTimeout = 2 * time.Second

// checkAccess fails if etcd does not allow the user to write the keys of the run, or to read them
// if reads is set. It changes nothing: the range that it deletes is still empty. Failures for
// other reasons are left to the run, which waits longer and reports them.
func (d *driver) checkAccess(ctx context.Context, k keyspace, reads bool) error {
	endpoint, err := d.observer.endpointFor(0)
	if err != nil {
		return nil //nolint:nilerr // see above
	}
	c, err := d.callerAt(ctx, grpc.Engine{}, endpoint, accessTimeout)
	if err != nil {
		return nil //nolint:nilerr // see above
	}
	defer c.close()

	denies := func(method rpc.Method, request proto.Message) bool {
		_, err := c.do(method, request)
		return err != nil && c.call.Code == codes.PermissionDenied
	}

	var missing []string
	if reads && denies(rpc.Range, k.all()) {
		missing = append(missing, "read")
	}
	if denies(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: []byte(k.prefix), RangeEnd: k.end()}) {
		missing = append(missing, "write")
	}
	if len(missing) == 0 {
		return nil
	}

	user := "the etcd user of the certificate or token"
	if name := d.c.Cluster.Auth.Username; name != "" {
		user = fmt.Sprintf("the etcd user %q", name)
	}
	prefix := strings.TrimRight(d.c.KeyPrefix, "/") + "/"
	return fmt.Errorf("permission denied: %s may not %s keys below %q, so nothing was written; choose another --key-prefix, or as root, "+
		"grant it to one of the user's roles: etcdctl role grant-permission ROLE --prefix=true readwrite %s",
		user, strings.Join(missing, " and "), prefix, display.ShellQuote(prefix))
}
