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

// The engines that send calls to etcd.
const (
	EngineAuto = "auto" // h2, after checking that its results match those of grpc
	EngineH2   = "h2"   // lightweight: uses little CPU in the client
	EngineGRPC = "grpc" // grpc-go, like other etcd clients
)

// Engines are the names of all engines.
func Engines() []string { return []string{EngineAuto, EngineH2, EngineGRPC} }

// engineOf returns the engine for a configuration, and whether to check it
// first. It depends on nothing else, so that runs with the same settings are
// comparable.
func engineOf(c Config) (e rpc.Engine, check bool) {
	if c.Engine == EngineGRPC {
		return grpc.Engine{}, false
	}
	return h2.Engine{}, c.Engine != EngineH2
}

// Settings of the engine check.
const (
	checkedKeys = 32
	// largestChecked is the size of the last value, which needs several HTTP/2
	// frames. The others are small.
	largestChecked = 40_000
	// checkTimeout limits each call, independently of the load's timeout: a
	// slow cluster is no reason to reject an engine.
	checkTimeout = 10 * time.Second
	// checkTries is how often calls may fail, as they do during an election.
	checkTries = 3
)

// checkEngine writes, reads and deletes some keys of the run through the
// engine, and fails if a result is wrong. It does not measure time. It reads
// the keys with grpc-go too, which also shows whether failed calls are the
// cluster's fault. wrote is false if it failed before the first write.
func (d *driver) checkEngine(ctx context.Context, k keyspace) (wrote bool, err error) {
	endpoint, err := d.observer.endpointFor(0)
	if err != nil {
		return false, err
	}

	reference, err := d.callerAt(ctx, grpc.Engine{}, endpoint, checkTimeout)
	if err != nil {
		return false, err
	}
	defer reference.close()
	return true, d.compareEngines(ctx, endpoint, k, reference)
}

// compareEngines repeats the check until it succeeds, or until the cause of its failure is clear.
func (d *driver) compareEngines(ctx context.Context, endpoint string, k keyspace, reference *caller) error {
	var problem error
	for range checkTries {
		problem = d.tryEngine(ctx, endpoint, k, reference)
		if problem == nil {
			return nil
		}

		// If grpc-go fails as well, the cluster is at fault and not the engine.
		_, err := reference.do(rpc.Put, &pb.PutRequest{Key: k.key(0)})
		if err == nil {
			_, err = reference.do(rpc.Range, k.all())
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			return fmt.Errorf("endpoint %s: write and read keys below %s: %w", endpoint, k.prefix, err)
		}

		if errors.As(problem, new(fuseError)) {
			return problem
		}
		if errors.As(problem, new(wrongAnswerError)) {
			break
		}
		background.Sleep(ctx, 500*time.Millisecond)
	}

	return fmt.Errorf("engine %s failed its self-check at %s: %w; use --engine=%s to measure with grpc-go instead",
		d.engine.Name(), endpoint, problem, EngineGRPC)
}

// wrongAnswerError means that calls succeeded with a wrong result.
type wrongAnswerError struct{ error }

