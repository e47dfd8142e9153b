package page

import (
	"bufio"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// counted is a fleet that counts its rounds, which take some time.
type counted struct {
	takes  time.Duration
	soFar  *fleet.View
	breaks chan struct{}

	mu     sync.Mutex // guards what follows
	rounds int
	gone   bool // the cluster was removed from the configuration
}

func (c *counted) Names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gone {
		return nil
	}
	return []string{"prod"}
}

func (c *counted) remove() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone = true
}

func (c *counted) asked() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rounds
}

func (c *counted) Latest() []fleet.View                     { return []fleet.View{*viewOf(1)} }
func (c *counted) Periods(string) ([]cluster.Period, error) { return nil, nil }

func (c *counted) History(string, time.Time) ([]store.Point, error) { return nil, nil }

func (c *counted) View(ctx context.Context, _ string) (fleet.View, error) {
	c.mu.Lock()
	c.rounds++
	gone := c.gone
	c.mu.Unlock()
	if gone {
		return fleet.View{}, fleet.ErrUnknownCluster
	}
	v := viewOf(1)
	v.Verdict.Start = time.Now()
	select {
	case <-time.After(c.takes):
	case <-ctx.Done():
		v.Health.State = cluster.HealthUnknown
	}
	return *v, nil
}

// AwaitDisconnect returns when breaks has a value, which stands for a broken connection.
func (c *counted) AwaitDisconnect(ctx context.Context, _ string) {
	select {
	case <-c.breaks:
	case <-ctx.Done():
	}
}

func (c *counted) PartialView(string) (fleet.View, bool) {
	if c.soFar == nil {
		return fleet.View{}, false
	}
	return *c.soFar, true
}

// Ten open pages cause one round every 2 s; no open page causes none.
func TestOpenPagesShareObservationRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &counted{takes: 10 * time.Millisecond}
		l := newLiveViews(f)
		var leave []func()
		for range 10 {
			leave = append(leave, l.subscribe([]string{"prod"}))
		}
		time.Sleep(9 * time.Second)
		if n := f.asked(); n != 5 {
			t.Errorf("%d rounds in 9 s, want 5", n)
		}
		for _, leave := range leave {
			leave()
		}
		time.Sleep(time.Minute)
		if n := f.asked(); n != 5 || len(l.subscriptions) != 0 {
			t.Errorf("%d rounds without an open page", n-5)
		}
	})
}

// A broken connection causes a round at once, but at most four per second if it keeps
// breaking.
func TestDisconnectTriggersRateLimitedRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &counted{takes: 10 * time.Millisecond, breaks: make(chan struct{}, 100)}
		defer newLiveViews(f).subscribe([]string{"prod"})()
		time.Sleep(time.Second)
		f.breaks <- struct{}{}
		synctest.Wait()
		if n := f.asked(); n != 2 {
			t.Errorf("%d rounds after a connection broke, want 2", n)
		}
		for range cap(f.breaks) {
			f.breaks <- struct{}{}
		}
		time.Sleep(time.Second)
		if n := f.asked() - 2; n < 3 || n > 4 {
			t.Errorf("%d rounds in a second while connections keep breaking, want at most 4", n)
		}
	})
}

// Certain results are shown before the round ends, and missing responses after maxRoundWait.
func TestConclusivePartialViewIsShownEarly(t *testing.T) {
	for name, c := range map[string]struct {
		soFar *fleet.View
		after time.Duration
	}{
		"certain":       {viewOf(1), partialViewDelay},
		"not known":     {&fleet.View{Health: check.Health{State: cluster.Unhealthy, Findings: []check.Finding{{Severity: cluster.Critical}, {Severity: cluster.SeverityUnknown}}}}, maxRoundWait},
		"may answer":    {&fleet.View{Verdict: cluster.Verdict{Failed: []cluster.EndpointFailure{{Failure: cluster.Failure{Reason: cluster.ReasonTimeout, After: fleet.UnresponsiveAfter / 2}}}}}, maxRoundWait},
		"gone":          {&fleet.View{Health: check.Health{Findings: []check.Finding{{Severity: cluster.SeverityUnknown}}}, Verdict: cluster.Verdict{Failed: []cluster.EndpointFailure{{Failure: cluster.Failure{Reason: cluster.ReasonRefused}}}}}, partialViewDelay},
		"has timed out": {&fleet.View{Verdict: cluster.Verdict{Failed: []cluster.EndpointFailure{{Failure: cluster.Failure{Reason: cluster.ReasonTimeout, After: fleet.UnresponsiveAfter}}}}}, partialViewDelay},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.soFar.Verdict.VotersConfirmed = cluster.Known(1)
				l := newLiveViews(&counted{takes: time.Minute, soFar: c.soFar})
				began := time.Now()
				defer l.subscribe([]string{"prod"})()
				_, changed := l.views([]string{"prod"})
				<-changed
				if got := time.Since(began); got != c.after {
					t.Errorf("shown after %v, want %v", got, c.after)
				}
			})
		})
	}
}

func TestUnfinishedRoundIsShownOnlyWithNews(t *testing.T) {
	t.Parallel()
	yes, no, pending := cluster.Known(true), cluster.Known(false), cluster.Opt[bool]{}
	shown := &fleet.View{Verdict: cluster.Verdict{Members: []cluster.Member{{ID: 1, Up: yes, Confirmed: no}}}}
	for name, c := range map[string]struct {
		member cluster.Member
		shown  *fleet.View
		want   bool
	}{
		"the read is pending": {cluster.Member{ID: 1, Up: yes, Confirmed: pending}, shown, false},
		"the page is new":     {cluster.Member{ID: 1, Up: yes, Confirmed: pending}, nil, false},
		"the member is down":  {cluster.Member{ID: 1, Up: no, Confirmed: pending}, shown, true},
		"the quorum is back":  {cluster.Member{ID: 1, Up: yes, Confirmed: yes}, shown, true},
		"a new member":        {cluster.Member{ID: 2}, shown, true},
	} {
		if got := hasNews(&cluster.Verdict{Members: []cluster.Member{c.member}}, c.shown); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// A page opens at once, even if the cluster hangs.
func TestPageOpensWithoutWaitingForHungCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLiveViews(&counted{takes: time.Minute})
		began := time.Now()
		if _, err := l.viewForNewPage(t.Context(), "prod"); err != nil || time.Since(began) > partialViewDelay {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}

// An open page does not continue to show a removed cluster.
func TestStreamEndsWhenClusterIsRemoved(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		f := &counted{}
		p := &pages{Fleet: f, live: newLiveViews(f), alerts: &alertCache{}}
		handler := httpserver.Handler(slog.New(slog.DiscardHandler), func(w http.ResponseWriter, r *http.Request) error {
			return p.stream(w, r, feedOfCluster("prod", func(*fleet.View) ([]byte, error) { return []byte("prod"), nil }))
		})
		listener, err := simulated.Listen(t, "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
		server.Start()
		defer server.Close()

		resp, err := simulated.Client(t).Get(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = resp.Body.Close() }()
		defer time.AfterFunc(time.Minute, server.CloseClientConnections).Stop()
		lines := bufio.NewScanner(resp.Body)
		for lines.Scan() && lines.Text() != "event: seen" {
		}
		defer p.live.subscribe([]string{"prod"})()
		f.remove()
		for lines.Scan() { // until the stream ends, so that the browser reconnects
		}
		if err := lines.Err(); err != nil {
			t.Errorf("the stream did not end: %v", err)
		}
		if views, _ := p.live.views([]string{"prod"}); len(views) > 0 {
			t.Error("its last View is still shown")
		}
	})
}
