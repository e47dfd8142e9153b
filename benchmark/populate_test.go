package benchmark

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// findsEveryKey answers reads of single keys. The cleanup counts a range, and finds nothing.
func findsEveryKey(request *pb.RangeRequest, response *pb.RangeResponse) {
	if len(request.GetRangeEnd()) == 0 {
		response.Count = 1
	}
}

func TestPreparationIsPaced(t *testing.T) {
	for name, test := range map[string]struct {
		rate       float64
		valueSize  int
		refuses    func(txn int64) bool
		txns, puts int
		seconds    float64 // The first request is a trial, and the second follows at once.
	}{
		"a low rate":      {rate: 10, txns: 13, seconds: 11.0 / 50},
		"a high rate":     {rate: 200, txns: 13, seconds: 11.0 / 200},
		"no rate":         {puts: 200},
		"large values":    {rate: 50, valueSize: 16_000, txns: 67, seconds: 65.0 / 50},
		"huge values":     {rate: 50, valueSize: 32_000, puts: 200, seconds: 198.0 / 50},
		"no transactions": {rate: 50, refuses: func(int64) bool { return true }, txns: 3, puts: 200, seconds: 198.0 / 50},
		"a failed trial":  {rate: 50, refuses: func(txn int64) bool { return txn == 1 }, txns: 14, seconds: 11.0 / 50},
		"one failure":     {rate: 50, refuses: func(txn int64) bool { return txn == 5 }, txns: 14, seconds: 11.0 / 50},
	} {
		t.Run(name, func(t *testing.T) {
			onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
				var txns atomic.Int64
				c.Server(0).Tell(fake.Script{Range: findsEveryKey, Before: func(_ context.Context, method string) error {
					if method == "KV/Txn" && test.refuses != nil && test.refuses(txns.Add(1)) {
						return errors.New("refused")
					}
					return nil
				}})
				cfg.Type, cfg.Ops, cfg.Duration = Read, 10, 0
				cfg.Rate, cfg.ValueSize = test.rate, test.valueSize
				r := mustComplete(t, cfg, Operations{Succeeded: 10})

				equal(t, "transactions", float64(c.Calls()["KV/Txn"]), float64(test.txns))
				equal(t, "puts", float64(c.Calls()["KV/Put"]), float64(test.puts))
				equal(t, "bytes", float64(r.Preparation.Bytes), float64(200*(32+test.valueSize)))
				assertPrints(t, r, "written beforehand: 200 keys")
				if took := r.Preparation.Seconds; took < test.seconds || took > test.seconds+0.03 {
					t.Errorf("the preparation took %v s, want %v and a few round trips", took, test.seconds)
				}
			})
		})
	}
}

func TestPreparationFailsAtOnceIfNoWriteSucceeds(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).Tell(fake.Script{Before: func(_ context.Context, method string) error {
			if method == "KV/Txn" || method == "KV/Put" {
				return errors.New("too large")
			}
			return nil
		}})
		cfg.Type = Read

		_, err := Run(t.Context(), cfg)
		if puts := c.Calls()["KV/Put"]; err == nil || !strings.Contains(err.Error(), "too large") || puts != populateAttempts {
			t.Errorf("after %d puts: %v", puts, err)
		}
	})
}

// Deleting each key once proves that the preparation has written all of them.
func TestPreparationOnRealEtcd(t *testing.T) {
	suite.MainJob(t)
	for _, flag := range []string{"--max-txn-ops=16", "--max-txn-ops=15", "--max-request-bytes=2000"} {
		c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error", ExtraFlags: []string{flag}})
		cfg := configFor(t, c)
		cfg.Type, cfg.Ops, cfg.Rate, cfg.Keep = Delete, 50, 1000, true
		cfg.Timeout, cfg.Cluster.DialTimeout = time.Minute, time.Minute

		mustComplete(t, cfg, Operations{Succeeded: 50})
		if n := keysLeft(t, c); n != 0 {
			t.Errorf("%s: %d keys too many were written", flag, n)
		}
	}
}
