package ops

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const (
	// surveyResolution is the largest share of all data that is extrapolated from one sample.
	surveyResolution = 0.01
	// maxSplits and refineTime limit the effort that is spent on reaching that resolution.
	maxSplits  = 2000
	refineTime = 8 * time.Second
	// bytesPerSample is the intended size of a sample, so that large values are read in smaller numbers.
	bytesPerSample = 64 << 10
	// endOfKeys is the end of a range that has no upper bound.
	endOfKeys = "\x00"
)

// keySurvey knows how the data is distributed over the key space. etcd can count the keys in a range, but
// cannot report their size. The survey therefore divides the keys into spans, each with an exact count and a
// sample, and splits a span whenever it needs more detail.
type keySurvey struct {
	read  rangeReader
	spans []*keySpan // in key order
	// err is the first error in splitting a span. No request is sent after it, and totals are lower bounds.
	err error
}

// keySpan is a range of keys, of which the first ones have been read.
type keySpan struct {
	sample []sampledKey // never empty
	unread int64        // the number of keys between the sample and end
	end    string
	totals keyTotals // extrapolated from the sample
}

type sampledKey struct {
	name   string
	totals keyTotals
}

// keyTotals sums up current keys: their number, their size with the values, and how often they were written.
type keyTotals struct{ keys, bytes, writes int64 }

func (t keyTotals) plus(o keyTotals) keyTotals {
	return keyTotals{keys: t.keys + o.keys, bytes: t.bytes + o.bytes, writes: t.writes + o.writes}
}

func (t keyTotals) minus(o keyTotals) keyTotals {
	return keyTotals{keys: t.keys - o.keys, bytes: max(t.bytes-o.bytes, 0), writes: max(t.writes-o.writes, 0)}
}

// shareOf returns the largest of the three shares that t has of all. Many keys may hide large values, and
// many writes leave a long history, so the size alone does not decide what deserves attention.
func (t keyTotals) shareOf(all keyTotals) float64 {
	share := func(part, whole int64) float64 { return float64(part) / float64(max(whole, 1)) }
	return max(share(t.keys, all.keys), share(t.bytes, all.bytes), share(t.writes, all.writes))
}

func (t keyTotals) writesPerKey() float64 { return float64(t.writes) / float64(max(t.keys, 1)) }

func sampleOf(kvs []*mvccpb.KeyValue) []sampledKey {
	return lists.Map(kvs, func(kv *mvccpb.KeyValue) sampledKey {
		size := int64(len(kv.GetKey()) + len(kv.GetValue()))
		return sampledKey{name: string(kv.GetKey()), totals: keyTotals{keys: 1, bytes: size, writes: kv.GetVersion()}}
	})
}

func newKeySpan(sample []sampledKey, unread int64, end string) *keySpan {
	unread = max(unread, 0) // Clients may have added keys between two counts.

	var read keyTotals
	for _, key := range sample {
		read = read.plus(key.totals)
	}
	scaled := func(n int64) int64 { return int64(float64(n) / float64(read.keys) * float64(unread)) }
	rest := keyTotals{keys: unread, bytes: scaled(read.bytes), writes: scaled(read.writes)}

	return &keySpan{sample: sample, unread: unread, end: end, totals: read.plus(rest)}
}

func (s *keySpan) first() string { return s.sample[0].name }

// splitPoint returns where to split a span of several keys. The names of unread keys are unknown, so it
// follows the name of the last key that was read, one byte further each time.
func (s *keySpan) splitPoint() string {
	if s.unread == 0 {
		return s.sample[len(s.sample)/2].name
	}

	last := s.sample[len(s.sample)-1].name
	for length := 1; length <= len(last); length++ {
		if end := clientv3.GetPrefixRangeEnd(last[:length]); endsBefore(end, s.end) {
			return end
		}
	}
	return last + "\x00"
}

// endsBefore compares the ends of two ranges.
func endsBefore(a, b string) bool { return a != endOfKeys && (b == endOfKeys || a < b) }

// readSample reads up to limit keys from the start of a range. It returns the limit with which the response
// was small enough.
func (s *keySurvey) readSample(ctx context.Context, from, end string, limit int64) (*pb.RangeResponse, int64, error) {
	for {
		page, err := s.read(ctx, &pb.RangeRequest{Key: []byte(from), RangeEnd: []byte(end), Limit: limit, Serializable: true})
		if tooLarge := status.Code(err) == codes.ResourceExhausted; !tooLarge || limit == 1 {
			return page, limit, err
		}
		limit = max(limit/4, 1)
	}
}

