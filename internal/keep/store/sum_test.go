package store

import (
	"math"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// rank95 returns the 95th percentile by nearest rank.
func rank95(values []uint64) uint64 {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[(len(sorted)*95+99)/100-1]
}

// In whatever order values are merged, the sum matches the values themselves
// exactly, and their percentile approximately.
func TestMergedSumsMatchRawValues(t *testing.T) {
	random := suite.Random(t)
	for name, next := range map[string]func() uint64{
		"nothing changes": func() uint64 { return 8 << 30 },
		"zeros and ones":  func() uint64 { return random.Uint64N(2) },
		"latencies":       func() uint64 { return uint64(500 * math.Exp(random.NormFloat64())) },
		"anything":        func() uint64 { return random.Uint64N(1 << random.Uint64N(44)) },
	} {
		var values []uint64
		parts := make([]Sum, 1, 50)
		for range 2000 {
			v := next()
			values = append(values, v)
			if random.IntN(40) == 0 && len(parts) < cap(parts) {
				parts = append(parts, Sum{})
			}
			parts[len(parts)-1] = parts[len(parts)-1].Then(SumOf(v))
		}
		var whole Sum
		for _, p := range parts {
			back, rest, err := readSum(append(p.AppendTo(nil), 7), true)
			if err != nil || len(rest) != 1 {
				t.Fatalf("%s: %v, %d bytes left", name, err, len(rest))
			}
			whole = whole.Then(back)
		}
		total := uint64(0)
		for _, v := range values {
			total += v
		}
		if whole.N != 2000 || whole.Min != slices.Min(values) || whole.Max != slices.Max(values) || whole.Last != values[1999] || whole.Total != total {
			t.Errorf("%s: %+v, want %d to %d, last %d, total %d", name, whole, slices.Min(values), slices.Max(values), values[1999], total)
		}
		if got, want := whole.Percentile(95), float64(rank95(values)); math.Abs(got-want) > 0.0201*want {
			t.Errorf("%s: p95 is %g, want %g", name, got, want)
		}
	}
}

// A percentile of percentiles would be wrong here: one bad minute in an hour.
func TestPercentileIgnoresOneBadMinuteInAnHour(t *testing.T) {
	var hour Sum
	for minute := range 60 {
		for range 100 {
			v := uint64(1000)
			if minute == 0 {
				v = 1_000_000
			}
			hour = hour.Then(SumOf(v))
		}
	}
	if p95 := hour.Percentile(95); p95 > 1020 {
		t.Errorf("one minute of 60 moves the 95th percentile to %g", p95)
	}
}

func FuzzSum(f *testing.F) {
	f.Add([]byte{0})
	f.Add(SumOf(7).AppendTo(nil))
	f.Add(SumOf(7).Then(SumOf(900)).Then(SumOf(0)).AppendTo(nil))
	f.Add(SumOf(1).AppendTo(SumOf(7).Then(SumOf(900)).Then(SumOf(300)).AppendTo(nil)))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, left, err := readSum(b, true)
		if err != nil {
			return
		}
		if fast, rest, err := readSum(b, false); err != nil || fast.N != s.N || fast.Total != s.Total || len(rest) != len(left) {
			t.Errorf("without counts, %+v gives %+v with %d bytes left instead of %d: %v", s, fast, len(rest), len(left), err)
		}
		again, rest, err := readSum(s.AppendTo(nil), true)
		if err != nil || len(rest) > 0 || again.N != s.N || again.Max != s.Max {
			t.Errorf("%+v gives %+v: %v", s, again, err)
		}
	})
}
