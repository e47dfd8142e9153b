// Package oracle checks whether a cluster works from an application's point of view. It writes and
// reads through every member, and remembers which writes were acknowledged.
//
// It imports no other etcd-monitor package, so it cannot share a bug with the code under test.
package oracle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// ValuePrefix is the prefix of every value that the oracle writes.
const ValuePrefix = "acknowledged"

const (
	keyPrefix     = "/oracle/"
	checkInterval = 500 * time.Millisecond // pause between two checks
	// requestTimeout is the request timeout. It is long enough to outlast an election or a brief stall on a busy machine.
	requestTimeout = 6 * time.Second
)

// ErrWrongData means that a member's response lacked an acknowledged write.
var ErrWrongData = errors.New("wrong data")

// Oracle checks a cluster repeatedly until the test ends.
type Oracle struct {
	t          testing.TB
	clients    []*clientv3.Client
	checkCount int // number of checks started

	mu           sync.Mutex
	checkDone    *sync.Cond       // signalled when a check finishes or the test ends
	acknowledged map[string]write // acknowledged writes, by key; no key is written twice
	lastCheck    checkResult
	lastSuccess  time.Time // when the last successful check ended
	wrongData    error     // first error that wrapped ErrWrongData
}

// write is the acknowledged value and revision of a key.
type write struct {
	value    string
	revision int64
}

type checkResult struct {
	began time.Time
	err   error
}

// Start starts an oracle with one endpoint for each voting member.
func Start(t testing.TB, endpoints []string) *Oracle {
	t.Helper()
	o := &Oracle{t: t, acknowledged: map[string]write{}}
	o.checkDone = sync.NewCond(&o.mu)
	for _, endpoint := range endpoints {
		// Reconnect quickly. With gRPC's default backoff, it could take two minutes to notice that a member is back.
		soon := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: checkInterval, Multiplier: 1, MaxDelay: checkInterval}, MinConnectTimeout: requestTimeout}
		c, err := clientv3.New(clientv3.Config{
			Endpoints: []string{endpoint}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithConnectParams(soon)},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() }) // the only error is that the client's context was cancelled
		o.clients = append(o.clients, c)
	}

	var running sync.WaitGroup
	running.Go(func() { o.run(t.Context()) })
	t.Cleanup(running.Wait)
	return o
}

// FailedSince returns nil if a check has succeeded since from, and otherwise the error of the latest check.
// Before returning an error, it waits for the result of a fresh check.
func (o *Oracle) FailedSince(from time.Time) error {
	o.mu.Lock()
	defer o.mu.Unlock()

	for called := time.Now(); !o.lastSuccess.After(from); o.checkDone.Wait() {
		if o.lastCheck.began.After(called) || o.t.Context().Err() != nil {
			return o.lastCheck.err
		}
	}
	return nil
}

// Check returns the result of a check that begins after the call.
func (o *Oracle) Check() error {
	o.mu.Lock()
	defer o.mu.Unlock()

	for called := time.Now(); !o.lastCheck.began.After(called) && o.t.Context().Err() == nil; {
		o.checkDone.Wait()
	}
	return o.lastCheck.err
}

// WrongData returns the first check error that wrapped ErrWrongData, or nil if there was none.
func (o *Oracle) WrongData() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.wrongData
}

// Forget discards the record of acknowledged writes. Call it when data loss is expected, such as after
// restoring a backup.
func (o *Oracle) Forget() {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.acknowledged)
}

func (o *Oracle) run(ctx context.Context) {
	for {
		began := time.Now()
		err := o.check(ctx)

		o.mu.Lock()
		o.lastCheck = checkResult{began, err}
		if err == nil {
			o.lastSuccess = time.Now()
		}
		if o.wrongData == nil && errors.Is(err, ErrWrongData) {
			o.wrongData = err
		}
		o.checkDone.Broadcast()
		o.mu.Unlock()

		if ctx.Err() != nil {
			return
		}
		select {
		case <-time.After(checkInterval):
		case <-ctx.Done(): // the next check fails immediately and wakes any waiters
		}
	}
}

// check writes a new key through every member. Each member that responded must then return every key that was
// ever acknowledged. A key whose write failed may or may not exist.
func (o *Oracle) check(ctx context.Context) error {
	o.checkCount++
	writes := o.forEachMember(ctx, func(ctx context.Context, i int) error {
		key := fmt.Sprintf("%s%d/%d", keyPrefix, o.checkCount, i)
		value := ValuePrefix + " " + key
		r, err := o.clients[i].Put(ctx, key, value)
		if err != nil {
			return fmt.Errorf("write: %w", err)
		}

		o.mu.Lock()
		defer o.mu.Unlock()
		o.acknowledged[key] = write{value, r.Header.Revision}
		return nil
	})

	o.mu.Lock()
	expected := maps.Clone(o.acknowledged)
	o.mu.Unlock()
	reads := o.forEachMember(ctx, func(ctx context.Context, i int) error {
		if errors.Is(writes[i], context.DeadlineExceeded) {
			return nil // the check has already failed; avoid a second timeout
		}
		return readBack(ctx, o.clients[i], expected)
	})
	return errors.Join(append(writes, reads...)...)
}

// forEachMember calls do for all members at once, and returns the errors by member.
func (o *Oracle) forEachMember(ctx context.Context, do func(ctx context.Context, member int) error) []error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	errs := make([]error, len(o.clients))
	var all sync.WaitGroup
	for i, c := range o.clients {
		all.Go(func() {
			if err := do(ctx, i); err != nil {
				errs[i] = fmt.Errorf("%s: %w", c.Endpoints()[0], err)
			}
		})
	}
	all.Wait()
	return errs
}

func readBack(ctx context.Context, member *clientv3.Client, expected map[string]write) error {
	r, err := member.Get(ctx, keyPrefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}

	found := make(map[string]write, len(r.Kvs))
	for _, kv := range r.Kvs {
		found[string(kv.Key)] = write{string(kv.Value), kv.ModRevision}
	}
	for key, want := range expected {
		if got := found[key]; got != want {
			return fmt.Errorf("%w: %s is %q at revision %d, but %q was acknowledged at %d", ErrWrongData, key, got.value, got.revision, want.value, want.revision)
		}
	}
	return nil
}
