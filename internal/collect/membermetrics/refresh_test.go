package membermetrics

import (
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

const exampleMember cluster.ID = 0x8e9e05c52164694d

// slowPort takes a second to serve the example, and counts its requests.
type slowPort struct {
	requests, open atomic.Int32
	overlapped     atomic.Bool
}

func (p *slowPort) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.requests.Add(1)
	if p.open.Add(1) > 1 {
		p.overlapped.Store(true)
	}
	defer p.open.Add(-1)

	background.Sleep(r.Context(), time.Second)
	_, _ = io.WriteString(w, example)
}

func readerOf(t *testing.T, port http.Handler) *Reader {
	t.Helper()
	url := simulated.WebServer(t, port)
	r := New(Options{Network: simulated.Network(t), Scheduler: NewScheduler()})
	t.Cleanup(r.Close)
	r.Follow([]Target{{URL: url}}, []cluster.ID{exampleMember})
	return r
}

// Callers that arrive during a request share the next one, because they want metrics that are newer than their call.
func TestSourceHasOneRequestAtATime(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		var port slowPort
		r := readerOf(t, &port)
		r.RefreshQuotas(t.Context(), map[cluster.ID]bool{exampleMember: true})
		time.Sleep(100 * time.Millisecond)

		var callers sync.WaitGroup
		wanted := time.Now()
		for _, priority := range []Priority{Immediate, Urgent, Urgent, Routine} {
			callers.Go(func() { r.Refresh(t.Context(), Want{Priority: priority}) })
		}
		callers.Wait()

		if n := port.requests.Load(); n != 2 || port.overlapped.Load() {
			t.Errorf("there were %d requests, want 2; overlapping: %t", n, port.overlapped.Load())
		}
		if at := r.Digests()[exampleMember].At; at.Before(wanted) {
			t.Errorf("the digest was requested %v before it was wanted", wanted.Sub(at))
		}
	})
}

func TestOpenDoesNotWaitForOtherRequests(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		r := readerOf(t, new(slowPort))
		r.Refresh(t.Context(), Want{})
		r.Refresh(t.Context(), Want{Awaited: []cluster.ID{}})
		time.Sleep(100 * time.Millisecond)

		began := time.Now()
		etcdtest.OK(t, readToEnd(t.Context(), r, exampleMember))
		if took := time.Since(began); took > 1100*time.Millisecond {
			t.Errorf("it took %v, and the member needs a second", took)
		}
	})
}
