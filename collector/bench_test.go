//go:build unix

package collector

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"

	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// BenchmarkScrape measures what a scrape of 102 members costs the exporter,
// without the round of checks and the probe histograms. Compare cpu-ns/op,
// which other processes do not affect.
func BenchmarkScrape(b *testing.B) {
	e, err := New(Options{})
	if err != nil {
		b.Fatal(err)
	}
	views := manyViews()
	series := 0
	for _, f := range e.gatherClusters(views) {
		series += len(f.GetMetric())
	}
	run := func(name string, scrape func()) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			start := cpuTime(b)
			for b.Loop() {
				scrape()
			}
			b.ReportMetric(float64(cpuTime(b)-start)/float64(b.N), "cpu-ns/op")
			b.ReportMetric(float64(series), "series")
		})
	}
	run("families", func() { e.gatherClusters(views) })
	run("families and text", func() { expositionOf(b, expfmt.FmtText, e.gatherClusters(views)).copyTo(io.Discard) })
}

// BenchmarkHandler measures a whole scrape of 102 members as a client sees it,
// without the round of checks and the network.
func BenchmarkHandler(b *testing.B) {
	e, err := New(Options{})
	if err != nil {
		b.Fatal(err)
	}
	views := manyViews()
	h := e.Handler(HandlerOptions{Source: func(context.Context) []fleet.View { return views }})
	r := httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody)
	b.ReportAllocs()
	start := cpuTime(b)
	for b.Loop() {
		h.ServeHTTP(discarded{}, r)
	}
	b.ReportMetric(float64(cpuTime(b)-start)/float64(b.N), "cpu-ns/op")
}

// discarded is a response that is thrown away.
type discarded struct{}

func (discarded) Header() http.Header         { return http.Header{} }
func (discarded) WriteHeader(int)             {}
func (discarded) Write(b []byte) (int, error) { return len(b), nil }

// cpuTime returns the CPU time of the process in nanoseconds, including garbage
// collection.
func cpuTime(b *testing.B) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}
