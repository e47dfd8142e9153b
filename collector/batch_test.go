package collector

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// timedBatches is a batcher whose observations and encodings take a given time.
type timedBatches struct {
	*batcher
	began, running, mostRunning atomic.Int32
}

func newTimedBatches(observing, encoding time.Duration) *timedBatches {
	b := &timedBatches{}
	b.batcher = newBatcher(func(ctx context.Context) []fleet.View {
		b.began.Add(1)
		b.mostRunning.Store(max(b.mostRunning.Load(), b.running.Add(1)))
		views := []fleet.View{{Verdict: cluster.Verdict{Start: time.Now()}}}
		select {
		case <-time.After(observing):
		case <-ctx.Done():
		}
		return views
	}, func(views []fleet.View, _ expfmt.Format) *exposition {
		defer b.running.Add(-1)
		<-time.After(encoding)
		return &exposition{eofMarker: views[0].Verdict.Start.AppendFormat(nil, time.RFC3339Nano)}
	})
	return b
}

// scrape returns how long a scrape took. It fails the test if its round began before it.
func (b *timedBatches) scrape(t *testing.T, timeout time.Duration) time.Duration {
	t.Helper()
	arrived := time.Now()
	bt := b.do(t.Context(), expfmt.FmtText, timeout, arrived.Add(timeout))
	if start, err := time.Parse(time.RFC3339Nano, string(bt.response.eofMarker)); err != nil || start.Before(arrived) {
		t.Errorf("the scrape of %v got the round of %v (%v)", arrived, start, err)
	}
	return time.Since(arrived)
}

// TestScrapeFloodRunsBoundedNumberOfBatches: 200 scrapes a second all get a new round in time, from a bounded number of batches.
func TestScrapeFloodRunsBoundedNumberOfBatches(t *testing.T) {
	for name, c := range map[string]struct{ observing, encoding, spread time.Duration }{
		"members hang":          {observing: 5 * time.Second, encoding: time.Millisecond},
		"the CPU is short":      {observing: 100 * time.Millisecond, encoding: time.Second},
		"both":                  {observing: 2 * time.Second, encoding: 500 * time.Millisecond},
		"every timeout differs": {observing: 2 * time.Second, encoding: time.Millisecond, spread: time.Microsecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newTimedBatches(c.observing, c.encoding)
				var wg sync.WaitGroup
				for i := range 6000 {
					wg.Go(func() {
						timeout := 10*time.Second + time.Duration(i)*c.spread
						if took := b.scrape(t, timeout); took > timeout {
							t.Errorf("scrape %d took %v", i, took)
						}
					})
					<-time.After(5 * time.Millisecond)
				}
				wg.Wait()

				if n := b.mostRunning.Load(); n > 21 {
					t.Errorf("%d batches at once", n)
				}
			})
		})
	}
}

// TestShortTimeoutScrapeGetsSeparateBatch: a scrape that runs out of time does not end the observation of a longer one.
func TestShortTimeoutScrapeGetsSeparateBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTimedBatches(5*time.Second, 0)
		var wg sync.WaitGroup
		for _, timeout := range []time.Duration{10 * time.Second, time.Second, 10 * time.Second, time.Second} {
			wg.Go(func() {
				if took := b.scrape(t, timeout); took > timeout || took < min(timeout, 5*time.Second) {
					t.Errorf("with a timeout of %v, a scrape took %v", timeout, took)
				}
			})
			synctest.Wait()
		}
		wg.Wait()
	})
}

