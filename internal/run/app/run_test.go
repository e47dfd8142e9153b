package app

import (
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// TestRunReturnsErrorWhenListenerFails tests that the process ends with an error if its listener fails, so that
// it can be restarted.
func TestRunReturnsErrorWhenListenerFails(t *testing.T) {
	t.Parallel()
	a, err := New(Options{
		Access: everybody, Watch: fleet.Schedule{HealthInterval: time.Hour, MetricsInterval: time.Hour},
		Web:    httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}},
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- a.Run(t.Context()) }()
	a.server.Close()
	select {
	case err := <-ended:
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("Run returned %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("Run continues without a listener")
	}
}
