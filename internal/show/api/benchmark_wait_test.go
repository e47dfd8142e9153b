package api

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
)

// endlessRun prepares its keys until a certain time, and then measures for ever.
type endlessRun struct {
	Benchmarks
	prepared time.Time
}

func (endlessRun) Ended(string) <-chan struct{} { return nil }

func (e endlessRun) Runs() []jobs.Run {
	phase := "measure"
	if !time.Now().After(e.prepared) {
		phase = "populate"
	}
	return []jobs.Run{{Progress: &jobs.Progress{Phase: phase}}}
}

func TestBenchmarkWaitTimeoutExcludesKeyPreparation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for paced, want := range map[bool]time.Duration{false: 9 * time.Second, true: 22 * time.Second} {
			began := time.Now()
			var a api
			a.Settings.Timeout = 10 * time.Second
			a.Benchmarks = endlessRun{prepared: began.Add(13 * time.Second)}

			a.awaitBenchmark(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil), jobs.Run{}, paced)
			if waited := time.Since(began); waited != want {
				t.Errorf("paced: %t: waited %v, want %v", paced, waited, want)
			}
		}
	})
}
