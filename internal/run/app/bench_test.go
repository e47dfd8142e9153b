package app

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// BenchmarkScrape compares a scrape of the real binary for three real members with the
// minimum: one parallel Status request to each, on open connections. Background work is
// disabled, because its cost is per interval, not per scrape.
func BenchmarkScrape(b *testing.B) {
	b.Run("plain", func(b *testing.B) { benchmarkScrape(b, etcdtest.New(b, etcdtest.Options{})) })
	b.Run("tls", func(b *testing.B) {
		benchmarkScrape(b, etcdtest.New(b, etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true}}))
	})
}

func benchmarkScrape(b *testing.B, e *etcdtest.Cluster) {
	b.Helper()
	const n, pause = 25, 20 * time.Millisecond
	p := run(b, build(b), append(certificates(e), "--endpoints="+strings.Join(e.Endpoints(), ","), "--no-collector.digest", "--no-collector.probes")...)
	p.scrape(b)
	status := e.StatusRound(b)
	self := os.Getpid()
	idle, floor, idleToo, scrape := e.NewCostMeter(self), e.NewCostMeter(self), e.NewCostMeter(p.pid), e.NewCostMeter(p.pid)
	for b.Loop() {
		idle.Measure(b, n, pause, func() {})
		floor.Measure(b, n, pause, status)
		idleToo.Measure(b, n, pause, func() {})
		scrape.Measure(b, n, pause, func() { p.scrape(b) })
	}
	floor.Subtract(idle)
	scrape.Subtract(idleToo)
	floor.Report(b, "status", floor)
	scrape.Report(b, "scrape", floor)
	b.ReportMetric(0, "ns/op") // meaningless for a mix of requests
}

// BenchmarkFleetScrape measures a scrape of the real binary for 34 clusters of three members,
// with default settings, in round trips to the slowest member.
func BenchmarkFleetScrape(b *testing.B) {
	const near, far = 20 * time.Millisecond, 100 * time.Millisecond
	fleet := fakeFleet(b, fleetClusters)
	p := run(b, build(b), "--config.file="+fleetFile(b, fleet))
	exposition := p.scrape(b)
	distant := fleet[11].Server(2)
	var allNear, oneFar []time.Duration
	timed := func() time.Duration {
		start := time.Now()
		exposition = p.scrape(b)
		return time.Since(start)
	}
	for _, c := range fleet {
		for _, s := range c.Servers() {
			s.SetScript(fake.Script{Delay: near})
		}
	}
	p.scrape(b)
	for b.Loop() {
		time.Sleep(100 * time.Millisecond) // probes and digests run between scrapes
		allNear = append(allNear, timed())
		distant.SetScript(fake.Script{Delay: far})
		oneFar = append(oneFar, timed())
		distant.SetScript(fake.Script{Delay: near})
	}
	middle := func(d []time.Duration) time.Duration { slices.Sort(d); return d[len(d)/2] }
	b.ReportMetric(float64(middle(allNear))/float64(near), "of-20ms")
	b.ReportMetric(float64(middle(oneFar))/float64(far), "of-100ms")
	b.ReportMetric(float64(len(exposition)), "bytes")
	b.ReportMetric(0, "ns/op")
}
