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

// accessTimeout is the timeout for each request that checkAccess sends.
const accessTimeout = 2 * time.Second

// checkAccess returns an error if the etcd user lacks write permission for the run's keys. If needsRead is
// true, it checks read permission too. It tests write permission by deleting the run's key range, which is
// harmless because the range is still empty. It ignores errors other than "permission denied", which the run
// itself will report.
func (d *driver) checkAccess(ctx context.Context, k keyspace, needsRead bool) error {
	endpoint, err := d.observer.endpointFor(0)
	if err != nil {
		return nil
	}
	c, err := d.dialCaller(ctx, grpc.Engine{}, endpoint, accessTimeout)
	if err != nil {
		return nil
	}
	defer c.close()

	isDenied := func(method rpc.Method, request proto.Message) bool {
		_, err := c.do(method, request)
		return err != nil && c.call.Code == codes.PermissionDenied
	}

	var missingPermissions []string
	if needsRead && isDenied(rpc.Range, k.rangeAll()) {
		missingPermissions = append(missingPermissions, "read")
	}
	if isDenied(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: []byte(k.prefix), RangeEnd: k.end()}) {
		missingPermissions = append(missingPermissions, "write")
	}
	if len(missingPermissions) == 0 {
		return nil
	}

	user := "the etcd user of the certificate or token"
	if name := d.c.Cluster.Auth.Username; name != "" {
		user = fmt.Sprintf("the etcd user %q", name)
	}
	prefix := strings.TrimRight(d.c.KeyPrefix, "/") + "/"
	return fmt.Errorf("permission denied: %s may not %s keys under %q, so nothing was written; choose another --key-prefix, or "+
		"have root grant access to one of the user's roles: etcdctl role grant-permission ROLE --prefix=true readwrite %s",
		user, strings.Join(missingPermissions, " and "), prefix, display.ShellQuote(prefix))
}

// mayHoldKeys reports whether the cluster holds any key, or does not tell.
func (d *driver) mayHoldKeys(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, accessTimeout)
	defer cancel()
	c, err := d.newCaller(ctx, 0, accessTimeout)
	if err != nil {
		return true
	}
	defer c.close()

	response, err := c.do(rpc.Range, &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, CountOnly: true})
	return err != nil || varintField(response, rangeCountField) > 0
}
