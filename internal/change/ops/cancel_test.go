package ops

import (
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestCancellationBeforeTheFirstRequestIsNoFailure(t *testing.T) {
	t.Parallel()
	c, err := Open(Options{Cluster: config.Cluster{Name: "test", Endpoints: []string{"http://127.0.0.1:1"}, DialTimeout: time.Second}})
	etcdtest.OK(t, err)
	defer c.Close()

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r, err := c.Run(ctx, Defragment{}, Plan{}, nil); r.State != Cancelled {
		t.Errorf("the state is %s: %v", r.State, err)
	}
}