// TestDisconnectDoesNotCancelSharedBatch: a client that disconnects ends nothing for the others, and a
// batch for which nobody waits does not begin.
func TestDisconnectDoesNotCancelSharedBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTimedBatches(time.Second, 0)
		disconnect := func() {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
			defer cancel()
			if b.do(ctx, expfmt.FmtText, 10*time.Second, time.Now().Add(10*time.Second)) != nil {
				t.Error("a scrape outlived its client")
			}
		}

		var wg sync.WaitGroup
		wg.Go(func() { b.scrape(t, 10*time.Second) })
		synctest.Wait()
		disconnect()
		wg.Wait()
		if n := b.began.Load(); n != 1 {
			t.Errorf("%d batches began, want 1", n)
		}

		wg.Go(func() { b.scrape(t, 10*time.Second) })
		synctest.Wait()
		wg.Go(disconnect)
		synctest.Wait()
		if took := b.scrape(t, 10*time.Second); took != maxBatchInterval+time.Second {
			t.Errorf("beside a client that disconnected, a scrape took %v", took)
		}
		wg.Wait()
	})
}

// TestConcurrentScrapesShareOneResponse: 500 concurrent scrapes, most of which are never
// read, need only a few observations and encodings in total.
func TestConcurrentScrapesShareOneResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sc := scenarios()[0]
		const scrapes = 500
		var observed atomic.Int32
		release := make(chan struct{})
		time.AfterFunc(time.Second, func() { close(release) }) // the round that all have waited for ends
		var compressed atomic.Int32
		h := sc.exporter(t).Handler(HandlerOptions{
			Source: func(context.Context) []fleet.View {
				observed.Add(1)
				<-release
				return sc.views
			},
			Coding: func(r *http.Request) (string, func(io.Writer) io.WriteCloser) {
				return r.Header.Get("Accept-Encoding"), func(w io.Writer) io.WriteCloser {
					compressed.Add(1)
					return unclosed{w}
				}
			},
		})
		gate := make(chan struct{})
		var wg sync.WaitGroup
		var reading sync.WaitGroup
		same := make([]*byte, scrapes)
		for i := range scrapes {
			reading.Add(1)
			wg.Go(func() {
				r := httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody)
				r.Header.Set("Accept-Encoding", "gzip")
				w := &stalled{ResponseRecorder: httptest.NewRecorder(), gate: gate, began: reading.Done}
				h.ServeHTTP(w, r)
				same[i] = w.first
				if w.Code != http.StatusOK || !bytes.Contains(w.Body.Bytes(), []byte("etcd_monitor_cluster_up")) {
					t.Errorf("scrape %d: %d, %d bytes", i, w.Code, w.Body.Len())
				}
			})
		}
		reading.Wait() // all responses have begun, but none is being read
		close(gate)
		wg.Wait()
		if n := observed.Load(); n > 2 {
			t.Errorf("%d concurrent scrapes: observed %d times", scrapes, n)
		}
		distinct := map[*byte]bool{}
		for _, b := range same {
			distinct[b] = true
		}
		if n := int(compressed.Load()); n != len(distinct) || n > 2 {
			t.Errorf("%d concurrent scrapes: compressed %d times, %d different responses", scrapes, n, len(distinct))
		}
	})
}

// unclosed is a writer whose Close does nothing.
type unclosed struct{ io.Writer }

func (unclosed) Close() error { return nil }

// stalled is a response that is not read until the gate opens.
type stalled struct {
	*httptest.ResponseRecorder
	gate  chan struct{}
	began func()
	first *byte // first byte that was written
}

func (s *stalled) Write(b []byte) (int, error) {
	s.first = &b[0]
	s.began()
	<-s.gate
	return s.ResponseRecorder.Write(b)
}

// TestScrapesWaitOnlyForRunningObservations: a scrape that follows another one at once does not
// wait, unless the observation of the first one is still running.
func TestScrapesWaitOnlyForRunningObservations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTimedBatches(time.Second, 0)
		b.scrape(t, 10*time.Second)
		if took := b.scrape(t, 10*time.Second); took != time.Second {
			t.Errorf("the second scrape took %v", took)
		}

		go b.scrape(t, 10*time.Second)
		synctest.Wait()
		if took := b.scrape(t, 10*time.Second); took != maxBatchInterval+time.Second {
			t.Errorf("beside a running observation, a scrape took %v", took)
		}
	})
}
