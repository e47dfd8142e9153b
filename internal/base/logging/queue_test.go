package logging

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// slowReader takes a second for each line, once it is resumed.
type slowReader struct {
	resumed chan struct{}
	text    strings.Builder
}

func (r *slowReader) Write(line []byte) (int, error) {
	<-r.resumed
	time.Sleep(time.Second)
	return r.text.Write(line)
}

const lineSize = 1 << 10

// writeLines writes numbered lines of that total size, and returns them.
func writeLines(w io.Writer, size int) string {
	var all strings.Builder
	for i := range size / lineSize {
		fmt.Fprintf(io.MultiWriter(w, &all), "%*d\n", lineSize-1, i)
	}
	return all.String()
}

func TestQueueDropsNothingForSlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &slowReader{resumed: make(chan struct{})}
		close(r.resumed)
		q := NewQueue(r)

		want := writeLines(q.Lossless(t.Context()), lineSize)
		if r.text.String() != want {
			t.Error("a lossless write returned before its line was written")
		}

		began := time.Now()
		want += writeLines(q, 4*maxStalledBacklog)
		if took := time.Since(began); took > 0 {
			t.Errorf("logging took %v", took)
		}
		if err := q.Flush(); err != nil || r.text.String() != want {
			t.Errorf("%d of %d bytes were written: %v", r.text.Len(), len(want), err)
		}
	})
}

func TestStalledQueueKeepsLosslessWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &slowReader{resumed: make(chan struct{})}
		q := NewQueue(r)
		q.OnGap = func(dropped uint64) { fmt.Fprintln(q, "dropped", dropped) }
		kept := writeLines(q, maxStalledBacklog)
		time.Sleep(stallTimeout)

		began := time.Now()
		writeLines(q, 7*lineSize)
		if took := time.Since(began); took > 0 || q.Lost() != 7 {
			t.Errorf("logging took %v and lost %d lines, want 7", took, q.Lost())
		}

		time.AfterFunc(time.Hour, func() { close(r.resumed) })
		fmt.Fprintln(q.Lossless(t.Context()), "audit")
		if time.Since(began) < time.Hour {
			t.Error("a lossless write returned before its line was written")
		}

		err := q.Flush()
		if rest := strings.TrimPrefix(r.text.String(), kept); rest != "audit\ndropped 7\n" || !errors.Is(err, errStalled) {
			t.Errorf("the log ends with %.50q: %v", rest, err)
		}
	})
}

func TestFullQueueDoesNotPreventExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		q := NewQueue(w)
		writeLines(q, maxBacklog+lineSize)
		if q.Lost() != 1 {
			t.Errorf("%d lines were dropped, want 1", q.Lost())
		}

		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		writeLines(q.Lossless(ctx), lineSize)
		err := q.Flush()
		if took := time.Since(began); took < time.Minute || took > time.Minute+2*stallTimeout || err == nil {
			t.Errorf("the exit took %v: %v", took, err)
		}

		r.Close()
		synctest.Wait()
		if want := uint64(maxBacklog/lineSize + 2); q.Lost() != want {
			t.Errorf("%d lines count as lost after the writes have failed, want %d", q.Lost(), want)
		}
	})
}
