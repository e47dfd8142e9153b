package diskbench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

const (
	// segmentSize is the size of a WAL segment in bytes. It equals etcd's wal.SegmentSizeBytes.
	segmentSize = 64_000_000
	// recordSize is the size of each write in bytes. It matches the usual fio test for etcd, so that results
	// are comparable.
	recordSize = 2300
)

// The names of the writer's file operations, as shown in reports.
const (
	callCreate      = "create"
	callPreallocate = "preallocate"
	callWrite       = "write"
	callSync        = "sync"
	callRemove      = "remove"
)

// writer writes the simulated WAL. It runs in a separate goroutine, because a hung system call cannot be interrupted.
type writer struct {
	config  Config
	files   *segments
	started time.Time

	mu           sync.Mutex // guards the fields below
	syncs        *benchmark.Histogram
	longestWrite time.Duration
	currentCall  string // the operation in progress, or ""
	callStarted  time.Time
	abandoned    bool
}

func newWriter(c Config, files *segments) *writer {
	return &writer{config: c, files: files, started: time.Now(), syncs: benchmark.NewHistogram()}
}

// supervise runs the writer until it finishes, ctx is done, or a call hangs. A hung call is reported as a
// result rather than an error.
func (w *writer) supervise(ctx context.Context) error {
	writing, stop := context.WithTimeout(ctx, w.config.Duration)
	defer stop()
	done := make(chan error, 1)
	go func() { done <- w.writeLog(writing) }()

	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	for ctx.Err() == nil {
		select {
		case err := <-done:
			return errors.Join(err, context.Cause(ctx))
		case <-ctx.Done():
		case <-poll.C:
			syncs, abandoned := w.abandonIfHung()
			if abandoned {
				return nil
			}
			w.config.Progress(syncs, time.Since(w.started))
		}
	}

	select {
	case err := <-done:
		return errors.Join(err, context.Cause(ctx))
	case <-time.After(interruptGrace):
		return context.Cause(ctx)
	}
}

// abandonIfHung freezes the results if the call in progress has exceeded the timeout, so that the report
// lists the call even if it returns later. It also returns the number of completed syncs.
func (w *writer) abandonIfHung() (syncs int64, abandoned bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.abandoned = w.currentCall != "" && time.Since(w.callStarted) > w.config.Timeout
	return w.syncs.Count(), w.abandoned
}

// writeLog fills one segment after another until ctx is done. Only one segment exists at a time.
func (w *writer) writeLog(ctx context.Context) (err error) {
	defer w.files.close()
	for err == nil && ctx.Err() == nil {
		var segment *os.File
		err = w.timeCall(callCreate, func() (err error) {
			segment, err = w.files.create()
			return err
		})
		if err != nil {
			return err
		}

		err = w.fillSegment(ctx, segment)
		err = errors.Join(err, w.timeCall(callRemove, func() error { return w.files.remove(segment) }))
	}
	return err
}

// fillSegment appends records to a new segment until it is full or ctx ends.
func (w *writer) fillSegment(ctx context.Context, segment *os.File) error {
	err := w.timeCall(callPreallocate, func() error {
		if err := checkSpace(disk.Of(w.config.Dir)); err != nil {
			return err
		}
		return fileutil.Preallocate(segment, segmentSize, true)
	})
	if err != nil {
		return err
	}

	record := make([]byte, recordSize)
	for size := recordSize; size <= segmentSize && ctx.Err() == nil; size += recordSize {
		// Use random data, because storage that compresses or deduplicates would appear too fast with repeated bytes.
		_, _ = rand.Read(record) // it never fails

		err := w.timeCall(callWrite, func() error {
			_, err := segment.Write(record)
			return err
		})
		if err != nil {
			return err
		}
		if err := w.timeCall(callSync, func() error { return w.config.sync(segment) }); err != nil {
			return err
		}
	}
	return nil
}

// checkSpace returns an error if the free space is unknown, or if a segment would leave too little for other
// programs.
func checkSpace(space disk.Space, known bool) error {
	switch {
	case !known:
		return errors.New("the free disk space is unknown")
	case space.Free < segmentSize+space.Reserve():
		return fmt.Errorf("not enough space: %s is free, but the benchmark needs %s and must leave %s for other programs",
			display.Bytes(float64(space.Free)), display.Bytes(segmentSize), display.Bytes(float64(space.Reserve())))
	}
	return nil
}

// timeCall runs a file operation and tracks it as in progress. It records the duration of writes and syncs, the
// only operations that a write to etcd waits for.
func (w *writer) timeCall(call string, do func() error) error {
	w.mu.Lock()
	if !w.abandoned {
		w.currentCall, w.callStarted = call, time.Now()
	}
	w.mu.Unlock()

	started := time.Now()
	err := do()
	took := time.Since(started)

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.abandoned {
		return err
	}

	w.currentCall = ""
	switch {
	case err != nil:
		if inFile, ok := errors.AsType[*fs.PathError](err); ok {
			err = inFile.Err // the name of the segment means nothing to the user
		}
		return fmt.Errorf("cannot %s a file in %q: %w", call, w.config.Dir, err)
	case call == callSync:
		w.syncs.Add(took)
	case call == callWrite: // other calls are not recorded, as etcd makes them in the background
		w.longestWrite = max(w.longestWrite, took)
	}
	return nil
}

// report returns what has been measured so far, without a verdict.
func (w *writer) report() Report {
	w.mu.Lock()
	defer w.mu.Unlock()

	r := Report{
		Schema: Schema, Directory: w.config.Dir, Started: w.started, Duration: time.Since(w.started).Seconds(),
		RecordSize: recordSize, SegmentSize: segmentSize, Sync: w.syncs.Distribution(true),
	}
	r.Throughput = float64(r.Sync.Count) / r.Duration
	if w.longestWrite > 0 {
		r.LongestWrite = new(w.longestWrite.Seconds())
	}
	if w.currentCall != "" {
		r.Unfinished = &Unfinished{Call: w.currentCall, Seconds: time.Since(w.callStarted).Seconds()}
	}
	return r
}
