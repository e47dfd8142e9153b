package fleet

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// partialArchive is an archive that returns one point.
type partialArchive struct {
	store.Archive

	partial bool
}

func (p partialArchive) Past(_ context.Context, s store.Span) (store.Past, error) {
	row := store.PackedRow{At: s.To.Add(-time.Minute)}
	row.Set(store.Up, store.SumOf(1))
	return store.Past{Rows: []store.PackedRow{row}, Partial: p.partial}, nil
}

// Partial history must not be cached in memory, because that would hide its gaps.
func TestPartialHistoryIsNotCached(t *testing.T) {
	t.Parallel()
	for _, partial := range []bool{false, true} {
		m := &monitor{opts: Options{Archive: partialArchive{partial: partial}}, store: store.New(store.Options{}), historyLoadSlots: make(chan struct{}, 1)}
		m.loadHistory(t.Context(), time.Second)
		if n := len(m.store.Points(time.Time{})); n == 0 != partial {
			t.Errorf("partial %v: %d points", partial, n)
		}
	}
}

// slowArchive takes a second for each answer.
type slowArchive struct{ partialArchive }

func (a slowArchive) Past(ctx context.Context, s store.Span) (store.Past, error) {
	<-time.After(time.Second)
	return a.partialArchive.Past(ctx, s)
}

// Hundreds of clusters that load their history at once would need hundreds of megabytes.
func TestConcurrentHistoryLoadsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := New(Options{Archive: slowArchive{}})
		defer f.Stop()
		began := time.Now()
		var wg sync.WaitGroup
		for range 5 * maxHistoryLoads {
			m, err := f.newMonitor(config.Cluster{Endpoints: []string{"http://127.0.0.1:1"}}, config.History{})
			etcdtest.OK(t, err)
			wg.Go(func() {
				defer m.close()
				m.loadHistory(t.Context(), time.Second)
			})
		}
		wg.Wait()
		if took := time.Since(began); took != 5*time.Second {
			t.Errorf("all have their history after %v, want five turns of a second", took)
		}
	})
}

// callbackArchive calls a function for each request.
type callbackArchive struct {
	partialArchive

	asked func()
}

func (a callbackArchive) Past(ctx context.Context, s store.Span) (store.Past, error) {
	a.asked()
	return a.partialArchive.Past(ctx, s)
}

// Loading history is CPU-intensive, so it must wait for the first connections.
func TestHistoryLoadWaitsForFirstRounds(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		distant, ready := fake.New(t, 1), make(chan bool, 1)
		distant.Server(0).SetScript(fake.Script{Delay: 300 * time.Millisecond})
		var f *Fleet
		f = New(Options{Archive: callbackArchive{asked: func() { ready <- f.Ready() }}})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"blue": distant})))
		f.Start()
		if !<-ready {
			t.Error("history was loaded before the first round had ended")
		}
	})
}
