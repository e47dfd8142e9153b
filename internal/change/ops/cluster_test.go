package ops

import (
	"context"
	"log/slog"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// observeWithLostLists observes a healthy member that leaves the first requests for its member list unanswered.
func observeWithLostLists(t *testing.T, lost int64) Facts {
	t.Helper()
	var requests atomic.Int64
	members := fake.New(t, 1)
	members.Server(0).SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
		if method == "Cluster/MemberList" && requests.Add(1) <= lost {
			return fake.Silent(ctx, method)
		}
		return nil
	}})

	settings := config.Cluster{Name: "test", Endpoints: members.Endpoints(), DialTimeout: 5 * time.Second, Network: simulated.Network(t)}
	c, err := Open(Options{Cluster: settings, Logger: slog.New(slog.DiscardHandler)})
	etcdtest.OK(t, err)
	defer c.Close()

	facts, err := c.Observe(t.Context())
	etcdtest.OK(t, err)
	return facts
}

func TestMemberListIsRequestedAgainAfterTimeout(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		facts := observeWithLostLists(t, 1)
		etcdtest.OK(t, facts.checkOperable())
	})
}

func TestMemberListTimeoutIsNotBlamedOnPermissions(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		facts := observeWithLostLists(t, math.MaxInt64)
		if err := facts.checkOperable(); err == nil || !strings.Contains(err.Error(), "timed out") {
			t.Errorf("got %v, want a refusal that names the timeout", err)
		}
	})
}
