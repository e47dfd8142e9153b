package benchmark

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/grpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/h2"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// An engine is the client implementation that sends RPCs to etcd. These are the valid engine names.
const (
	EngineAuto = "auto" // uses h2, after verifying its results against grpc-go
	EngineH2   = "h2"   // a lightweight HTTP/2 client that uses little CPU
	EngineGRPC = "grpc" // grpc-go, like other etcd clients
)

// Engines returns the names of all engines.
// Engines are built in, because they need the connection settings, whose types are internal.
func Engines() []string { return []string{EngineAuto, EngineH2, EngineGRPC} }

// selectEngine returns the engine to use and whether it needs a self-check. The choice depends only
// on the configuration, so that runs with the same settings are comparable.
func selectEngine(c Config) (e rpc.Engine, selfCheck bool) {
	if c.Engine == EngineGRPC {
		return grpc.Engine{}, false
	}
	return h2.Engine{}, c.Engine != EngineH2
}

// These constants configure the engine self-check. See checkEngine.
const (
	selfCheckKeys = 32
	// selfCheckMaxValueSize is the size in bytes of the last value that the self-check writes. It is
	// large enough to span several HTTP/2 frames.
	selfCheckMaxValueSize = 40_000
	// selfCheckTimeout is the timeout for each RPC of the self-check. It is independent of
	// Config.Timeout, so that an engine is not rejected just because the cluster is slow.
	selfCheckTimeout = 10 * time.Second
	// selfCheckAttempts is how many times the self-check is tried. RPCs can fail temporarily, for
	// example during an election.
	selfCheckAttempts = 3
)

// checkEngine runs the self-check: it writes, reads and deletes a few keys through the engine and
// verifies the results. It uses grpc-go as a reference, to distinguish engine faults from cluster
// faults. It returns needsCleanup = true if it may have written any keys.
func (d *driver) checkEngine(ctx context.Context, k keyspace) (needsCleanup bool, err error) {
	endpoint, err := d.observer.endpointFor(0)
	if err != nil {
		return false, err
	}

	reference, err := d.dialCaller(ctx, grpc.Engine{}, endpoint, selfCheckTimeout)
	if err != nil {
		return false, err
	}
	defer reference.close()
	return true, d.compareEngines(ctx, endpoint, k, reference)
}

// compareEngines runs the self-check up to selfCheckAttempts times. It stops as soon as an attempt
// succeeds or the cause of the failure is clear.
func (d *driver) compareEngines(ctx context.Context, endpoint string, k keyspace, reference *caller) error {
	var checkErr error
	for range selfCheckAttempts {
		checkErr = d.tryEngine(ctx, endpoint, k, reference)
		if checkErr == nil {
			return nil
		}

		// If grpc-go fails as well, the cluster is at fault and not the engine.
		_, err := reference.do(rpc.Put, &pb.PutRequest{Key: k.key(0)})
		if err == nil {
			_, err = reference.do(rpc.Range, k.rangeAll())
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			return fmt.Errorf("endpoint %s: cannot write and read keys under %s: %w", endpoint, k.prefix, err)
		}

		if errors.As(checkErr, new(fuseError)) {
			return checkErr
		}
		if errors.As(checkErr, new(wrongResponseError)) {
			break
		}
		background.Sleep(ctx, 500*time.Millisecond)
	}

	return fmt.Errorf("engine %s failed its self-check at %s: %w; use --engine=%s to measure with grpc-go instead",
		d.engine.Name(), endpoint, checkErr, EngineGRPC)
}

// wrongResponseError indicates that an RPC reported success but produced an incorrect result.
type wrongResponseError struct{ error }

