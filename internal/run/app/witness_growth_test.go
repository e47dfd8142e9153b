package app

import (
	"math"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/witness"
)

// backend has the sizes of a member's database, in bytes. As in etcd, new data fills free pages
// before it extends the file.
type backend struct {
	mu                  sync.Mutex // guards the fields below
	file, live, history float64
}

func (b *backend) status(r *pb.StatusResponse) {
	const page = 4096
	b.mu.Lock()
	defer b.mu.Unlock()
	r.DbSize = int64(b.file/page) * page
	r.DbSizeInUse = int64((b.live+b.history)/page) * page
}

func (b *backend) change(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
	b.file = max(b.file, b.live+b.history)
}

// write adds new keys and overwrites old ones for a while. The rates are in bytes per second.
func (b *backend) write(length time.Duration, added, overwritten float64) {
	for range length / time.Second {
		time.Sleep(time.Second)
		b.change(func() {
			b.live += added
			b.history += overwritten
		})
	}
}

func (b *backend) compact()    { b.change(func() { b.history = 0 }) }
func (b *backend) defragment() { b.change(func() { b.file = 0 }) }

// growthTrial is one member with an exporter and a witness.
type growthTrial struct {
	*scraped
	*backend

	random  *rand.Rand
	member  *fake.Server
	witness *witness.Witness
}

func (g *growthTrial) floodRate() float64 { return 100e3 + 900e3*g.random.Float64() }

// want compares the figures with what the witness saw in the last period.
func (g *growthTrial) want(when string, period time.Duration) {
	g.t.Helper()
	g.wantGrowth(g.witness, g.member.Name, when, period)
}

func (s *scraped) wantGrowth(w *witness.Witness, member, when string, period time.Duration) {
	s.t.Helper()
	growth, _ := w.Growth(period)
	free := float64(w.Latest().GetDbSizeQuota() - w.Latest().GetDbSize())

	metrics := s.exposition()
	around(growth).check(s.t, when+", the growth", metrics.of("member_db_growth_bytes_per_second", member))
	around(free/growth).check(s.t, when+", the time to quota", metrics.of("member_db_seconds_to_quota", member))

	perHour, _ := answerTo[map[string]any](s.t, s, "/api/v1/metrics/current")["db_growth_rate_bytes_per_hour"].(float64)
	around(growth).check(s.t, when+", the API's growth", perHour/3600)
}

func (g *growthTrial) inUseGrowth() float64 {
	return g.exposition().of("member_db_in_use_growth_bytes_per_second", g.member.Name)
}

func TestDatabaseGrowthMatchesIndependentClient(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(*growthTrial){
		"floods":               floods,
		"slow growth":          slowGrowth,
		"batches":              batches,
		"compactions":          compactions,
		"growth under churn":   growthUnderChurn,
		"maintenance in flood": maintenanceInFlood,
	} {
		t.Run(name, func(t *testing.T) {
			random := suite.Random(t)
			simulated.Run(t, func(t *testing.T) {
				members := fake.New(t, 1)
				g := &growthTrial{backend: &backend{file: 50e6, live: 50e6}, random: random, member: members.Server(0)}
				g.member.SetScript(fake.Script{Status: g.status})

				// The probes have no part in growth, and would take most of the test's time.
				g.scraped = startWithDefaults(t, members.Endpoints(), func(o *Options) { o.Watch.Probe.Enabled = false })
				g.witness = startWitness(t, random, g.member.URL, 5*time.Second, witness.Status)
				story(g)
			})
		})
	}
}

func floods(g *growthTrial) {
	for _, background := range []float64{0, 500} {
		g.write(drawSeconds(g.random, 1500, 3000), background, 0)
		g.want("before a flood", 10*time.Minute)

		g.write(3*time.Minute, g.floodRate(), 0)
		g.want("in a flood", time.Minute)
		_, inUse := g.witness.Growth(time.Minute)
		around(inUse).check(g.t, "the growth of the data", g.inUseGrowth())

		g.write(3*time.Minute, background, 0)
		g.want("after a flood", 2*time.Minute)
	}
}

// slowGrowth adds one page every few minutes.
func slowGrowth(g *growthTrial) {
	rate := 8 + 40*g.random.Float64()
	g.write(40*time.Minute, rate, 0)
	for range 10 {
		g.write(time.Minute, rate, 0)
		g.want("with slow growth", 40*time.Minute)
	}

	g.write(3*time.Minute, g.floodRate(), 0)
	g.want("in a flood", time.Minute)
	g.write(3*time.Minute, rate, 0)
	around(rate).check(g.t, "after a flood, the growth", g.exposition().of("member_db_growth_bytes_per_second", g.member.Name))
}

func batches(g *growthTrial) {
	size := 30 * g.floodRate()
	for minute := range 30 {
		if minute%5 == 0 {
			g.change(func() { g.live += size })
		}
		time.Sleep(time.Minute)
		if minute > 20 {
			g.want("with a batch every five minutes", 20*time.Minute)
		}
	}

	time.Sleep(10 * time.Minute)
	g.want("after the last batch", 10*time.Minute)
}

// churn overwrites keys for half an hour, with a compaction every five minutes, as in Kubernetes. In
// the last ten minutes, it calls check once a minute.
func (g *growthTrial) churn(added, overwritten float64, check func()) {
	for minute := 1; minute <= 30; minute++ {
		g.write(time.Minute, added, overwritten)
		if minute%5 == 0 {
			g.compact()
		}
		if minute > 20 {
			check()
		}
	}
}

func compactions(g *growthTrial) {
	rate := g.floodRate()
	g.churn(0, rate, func() {
		g.want("between compactions", 10*time.Minute)
		interval{0, rate / 10}.check(g.t, "the trend of the data", math.Abs(g.inUseGrowth()))
	})

	g.write(3*time.Minute, 4*rate, rate)
	g.want("in a flood", time.Minute)
	around(5*rate).check(g.t, "in a flood, the growth of the data", g.inUseGrowth())
}

// growthUnderChurn extends the file only shortly before each compaction.
func growthUnderChurn(g *growthTrial) {
	rate := g.floodRate()
	g.churn(rate/5, rate, func() {
		g.want("between compactions", 15*time.Minute)
		around(rate/5).check(g.t, "the trend of the data", g.inUseGrowth())
	})
}

func maintenanceInFlood(g *growthTrial) {
	rate := g.floodRate()
	g.write(10*time.Minute, 0, rate)
	g.compact()
	g.write(3*time.Minute, 0, rate)
	g.want("while free pages are reused", 2*time.Minute)

	g.defragment()
	g.write(90*time.Second, 0, rate)
	g.want("after a defragmentation", time.Minute)

	g.member.Kill()
	g.write(4*time.Minute, 0, rate)
	g.member.Restart()
	g.write(30*time.Second, 0, rate)
	g.want("after a restart", 5*time.Minute)
}
