package logging

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	// stallTimeout is how long a write may block before the log's reader is considered stalled.
	stallTimeout = 3 * time.Second
	// maxStalledBacklog is the maximum number of queued bytes while the reader is stalled.
	maxStalledBacklog = 256 << 10
	// maxBacklog is the maximum number of queued bytes while the reader is making progress. It is large so
	// that a burst loses no lines.
	maxBacklog = 16 << 20
)

// errStalled is the error recorded when lines are dropped because the log is not being read.
var errStalled = errors.New("the log output is blocked because nothing is reading it")

// Queue writes lines in order in the background, so that logging never blocks on the log's reader. Each Write
// call is one line. It is safe for concurrent use.
type Queue struct {
	// OnGap, if set before the first line, is called when the reader has caught up after lines
	// were dropped. It may log.
	OnGap func(dropped uint64)

	out io.Writer

	mu              sync.Mutex    // guards the fields below
	lines           [][]byte      // queued lines; lines[0] is being written
	backlog         int           // total size of lines, in bytes
	dequeuedCount   uint64        // number of lines that have left the queue
	lastProgress    time.Time     // when the write of lines[0] began
	progress        chan struct{} // closed and replaced when a line leaves the queue
	unreportedDrops uint64        // dropped lines not yet reported to OnGap
	lost            uint64        // lines that were dropped or could not be written
	firstErr        error         // why the first line was lost
}

// NewQueue returns a Queue for a writer. Call Flush after the last line.
func NewQueue(to io.Writer) *Queue { return &Queue{out: to, progress: make(chan struct{})} }

// Write queues a line, or drops it if the queue is full. It never blocks or fails.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	full := q.backlog >= maxBacklog || q.backlog >= maxStalledBacklog && q.stalled()
	if full {
		q.unreportedDrops++
		q.recordLoss(errStalled)
	} else {
		q.push(line)
	}
	return len(line), nil
}

// Lossless returns a writer for lines that must not be dropped. Its Write method blocks until the line has
// been written, and gives up on a stalled reader only after ctx is done.
func (q *Queue) Lossless(ctx context.Context) io.Writer { return losslessWriter{q: q, ctx: ctx} }

type losslessWriter struct {
	q   *Queue
	ctx context.Context
}

// Write implements io.Writer.
func (w losslessWriter) Write(line []byte) (int, error) {
	q := w.q
	q.mu.Lock()
	defer q.mu.Unlock()

	q.push(line)
	for position := q.dequeuedCount + uint64(len(q.lines)); q.dequeuedCount < position; {
		if w.ctx.Err() != nil && q.stalled() {
			break
		}
		q.awaitProgress()
	}
	return len(line), nil
}

// Lost returns how many lines were dropped or could not be written.
func (q *Queue) Lost() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.lost
}

// Flush waits until all lines are written or the reader stalls. If any lines were lost or are still queued,
// it returns an error with their count.
func (q *Queue) Flush() error {
	q.mu.Lock()
	defer q.mu.Unlock()

	for len(q.lines) > 0 {
		q.awaitProgress()
		if q.stalled() {
			break
		}
	}

	if lost := q.lost + uint64(len(q.lines)); lost > 0 {
		return fmt.Errorf("%d log lines could not be written; the first error was: %w", lost, cmp.Or(q.firstErr, errStalled))
	}
	return nil
}

// drain writes queued lines until the queue is empty.
func (q *Queue) drain(line []byte) {
	for more := true; more; {
		_, err := q.out.Write(line)

		// Call OnGap before removing the line from the queue, so that Flush cannot return before OnGap has logged.
		if gap := q.noteProgress(err); gap > 0 && q.OnGap != nil {
			q.OnGap(gap)
		}
		line, more = q.pop()
	}
}

// noteProgress records the outcome of a write. If the writer has caught up with the queue, it returns the
// number of lines dropped since the last OnGap call, and resets that count.
func (q *Queue) noteProgress(err error) (gap uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.lastProgress = time.Now()
	if err != nil {
		q.recordLoss(err)
	}
	if len(q.lines) == 1 {
		gap, q.unreportedDrops = q.unreportedDrops, 0
	}
	return gap
}

// pop removes the first line, and returns the next one.
func (q *Queue) pop() (next []byte, more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.backlog -= len(q.lines[0])
	q.lines[0] = nil
	q.lines = q.lines[1:]
	q.dequeuedCount++

	close(q.progress)
	q.progress = make(chan struct{})

	if len(q.lines) == 0 {
		q.lines = nil
		return nil, false
	}
	return q.lines[0], true
}

// push queues a copy of line. The caller must hold mu for this method and all methods below.
func (q *Queue) push(line []byte) {
	q.lines = append(q.lines, bytes.Clone(line))
	q.backlog += len(line)

	if len(q.lines) == 1 {
		q.lastProgress = time.Now()
		go q.drain(q.lines[0])
	}
}

func (q *Queue) recordLoss(cause error) {
	q.lost++
	q.firstErr = cmp.Or(q.firstErr, cause)
}

func (q *Queue) stalled() bool { return time.Since(q.lastProgress) >= stallTimeout }

// awaitProgress releases mu until a line leaves the queue, for at most stallTimeout.
func (q *Queue) awaitProgress() {
	moved := q.progress
	q.mu.Unlock()
	defer q.mu.Lock()

	select {
	case <-moved:
	case <-time.After(stallTimeout):
	}
}
