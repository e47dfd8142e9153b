package main

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/olekukonko/tablewriter/pkg/twwidth"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/startup/firstgc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/startup/memprofile"
)

const (
	// These are the two GOGC values that tuneRuntime switches between.
	defaultGCPercent, lowGCPercent = 100, 30
	// smallHeapBytes is the largest live heap, in bytes, for which frequent garbage collection is still cheap.
	smallHeapBytes = 8 << 20
	// maxIdleAllocation is how many bytes the exporter may allocate per heapInterval and still count as idle. It
	// is enough for a few scrapes.
	maxIdleAllocation = 8 << 20
	// heapInterval is how often tuneRuntime re-evaluates the settings.
	heapInterval = 2 * time.Second
)

// ownsProcess is set by main and allows process-wide runtime tuning. It is false in tests, which run many
// commands in one process.
var ownsProcess bool

// reduceMemoryUse tunes the Go runtime to use less memory while the heap is small. The tuning stops when ctx is
// cancelled.
func reduceMemoryUse(ctx context.Context, servesProfiles bool) {
	// Free the cache that the table library allocates at startup. Only the ctl command uses that library.
	twwidth.SetCacheCapacity(0)
	if servesProfiles {
		memprofile.Enable()
	}

	// The limit comes first, because a collection starts a worker for each processor.
	background.LimitProcessors(true)
	firstgc.Run()

	go tuneRuntime(ctx, readHeap, debug.SetGCPercent, background.LimitProcessors)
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

// tuneRuntime saves memory while the heap is small and the exporter is idle, because that then costs little CPU
// time. It runs until ctx is cancelled. An explicit GOGC is respected. GOMEMLIMIT does not disable the tuning,
// because it is only an upper limit.
func tuneRuntime(ctx context.Context, read func() heapUsage, setPercent func(int) int, limitProcessors func(bool)) {
	saving, before := false, read()
	for first := true; ctx.Err() == nil; first = false {
		now := read()
		isIdle := now.allocated-before.allocated <= maxIdleAllocation

		// Change the settings only when needed, because doing so causes a stop-the-world pause.
		if wanted := isIdle && now.live <= smallHeapBytes; first || wanted != saving {
			saving = wanted
			limitProcessors(saving)
			if os.Getenv("GOGC") == "" {
				setPercent(gcPercent(saving))
			}
		}

		before = now
		background.Sleep(ctx, heapInterval)
	}
}

func gcPercent(saving bool) int {
	if saving {
		return lowGCPercent
	}
	return defaultGCPercent
}
