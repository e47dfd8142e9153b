package benchmark

import (
	"bytes"
	"slices"
	"testing"
)

// TestKeyChooserFollowsDistribution: each distribution has the properties that its name promises.
func TestKeyChooserFollowsDistribution(t *testing.T) {
	const space, draws = 10_000, 200_000
	share := func(kind string, hottest int) float64 {
		c := newKeyChooser(kind, space, 7)
		counts := make([]int, space)
		for i := range int64(draws) {
			k := c.key(i)
			if k != c.key(i) {
				t.Fatalf("%s: operation %d has two keys", kind, i)
			}
			counts[k]++
		}
		slices.SortFunc(counts, func(a, b int) int { return b - a })
		sum := 0
		for _, n := range counts[:hottest] {
			sum += n
		}
		return float64(sum) / draws
	}
	for _, c := range []struct {
		kind       string
		hottest    int
		least, top float64
	}{
		{Sequential, 100, 0.01, 0.0101},
		{Uniform, 100, 0.01, 0.02},
		{Zipf, 100, 0.49, 0.60}, // the hottest hundred of 10 000 get half
		{Zipf, 1, 0.08, 0.13},
	} {
		if got := share(c.kind, c.hottest); got < c.least || got > c.top {
			t.Errorf("%s: the hottest %d keys get %.3f, want %.3f to %.3f", c.kind, c.hottest, got, c.least, c.top)
		}
	}
	for _, n := range []int64{1, 2, 3, 5_000_000} {
		c := newKeyChooser(Zipf, n, 1)
		for i := range int64(1000) {
			if k := c.key(i); k < 0 || k >= n {
				t.Fatalf("zipf of %d keys: %d", n, k)
			}
		}
	}
}

func TestKeyspaceRangeEndAt(t *testing.T) {
	k := keyspace{"/p/", 6}
	for n, want := range map[int64]string{0: "/p/000000", 500: "/p/000500", 999_999: "/p/999999", 1_000_000: "/p0", 1_000_499: "/p0"} {
		if got := string(k.rangeEndAt(n)); got != want {
			t.Errorf("before %d: %q, want %q", n, got, want)
		}
	}
	for n := range int64(1000) {
		if from := n * 1000; bytes.Compare(k.key(from), k.rangeEndAt(from+deleteBatchSize)) >= 0 {
			t.Errorf("the range from %d is empty", from)
		}
	}
}
