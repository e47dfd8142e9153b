package app

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A real member is flooded, and stands still twice. Only figures that the stalls decide are
// compared, because the others depend on the machine.
func TestRealEtcdMetricsMatchIndependentClient(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	random := suite.Random(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 256 << 20})
	member, client := e.Member(0), e.Client(t)
	s := startWithDefaults(t, e.Endpoints(), withWriteProbe)
	w := startWitness(t, random, member.ClientURL(), 200*time.Millisecond, allKinds...)
	began := time.Now()

	flood := func() {
		for range 80 {
			_, err := client.Put(t.Context(), "flood", strings.Repeat("x", 100_000))
			etcdtest.OK(t, err)
			time.Sleep(200 * time.Millisecond)
		}
	}
	for range 2 {
		flood()
		etcdtest.OK(t, member.Freeze())
		time.Sleep(drawSeconds(random, 14, 16))
		etcdtest.OK(t, member.Thaw())
	}
	flood()

	s.wantLatencies(w, member.Name(), 0.95)
	s.wantGrowth(w, member.Name(), "in a flood", time.Hour)

	all, _ := w.Requests(time.Hour)
	requests, _ := answerTo[map[string]any](t, s, "/api/v1/metrics/current")["request_rate"].(float64)
	around((all+3*80)/time.Since(began).Seconds()).check(t, "the request rate", requests)
}

// The member answers within the exporter's pause, so its probes were neither slow nor failed.
func TestExporterPauseIsNotCountedAsLatency(t *testing.T) {
	suite.Alone(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	p := run(t, build(t), "--cluster.name=test", "--endpoints="+e.Endpoints()[0], "--metrics-interval=1s")
	s := &scraped{t: t, url: p.url}
	const op = `op="read_linearizable"`
	answered := func() float64 { return s.exposition().of("probes_answered_total", "m0", op) }
	etcdtest.Eventually(t, time.Minute, "probes", func() bool { return answered() > 5 })
	before := answered()

	etcdtest.OK(t, e.Member(0).Freeze())
	time.Sleep(400 * time.Millisecond) // Now one probe is under way, and others are due.
	etcdtest.OK(t, syscall.Kill(p.pid, syscall.SIGSTOP))
	etcdtest.OK(t, e.Member(0).Thaw())
	time.Sleep(6 * time.Second)
	etcdtest.OK(t, syscall.Kill(p.pid, syscall.SIGCONT))
	etcdtest.Eventually(t, time.Minute, "more probes", func() bool { return answered() > before+10 })

	metrics := s.exposition()
	slow := metrics.of("probe_duration_seconds_count", "m0", op) - metrics.of("probe_duration_seconds_bucket", "m0", op, `le="5"`)
	if slow != 0 {
		t.Errorf("%v probes timed out or took more than 5 s", slow)
	}
}
