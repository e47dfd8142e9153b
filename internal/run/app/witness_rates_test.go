package app

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// steadyLoad is an exporter whose only member uses exactly one CPU second per second.
type steadyLoad struct {
	*scraped

	member *fake.Server
	random *rand.Rand
}

func startSteadyLoad(t *testing.T, random *rand.Rand, metricsInterval, pageDelay time.Duration) steadyLoad {
	members, began := fake.New(t, 1), time.Now()
	members.Server(0).SetScript(fake.Script{BeforeMetrics: func(ctx context.Context) {
		members.SetMetricsText(fmt.Sprintln("process_cpu_seconds_total", time.Since(began).Seconds()))
		background.Sleep(ctx, pageDelay)
	}})

	s := startWithDefaults(t, members.Endpoints(), func(o *Options) {
		o.Watch.MetricsInterval, o.Watch.Probe.Enabled = metricsInterval, false
	})
	time.Sleep(drawSeconds(random, 1, 30))
	return steadyLoad{scraped: s, member: members.Server(0), random: random}
}

// wantSteadyRate scrapes with some jitter, and checks the rate between any two scrapes once the exporter has
// had warmUp scrapes to adapt. The function between is called at a random moment after every other scrape.
func (l steadyLoad) wantSteadyRate(scrapeInterval time.Duration, warmUp int, between func()) {
	const scrapes = 14
	first, previous := time.Now(), 0.0
	for i := range scrapes {
		time.Sleep(time.Until(first.Add(time.Duration(i)*scrapeInterval + drawSeconds(l.random, 0.001, 0.2))))

		began := time.Now()
		counter := l.exposition().of("member_cpu_seconds_total", l.member.Name)
		if i >= warmUp {
			interval{0.97, 1.03}.check(l.t, fmt.Sprint("the rate at scrape ", i), (counter-previous)/scrapeInterval.Seconds())
			interval{0, 0.1}.check(l.t, "the duration of a scrape", time.Since(began).Seconds())
		}
		previous = counter

		if between != nil && i%2 == 0 {
			time.Sleep(drawSeconds(l.random, 1, 9))
			between()
		}
	}
}

func (l steadyLoad) fetches() float64 { return float64(l.member.Calls()["GET /metrics"]) }

func TestConstantLoadReportsConstantRate(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for _, c := range []struct{ scrape, metrics, pageDelay time.Duration }{
		{scrape: 15 * s, metrics: 10 * s},
		{scrape: 15 * s, metrics: 10 * s, pageDelay: 4 * s},
		{scrape: 15 * s, metrics: 8 * s, pageDelay: 4 * s},
		{scrape: 15 * s, metrics: 15 * s},
		{scrape: 30 * s, metrics: 10 * s},
		{scrape: 30 * s, metrics: 30 * s},
		{scrape: 60 * s, metrics: 25 * s},
	} {
		t.Run(fmt.Sprint(c.scrape, c.metrics, c.pageDelay), func(t *testing.T) {
			random := suite.Random(t)
			simulated.Run(t, func(t *testing.T) {
				began := time.Now()
				l := startSteadyLoad(t, random, c.metrics, c.pageDelay)
				// From the third scrape on, the copy has the same age. A slow page makes it one fetch older.
				warmUp := 3
				if c.pageDelay > 0 {
					warmUp++
				}
				l.wantSteadyRate(c.scrape, warmUp, nil)

				// At the start, one more fetch reads the quota.
				allowed := float64(time.Since(began)/c.metrics) + 2
				interval{allowed / 3, allowed}.check(t, "the number of fetches", l.fetches())

				time.Sleep(5 * c.scrape)
				before := l.fetches()
				time.Sleep(10 * c.metrics)
				interval{9, 11}.check(t, "the number of fetches without scrapes", l.fetches()-before)
			})
		})
	}
}

func TestExtraScrapesDoNotDistortRates(t *testing.T) {
	t.Parallel()
	random := suite.Random(t)
	simulated.Run(t, func(t *testing.T) {
		l := startSteadyLoad(t, random, 10*time.Second, 0)
		l.wantSteadyRate(30*time.Second, 3, nil)
		l.wantSteadyRate(15*time.Second, 6, func() { l.exposition() })
		l.wantSteadyRate(15*time.Second, 6, func() { l.get(fmt.Sprintf("/proxy?cluster=test&member=%x", l.member.ID)) })
	})
}
