package observe

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

const (
	callStatus = "Maintenance/Status"
	callRange  = "KV/Range"
	callList   = "Cluster/MemberList"
)

// answersOnly is a value for Script.Before: of each method in the map, the member answers only
// that many calls.
func answersOnly(left map[string]int) func(context.Context, string) error {
	var mu sync.Mutex
	return func(ctx context.Context, method string) error {
		mu.Lock()
		n, limited := left[method]
		if limited {
			left[method]--
		}
		mu.Unlock()

		if limited && n <= 0 {
			return fake.Silent(ctx, method)
		}
		return nil
	}
}

// Each call of a round has its own deadline. The times are written out, so that a changed
// constant fails too.
func TestEachCallInRoundHasItsOwnDeadline(t *testing.T) {
	for _, test := range []struct {
		name   string
		script fake.Script     // of m0, which is asked for the list
		took   []time.Duration // by each round
		want   expect          // of the last round
	}{
		{
			name: "all answers just in time", script: fake.Script{Delay: 2*time.Second - 2*trip},
			took: []time.Duration{2*time.Second - trip}, want: healthy3(),
		},
		{
			name: "no read", script: fake.Script{Before: answersOnly(map[string]int{callRange: 0})},
			took: []time.Duration{noQuorum}, want: expect{"quorum": true, "up m0": true, "confirmed m0": false},
		},
		{
			name: "no read and no second status", script: fake.Script{Before: answersOnly(map[string]int{callRange: 0, callStatus: 1})},
			took: []time.Duration{7 * time.Second}, want: expect{"quorum": true, "up m0": false},
		},
		{
			name: "no list", script: fake.Script{Before: answersOnly(map[string]int{callList: 0})},
			took: []time.Duration{2*time.Second + trip, trip}, want: healthy3(),
		},
		{
			name: "no status gets more time only once", script: fake.Script{Before: answersOnly(map[string]int{callStatus: 0})},
			took: []time.Duration{5 * time.Second, 2 * time.Second}, want: expect{"quorum": true, "has_leader m0": nil},
		},
		{
			name: "a slow status is requested again after half a second",
			script: fake.Script{Before: func(ctx context.Context, method string) error {
				if method == callStatus {
					background.Sleep(ctx, 3*time.Second)
				}
				return nil
			}},
			took: []time.Duration{3500*ms + 2*trip, 3500*ms + 2*trip}, want: expect{"up m0": true, "has_leader m0": true},
		},
		{
			name:   "no second pass",
			script: fake.Script{Before: answersOnly(map[string]int{callRange: 1}), Status: func(r *pb.StatusResponse) { r.Leader++ }},
			took:   []time.Duration{2*time.Second + 2*trip}, want: expect{"quorum": true},
		},
	} {
		simulate(t, test.name, func(t *testing.T) {
			f := newFake(t, 3)
			c := newObserver(t, f.Endpoints())
			v := wantHealthy(t, c, 3)

			f.Server(0).SetScript(test.script)
			for _, want := range test.took {
				wantTakes(t, want, func() { v = judge(t, c) })
			}
			test.want.check(t, "last round", v)
		})
	}
}

func wantTakes(t *testing.T, want time.Duration, do func()) {
	t.Helper()
	began := time.Now()
	do()
	if took := time.Since(began); took != want {
		t.Errorf("it took %v, want %v", took, want)
	}
}

// The connections that look for a load balancer delay only the first round.
func TestBalancerCheckDelaysOnlyFirstRound(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		f.Server(0).SetScript(fake.Script{Before: answersOnly(map[string]int{callStatus: 1})})
		alias := strings.Replace(f.Server(0).URL, "127.0.0.1", "localhost", 1)
		c := newObserverWith(t, f, alias)
		wantTakes(t, time.Second+2*trip, func() { wantHealthy(t, c, 3) })

		f.Server(0).SetScript(fake.Script{})
		wantTakes(t, trip, func() { wantHealthy(t, c, 3) })
	})
}

// A rollback is reported once further reads confirm it. Each read may take two seconds, and the
// whole check eight.
func TestRevisionCheckTimesOutOnSilentMembers(t *testing.T) {
	for _, test := range []struct {
		name     string
		silent   int // of five members, after the round's own read
		took     time.Duration
		findings int
	}{
		{name: "all answer", took: trip + 2*10*trip, findings: 1},
		{name: "one is silent", silent: 1, took: trip + 2*time.Second + 2*8*trip, findings: 1},
		{name: "all are silent", silent: 5, took: trip + 8*time.Second},
	} {
		simulate(t, test.name, func(t *testing.T) {
			f := fake.New(t, 5)
			scriptAll(f, fake.Script{
				Status: func(r *pb.StatusResponse) { r.Header.Revision = 100 },
				Range:  func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header.Revision = 100 },
			})
			c := newObserver(t, f.Endpoints())
			wantHealthy(t, c, 5)

			scriptAll(f, fake.Script{})
			for _, s := range f.Servers()[:test.silent] {
				s.SetScript(fake.Script{Before: answersOnly(map[string]int{callRange: 1})})
			}
			wantTakes(t, test.took, func() { judge(t, c) })
			if got := c.Mark().Findings; len(got) != test.findings {
				t.Errorf("findings %+v, want %d", got, test.findings)
			}
		})
	}
}

// A background request that times out becomes a blind spot.
func TestTimedOutBackgroundCheckIsReported(t *testing.T) {
	for _, test := range []struct {
		subject cluster.Subject
		after   time.Duration
		ask     func(context.Context, *Observer, cluster.Verdict)
	}{
		{
			subject: cluster.SubjectKubernetes, after: 2 * time.Second,
			ask: func(ctx context.Context, c *Observer, _ cluster.Verdict) { c.Kubernetes(ctx) },
		},
		{
			subject: cluster.SubjectHash, after: 10 * time.Second,
			ask: func(ctx context.Context, c *Observer, v cluster.Verdict) { _, _ = c.Hashes(ctx, v) },
		},
		{
			subject: cluster.SubjectWatch, after: 5 * time.Second,
			ask: func(ctx context.Context, c *Observer, _ cluster.Verdict) { c.WatchKeys(ctx, "/", nil) },
		},
		{
			subject: cluster.SubjectWriteProbe, after: 5 * time.Second,
			ask: func(ctx context.Context, c *Observer, _ cluster.Verdict) {
				c.Probe(ctx, new(sync.WaitGroup), ProbeOptions{Interval: time.Minute, Samples: 1, Write: true}, new(samples).Probed)
			},
		},
	} {
		simulate(t, string(test.subject), func(t *testing.T) {
			f := fake.New(t, 1)
			c := newObserver(t, f.Endpoints())
			v := wantHealthy(t, c, 1)
			f.Server(0).Freeze()
			go test.ask(t.Context(), c, v)

			elapse(test.after - time.Nanosecond)
			if got := c.BlindSpots(&v); len(got) > 0 {
				t.Errorf("before the deadline: %+v", got)
			}
			elapse(time.Nanosecond)
			if got := c.BlindSpots(&v); len(got) != 1 || got[0].Subject != test.subject || got[0].Reason != cluster.ReasonTimeout {
				t.Errorf("at the deadline: %+v", got)
			}
		})
	}
}

// elapse returns when everything has happened that is due within d of simulated time.
func elapse(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
