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
	// These are the two GOGC values that tuneGC switches between.
	defaultGCPercent, lowGCPercent = 100, 55
	// smallHeapBytes is the largest live heap, in bytes, for which frequent garbage collection is still cheap.
	smallHeapBytes = 8 << 20
	// maxIdleAllocation is how many bytes the exporter may allocate per heapInterval and still count as idle. It
	// is enough for a few scrapes.
	maxIdleAllocation = 8 << 20
	// heapInterval is how often tuneGC re-evaluates the GC percentage.
	heapInterval = 2 * time.Second
)

// ownsProcess is set by main and allows process-wide runtime tuning. It is false in tests, which run many
// commands in one process.
var ownsProcess bool

// reduceMemoryUse tunes the Go runtime to use less memory while the heap is small. GC tuning stops when ctx is
// cancelled.
func reduceMemoryUse(ctx context.Context, servesProfiles bool) {
	// Free the cache that the table library allocates at startup. Only the ctl command uses that library.
	twwidth.SetCacheCapacity(0)
	if !servesProfiles {
		runtime.MemProfileRate = 0
	}

	go tuneGC(ctx, readHeap, debug.SetGCPercent)
}

// heapUsage is a sample of heap statistics, in bytes.
type heapUsage struct {
	live      uint64 // live heap after the last garbage collection
	allocated uint64 // total allocations since the process started
}

func readHeap() heapUsage {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(samples)
	return heapUsage{live: samples[0].Value.Uint64(), allocated: samples[1].Value.Uint64()}
}

// tuneGC periodically adjusts the GC percentage until ctx is cancelled. It does nothing if the user has set
// GOGC. Setting GOMEMLIMIT does not disable the tuning, because GOMEMLIMIT is only an upper limit.
func tuneGC(ctx context.Context, read func() heapUsage, setPercent func(int) int) {
	if os.Getenv("GOGC") != "" {
		return
	}

	current, before := defaultGCPercent, read()
	for ctx.Err() == nil {
		now := read()
		// Set the percentage only if it has changed, because doing so causes a stop-the-world pause.
		if wanted := gcPercent(before, now); wanted != current {
			setPercent(wanted)
			current = wanted
		}

		before = now
		background.Sleep(ctx, heapInterval)
	}
}

// gcPercent returns a low GC percentage while the heap is small and the exporter is idle, because extra
// collections then cost little CPU time. Otherwise it returns Go's default.
func gcPercent(before, now heapUsage) int {
	idle := now.allocated-before.allocated <= maxIdleAllocation
	if idle && now.live <= smallHeapBytes {
		return lowGCPercent
	}
	return defaultGCPercent
}
