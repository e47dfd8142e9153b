package benchmark

import (
	"context"
	"errors"
	"math"
	"runtime"
	"slices"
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

func TestKeyPreparationIsRateLimited(t *testing.T) {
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
				c.Server(0).SetScript(fake.Script{Range: findsEveryKey, Before: func(_ context.Context, method string) error {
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
		c.Server(0).SetScript(fake.Script{Before: func(_ context.Context, method string) error {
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
func TestPreparationWritesAllKeysOnRealEtcd(t *testing.T) {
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

// confirmDeletions makes a member answer each deletion as if it had deleted one key.
func confirmDeletions(kind string) *fake.Fault {
	if !strings.HasPrefix(kind, "KV/DeleteRange") {
		return nil
	}
	return &fake.Fault{Answer: func(context.Context) ([]byte, error) { return encode(&pb.DeleteRangeResponse{Deleted: 1}), nil }}
}

func TestRateLimitedDeletePreparesOnlyNeededKeys(t *testing.T) {
	for name, test := range map[string]struct {
		change             func(*Config)
		prepared, keySpace int64
	}{
		"a duration":     {change: func(*Config) {}, prepared: 300, keySpace: 100_000},
		"with a warm-up": {change: func(c *Config) { c.Ramp, c.Warmup = time.Second, 5*time.Second }, prepared: 300, keySpace: 100_000},
		"a key space":    {change: func(c *Config) { c.KeySpace = 1000 }, prepared: 1000, keySpace: 1000},
		"a count":        {change: func(c *Config) { c.Ops, c.Duration = 300, 0 }, prepared: 300, keySpace: 300},
	} {
		t.Run(name, func(t *testing.T) {
			onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
				c.Server(0).SetScript(fake.Script{Fault: confirmDeletions})
				cfg.Type, cfg.KeySpace = Delete, 0
				test.change(&cfg)

				r := mustComplete(t, cfg, Operations{Succeeded: 300})
				if r.Preparation.Keys != test.prepared || r.Settings.KeySpace != test.keySpace {
					t.Errorf("%d keys were prepared of a key space of %d, want %d of %d",
						r.Preparation.Keys, r.Settings.KeySpace, test.prepared, test.keySpace)
				}
				equal(t, "transactions", float64(c.Calls()["KV/Txn"]), math.Ceil(float64(test.prepared)/maxBatchKeys))
			})
		})
	}
}

func TestDeleteWarmUpWritesOnlyPreparedKeys(t *testing.T) {
	suite.MainJob(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Type, cfg.KeySpace, cfg.Keep = Delete, 0, true
	cfg.Ops, cfg.Duration, cfg.Warmup, cfg.Rate = 0, 100*time.Millisecond, 300*time.Millisecond, 200
	cfg.Timeout, cfg.Cluster.DialTimeout = time.Minute, time.Minute

	mustComplete(t, cfg, Operations{Succeeded: 20})
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys too many were written", n)
	}
}

// Ten clients whose calls take 100 ms send 100 requests a second, whatever the rate.
func TestPreparationEstimatesRemainingTime(t *testing.T) {
	for name, test := range map[string]struct {
		rate float64
		keys int64
	}{
		"at full speed":       {keys: 2000},
		"slower than planned": {rate: 1000, keys: 2000 * maxBatchKeys},
	} {
		t.Run(name, func(t *testing.T) {
			onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
				script := withLatency(100 * time.Millisecond)
				script.Range = findsEveryKey
				c.Server(0).SetScript(script)

				var estimates []float64
				cfg.Progress = func(p Progress) {
					if p.Phase == "populate" && p.Elapsed > 0 {
						estimates = append(estimates, p.Elapsed.Seconds()+p.Left)
					}
				}
				cfg.Type, cfg.Ops, cfg.Duration = Read, 10, 0
				cfg.Rate, cfg.KeySpace = test.rate, test.keys
				mustComplete(t, cfg, Operations{Succeeded: 10})

				if len(estimates) < 19 || slices.Min(estimates) < 17 || slices.Max(estimates) > 23 {
					t.Errorf("the estimates for a preparation of 20 s are %v", estimates)
				}
			})
		})
	}
}

func TestPreparationOfHugeKeySpaceNeedsLittleMemory(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		var before, during runtime.MemStats
		time.AfterFunc(5*time.Second, func() {
			runtime.GC()
			runtime.ReadMemStats(&during)
			cancel()
		})
		cfg.Type, cfg.KeySpace = Read, 200_000_000
		runtime.GC()
		runtime.ReadMemStats(&before)

		_, err := Run(ctx, cfg)
		grown := int64(during.HeapAlloc) - int64(before.HeapAlloc)
		if !errors.Is(err, context.Canceled) || c.Calls()["KV/Txn"] < 100 || grown > 32<<20 {
			t.Errorf("the heap grew by %d bytes: %v", grown, err)
		}
	})
}

func TestPreparationWritesAllBatches(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(fake.Script{Range: findsEveryKey})
		cfg.Type, cfg.Ops, cfg.Duration, cfg.Rate = Read, 10, 0, 5000
		cfg.ValueSize, cfg.KeySpace = 0, (batchesPerRound+2)*maxBatchKeys+1

		mustComplete(t, cfg, Operations{Succeeded: 10})
		if got := c.Calls()["KV/Txn"]; got != batchesPerRound+3 {
			t.Errorf("%d transactions, want %d", got, batchesPerRound+3)
		}
	})
}

func TestReadReportSkipsLeadingText(t *testing.T) {
	text := "etcd-monitor: writing 10,000 keys\n" + `{"schema": "` + Schema + `", "type": "read"}`
	if r, err := ReadReport(strings.NewReader(text)); err != nil || r.Type != Read {
		t.Errorf("%+v, %v", r.Type, err)
	}
}
