package membermetrics

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"sync"
	"unique"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// maxLine is the maximum length of a line, in bytes. Longer ones are skipped.
	maxLine = 64 << 10
	// maxCount is the maximum value of a counter, so that sums cannot overflow.
	maxCount = 1 << 53
)

// exposition holds the parsed parts of a member's metrics.
type exposition struct {
	member cluster.ID           // the member that exposes them; 0 if they do not say
	digest cluster.Digest       // without its timestamp
	quota  cluster.Opt[float64] // bytes, +Inf for none
}

// parser extracts the metrics that we need from the text that is written to it, line by line.
// Parsing everything would take ten times as long, and most of the two thousand lines are not
// needed.
type parser struct {
	members []cluster.ID // of the cluster; empty if they are not known

	partial []byte // the beginning of an incomplete line
	labels  labels // of the current line
	key     []byte // of the current series

	member      cluster.ID
	quota       cluster.Opt[float64]
	series      map[seriesGroup]int
	truncated   bool
	lacksValues bool
	values      map[string]*cluster.DigestValue
	histograms  map[string]*cluster.DigestHistogram
}

func newParser(members []cluster.ID) *parser {
	return &parser{
		members: members, series: map[seriesGroup]int{},
		values: map[string]*cluster.DigestValue{}, histograms: map[string]*cluster.DigestHistogram{},
	}
}

// buffers holds read buffers for reuse, as there may be hundreds of members.
var buffers = sync.Pool{New: func() any { b := make([]byte, 32<<10); return &b }}

// parse reads and parses metrics until the end of r. If members are given, other peers are left out.
func parse(r io.Reader, members ...cluster.ID) (exposition, error) {
	p := newParser(members)
	buf := buffers.Get().(*[]byte)
	defer buffers.Put(buf)
	if _, err := io.CopyBuffer(p, r, *buf); err != nil {
		return exposition{}, fmt.Errorf("read the metrics: %w", err)
	}
	return p.finish()
}

// Write implements io.Writer. It never fails.
func (p *parser) Write(b []byte) (int, error) {
	written := len(b)
	for {
		line, rest, ended := bytes.Cut(b, []byte("\n"))
		line = line[:min(len(line), maxLine+1-len(p.partial))] // One more byte shows that it is too long.
		if !ended {
			p.partial = append(p.partial, line...)
			return written, nil
		}
		if len(p.partial) > 0 {
			p.partial = append(p.partial, line...)
			line = p.partial
		}
		p.line(line)
		p.partial, b = p.partial[:0], rest
	}
}

// finish parses the last line and returns the result.
func (p *parser) finish() (exposition, error) {
	if len(p.partial) > maxLine {
		return exposition{}, fmt.Errorf("the metrics response ends in the middle of a line longer than %d bytes", maxLine)
	}

	p.line(p.partial)
	if len(p.values) == 0 && len(p.histograms) == 0 {
		return exposition{}, errors.New("the response contains no etcd metrics")
	}
	return exposition{member: p.member, digest: p.digest(), quota: p.quota}, nil
}

// line parses one line, without its line feed.
func (p *parser) line(l []byte) {
	if len(l) < len("a 0") || l[0] == '#' {
		return
	}
	l = bytes.TrimSuffix(l, []byte("\r"))

	name, _, _ := bytes.Cut(l, []byte("{"))
	name, _, _ = bytes.Cut(name, []byte(" "))
	rest := l[len(name):]

	// Any client can cause such a line, because etcd copies its version into a label.
	if len(l) > maxLine {
		for _, n := range natives[string(name)] {
			p.noteLoss(n)
		}
		return
	}

	// etcd initially exposes hundreds of combinations of method and code with the value 0. They
	// show that the metric exists, but must not use up the series of the digest.
	zero := bytes.HasSuffix(l, []byte(" 0"))
	for _, n := range natives[string(name)] {
		switch {
		case !zero || (len(n.from) <= 1 && n.only[0] == ""):
			p.addSeries(n, rest)
		case len(n.from) == 0:
			p.key = append(p.key[:0], n.name...)
			p.value(n)
		}
	}

	switch string(name) {
	case serverIDMetric:
		if _, ok := p.parseSeries(rest); ok {
			if id, err := strconv.ParseUint(string(p.labels.get("server_id")), 16, 64); err == nil {
				p.member = cluster.ID(id)
			}
		}
	case quotaMetric:
		if v, ok := p.parseSeries(rest); ok {
			p.quota = cluster.QuotaOfFlag(v)
		}
	}
}

