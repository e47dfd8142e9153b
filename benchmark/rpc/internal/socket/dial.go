package socket

import (
	"context"
	"net"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// Dial connects to the host and port of a target, with the target's own function if it has one.
func Dial(ctx context.Context, t rpc.Target, address string) (net.Conn, error) {
	if t.Dial != nil {
		return t.Dial(ctx, address)
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}
