package benchmark

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// op is an operation in flight, with its current call.
type op struct {
	rpc.Call

	index   int64 // number of the operation in its phase
	kind    int   // index into the workload's kinds
	step    int   // number of earlier calls of this operation
	due     int64 // when it was due; nanoseconds since the start of the phase
	started int64 // when it started; nanoseconds since the start of the phase

	messages [][]byte // this op's own copies of the workload's templates
	lease    int64    // granted but not yet revoked
}

// kind is a type of operation within a workload.
type kind struct {
	name string
	read bool // counts as a read for the SLO, otherwise as a write
	// derived is true for a side effect of an operation, such as the watch event that follows a write.
	// If a workload has a derived kind, the run reports that kind's latency as the overall latency.
	derived bool
}

// workload creates operations. Its methods are called from many goroutines,
// each with its own ops.
type workload interface {
	// kinds returns the types of operations; op.kind is an index into them.
	kinds() []kind
	templates() []template
	// begin prepares the first call of operation o.index.
	begin(o *op)
	// end checks a response. It returns more = true if it has prepared a follow-up call for the same
	// operation. If the response is wrong, problem describes why.
	end(o *op) (more bool, problem string)
}

// singleCall is a workload whose operations are one call each, from one
// template.
type singleCall struct {
	kind    kind
	request template
	chooser keyChooser
	patch   func(s *singleCall, o *op, message []byte)
	check   func(response []byte) string // may be nil
}

func (s *singleCall) kinds() []kind         { return []kind{s.kind} }
func (s *singleCall) templates() []template { return []template{s.request} }

func (s *singleCall) begin(o *op) {
	m := o.messages[o.kind]
	o.Method, o.Request = s.request.method, m
	if s.patch != nil {
		s.patch(s, o, m)
		return
	}
	s.request.set(m, 0, s.chooser.key(o.index))
}

func (s *singleCall) end(o *op) (bool, string) {
	if s.check == nil {
		return false, ""
	}
	return false, s.check(o.Response)
}

// newWorkload returns the workload for c. The configuration must be valid.
func newWorkload(c Config, k keyspace, seed uint64) workload {
	b := &workloadBuilder{c: c, k: k, chooser: newKeyChooser(c.distribution(), c.keyCount(), seed), value: randomValue(c.ValueSize, seed)}
	switch c.Type {
	case Write:
		return b.writes()
	case Watch:
		return b.watchedWrites()
	case Read:
		return b.reads()
	case Mixed:
		return &mixed{parts: [2]*singleCall{b.reads(), b.writes()}, ratio: c.ReadRatio, seed: b.chooser.seed}
	case Ranges:
		return b.ranges()
	case Delete:
		return b.deletes()
	case Txns:
		return b.txns()
	case CAS:
		return b.cas()
	}
	return &leases{}
}

// workloadBuilder holds the inputs for a workload.
type workloadBuilder struct {
	c       Config
	k       keyspace
	chooser keyChooser
	value   []byte
}

func (b *workloadBuilder) writes() *singleCall {
	request := b.template(rpc.Put, 1, &pb.PutRequest{Key: b.placeholder(0), Value: b.value})
	return &singleCall{kind: kind{name: "write"}, chooser: b.chooser, request: request}
}

func (b *workloadBuilder) reads() *singleCall {
	return &singleCall{
		kind: kind{name: "read", read: true}, chooser: b.chooser,
		request: b.template(rpc.Range, 1, &pb.RangeRequest{Key: b.placeholder(0), Serializable: b.c.Serializable}),
		check:   func(response []byte) string { return checkKeyCount(response, 1) },
	}
}

func checkKeyCount(response []byte, want int64) string {
	if n := int64(varintField(response, rangeCountField)); n != want {
		return fmt.Sprintf("got %d keys, want %d", n, want)
	}
	return ""
}

