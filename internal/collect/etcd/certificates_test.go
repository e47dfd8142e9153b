package etcd

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// All clusters share one limit for the handshakes that only look at certificates, and none is dropped.
func TestCertificateRefreshesShareRateLimit(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const clusters, members = 20, 3
		var dialled atomic.Int64
		o := Options{Handshakes: NewHandshakeLimiter(), Control: func(context.Context, string, string, syscall.RawConn) error {
			dialled.Add(1)
			return errors.New("counted")
		}}
		for range clusters {
			dialerWith(t, o).RefreshCertificates(slices.Repeat([]Address{{URL: "https://127.0.0.1:1"}}, members))
		}

		// Fifty begin at once, and then twenty a second.
		time.Sleep(time.Millisecond)
		for want := int64(50); want <= clusters*members; want++ {
			if got := dialled.Load(); got != want {
				t.Fatalf("%d handshakes, want %d", got, want)
			}
			time.Sleep(time.Second / 20)
		}
	})
}
