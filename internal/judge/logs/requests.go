package logs

import (
	"bytes"
	"net"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// operation is a kind of request. The values appear in JSON.
type operation string

const (
	opRead   operation = "read"
	opWrite  operation = "write"
	opDelete operation = "delete"
	opOther  operation = "other" // any other request, such as a lease operation, a login or a compaction
)

// lineKind is one of the three lines that etcd may log about a request.
type lineKind uint8

const (
	applyLine lineKind = 1 << iota // "apply request took too long", over 100 ms; for a write, only the apply time
	traceLine                      // a trace with the duration of each step, for requests over 100 ms
	statsLine                      // "request stats" with the caller's address, for requests over 300 ms
)

// request combines the information from all log lines about one request.
type request struct {
	lines lineKind
	op    operation
	isTxn bool
	key   []byte
	end   time.Time
	took  time.Duration

	caller   []byte
	bytes    int64 // the size of a read's response or of a write's values
	keys     int64 // the number of keys returned, counted or deleted
	revision int64

	applyTime time.Duration // how long a write took to apply, if that was slow
	steps     traceDurations

	sizeLost, stepsLost bool // the line was truncated before the size or the steps
	failed              bool
	deletesRange        bool

	// Since etcd 3.7, all traces have the same message, so they are sampled like other frequent lines.
	sampleable        bool
	droppedBySampling int // the number of similar requests dropped by sampling
}

// addRequestLine processes the entry if it describes a request, and reports whether it does.
func (a *Analysis) addRequestLine(m *member, e *etcdlog.Entry) bool {
	r := request{end: e.Time}
	switch {
	case string(e.Message) == "apply request took too long":
		r.readApply(e)
		a.addRequestError(m, e)
	case string(e.Message) == "request stats":
		r.readStats(e)
	case string(e.Message) == "trace":
		a.hasV37Traces, r.sampleable = true, true
		r.readTrace(e, e.Text("operation"))
	case bytes.HasPrefix(e.Message, []byte("trace[")):
		_, name, _ := bytes.Cut(e.Message, []byte("] "))
		r.readTrace(e, name)
	default:
		return false
	}

	// Ignore a statistics line below warning level, because at debug level etcd logs one for every request,
	// slow or not.
	if r.lines != 0 && (r.lines != statsLine || e.Level >= etcdlog.Warn) {
		a.joinRequestLine(m, &r)
	}
	return true
}

func (r *request) readApply(e *etcdlog.Entry) {
	content, response := e.Text("request"), e.Text("response")
	r.lines, r.took, r.key = applyLine, e.Duration("took"), firstKey(content)
	r.keys = sumAfter(response, "range_response_count:")
	r.sizeLost = e.IsFieldCutOff("response") || r.took == 0
	r.failed = len(e.Text("error")) > 0 || bytes.HasPrefix(response, []byte("error:"))

	// Only requests that went through raft have a header, so a request without one is a read.
	if !bytes.HasPrefix(content, []byte("header:")) && len(content) > 0 {
		r.op, r.bytes = opRead, numberAfter(response, "size:")
		r.isTxn = bytes.HasPrefix(content, []byte("compare:")) || bytes.HasPrefix(content, []byte("success:"))
		return
	}

	r.applyTime, r.bytes = r.took, writtenBytes(content)
	r.isTxn = bytes.Contains(content, []byte(" txn:"))
	r.op = writeOperation(content)
	r.deletesRange = r.op == opDelete && bytes.Contains(content, []byte(" range_end:"))
	if r.isTxn && r.op == opOther {
		r.op, r.bytes = opRead, numberAfter(response, "size:")
	}
}

func (r *request) readStats(e *etcdlog.Entry) {
	content, method := e.Text("request content"), e.Text("response type")
	r.lines, r.took, r.key = statsLine, e.Duration("time spent"), firstKey(content)
	r.caller, r.keys = e.Text("remote"), e.Number("response count")
	r.sizeLost = e.IsFieldCutOff("request content") || r.took == 0

	switch string(method[bytes.LastIndexByte(method, '/')+1:]) {
	case "Range":
		r.op = opRead
	case "Put":
		r.op = opWrite
	case "DeleteRange":
		r.op = opDelete
	case "Txn":
		r.op, r.isTxn = writeOperation(content), true
		if r.op == opOther {
			r.op = opRead
		}
	case "Defragment", "Snapshot", "Hash", "HashKV": // Ignore maintenance calls, which are always slow.
		r.lines = 0
	default:
		r.op = opOther
	}

	r.bytes = writtenBytes(content)
	if r.op == opRead {
		r.bytes = e.Number("response size")
	}
}

func (r *request) readTrace(e *etcdlog.Entry, name []byte) {
	detail := e.Text("detail")
	switch string(name) {
	case "range":
		r.op, r.key, r.keys = opRead, valueAfter(detail, "range_begin:"), numberAfter(detail, "response_count:")
	case "put":
		r.op, r.key, r.bytes = opWrite, valueAfter(detail, "key:"), numberAfter(detail, "req_size:")
	case "delete_range":
		r.op, r.key = opDelete, valueAfter(detail, "key:")
	case "transaction":
		r.op, r.isTxn = opWrite, true
		if bytes.Contains(detail, []byte("read_only:true")) {
			r.op = opRead
		}
	default: // Other traces, such as linearizableReadLoop, are not client requests.
		return
	}

	r.lines, r.took, r.revision = traceLine, e.Duration("duration"), numberAfter(detail, "response_revision:")
	r.steps, r.stepsLost = readSteps(e.Raw("steps")), e.IsFieldCutOff("steps")
}

func writeOperation(content []byte) operation {
	switch {
	case containsAny(content, "put:<", "put:{"):
		return opWrite
	case bytes.Contains(content, []byte("delete_range:")):
		return opDelete
	}
	return opOther
}

// traceDurations totals the durations of a trace's steps, grouped by what each step can wait for.
type traceDurations struct {
	raft      time.Duration // waits for the disk, the network, the leader or earlier requests
	store     time.Duration // reads the index or the database, after waiting for their locks
	computing time.Duration // needs nothing but the CPU
}

// readSteps parses the steps of a trace, each of the form "'name' {fields} (duration: 1ms)".
func readSteps(list []byte) (s traceDurations) {
	for {
		step, rest, found := bytes.Cut(list, []byte("(duration: "))
		if !found {
			return s
		}
		var duration []byte
		duration, list, _ = bytes.Cut(rest, []byte(")"))
		_, name, _ := bytes.Cut(step, []byte("'"))
		name, _, _ = bytes.Cut(name, []byte("'"))

		switch took := etcdlog.ParseDuration(duration); string(name) {
		case "agreement among raft nodes before linearized reading", "process raft request":
			s.raft += took
		case "filter and sort the key-value pairs", "assemble the response", "marshal mvccpb.KeyValue":
			s.computing += took
		default:
			s.store += took
		}
	}
}

// firstKey returns the first key in the text form of a request.
func firstKey(content []byte) []byte {
	start := bytes.Index(content, []byte(`key:"`))
	if start < 0 {
		return nil
	}
	quoted := content[start+len("key:"):]

	key, _, _ := bytes.Cut(quoted[1:], []byte(`"`))
	if bytes.IndexByte(key, '\\') < 0 {
		return key
	}
	if whole, err := strconv.QuotedPrefix(string(quoted)); err == nil {
		text, _ := strconv.Unquote(whole) // This cannot fail, because QuotedPrefix has validated the string.
		return []byte(text)
	}
	return key
}

func numberAfter(text []byte, name string) int64 {
	_, rest, _ := bytes.Cut(text, []byte(name))
	return etcdlog.LeadingNumber(rest)
}

// sumAfter adds up the numbers that follow each occurrence of name.
func sumAfter(text []byte, name string) (sum int64) {
	for found := true; found; {
		_, text, found = bytes.Cut(text, []byte(name))
		sum += etcdlog.LeadingNumber(text)
	}
	return sum
}

// writtenBytes returns the size of a request's values. Only one branch of a transaction runs, and the log does
// not say which.
func writtenBytes(content []byte) int64 {
	success, failure, _ := bytes.Cut(content, []byte(" failure:<"))
	return max(sumAfter(success, "value_size:"), sumAfter(failure, "value_size:"))
}

// valueAfter returns the value of the named field in a trace's detail, which has the form "{name:value;
// name:value; }".
func valueAfter(detail []byte, name string) []byte {
	_, rest, _ := bytes.Cut(detail, []byte(name))
	value, _, _ := bytes.Cut(rest, []byte("; "))
	return value
}

// hostOf returns the address of a caller without its port, which changes with every connection.
func hostOf(remote []byte) string {
	host, _, err := net.SplitHostPort(string(remote))
	if err != nil {
		return string(remote)
	}
	return host
}

// These are the sizes from which a request is expensive for etcd. A smaller request takes a few milliseconds.
const (
	largeRequestBytes = 1 << 20
	largeKeyCount     = 1000

	// mediumReadBytes is the response size at which a read is slower than most, although it does not take 100
	// ms on its own.
	mediumReadBytes = 256 << 10
)

// isExpensive reports whether the request was slow because of what it asked for, not because it waited.
func (r *request) isExpensive() bool {
	own := r.took - r.steps.raft
	if r.op != opRead {
		own = r.applyTime // A write's raft step includes the apply, so use the apply time.
	}

	// Even a busy machine handles a megabyte in a second, or 5,000 keys. A request that took longer than
	// that has waited for a lock or for the CPU.
	if own.Seconds() > float64(r.bytes)/1e6+float64(r.keys)/5000 {
		return false
	}
	large := r.bytes >= largeRequestBytes || r.keys >= largeKeyCount
	return large && (own >= 100*time.Millisecond || own >= r.took/3) || r.bytes >= mediumReadBytes && own >= r.took*3/4
}
