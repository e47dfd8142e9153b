package benchmark

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestCleanupDeletesHighestNumberedKeys: keys are removed even if their numbers use all digits.
func TestCleanupDeletesHighestNumberedKeys(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Type, cfg.Distribution, cfg.ValueSize = Write, Uniform, 8
	cfg.KeySpace, cfg.KeySize = 999_800, len(cfg.prefix("abcdef"))+6
	cfg.Ops = 10

	// The run itself would need 30,000 writes to meet one of the last keys.
	client := c.Client(t)
	cfg.Progress = func(p Progress) {
		if p.Phase != "clean up" {
			return
		}
		written, err := client.Get(t.Context(), cfg.KeyPrefix, clientv3.WithPrefix())
		etcdtest.OK(t, err)
		_, err = client.Put(t.Context(), string(written.Kvs[0].Key[:cfg.KeySize-6])+"999799", "")
		etcdtest.OK(t, err)
	}

	if _, err := Run(t.Context(), cfg); err != nil {
		t.Error(err)
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

func TestCleanupCostFollowsKeysNotKeySpace(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})

	for _, test := range []struct {
		keys         int64
		distribution string
		least, most  float64 // deletions
	}{
		{keys: 100, distribution: Uniform, least: 1, most: 1},
		{keys: 1400, distribution: Uniform, least: 3, most: 4},
		{keys: 1400, distribution: Sequential, least: 3, most: 3},
	} {
		cfg := configFor(t, c)
		cfg.Type, cfg.Distribution, cfg.Ops, cfg.KeySpace = Write, test.distribution, test.keys, 5_000_000
		var before float64
		cfg.Ready = func() { before = c.HandledCalls(t, "DeleteRange") }
		mustComplete(t, cfg, Operations{Succeeded: test.keys})

		deletions := c.HandledCalls(t, "DeleteRange") - before
		if left := keysLeft(t, c); left != 0 || deletions < test.least || deletions > test.most {
			t.Errorf("%+v: %v deletions left %d keys", test, deletions, left)
		}
	}
}