// indexFrom returns the index of the first span that begins at or after a key.
func (s *keySurvey) indexFrom(key string) int {
	return sort.Search(len(s.spans), func(i int) bool { return s.spans[i].first() >= key })
}

// splitAt makes sure that no span has keys on both sides of a boundary.
func (s *keySurvey) splitAt(ctx context.Context, boundary string) {
	i := s.indexFrom(boundary) - 1
	if i < 0 {
		return
	}
	span := s.spans[i]

	if n := slices.IndexFunc(span.sample, func(k sampledKey) bool { return k.name >= boundary }); n >= 0 {
		s.spans[i] = newKeySpan(span.sample[:n], 0, boundary)
		s.spans = slices.Insert(s.spans, i+1, newKeySpan(span.sample[n:], span.unread, span.end))
		return
	}
	if span.unread == 0 || !endsBefore(boundary, span.end) || s.err != nil {
		return
	}

	limit := min(1+bytesPerSample*span.totals.keys/span.totals.bytes, keysPerSample)
	page, _, err := s.readSample(ctx, boundary, span.end, limit)
	if err != nil {
		s.err = err
		return
	}

	unread := span.unread - page.GetCount()
	if adjacent := boundary == span.sample[len(span.sample)-1].name+"\x00"; adjacent {
		unread = 0 // Any difference is due to keys that were deleted in the meantime.
	}
	s.spans[i] = newKeySpan(span.sample, unread, boundary)
	if sample := sampleOf(page.GetKvs()); len(sample) > 0 {
		s.spans = slices.Insert(s.spans, i+1, newKeySpan(sample, page.GetCount()-int64(len(sample)), span.end))
	}
}

// refine splits the largest spans, because the first keys of a large range say little about the others.
func (s *keySurvey) refine(ctx context.Context) {
	deadline := time.Now().Add(refineTime)
	for range maxSplits {
		span, share := s.largestSpan(func(span *keySpan) bool { return span.totals.keys > 1 })
		if share <= surveyResolution || s.err != nil || time.Now().After(deadline) {
			return
		}
		s.splitAt(ctx, span.splitPoint())
	}
}

// largestSpan returns the eligible span with the largest share of the data, or nil if none is eligible.
func (s *keySurvey) largestSpan(eligible func(*keySpan) bool) (largest *keySpan, share float64) {
	all := s.totalsUnder("")
	for _, span := range s.spans {
		if own := span.totals.shareOf(all); own > share && eligible(span) {
			largest, share = span, own
		}
	}
	return largest, share
}

// spansUnder returns the spans that begin with a prefix. The result is valid until the next split.
func (s *keySurvey) spansUnder(prefix string) []*keySpan {
	spans := s.spans[s.indexFrom(prefix):]
	return spans[:sort.Search(len(spans), func(i int) bool { return !strings.HasPrefix(spans[i].first(), prefix) })]
}

// measure returns the exact number of keys under a prefix, and their estimated size and writes.
func (s *keySurvey) measure(ctx context.Context, prefix string) keyTotals {
	s.splitAt(ctx, prefix)
	s.splitAt(ctx, clientv3.GetPrefixRangeEnd(prefix))
	return s.totalsUnder(prefix)
}

// totalsUnder returns the totals of a prefix that was measured before, or of all keys for "".
func (s *keySurvey) totalsUnder(prefix string) keyTotals {
	var sum keyTotals
	end := clientv3.GetPrefixRangeEnd(prefix)
	for _, span := range s.spansUnder(prefix) {
		if splitFailed := span.unread > 0 && endsBefore(end, span.end); splitFailed {
			span = newKeySpan(span.sample, 0, end)
		}
		sum = sum.plus(span.totals)
	}
	return sum
}

// keyRank is the place of a prefix in a list. The parts of a large base prefix come before a smaller base
// prefix, however small each part is; see [basePrefixOf].
type keyRank struct {
	base, prefix     string
	baseBytes, bytes int64
}

func (a keyRank) compare(b keyRank) int {
	return cmp.Or(
		cmp.Compare(b.baseBytes, a.baseBytes), strings.Compare(a.base, b.base),
		cmp.Compare(b.bytes, a.bytes), strings.Compare(a.prefix, b.prefix),
	)
}
