package store

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
)

// Sum summarises the values of a metric over a period. Sums can be merged: percentiles are always computed
// from histogram counts, whether for a minute or a year, and never from other percentiles. The zero Sum
// contains no values.
type Sum struct {
	N              uint64 // number of values
	Min, Max, Last uint64
	Total          uint64
	counts         []binCount // sorted by bin; nil if all values equal Min
}

// binCount is the number of values in a bin.
type binCount struct{ bin, n uint64 }

// Each bin is 4 % wider than the previous one, so a percentile is off by at most
// 2 %.
const (
	binError = 0.02
	binRatio = (1 + binError) / (1 - binError)
	maxBins  = 1200 // enough for all values below 2^64
)

var logRatio = math.Log(binRatio)

// binOf returns the bin of a value; 0 and 1 have bins of their own.
func binOf(v uint64) uint64 {
	if v == 0 {
		return 0
	}
	return 1 + uint64(math.Ceil(math.Log(float64(v))/logRatio-1e-9))
}

// binMidpoint returns the value that represents a bin.
func binMidpoint(bin uint64) float64 {
	if bin <= 1 {
		return float64(bin)
	}
	return 2 * math.Pow(binRatio, float64(bin-1)) / (binRatio + 1)
}

// SumOf returns the Sum of one value.
func SumOf(v uint64) Sum { return Sum{N: 1, Min: v, Max: v, Last: v, Total: v} }

// MaxAggregate is the largest value that [SumOfAggregate] accepts.
const MaxAggregate = math.MaxInt64 / aggregateWeight

// aggregateWeight is the number of values that an aggregate stands for, which gives its mean six decimal places.
const aggregateWeight = 1_000_000

// SumOfAggregate returns a Sum for a value that is already aggregated. Only its mean keeps the fraction, because
// the other aggregates are measured values, which are whole numbers.
func SumOfAggregate(v float64) Sum {
	s := SumOf(uint64(math.Round(v)))
	s.N, s.Total = aggregateWeight, uint64(math.Round(v*aggregateWeight))
	return s
}

// Then returns the Sum of the values in s and next. The values in next must be the more recent ones.
func (s Sum) Then(next Sum) Sum {
	switch {
	case s.N == 0:
		return next
	case next.N == 0:
		return s
	}
	merged := Sum{
		N: s.N + next.N, Min: min(s.Min, next.Min), Max: max(s.Max, next.Max), Last: next.Last, Total: s.Total + next.Total,
	}
	if merged.Min != merged.Max && s.hasPercentiles() && next.hasPercentiles() {
		merged.counts = mergeCounts(s.bins(), next.bins())
	}
	return merged
}

// hasPercentiles reports whether s contains the histogram data needed for percentiles.
func (s Sum) hasPercentiles() bool { return s.counts != nil || s.Min == s.Max }

func (s Sum) bins() []binCount {
	if s.counts != nil || s.N == 0 {
		return s.counts
	}
	return []binCount{{binOf(s.Min), s.N}}
}

func mergeCounts(a, b []binCount) []binCount {
	out := make([]binCount, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0].bin < b[0].bin:
			out, a = append(out, a[0]), a[1:]
		case a[0].bin > b[0].bin:
			out, b = append(out, b[0]), b[1:]
		default:
			out = append(out, binCount{a[0].bin, a[0].n + b[0].n})
			a, b = a[1:], b[1:]
		}
	}
	return append(append(out, a...), b...)
}

// Mean returns the mean of the values. There must be at least one.
func (s Sum) Mean() float64 { return float64(s.Total) / float64(s.N) }

// Percentile returns the nearest-rank percentile, with an error of at most 2 %. There must be at least one value.
func (s Sum) Percentile(percent uint64) float64 {
	rank := max((s.N*percent+99)/100, 1)
	if rank == s.N {
		return float64(s.Max)
	}
	seen := uint64(0)
	for _, c := range s.counts {
		seen += c.n
		if seen >= rank {
			return min(max(binMidpoint(c.bin), float64(s.Min)), float64(s.Max))
		}
	}
	return float64(s.Max)
}

// AppendTo appends the binary encoding of s to b. The encoding takes one byte if s has no values, and about a
// dozen bytes if its values are all similar.
func (s Sum) AppendTo(b []byte) []byte {
	b = binary.AppendUvarint(b, s.N)
	if s.N == 0 {
		return b
	}
	for _, v := range []uint64{s.Min, s.Max - s.Min, s.Last - s.Min, s.Total - s.N*s.Min} {
		b = binary.AppendUvarint(b, v)
	}
	if s.Min == s.Max {
		return b
	}
	b = binary.AppendUvarint(b, uint64(len(s.counts)))
	before := uint64(0)
	for _, c := range s.counts {
		b = binary.AppendUvarint(binary.AppendUvarint(b, c.bin-before), c.n)
		before = c.bin
	}
	return b
}

var errInvalidSum = errors.New("invalid encoding of downsampled history data")

// skipVarints skips n varints in b and returns the rest. The last byte of a varint is less than 0x80.
func skipVarints(b []byte, n uint64) ([]byte, error) {
	for i, c := range b {
		if n == 0 {
			return b[i:], nil
		}
		if c < 0x80 {
			n--
		}
	}
	if n > 0 {
		return nil, errInvalidSum
	}
	return nil, nil
}

// readSum decodes the output of AppendTo and returns the remaining bytes. If counts is false, it skips the
// histogram, which is faster but leaves the Sum without percentiles.
func readSum(b []byte, counts bool) (s Sum, rest []byte, err error) {
	next := func() uint64 {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			err, b = errInvalidSum, nil
			return 0
		}
		b = b[n:]
		return v
	}

	s.N = next()
	if s.N == 0 {
		return Sum{}, b, err
	}
	s.Min = next()
	s.Max = s.Min + next()
	s.Last = s.Min + next()
	s.Total = s.N*s.Min + next()

	if s.Min != s.Max {
		n := next()
		if n > maxBins || n > uint64(len(b)) {
			return Sum{}, nil, errInvalidSum
		}
		if !counts && err == nil {
			b, err = skipVarints(b, 2*n)
			return s, b, err
		}
		s.counts = slices.Grow(s.counts, int(n))
		bin, all := uint64(0), uint64(0)
		for range n {
			c := binCount{bin + next(), next()}
			bin, all = c.bin, all+c.n
			s.counts = append(s.counts, c)
		}
		if all != s.N && err == nil {
			err = errInvalidSum
		}
	}

	if err != nil {
		return Sum{}, nil, err
	}
	return s, b, nil
}