// tryEngine makes one attempt at the check.
func (d *driver) tryEngine(ctx context.Context, endpoint string, k keyspace, reference *caller) error {
	c, err := d.callerAt(ctx, d.engine, endpoint, checkTimeout)
	if err != nil {
		return err
	}
	defer c.close()

	written := make([]*mvccpb.KeyValue, checkedKeys)
	calls := make([]*rpc.Call, checkedKeys)
	for i := range calls {
		size := 8 * i
		if i == checkedKeys-1 {
			size = largestChecked
		}
		written[i] = &mvccpb.KeyValue{Key: k.key(int64(i)), Value: randomValue(size, uint64(i))}
		calls[i] = &rpc.Call{Slot: i, Method: rpc.Put, Request: encode(&pb.PutRequest{Key: written[i].Key, Value: written[i].Value})}
		budget := d.observer.budget
		if fits := budget.reserve(rpc.Put, calls[i].Request); !fits {
			return fuseError{budget.exhaustedError()}
		}
	}
	if err := d.exchangePaced(ctx, c, calls); err != nil {
		return fmt.Errorf("writes: %w", err)
	}

	for i, call := range calls {
		answer := new(pb.PutResponse)
		if err := proto.Unmarshal(call.Response, answer); err != nil {
			return wrongAnswerError{fmt.Errorf("response to a write: %w", err)}
		}
		written[i].ModRevision = answer.GetHeader().GetRevision()
	}

	stored, err := reference.do(rpc.Range, k.all())
	if err != nil {
		return fmt.Errorf("read with grpc: %w", err)
	}
	if err := compareStored(stored, written); err != nil {
		return wrongAnswerError{fmt.Errorf("data it wrote: %w", err)}
	}

	for i := range calls {
		calls[i] = &rpc.Call{Slot: i, Method: rpc.Range, Request: encode(&pb.RangeRequest{Key: written[i].Key})}
	}
	if err := d.exchangePaced(ctx, c, calls); err != nil {
		return fmt.Errorf("reads: %w", err)
	}
	for i, call := range calls {
		if err := compareStored(call.Response, written[i:i+1]); err != nil {
			return wrongAnswerError{fmt.Errorf("data it read: %w", err)}
		}
	}

	answer, err := c.do(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: []byte(k.prefix), RangeEnd: k.end()})
	if err != nil {
		return fmt.Errorf("delete: %w", err)
	}
	if n := varintField(answer, deletedCount); n != checkedKeys {
		return wrongAnswerError{fmt.Errorf("%d keys deleted, want %d", n, checkedKeys)}
	}
	return nil
}

// exchangePaced makes the calls of the check. With a rate, only a few are in flight together.
func (d *driver) exchangePaced(ctx context.Context, c *caller, calls []*rpc.Call) error {
	if d.c.Rate == 0 {
		return c.exchange(calls)
	}

	const together = 4
	interval := time.Duration(together * float64(time.Second) / d.c.preparationRate())
	for group := range slices.Chunk(calls, together) {
		next := time.Now().Add(interval)
		if err := c.exchange(group); err != nil {
			return err
		}
		background.Sleep(ctx, time.Until(next))
	}
	return nil
}

// compareStored returns how the response to a read differs from what was
// written. It also checks the revisions that the writes returned.
func compareStored(answer []byte, written []*mvccpb.KeyValue) error {
	got := new(pb.RangeResponse)
	if err := proto.Unmarshal(answer, got); err != nil {
		return fmt.Errorf("decode: %w", err)
	}
	if len(got.GetKvs()) != len(written) || got.GetCount() != int64(len(written)) {
		return fmt.Errorf("%d keys and a count of %d, want %d", len(got.GetKvs()), got.GetCount(), len(written))
	}
	for i, kv := range got.GetKvs() {
		want := written[i]
		switch {
		case !bytes.Equal(kv.GetKey(), want.Key) || !bytes.Equal(kv.GetValue(), want.Value):
			return fmt.Errorf("key %s has a different value than was written", want.Key)
		case kv.GetModRevision() != want.ModRevision:
			return fmt.Errorf("key %s has revision %d, but its write returned %d", want.Key, kv.GetModRevision(), want.ModRevision)
		}
	}
	return nil
}

// encode encodes a request of etcd's API. That cannot fail, because it has no
// strings: keys and values are bytes.
func encode(m proto.Message) []byte {
	raw, _ := proto.Marshal(m)
	return raw
}

// exchange makes concurrent calls. It fails unless each ends exactly once, and
// successfully.
func (c *caller) exchange(calls []*rpc.Call) error {
	for _, call := range calls {
		c.conn.Send(call)
	}
	c.conn.Flush()

	ended := map[int]bool{}
	for n := 0; n < len(calls); {
		var err error
		c.done, err = c.conn.Receive(c.done[:0])
		if err != nil {
			return err
		}
		for _, call := range c.done {
			switch {
			case call.Code != codes.OK:
				return errors.New(etcd.Plain(call.Method.Path(), call.Message))
			case ended[call.Slot]:
				return errors.New("a call ended twice")
			}
			ended[call.Slot] = true
			n++
		}
	}
	return nil
}
