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
