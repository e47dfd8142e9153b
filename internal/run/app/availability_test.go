package app

import (
	"context"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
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
	times := append(slices.Clone(w.written), time.Now())
	for i := 1; i < len(times); i++ {
		if length := times[i].Sub(times[i-1]); length > time.Second {
			gaps = append(gaps, listedOutage{Start: times[i-1], Seconds: length.Seconds()})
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

func (s *scraped) availabilitySince(from time.Time) listedAvailability {
	s.t.Helper()
	return answerTo[listedAvailability](s.t, s, "/api/v1/availability?from="+from.UTC().Format(time.RFC3339))
}

// breakInEveryWay takes the cluster through faults, of which three cost only an election.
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
		background.Sleep(ctx, 2*time.Minute)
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

	etcdtest.OK(t, e.RaiseAlarm(ctx, pb.AlarmType_NOSPACE, e.Member(0).ID()))
	lasting(40*time.Second, func() { etcdtest.OK(t, e.DisarmNoSpace(ctx)) })
}

// TestSoakAvailabilityIsWhatAClientSaw makes the measurement in docs/api.md.
func TestSoakAvailabilityIsWhatAClientSaw(t *testing.T) {
	suite.Soak(t, "takes twenty minutes")
	e := etcdtest.New(t, etcdtest.Options{Proxied: true})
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
	isLong := func(o listedOutage) bool { return o.Seconds > 5 }
	if long := lists.Count(got.Outages, isLong); long != 5 || matched < long {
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

// The page's list, its red area, the API and the counter show the same outage, and all but the counter still do after
// a restart.
func TestOutageIsShownEverywhereAndSurvivesRestart(t *testing.T) {
	day, path := 24*time.Hour, filepath.Join(t.TempDir(), "history.db")
	keeping := func(o *Options) {
		o.Storage = config.Storage{Path: path, Metrics: day, Events: day, Rollups: []time.Duration{time.Hour}, Batch: 100, Flush: 10 * time.Second}
	}

	var first listedAvailability
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		s, began := startWithDefaults(t, c.Endpoints(), keeping), time.Now()
		time.Sleep(31100 * time.Millisecond)
		c.Server(0).Kill()
		c.Server(1).Kill()
		time.Sleep(5 * time.Second) // between two history points
		c.Server(0).Restart()
		time.Sleep(30 * time.Second)

		first = s.availabilitySince(began)
		s.wantOneOutage(first, "Availability: 9")
		counted := s.scrape("10")["etcd_monitor_cluster_availability_seconds_total{status=no_quorum}"]
		if math.Abs(counted-first.Outages[0].Seconds) > 0.01 || counted < 5 || counted > 7 {
			t.Errorf("the counter has %g s, and the API %v", counted, first.Outages)
		}
	})

	simulated.Run(t, func(t *testing.T) {
		began := time.Now() // Simulated time starts over.
		time.Sleep(10 * time.Minute)
		s := startWithDefaults(t, fake.New(t, 3).Endpoints(), keeping)
		time.Sleep(30 * time.Second)

		second := s.availabilitySince(began)
		s.wantOneOutage(second, "Availability: between 14.") // The term has changed in the gap.
		if !second.Outages[0].Start.Equal(first.Outages[0].Start) || second.Unobserved < 500 || second.Unobserved > 550 {
			t.Errorf("got %+v after %+v", second, first)
		}
	})
}

// wantOneOutage checks that the status page agrees with the API.
func (s *scraped) wantOneOutage(a listedAvailability, summary string) {
	s.t.Helper()
	if len(a.Outages) != 1 {
		s.t.Fatalf("got %v, want one outage", a.Outages)
	}
	o := a.Outages[0]

	charts := answerTo[struct{ Outages [][2]float64 }](s.t, s, "/clusters/test/history")
	start := float64(o.Start.UnixMilli()) / 1000
	if len(charts.Outages) != 1 || charts.Outages[0][0] != start || math.Abs(charts.Outages[0][1]-start-o.Seconds) > 0.01 {
		s.t.Errorf("the red area is %v, but the outage is %v", charts.Outages, o)
	}

	resp, err := simulated.Client(s.t).Get(s.url + "/clusters/test")
	etcdtest.OK(s.t, err)
	defer func() { _ = resp.Body.Close() }()
	page, err := io.ReadAll(resp.Body)
	etcdtest.OK(s.t, err)

	clock := o.Start.Format(time.TimeOnly)
	for _, want := range []string{clock + "</a></td><td>", ">no quorum</td>", summary, clock + "</time>", "The quorum is lost"} {
		if !strings.Contains(string(page), want) {
			s.t.Errorf("the page lacks %q", want)
		}
	}
}

// A refused login hides the cluster's state, but not the members' word that they have no leader.
func TestRefusedLoginIsUnobservedUnlessMembersHaveNoLeader(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true, LogLevel: "error"})
	etcdtest.OK(t, e.EnableAuth(t.Context(), etcdtest.Auth{RootPassword: "secret"}))

	began := time.Now()
	often := func(o *Options) { o.Watch.HealthInterval = time.Second }
	anonymous := start(t, e.Endpoints(), often)
	mistaken := start(t, e.Endpoints(), often, func(o *Options) { o.Clusters[0].Auth = config.Auth{Username: "root", Password: "wrong"} })

	leader, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Isolate((leader+1)%3, etcdtest.Blackhole))
	letPass(t, 15*time.Second) // several rounds
	for _, s := range []*scraped{anonymous, mistaken} {
		if a := s.availabilitySince(began); a.Ratio != 0 || len(a.Outages) > 0 || a.Unobserved < 5 {
			t.Errorf("with one member cut off: %+v", a)
		}
	}

	etcdtest.OK(t, e.Member((leader+2)%3).Kill())
	for _, s := range []*scraped{anonymous, mistaken} {
		etcdtest.Eventually(t, 3*time.Minute, "an outage", func() bool { return len(s.availabilitySince(began).Outages) > 0 })
	}
}
