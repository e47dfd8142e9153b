package main

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// The processors are limited when the tuning begins.
func TestExporterThatStartsLargeGetsAllProcessors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		limited := true
		read := func() heapUsage { return heapUsage{live: 2 * smallHeapBytes} }
		tuneRuntime(ctx, read, func(int) int { return 0 }, func(limit bool) { limited = limit })
		if limited {
			t.Error("the limit stays")
		}
	})
}

func TestGCPercentAdaptsToHeapUsage(t *testing.T) {
	const small, large, quiet, busy = 5 << 20, 12 << 20, 1 << 20, 50 << 20
	for name, tc := range map[string]struct {
		gogc, limit string
		spell       heapUsage // the live heap and the allocations per interval, in the second of three minutes
		want        []int
	}{
		"three members":  {spell: heapUsage{live: small, allocated: quiet}, want: []int{30}},
		"unit and chart": {limit: "230MiB", spell: heapUsage{live: small, allocated: quiet}, want: []int{30}},
		"a fleet":        {spell: heapUsage{live: large, allocated: quiet}, want: []int{30, 100, 30}},
		"a benchmark":    {spell: heapUsage{live: small, allocated: busy}, want: []int{30, 100, 30}},
		"GOGC wins":      {gogc: "100", spell: heapUsage{live: large, allocated: busy}},
	} {
		t.Setenv("GOGC", tc.gogc)
		t.Setenv("GOMEMLIMIT", tc.limit)
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()

			began, heap := time.Now(), heapUsage{allocated: busy}
			read := func() heapUsage {
				heap.live = small
				if time.Since(began).Truncate(time.Minute) == time.Minute {
					heap.live = tc.spell.live
					heap.allocated += tc.spell.allocated
				}
				return heap
			}

			var got []int
			var limits []bool
			tuneRuntime(ctx, read, func(percent int) int {
				got = append(got, percent)
				return 0
			}, func(limit bool) { limits = append(limits, limit) })
			if busy := tc.spell != (heapUsage{live: small, allocated: quiet}); !limits[0] || slices.Contains(limits, false) != busy {
				t.Errorf("%s: processors limited: %v", name, limits)
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("%s: percentages %v, want %v", name, got, tc.want)
			}
		})
	}
}
