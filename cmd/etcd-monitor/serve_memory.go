package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/olekukonko/tablewriter/pkg/twwidth"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// Between two collections, the heap grows by one of these percentages.
	defaultGCPercent, frugalGCPercent = 100, 55
	// smallHeap is the largest live heap that is cheap to collect more often, in bytes.
	smallHeap = 8 << 20
	// quietAllocation is the most that a quiet exporter allocates in a heapInterval, in bytes.
	// It is enough for a few scrapes.
	quietAllocation = 8 << 20
	// heapInterval is how often the percentage is chosen.
	heapInterval = 2 * time.Second
)

// ownsProcess is set by main. Tests run many commands in one process, whose runtime is not for
// any of them to tune.
var ownsProcess bool

// saveMemory keeps the memory of a small exporter low until ctx ends.
func saveMemory(ctx context.Context, servesProfiles bool) {
	twwidth.SetCacheCapacity(0) // The library allocates its cache on import, but only ctl prints tables.
	if !servesProfiles {
		runtime.MemProfileRate = 0
	}

	go tuneGC(ctx, readHeap, debug.SetGCPercent)
}

// heapUsage is a reading of the heap, in bytes.
type heapUsage struct {
	live      uint64 // at the last collection
	allocated uint64 // since the process started
}

func readHeap() heapUsage {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(samples)
	return heapUsage{live: samples[0].Value.Uint64(), allocated: samples[1].Value.Uint64()}
}

// tuneGC follows the heap with gcPercent until ctx ends, unless the user has set GOGC.
// GOMEMLIMIT is only a ceiling, so it is no reason to use more memory below it.
func tuneGC(ctx context.Context, read func() heapUsage, setPercent func(int) int) {
	if os.Getenv("GOGC") != "" {
		return
	}

	current, before := defaultGCPercent, read()
	for ctx.Err() == nil {
		now := read()
		if wanted := gcPercent(before, now); wanted != current { // Each change stops the world.
			setPercent(wanted)
			current = wanted
		}

		before = now
		background.Sleep(ctx, heapInterval)
	}
}

// gcPercent trades CPU time for memory only while collections are short and rare. A large fleet,
// a benchmark and a flood of requests get Go's default.
func gcPercent(before, now heapUsage) int {
	quiet := now.allocated-before.allocated <= quietAllocation
	if quiet && now.live <= smallHeap {
		return frugalGCPercent
	}
	return defaultGCPercent
}
