package app

import (
	"context"
	"encoding/json"
	"math"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// writingClient writes through every member, ten times a second, and knows nothing of etcd-monitor.
type writingClient struct {
	mu      sync.Mutex // guards written
	written []time.Time
}

func startWritingClient(t *testing.T, e *etcdtest.Cluster) *writingClient {
	t.Helper()
	w := &writingClient{}
	var writers sync.WaitGroup
	t.Cleanup(writers.Wait)

	for _, endpoint := range e.Endpoints() {
		client := e.Client(t, endpoint)
		writers.Go(func() {
			for background.Sleep(t.Context(), 100*time.Millisecond) {
				w.write(t.Context(), client)
			}
		})
	}
	return w
}

func (w *writingClient) write(ctx context.Context, client *clientv3.Client) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	client.ActiveConnection().ResetConnectBackoff()
	if _, err := client.Put(ctx, "/client", "x"); err == nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.written = append(w.written, time.Now())
	}
}

// gaps returns each time of more than a second in which no write succeeded.
func (w *writingClient) gaps() (gaps []listedOutage) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := 1; i < len(w.written); i++ {
		if length := w.written[i].Sub(w.written[i-1]); length > time.Second {
			gaps = append(gaps, listedOutage{Start: w.written[i-1], Seconds: length.Seconds()})
		}
	}
	return gaps
}

type listedOutage struct {
	Start   time.Time `json:"start"`
	Seconds float64   `json:"seconds"`
	Causes  []string  `json:"causes"`
}

type listedAvailability struct {
	Ratio      float64        `json:"availability"`
	Unobserved float64        `json:"unobserved_seconds"`
	Outages    []listedOutage `json:"outages"`
}

func (s *scraped) availabilitySince(from time.Time) (a listedAvailability) {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url+"/api/v1/availability?from="+from.UTC().Format(time.RFC3339), http.NoBody)
	etcdtest.OK(s.t, err)
	resp, err := send(s.t, req)
	etcdtest.OK(s.t, err)
	defer resp.Body.Close()
	etcdtest.OK(s.t, json.NewDecoder(resp.Body).Decode(&a))
	return a
}

// breakInEveryWay takes the cluster through faults, of which three leave it available.
func breakInEveryWay(t *testing.T, e *etcdtest.Cluster) {
	t.Helper()
	ctx := t.Context()
	leader := func() *etcdtest.Member {
		i, err := e.WaitLeader(ctx)
		etcdtest.OK(t, err)
		return e.Member(i)
	}
	lasting := func(length time.Duration, end func()) {
		background.Sleep(ctx, length)
		end()
		leader()
		background.Sleep(ctx, 35*time.Second)
	}
	kill := func(length time.Duration, members ...*etcdtest.Member) {
		for _, m := range members {
			etcdtest.OK(t, m.Kill())
		}
		lasting(length, func() {
			for _, m := range members {
				etcdtest.OK(t, m.Launch())
			}
		})
	}

	kill(15*time.Second, leader())
	kill(6*time.Second, e.Member(0), e.Member(1))
	kill(30*time.Second, e.Member(1), e.Member(2))

	etcdtest.OK(t, e.Isolate(leader().Index(), etcdtest.Blackhole))
	lasting(15*time.Second, e.Heal)
	etcdtest.OK(t, e.Partition([][]int{{0}, {1}, {2}}, etcdtest.Blackhole))
	lasting(25*time.Second, e.Heal)

	frozen := leader()
	etcdtest.OK(t, frozen.Freeze())
	lasting(15*time.Second, func() { etcdtest.OK(t, frozen.Thaw()) })

	kill(35*time.Second, e.Members()...)

	etcdtest.OK(t, e.RaiseNoSpace(ctx))
	lasting(40*time.Second, func() { etcdtest.OK(t, e.DisarmNoSpace(ctx)) })
	background.Sleep(ctx, time.Minute)
}

// TestAvailabilityIsWhatAClientSaw makes the measurement in docs/availability.md. It takes ten minutes.
func TestAvailabilityIsWhatAClientSaw(t *testing.T) {
	suite.Alone(t)
	e := etcdtest.New(t, etcdtest.Options{Proxied: true, QuotaBytes: 16 << 20})
	s, client := startWithDefaults(t, e.Endpoints()), startWritingClient(t, e)
	background.Sleep(t.Context(), 15*time.Second)

	began, before := time.Now(), s.scrape("10")
	breakInEveryWay(t, e)
	after, got, lost := s.scrape("10"), s.availabilitySince(began), 0.0

	matched := 0
	for _, gap := range client.gaps() {
		lost += gap.Seconds
		i := slices.IndexFunc(got.Outages, func(o listedOutage) bool { return o.Start.Sub(gap.Start).Abs() < 10*time.Second })
		if i < 0 {
			t.Logf("a gap of %.1f s is not listed", gap.Seconds)
			if gap.Seconds > 5 {
				t.Error("that is longer than an election")
			}
			continue
		}

		matched++
		o, tolerance := got.Outages[i], 5.0
		if slices.Contains(o.Causes, "nospace") {
			tolerance = 10
		}
		start := o.Start.Sub(gap.Start).Seconds()
		end := start + o.Seconds - gap.Seconds
		t.Logf("%v: %.1f s for the client, start %+.1f s, end %+.1f s", o.Causes, gap.Seconds, start, end)
		if math.Abs(start) > tolerance || math.Abs(end) > tolerance {
			t.Errorf("that is more than %.0f s off", tolerance)
		}
	}
	if matched != len(got.Outages) || matched < 5 {
		t.Errorf("the client saw %d of these outages: %v", matched, got.Outages)
	}

	const available = "etcd_monitor_cluster_availability_seconds_total{status=available}"
	length := time.Since(began).Seconds()
	want, counted := 1-lost/length, (after[available]-before[available])/length
	t.Logf("over %.0f s: client %.2f %%, API %.2f %%, counter %.2f %%, unobserved %.1f s", length, 100*want, 100*got.Ratio, 100*counted, got.Unobserved)
	if math.Abs(got.Ratio-want) > 0.01 || math.Abs(counted-want) > 0.01 {
		t.Error("that is more than one percentage point off")
	}
}