// tryEngine runs the engine self-check once.
func (d *driver) tryEngine(ctx context.Context, endpoint string, k keyspace, reference *caller) error {
	c, err := d.dialCaller(ctx, d.engine, endpoint, selfCheckTimeout)
	if err != nil {
		return err
	}
	defer c.close()

	expected := make([]*mvccpb.KeyValue, selfCheckKeys)
	calls := make([]*rpc.Call, selfCheckKeys)
	for i := range calls {
		size := 8 * i
		if i == selfCheckKeys-1 {
			size = selfCheckMaxValueSize
		}
		expected[i] = &mvccpb.KeyValue{Key: k.key(int64(i)), Value: randomValue(size, uint64(i))}
		calls[i] = &rpc.Call{Slot: i, Method: rpc.Put, Request: encode(&pb.PutRequest{Key: expected[i].Key, Value: expected[i].Value})}
		budget := d.observer.budget
		if fits := budget.reserve(rpc.Put, calls[i].Request); !fits {
			return fuseError{budget.exhaustedError()}
		}
	}
	if err := d.exchangePaced(ctx, c, calls); err != nil {
		return fmt.Errorf("cannot write the test keys: %w", err)
	}

	for i, call := range calls {
		response := new(pb.PutResponse)
		if err := proto.Unmarshal(call.Response, response); err != nil {
			return wrongResponseError{fmt.Errorf("cannot decode a write response: %w", err)}
		}
		expected[i].ModRevision = response.GetHeader().GetRevision()
	}

	stored, err := reference.do(rpc.Range, k.rangeAll())
	if err != nil {
		return fmt.Errorf("cannot read the test keys with grpc-go: %w", err)
	}
	if err := compareStored(stored, expected); err != nil {
		return wrongResponseError{fmt.Errorf("the engine wrote incorrect data: %w", err)}
	}

	for i := range calls {
		calls[i] = &rpc.Call{Slot: i, Method: rpc.Range, Request: encode(&pb.RangeRequest{Key: expected[i].Key})}
	}
	if err := d.exchangePaced(ctx, c, calls); err != nil {
		return fmt.Errorf("cannot read the test keys: %w", err)
	}
	for i, call := range calls {
		if err := compareStored(call.Response, expected[i:i+1]); err != nil {
			return wrongResponseError{fmt.Errorf("the engine read incorrect data: %w", err)}
		}
	}

	response, err := c.do(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: []byte(k.prefix), RangeEnd: k.end()})
	if err != nil {
		return fmt.Errorf("cannot delete the test keys: %w", err)
	}
	if n := varintField(response, deletedCountField); n != selfCheckKeys {
		return wrongResponseError{fmt.Errorf("%d keys deleted, expected %d", n, selfCheckKeys)}
	}
	return nil
}

// exchangePaced sends the self-check's RPCs and waits for the responses. If the run is rate-limited,
// it sends only a few at a time.
func (d *driver) exchangePaced(ctx context.Context, c *caller, calls []*rpc.Call) error {
	if d.c.Rate == 0 {
		return c.exchange(calls)
	}

	const maxConcurrent = 4
	interval := time.Duration(maxConcurrent * float64(time.Second) / d.c.preparationRate())
	for group := range slices.Chunk(calls, maxConcurrent) {
		next := time.Now().Add(interval)
		if err := c.exchange(group); err != nil {
			return err
		}
		background.Sleep(ctx, time.Until(next))
	}
	return nil
}

// compareStored returns an error unless an encoded Range response contains exactly the expected
// keys, values and modification revisions.
func compareStored(response []byte, expected []*mvccpb.KeyValue) error {
	got := new(pb.RangeResponse)
	if err := proto.Unmarshal(response, got); err != nil {
		return fmt.Errorf("cannot decode the range response: %w", err)
	}
	if len(got.GetKvs()) != len(expected) || got.GetCount() != int64(len(expected)) {
		return fmt.Errorf("the response has %d keys and a count of %d, but both should be %d", len(got.GetKvs()), got.GetCount(), len(expected))
	}
	for i, kv := range got.GetKvs() {
		want := expected[i]
		switch {
		case !bytes.Equal(kv.GetKey(), want.Key) || !bytes.Equal(kv.GetValue(), want.Value):
			return fmt.Errorf("key %s does not have the value that was written", want.Key)
		case kv.GetModRevision() != want.ModRevision:
			return fmt.Errorf("key %s has revision %d, but its write returned revision %d", want.Key, kv.GetModRevision(), want.ModRevision)
		}
	}
	return nil
}

// encode marshals an etcd request. The error is ignored because only invalid UTF-8 in a string field
// could cause one, and these requests have no string fields.
func encode(m proto.Message) []byte {
	raw, _ := proto.Marshal(m)
	return raw
}

// exchange sends the calls concurrently, and repeats those whose auth token etcd rejects. It returns an error unless
// every call succeeds.
func (c *caller) exchange(calls []*rpc.Call) error {
	pending := slices.Clone(calls)
	return c.withLogin(func() error {
		if err := c.roundTrip(pending); err != nil {
			return err
		}

		pending = slices.DeleteFunc(pending, func(call *rpc.Call) bool { return call.Code == codes.OK })
		if len(pending) > 0 {
			return errors.New(etcd.Plain(pending[0].Method.Path(), pending[0].Message))
		}
		return nil
	})
}

// roundTrip sends the calls and waits until all have ended. It returns an error unless each ends exactly once.
func (c *caller) roundTrip(calls []*rpc.Call) error {
	for _, call := range calls {
		c.conn.Send(call)
	}
	c.conn.Flush()

	completedSlots := map[int]bool{}
	for len(completedSlots) < len(calls) {
		var err error
		c.completedCalls, err = c.conn.Receive(c.completedCalls[:0])
		if err != nil {
			return err
		}

		for _, call := range c.completedCalls {
			if completedSlots[call.Slot] {
				return errors.New("the engine completed the same call twice")
			}
			completedSlots[call.Slot] = true
		}
	}
	return nil
}