// addSeries adds a series of etcd to the digest. rest is its line without the name.
func (p *parser) addSeries(n native, rest []byte) {
	value, ok := p.parseSeries(rest)
	selected := n.only[0] == "" || string(p.labels.get(n.only[0])) == n.only[1]
	if !ok || !selected || p.aboutFormerPeer(n) {
		return
	}
	if n.requests != nil {
		p.addRequests(n, value)
		return
	}

	p.key = append(p.key[:0], n.name...)
	for _, l := range n.from {
		p.key = append(append(p.key, 0), n.label(p.labels.get(l))...)
	}

	if n.part != whole {
		p.histogram(n, value)
		return
	}
	if v := p.value(n); v != nil {
		if n.sign != 0 {
			value *= n.sign
		}
		v.Value += value
	}
}

// value returns the current series, creating it if necessary. It returns nil if there is no room.
func (p *parser) value(n native) *cluster.DigestValue {
	v := p.values[string(p.key)]
	if v != nil {
		return v
	}
	if !p.reserveSeries(n) {
		return nil
	}

	v = &cluster.DigestValue{Name: n.name, Labels: p.labelValues(n)}
	p.values[string(p.key)] = v
	return v
}

// labelValues returns our labels of the current series. All members share the strings, as most have the same
// few.
func (p *parser) labelValues(n native) []string {
	if n.requests != nil {
		return []string{n.requests.op(p.labels), n.requests.name}
	}
	if len(n.from) == 0 {
		return nil
	}
	values := make([]string, len(n.from))
	for i, l := range n.from {
		values[i] = unique.Make(string(n.label(p.labels.get(l)))).Value()
	}
	return values
}

// histogram adds a bucket, the sum or the count to the current series.
func (p *parser) histogram(n native, value float64) {
	h := p.histograms[string(p.key)]
	if h == nil {
		if !p.reserveSeries(n) {
			return
		}
		h = &cluster.DigestHistogram{Name: n.name, Labels: p.labelValues(n)}
		p.histograms[string(p.key)] = h
	}

	if n.part == sum {
		h.Sum += value
		return
	}
	if !(value >= 0 && value <= maxCount) {
		return
	}
	if n.part == count {
		h.Count += uint64(value)
		return
	}

	upper, err := strconv.ParseFloat(string(p.labels.get("le")), 64)
	if err != nil || math.IsInf(upper, 1) || math.IsNaN(upper) {
		return
	}
	for i := range h.Buckets { // several series may be summed up under one name
		if h.Buckets[i].Upper == upper {
			h.Buckets[i].Count += uint64(value)
			return
		}
	}

	if !p.reserveSeries(n) { // without its upper buckets, every quantile would be too low
		delete(p.histograms, string(p.key))
		return
	}
	h.Buckets = append(h.Buckets, cluster.DigestBucket{Upper: upper, Count: uint64(value)})
}