func (b *workloadBuilder) ranges() *singleCall {
	size := b.c.RangeSize
	chooser := b.chooser
	chooser.keyCount -= size - 1 // so that every range is full
	return &singleCall{
		kind: kind{name: "range", read: true}, chooser: chooser,
		request: b.template(rpc.Range, 2, &pb.RangeRequest{
			Key: b.placeholder(0), RangeEnd: b.placeholder(1), Serializable: b.c.Serializable, CountOnly: b.c.CountOnly,
		}),
		patch: func(s *singleCall, o *op, m []byte) {
			from := s.chooser.key(o.index)
			s.request.set(m, 0, from)
			s.request.set(m, 1, from+size)
		},
		check: func(response []byte) string { return checkKeyCount(response, size) },
	}
}

func (b *workloadBuilder) deletes() *singleCall {
	chooser := b.chooser
	chooser.kind = Sequential // each key once
	return &singleCall{
		kind: kind{name: "delete"}, chooser: chooser,
		request: b.template(rpc.DeleteRange, 1, &pb.DeleteRangeRequest{Key: b.placeholder(0)}),
		check: func(response []byte) string {
			if n := varintField(response, deletedCountField); n != 1 {
				return fmt.Sprintf("deleted %d keys, want 1", n)
			}
			return ""
		},
	}
}

// txns returns transactions that compare one key and write several.
func (b *workloadBuilder) txns() *singleCall {
	n := b.c.TxnOps
	// Every key has a version of at least 0, so the comparison is evaluated and
	// always true.
	txn := &pb.TxnRequest{Compare: []*pb.Compare{{
		Key: b.placeholder(0), Target: pb.Compare_VERSION, Result: pb.Compare_GREATER,
		TargetUnion: &pb.Compare_Version{Version: -1},
	}}}

	for i := range n {
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{
			RequestPut: &pb.PutRequest{Key: b.placeholder(1 + i), Value: b.value},
		}})
	}

	return &singleCall{
		kind: kind{name: "txn"}, chooser: b.chooser,
		request: b.template(rpc.Txn, 1+n, txn),
		patch: func(s *singleCall, o *op, m []byte) {
			first := s.chooser.key(o.index)
			s.request.set(m, 0, first)
			for i := range n {
				s.request.set(m, 1+i, (first+int64(i))%s.chooser.keyCount)
			}
		},
		check: func(response []byte) string {
			if varintField(response, txnSucceededField) != 1 {
				return "the transaction's comparison failed, although it should always succeed"
			}
			return ""
		},
	}
}

// mixed either reads or writes. The choice depends only on the number of the
// operation, so runs with the same number of operations have the same reads.
type mixed struct {
	parts [2]*singleCall // by kind: read, write
	ratio float64
	seed  uint64
}

func (m *mixed) kinds() []kind         { return []kind{m.parts[0].kind, m.parts[1].kind} }
func (m *mixed) templates() []template { return []template{m.parts[0].request, m.parts[1].request} }

func (m *mixed) begin(o *op) {
	o.kind = 1
	if toUnitInterval(splitMix64(^m.seed+uint64(o.index))) < m.ratio {
		o.kind = 0
	}
	m.parts[o.kind].begin(o)
}

func (m *mixed) end(o *op) (bool, string) { return m.parts[o.kind].end(o) }

// cas is the compare-and-swap workload. Each operation reads a key, then writes it on condition
// that it has not changed, and retries on conflict.
type cas struct {
	*singleCall // the read
	k           keyspace
	value       []byte
	conflicts   atomic.Int64
}

func (b *workloadBuilder) cas() *cas {
	read := b.reads()
	read.kind = kind{name: "cas"}
	return &cas{singleCall: read, k: b.k, value: b.value}
}

func (c *cas) end(o *op) (bool, string) {
	var kvs *pb.RangeResponse
	if o.step == 0 {
		kvs = new(pb.RangeResponse)
		if err := proto.Unmarshal(o.Response, kvs); err != nil {
			return false, fmt.Sprintf("cannot decode the read response: %v", err)
		}
	} else {
		if varintField(o.Response, txnSucceededField) == 1 {
			return false, ""
		}
		c.conflicts.Add(1)
		response := new(pb.TxnResponse)
		if err := proto.Unmarshal(o.Response, response); err != nil {
			return false, fmt.Sprintf("cannot decode the transaction response: %v", err)
		}
		if len(response.GetResponses()) == 1 {
			kvs = response.GetResponses()[0].GetResponseRange()
		}
	}

	if len(kvs.GetKvs()) != 1 {
		return false, fmt.Sprintf("got %d keys, want 1", len(kvs.GetKvs()))
	}
	o.Method, o.Request = rpc.Txn, encode(c.swap(c.k.key(c.chooser.key(o.index)), kvs.GetKvs()[0].GetModRevision()))
	return true, ""
}

