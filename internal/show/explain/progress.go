package explain

import (
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Progress counts the bytes that have been read.
type Progress struct {
	Total int64 // total input size in bytes; 0 if unknown

	bytesRead atomic.Int64
}

// Count wraps r in a reader that adds the bytes read to p, and that fails once ctx is done.
func (p *Progress) Count(ctx context.Context, r io.Reader) io.Reader {
	return readerFunc(func(b []byte) (int, error) {
		if err := context.Cause(ctx); err != nil {
			return 0, err
		}
		n, err := r.Read(b)
		p.bytesRead.Add(int64(n))
		return n, err
	})
}

type readerFunc func([]byte) (int, error)

// Read implements io.Reader.
func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// Show redraws a progress line on the terminal at every interval. Calling stop ends the updates and erases the line.
func (p *Progress) Show(terminal io.Writer, interval time.Duration) (stop func()) {
	const width = 60
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		shown := false
		for background.Sleep(ctx, interval) {
			fmt.Fprintf(terminal, "\r%-*s", width, p.line())
			shown = true
		}
		if shown {
			fmt.Fprintf(terminal, "\r%*s\r", width, "")
		}
	})

	return func() {
		cancel()
		wg.Wait()
	}
}

func (p *Progress) line() string {
	read := p.bytesRead.Load()
	if p.Total == 0 {
		return "Read " + display.Bytes(float64(read)) + "; waiting for the end of the input"
	}
	return fmt.Sprintf("Read %s of %s (%d%%)", display.Bytes(float64(read)), display.Bytes(float64(p.Total)), min(100, 100*read/p.Total))
}
