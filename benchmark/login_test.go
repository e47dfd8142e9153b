package benchmark

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// withPassword turns authentication on at a fake member, whose logins take 100 ms as etcd's do.
func withPassword(s *fake.Server, cfg *Config) *fake.Logins {
	logins := &fake.Logins{}
	logins.SetPassword("secret")
	s.SetScript(fake.Script{Logins: logins, Before: func(ctx context.Context, method string) error {
		if method == "Auth/Authenticate" {
			background.Sleep(ctx, 100*time.Millisecond)
		}
		return nil
	}})

	cfg.Cluster.Auth = config.Auth{Username: "root", Password: "secret"}
	return logins
}

// TestExpiredTokenIsNotAnError: the rejected operations share one login, and their latency includes it.
func TestExpiredTokenIsNotAnError(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		logins := withPassword(c.Server(0), &cfg)
		for _, kind := range []string{Write, Lease} {
			var before int
			cfg.Type = kind
			cfg.Ready = after(1500*time.Millisecond, func() {
				before = c.Calls()["Auth/Authenticate"]
				logins.Forget(c.Server(0).ID)
			})
			r := mustComplete(t, cfg, Operations{Succeeded: 300})

			equal(t, "logins of the load and of the observer", float64(c.Calls()["Auth/Authenticate"]-before), 2)
			if *r.Latency.Max < 0.1 {
				t.Errorf("%s: the maximum latency is %v s", kind, *r.Latency.Max)
			}
		}
	})
}

// TestRejectionIsAnErrorIfNoLoginHelps: the run still reaches its end, and its errors give the reason.
func TestRejectionIsAnErrorIfNoLoginHelps(t *testing.T) {
	rejectWrites := func(_ context.Context, method string) error {
		if method == "KV/Put" {
			return rpctypes.ErrGRPCInvalidAuthToken
		}
		return nil
	}

	for says, fault := range map[string]func(*fake.Server, *fake.Logins){
		"authentication failed": func(_ *fake.Server, l *fake.Logins) { l.SetPassword("changed") },
		"permission denied":     func(_ *fake.Server, l *fake.Logins) { l.Permit(false) },
		"invalid auth token":    func(s *fake.Server, l *fake.Logins) { s.SetScript(fake.Script{Logins: l, Before: rejectWrites}) },
	} {
		onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
			logins := withPassword(c.Server(0), &cfg)
			cfg.Keep, cfg.Timeout = true, time.Second
			cfg.Ready = after(time.Second, func() { fault(c.Server(0), logins) })

			r, err := Run(t.Context(), cfg)
			if err != nil || len(r.Errors) != 1 || !strings.Contains(r.Errors[0].Text, says) {
				t.Errorf("%s: %v, %+v", says, err, r.Errors)
			}
		})
	}
}

// TestWatchStartsDespiteExpiredToken: etcd rejects the token of a watch in a response, not with an error.
func TestWatchStartsDespiteExpiredToken(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		var watches atomic.Int32
		c.Server(0).SetScript(fake.Script{Logins: withPassword(c.Server(0), &cfg), Watch: func(stream pb.Watch_WatchServer) error {
			request, err := stream.Recv()
			if err != nil {
				return err
			}
			if !request.GetCreateRequest().GetFragment() {
				t.Error("the watch does not ask for fragments, so a batch of large values can exceed its limit")
			}

			response := &pb.WatchResponse{Created: true}
			if watches.Add(1) == 1 {
				response.Canceled, response.CancelReason = true, rpctypes.ErrGRPCInvalidAuthToken.Error()
			}
			if err := stream.Send(response); err != nil {
				return err
			}
			return fake.Silent(stream.Context(), "")
		}})

		cfg.Type = Watch
		if _, err := Run(t.Context(), cfg); err != nil {
			t.Error(err)
		}
	})
}