// swap returns a transaction that writes the key unless it has changed since
// the revision; if it has, it reads the key.
func (c *cas) swap(key []byte, revision int64) *pb.TxnRequest {
	return &pb.TxnRequest{
		Compare: []*pb.Compare{{
			Key: key, Target: pb.Compare_MOD, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision},
		}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: c.value}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}},
	}
}

// leases grants and revokes leases in turn, so each client has at most one.
type leases struct{}

// leaseTTL is how long leases stay if a run is killed, in seconds.
const leaseTTL = 60

func (leases) kinds() []kind         { return []kind{{name: "grant"}, {name: "revoke"}} }
func (leases) templates() []template { return nil }

func (leases) begin(o *op) {
	var m proto.Message = &pb.LeaseGrantRequest{TTL: leaseTTL}
	o.kind, o.Method = 0, rpc.LeaseGrant
	if o.lease != 0 {
		m = &pb.LeaseRevokeRequest{ID: o.lease}
		o.kind, o.Method = 1, rpc.LeaseRevoke
	}
	o.lease = 0
	o.Request = encode(m)
}

func (leases) end(o *op) (bool, string) {
	if o.kind == 0 {
		o.lease = int64(varintField(o.Response, leaseIDField))
		if o.lease == 0 {
			return false, "etcd granted a lease without an ID"
		}
	}
	return false, ""
}

// template is a request that is encoded only once. Only the numbers in its keys
// change from call to call.
type template struct {
	method  rpc.Method
	bytes   []byte
	digits  int
	offsets []int // position of each key's digits
}

// placeholder returns a stand-in for a template's i-th key, which is used to locate that key in the
// encoded message. Values are random, so an accidental match is practically impossible.
func (b *workloadBuilder) placeholder(i int) []byte { return b.k.key(int64(900_000 + i)) }

// template encodes a request and records the offset of each placeholder key.
func (b *workloadBuilder) template(method rpc.Method, keys int, request proto.Message) template {
	t := template{method: method, digits: b.k.digits, bytes: encode(request)}
	for i := range keys {
		t.offsets = append(t.offsets, bytes.Index(t.bytes, b.placeholder(i))+len(b.k.prefix))
	}
	return t
}

// set overwrites the placeholder at index key with key number n. The message must be a copy of the
// template.
func (t *template) set(message []byte, key int, n int64) {
	putDigits(message[t.offsets[key]:t.offsets[key]+t.digits], n)
}

// randomValue returns a value that cannot be compressed.
func randomValue(size int, seed uint64) []byte {
	b := make([]byte, size)
	var key [32]byte
	protowire.AppendFixed64(key[:0], seed)
	_, _ = rand.NewChaCha8(key).Read(b) // never fails
	return b
}

// varintField returns the number in field num of an encoded message, 0 if the field
// is missing.
func varintField(message []byte, num protowire.Number) uint64 {
	for len(message) > 0 {
		n, kind, size := protowire.ConsumeTag(message)
		if size < 0 {
			return 0
		}
		message = message[size:]
		if n == num && kind == protowire.VarintType {
			v, _ := protowire.ConsumeVarint(message)
			return v
		}
		size = protowire.ConsumeFieldValue(n, kind, message)
		if size < 0 {
			return 0
		}
		message = message[size:]
	}
	return 0
}

// Field numbers in etcd's responses.
const (
	rangeCountField   protowire.Number = 4
	deletedCountField protowire.Number = 2
	txnSucceededField protowire.Number = 2
	leaseIDField      protowire.Number = 2
)
