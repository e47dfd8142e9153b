package benchmark

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// op is an operation in flight. An operation consists of one or more RPCs, and the embedded Call is
// the current one.
type op struct {
	rpc.Call

	index   int64 // sequence number within the phase
	kind    int   // index into the workload's kinds
	step    int   // number of RPCs that this operation has already completed
	due     int64 // scheduled start time, in nanoseconds since the phase began
	started int64 // actual start time, in nanoseconds since the phase began

	messages [][]byte // private copies of the workload's request templates

	token         string    // the auth token when the current RPC was sent
	firstRejected time.Time // when etcd first rejected a token for the current RPC; zero if it has not

	lease          int64     // ID of the lease that still has to be revoked, if any
	leaseRequested time.Time // when the latest grant began
}

// kind is a type of operation within a workload.
type kind struct {
	name string
	// read is true if this kind counts towards the read throughput SLO rather than the write throughput
	// SLO.
	read bool
	// derived is true for a side effect of an operation, such as the watch event that follows a write.
	// If a workload has a derived kind, the run reports that kind's latency as the overall latency.
	derived bool
}

// workload builds the requests of a benchmark and checks the responses. Its methods are called
// concurrently, but never for the same op.
type workload interface {
	// kinds returns the types of operations; op.kind is an index into them.
	kinds() []kind
	templates() []template
	// begin sets the method and request for the operation's first RPC.
	begin(o *op)
	// end checks a response. It returns more = true if it has prepared a follow-up call for the same
	// operation. If the response is wrong, problem describes why.
	end(o *op) (more bool, problem string)
}

// singleCall is a workload in which each operation is a single RPC, built from a request template.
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
	chooser.keyCount -= size - 1 // keeps ranges from extending past the last key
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
	chooser.kind = Sequential // so that no key is deleted twice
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

// txns returns a workload of transactions that each compare one key and write Config.TxnOps keys.
func (b *workloadBuilder) txns() *singleCall {
	n := b.c.TxnOps
	// The condition "version > -1" holds for every key. It makes etcd evaluate a comparison without ever
	// failing the transaction.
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

// mixed is a workload of reads and writes. Whether an operation is a read or a write is calculated
// from the seed and the operation's index, so the mix does not depend on timing.
type mixed struct {
	parts [2]*singleCall // the read workload, then the write workload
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
	*singleCall // performs the initial read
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

// swap returns a transaction that writes the key if its ModRevision still equals revision.
// Otherwise, the transaction reads the key again.
func (c *cas) swap(key []byte, revision int64) *pb.TxnRequest {
	return &pb.TxnRequest{
		Compare: []*pb.Compare{{
			Key: key, Target: pb.Compare_MOD, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision},
		}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: c.value}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}},
	}
}

// leases is a workload in which each client alternates between granting a lease and revoking it.
type leases struct{}

// leaseTTL is the TTL of the benchmark's leases, in seconds. It limits how long they remain if the
// process is killed.
const leaseTTL = 60

func (leases) kinds() []kind         { return []kind{{name: "grant"}, {name: "revoke"}} }
func (leases) templates() []template { return nil }

func (leases) begin(o *op) {
	if o.lease == 0 {
		o.kind, o.Method, o.Request = 0, rpc.LeaseGrant, encode(&pb.LeaseGrantRequest{TTL: leaseTTL})
		o.leaseRequested = time.Now()
		return
	}

	o.kind, o.Method, o.Request = 1, rpc.LeaseRevoke, encode(&pb.LeaseRevokeRequest{ID: o.lease})
	o.lease = 0
}

// foundLeaseExpired reports whether the RPC revoked a lease that had outlived its TTL, as happens to a client that
// is rarely needed at the run's rate. etcd commits such a revocation like any other, so it counts as a success.
func (o *op) foundLeaseExpired() bool {
	return o.Method == rpc.LeaseRevoke && o.Code == codes.NotFound && o.Ended.Sub(o.leaseRequested) >= leaseTTL*time.Second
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

// template is a pre-encoded request. Each RPC overwrites only the digits of the keys, which avoids
// encoding the request again.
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

// set writes key number n into message, which must be a copy of t.bytes. keyIndex selects which of
// the request's keys to overwrite.
func (t *template) set(message []byte, keyIndex int, n int64) {
	putDigits(message[t.offsets[keyIndex]:t.offsets[keyIndex]+t.digits], n)
}

// randomValue returns a value that cannot be compressed.
func randomValue(size int, seed uint64) []byte {
	b := make([]byte, size)
	var key [32]byte
	protowire.AppendFixed64(key[:0], seed)
	_, _ = rand.NewChaCha8(key).Read(b) // never fails
	return b
}

// varintField returns the value of varint field num in an encoded protobuf message, or 0 if the
// field is missing.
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
