package socket

import (
	"context"
	"net"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// Dial connects to address, using the target's dial function if it has one.
func Dial(ctx context.Context, t rpc.Target, address string) (net.Conn, error) {
	if t.Dial != nil {
		return t.Dial(ctx, address)
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}
