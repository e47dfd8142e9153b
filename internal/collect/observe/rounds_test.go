package observe

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// timedRound is a round that makes no calls and takes a given time.
type timedRound struct {
	l     *roundLog
	began time.Time
	took  time.Duration
}

func (r *timedRound) run(ctx context.Context) {
	whole := background.Sleep(ctx, r.took)
	r.l.mu.Lock()
	defer r.l.mu.Unlock()
	r.l.flying--
	if !whole {
		r.l.cut++
	}
}

func (r *timedRound) result() Round {
	return Round{Start: r.began, End: time.Now()}
}

// roundLog records shared rounds with given durations.
type roundLog struct {
	rounds roundScheduler
	begin  time.Time

	mu     sync.Mutex // guards the fields below
	starts []time.Duration
	flying int
	most   int // maximum number of concurrent rounds
	cut    int // rounds that were cut short
}

// newRoundLog returns a log whose rounds take these times. The last one applies to
// all further rounds.
func newRoundLog(took ...time.Duration) *roundLog {
	l := &roundLog{begin: time.Now()}
	l.rounds.grace = roundGrace
	l.rounds.start = func() startedRound {
		l.mu.Lock()
		defer l.mu.Unlock()
		r := &timedRound{l: l, began: time.Now(), took: took[min(len(l.starts), len(took)-1)]}
		l.starts = append(l.starts, time.Since(l.begin))
		l.flying++
		l.most = max(l.most, l.flying)
		return r
	}
	return l
}

// arrival is a caller and its result.
type arrival struct {
	at       time.Duration // when it arrives
	deadline time.Duration // how long it can wait; 0 means 10 s
	start    time.Duration // start of the round that it got
	back     time.Duration // when it got the result
}

// arrive starts the callers at their times and returns when all have their
// result.
func (l *roundLog) arrive(t *testing.T, callers ...*arrival) {
	var wg sync.WaitGroup
	for _, a := range callers {
		wg.Go(func() {
			time.Sleep(a.at) // the test's own clock
			limit := a.deadline
			if limit == 0 {
				limit = 10 * time.Second
			}
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			o := l.rounds.get(ctx)
			a.start, a.back = o.Start.Sub(l.begin), time.Since(l.begin)
		})
	}
	wg.Wait()
}

const ms = time.Millisecond

func wantStarts(t *testing.T, l *roundLog, want ...time.Duration) {
	t.Helper()
	if len(l.starts) != len(want) {
		t.Fatalf("rounds began at %v, want %v", l.starts, want)
	}
	for i := range want {
		if l.starts[i] != want[i] {
			t.Fatalf("rounds began at %v, want %v", l.starts, want)
		}
	}
}

func TestFirstCallerGetsARoundAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(10 * ms)
		a := &arrival{}
		l.arrive(t, a)
		wantStarts(t, l, 0)
		if a.back != 10*ms {
			t.Errorf("it waited %v for a round of 10ms", a.back)
		}
	})
}

// A scrape that waits only a millisecond must not make the cluster look dead to
// others.
func TestShortDeadlineDoesNotCancelRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(500 * ms)
		a := &arrival{deadline: ms}
		l.arrive(t, a)
		if a.back != ms {
			t.Errorf("it waited %v, not 1ms", a.back)
		}
		l.rounds.wg.Wait()
		if l.cut != 0 {
			t.Error("the round ended when its first caller left")
		}
	})
}

// Twenty scrapes that arrive while a round is running share the next one.
func TestCallersShareTheNextRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(100 * ms)
		callers := []*arrival{{}}
		for i := range 20 {
			callers = append(callers, &arrival{at: time.Duration(1+i) * ms})
		}
		l.arrive(t, callers...)
		wantStarts(t, l, 0, 100*ms)
		for _, a := range callers[1:] {
			if a.start != 100*ms || a.back != 200*ms {
				t.Errorf("the caller that came at %v got the round of %v at %v", a.at, a.start, a.back)
			}
		}
	})
}

// Whatever the load, no caller gets a round that started before the call, or
// waits for more than one other round.
func TestRoundNeverPredatesItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const took = 70 * ms
		l := newRoundLog(took)
		var callers []*arrival
		for i := range 500 {
			callers = append(callers, &arrival{at: time.Duration(i*i%4001) * ms})
		}
		l.arrive(t, callers...)
		for _, a := range callers {
			if a.start < a.at {
				t.Errorf("the caller that came at %v got a round that began at %v", a.at, a.start)
			}
			if a.back > a.at+2*took {
				t.Errorf("the caller that came at %v had its result at %v", a.at, a.back)
			}
		}
		if n, most := len(l.starts), int(4001*ms/took)+2; n > most {
			t.Errorf("%d rounds, although %d already leave no pause", n, most)
		}
	})
}

// A hung member makes a round long. Other callers do not wait for its end: the
// next round starts beside it after a quarter of a second, and further ones at
// longer intervals.
func TestLongRoundsOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(5 * time.Second)
		second, late, third := &arrival{at: 100 * ms}, &arrival{at: 200 * ms}, &arrival{at: 300 * ms}
		callers := []*arrival{{}, second, late, third}
		for i := range 100 {
			callers = append(callers, &arrival{at: time.Duration(i) * 100 * ms})
		}
		l.arrive(t, callers...)
		wantStarts(t, l, 0, 250*ms, 1500*ms, 2750*ms, 4*time.Second, 5250*ms, 6500*ms, 7750*ms, 9*time.Second, 10250*ms)
		if second.start != 250*ms || late.start != 250*ms {
			t.Errorf("the second round was for two callers: %+v, %+v", second, late)
		}
		if third.start != 1500*ms {
			t.Errorf("the third caller came when two rounds ran, and got the one of %v", third.start)
		}
		if l.most > maxRounds {
			t.Errorf("%d rounds at once", l.most)
		}
	})
}

// If the running round is old enough, the next one starts at once.
func TestNewRoundStartsAtOnceIfRunningOneIsOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(5*time.Second, 10*ms)
		a := &arrival{at: time.Second}
		l.arrive(t, &arrival{}, a)
		wantStarts(t, l, 0, time.Second)
		if a.back != time.Second+10*ms {
			t.Errorf("it waited until %v", a.back)
		}
	})
}

// Two replicas of Prometheus scrape every ten seconds, five seconds apart. Each
// scrape gets its own round, and there are no others.
func TestStaggeredScrapesGetSeparateRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(5 * ms)
		var callers []*arrival
		var want []time.Duration
		for i := range 12 {
			at := time.Duration(i) * 5 * time.Second
			callers, want = append(callers, &arrival{at: at}), append(want, at)
		}
		l.arrive(t, callers...)
		wantStarts(t, l, want...)
	})
}