// digest sorts the series and corrects impossible values. The number of streams can be negative
// because it is the difference of two lines that etcd did not write at the same instant.
func (p *parser) digest() cluster.Digest {
	out := cluster.Digest{Truncated: p.truncated, OnlyHistogramsLost: p.truncated && !p.lacksValues}
	out.Values, out.Histograms = slices.Grow(out.Values, len(p.values)), slices.Grow(out.Histograms, len(p.histograms))

	for _, v := range p.values {
		if v.Name == cluster.DigestActiveStreams || v.Name == cluster.DigestActiveSnapshots || v.Name == cluster.DigestCompactRevision {
			v.Value = max(v.Value, 0) // etcd reports -1 before the first compaction
		}
		if !math.IsNaN(v.Value) {
			out.Values = append(out.Values, *v)
		}
	}
	for _, h := range p.histograms {
		if math.IsNaN(h.Sum) {
			continue
		}
		slices.SortStableFunc(h.Buckets, func(a, b cluster.DigestBucket) int { return cmp.Compare(a.Upper, b.Upper) })
		out.Histograms = append(out.Histograms, *h)
	}
	out.Histograms = keepBestRequestSource(out.Histograms)

	slices.SortFunc(out.Values, func(a, b cluster.DigestValue) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), slices.Compare(a.Labels, b.Labels))
	})
	slices.SortFunc(out.Histograms, func(a, b cluster.DigestHistogram) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), slices.Compare(a.Labels, b.Labels))
	})
	return out
}

// parseSeries parses the rest of a line after the name: optional labels in braces, which it leaves in
// labels, a value and an optional timestamp.
func (p *parser) parseSeries(b []byte) (value float64, ok bool) {
	p.labels = p.labels[:0]
	if len(b) > 0 && b[0] == '{' {
		b, ok = p.labels.parse(b[1:])
		if !ok {
			return 0, false
		}
	}
	text, _, _ := bytes.Cut(bytes.TrimSpace(b), []byte(" "))
	value, err := strconv.ParseFloat(string(text), 64)
	return value, err == nil
}

// labels are those of one line. They refer to it, so they are valid only until the next one.
type labels []struct{ name, value []byte }

// get returns the value of a label, or nil.
func (l labels) get(name string) []byte {
	for _, label := range slices.Backward(l) {
		if string(label.name) == name {
			return label.value
		}
	}
	return nil
}

// parse parses up to the closing brace, and returns what follows it.
func (l *labels) parse(b []byte) (rest []byte, ok bool) {
	for {
		b = bytes.TrimLeft(b, ", ")
		if len(b) > 0 && b[0] == '}' {
			return b[1:], true
		}
		name, after, found := bytes.Cut(b, []byte(`"`))
		if !found || len(name) == 0 || name[len(name)-1] != '=' {
			return nil, false
		}
		value, rest, found := cutQuoted(after)
		if !found {
			return nil, false
		}
		*l = append(*l, struct{ name, value []byte }{name[:len(name)-1], value})
		b = rest
	}
}

// cutQuoted returns the text before the closing quote, without escapes, and what follows the quote.
func cutQuoted(b []byte) (text, rest []byte, ok bool) {
	plain, rest, ok := bytes.Cut(b, []byte(`"`))
	if !ok || bytes.IndexByte(plain, '\\') < 0 {
		return plain, rest, ok
	}
	for i := 0; i < len(b); i++ {
		switch {
		case b[i] == '"':
			return text, b[i+1:], true
		case b[i] != '\\' || i+1 == len(b):
			text = append(text, b[i])
		case b[i+1] == 'n':
			text = append(text, '\n')
			i++
		default:
			text = append(text, b[i+1])
			i++
		}
	}
	return nil, nil, false
}

// label returns our value of a label.
func (n native) label(v []byte) []byte {
	if n.clientSupplied {
		return clientVersion(v)
	}
	return safeLabel(v)
}

// clientVersion returns the version of a client's library, such as 3.6, or "unknown" for clients
// that do not send one. Clients can send any text, and each would take a series: what is not a
// version of etcd is "other".
func clientVersion(v []byte) []byte {
	if len(v) == len("3.6") && v[0] == '3' && v[1] == '.' && '0' <= v[2] && v[2] <= '9' || string(v) == "unknown" {
		return v
	}
	return []byte("other")
}

// safeLabel is like cluster.SafeLabel, but does not copy the usual short and plain names.
func safeLabel(v []byte) []byte {
	const short = 64
	if len(v) > short || slices.ContainsFunc(v, func(c byte) bool { return c < ' ' || c > '~' }) {
		return []byte(cluster.SafeLabel(string(v)))
	}
	return v
}
