package etcd

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// All clusters share one limit for the handshakes that only look at certificates, and none is dropped.
func TestRechecksAreSpread(t *testing.T) {
	t.Parallel()
	const clusters, members = 20, 3
	var dialled atomic.Int64
	handshakeLimiter := NewHandshakeLimiter()
	began := time.Now()
	for range clusters {
		d, err := NewDialer(Options{
			Cluster:    config.Cluster{DialTimeout: time.Minute},
			Handshakes: handshakeLimiter,
			Control: func(context.Context, string, string, syscall.RawConn) error {
				if n, most := dialled.Add(1), handshakeLimiter.Burst()+int(time.Since(began).Seconds()*float64(handshakeLimiter.Limit()))+1; int(n) > most {
					t.Errorf("%d handshakes after %v, want at most %d", n, time.Since(began), most)
				}
				return errors.New("counted")
			},
		})
		etcdtest.OK(t, err)
		defer d.Close()
		d.RefreshCertificates(slices.Repeat([]Address{{URL: "https://127.0.0.1:1"}}, members))
	}
	etcdtest.Eventually(t, time.Minute, "a handshake with every member", func() bool { return dialled.Load() == clusters*members })
}
