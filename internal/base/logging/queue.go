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
	// stallTime is how long one line may take before the reader of the log counts as stalled.
	stallTime = 3 * time.Second
	// stalledBacklog is how many bytes are kept for a reader that has stalled.
	stalledBacklog = 256 << 10
	// maxBacklog is the same for one that is still reading, so that a burst loses nothing.
	maxBacklog = 16 << 20
)

// errStalled is the cause of lines that were dropped because nobody read the log.
var errStalled = errors.New("the log output is blocked because nothing is reading it")

// Queue writes lines in the background and in order, so that those who log do not wait for the
// reader of the log. Each call of Write is one line. It is safe for concurrent use.
type Queue struct {
	// OnGap, if set before the first line, is called when the reader has caught up after lines
	// were dropped. It may log.
	OnGap func(dropped uint64)

	to io.Writer

	mu       sync.Mutex    // guards the fields below
	lines    [][]byte      // the first one is being written
	backlog  int           // their size, in bytes
	finished uint64        // lines that have left the queue
	movedAt  time.Time     // since when the first line is being written
	moved    chan struct{} // closed and replaced when a line leaves the queue
	gap      uint64        // dropped lines that OnGap has not been told about
	lost     uint64        // lines that were dropped or could not be written
	cause    error         // of the first loss
}

// NewQueue returns a Queue for a writer. Call Flush after the last line.
func NewQueue(to io.Writer) *Queue { return &Queue{to: to, moved: make(chan struct{})} }

// Write queues a line, or drops it if there is no room. It neither waits nor fails.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	full := q.backlog >= maxBacklog || q.backlog >= stalledBacklog && q.stalled()
	if full {
		q.gap++
		q.lose(errStalled)
	} else {
		q.push(line)
	}
	return len(line), nil
}

// Lossless returns a writer for lines that must not be dropped. It returns when the line is
// written. Only after ctx has ended does it give up on a reader that has stalled.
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
	for position := q.finished + uint64(len(q.lines)); q.finished < position; {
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

// Flush waits for all lines, as long as the reader makes progress. Its error counts the lines that
// were lost, including those that it gives up on.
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
		return fmt.Errorf("%d log lines could not be written; the first error was: %w", lost, cmp.Or(q.cause, errStalled))
	}
	return nil
}

// drain writes lines until there are none.
func (q *Queue) drain(line []byte) {
	for more := true; more; {
		_, err := q.to.Write(line)

		// The line is still in the queue, so Flush also waits for what OnGap logs.
		if gap := q.noteProgress(err); gap > 0 && q.OnGap != nil {
			q.OnGap(gap)
		}
		line, more = q.pop()
	}
}

// noteProgress records the outcome of a write. If that was the last one, it returns the gap before it.
func (q *Queue) noteProgress(err error) (gap uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.movedAt = time.Now()
	if err != nil {
		q.lose(err)
	}
	if len(q.lines) == 1 {
		gap, q.gap = q.gap, 0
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
	q.finished++

	close(q.moved)
	q.moved = make(chan struct{})

	if len(q.lines) == 0 {
		q.lines = nil
		return nil, false
	}
	return q.lines[0], true
}

// push adds a copy of a line. The caller holds mu, as for all methods below.
func (q *Queue) push(line []byte) {
	q.lines = append(q.lines, bytes.Clone(line))
	q.backlog += len(line)

	if len(q.lines) == 1 {
		q.movedAt = time.Now()
		go q.drain(q.lines[0])
	}
}

func (q *Queue) lose(cause error) {
	q.lost++
	q.cause = cmp.Or(q.cause, cause)
}

func (q *Queue) stalled() bool { return time.Since(q.movedAt) >= stallTime }

// awaitProgress releases mu until a line leaves the queue, for at most stallTime.
func (q *Queue) awaitProgress() {
	moved := q.moved
	q.mu.Unlock()
	defer q.mu.Lock()

	select {
	case <-moved:
	case <-time.After(stallTime):
	}
}
