package benchmark

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestCleanOfFullDigits: keys are removed even if their numbers use all digits.
func TestCleanOfFullDigits(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Type, cfg.Distribution, cfg.ValueSize = Write, Uniform, 8
	cfg.KeySpace, cfg.KeySize = 999_800, len(cfg.prefix("abcdef"))+6
	cfg.Ops = 30_000 // enough to meet the last few hundred keys
	if _, err := Run(t.Context(), cfg); err != nil {
		t.Error(err)
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}
