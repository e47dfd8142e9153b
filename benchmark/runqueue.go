package benchmark

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"time"
)

// maxSampleGap is the longest time between two samples of the run queue.
const maxSampleGap = 100 * time.Millisecond

// meanRunQueue returns the mean number of this host's threads that run or wait for a core, until ctx ends.
// It returns nil if that is unknown, as it is on any system but Linux.
//
// The samples are taken at random times, on a timer of the kernel. Regular ones would keep hitting the same moment in
// the schedule of a fixed rate, and so would Go's timers, which fire when the process wakes for an operation.
func meanRunQueue(ctx context.Context) *float64 {
	loadavg, err := os.Open("/proc/loadavg")
	if err != nil {
		return nil
	}
	defer func() { _ = loadavg.Close() }() // It was only read.

	timer, err := newPreciseTimer()
	if err != nil {
		return nil
	}
	defer timer.close()
	defer context.AfterFunc(ctx, timer.cancel)()

	var threads, samples float64
	for {
		timer.sleep(1 + rand.N(maxSampleGap))
		if ctx.Err() != nil {
			return finiteOrNil(threads / samples)
		}

		runnable, err := readRunQueue(loadavg)
		if err != nil {
			return nil
		}
		threads += float64(runnable - 1) // The thread that reads the file is always running.
		samples++
	}
}

func readRunQueue(loadavg *os.File) (runnable int, err error) {
	var text [96]byte
	n, _ := loadavg.ReadAt(text[:], 0) // The file is shorter than the buffer, so even a good read returns an error.

	// The file has three load averages, and then the runnable and all threads: "0.20 0.18 0.12 1/80 11206".
	var average float64
	_, err = fmt.Sscanf(string(text[:n]), "%f %f %f %d/", &average, &average, &average, &runnable)
	return runnable, err
}
