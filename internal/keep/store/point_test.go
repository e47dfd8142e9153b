package store

import (
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestPointsStoreKnownMemberValues(t *testing.T) {
	v := verdict(t0, 7, 1)
	v.Members = []cluster.Member{
		{
			ID: 1, Up: cluster.Known(true), Confirmed: cluster.Known(true), Lag: cluster.Known[uint64](12),
			Status: &cluster.Status{DBSize: cluster.Known[int64](3 * 4096), DBInUse: cluster.Known[int64](2*4096 + 1), Took: 1234567 * time.Nanosecond},
		},
		{ID: 2, Learner: true, Up: cluster.Known(false)},
		{
			ID: 3, Up: cluster.Known(true), Confirmed: cluster.Known(false), Lag: cluster.Known[uint64](math.MaxUint64),
			Status: &cluster.Status{DBSize: cluster.Known[int64](math.MaxInt64), Took: time.Hour},
		},
	}
	m := New(Options{})
	m.Record(v)
	m.Point(map[cluster.ID]cluster.Disk{
		1: {WALFsync: cluster.Known(0.0123)}, 3: {WALFsync: cluster.Known(math.Inf(1))},
		2: {WALFsync: cluster.Known(0.5)}, // from before it went down
	})
	yes, no := cluster.Known[int64](1), cluster.Known[int64](0)
	want := []Point{{
		At: t0, Values: Values{Up: yes, Confirmed: yes},
		Members: []MemberPoint{
			{1, Values{
				Up: yes, Confirmed: yes, Size: cluster.Known[int64](3 * 4096), InUse: cluster.Known[int64](2 * 4096),
				Lag: cluster.Known[int64](12), RTT: cluster.Known[int64](1234), Fsync: cluster.Known[int64](12300),
			}},
			{2, Values{Up: no}},
			{3, Values{
				Up: yes, Confirmed: no, Size: cluster.Known[int64]((math.MaxUint32 - 1) * 4096),
				Lag: cluster.Known[int64](math.MaxUint32 - 1), RTT: cluster.Known(time.Hour.Microseconds()),
				Fsync: cluster.Known[int64](math.MaxUint32 - 1),
			}},
		},
	}}
	if got := m.Points(time.Time{}); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestPointOfEmptyVerdictHasOnlyUpMetric(t *testing.T) {
	m := New(Options{})
	m.Record(cluster.Verdict{Start: t0})
	m.Point(nil)
	want := []Point{{At: t0, Values: Values{Up: cluster.Known[int64](0)}, Members: []MemberPoint{}}}
	if got := m.Points(time.Time{}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestPointIsTakenOncePerNewRound(t *testing.T) {
	m := New(Options{Points: 3})
	for _, start := range []int{0, 10, 10, 5, 20, 30} {
		m.Record(verdict(at(start), 2, 1))
		m.Point(nil)
		m.Point(nil)
	}
	seconds := func(since time.Time) []int {
		var list []int
		for _, p := range m.Points(since) {
			list = append(list, int(p.At.Sub(t0).Seconds()))
		}
		return list
	}
	if got, want := seconds(time.Time{}), []int{10, 20, 30}; !reflect.DeepEqual(got, want) {
		t.Errorf("points at %v, want %v", got, want)
	}
	if got, want := seconds(at(20)), []int{30}; !reflect.DeepEqual(got, want) {
		t.Errorf("points after 20 at %v, want %v", got, want)
	}
}

func TestGrowthNeedsAMinuteAndResetsOnDefrag(t *testing.T) {
	const mib = 1 << 20
	grow := func(m *Memory, from, to int, size func(second int) int64) {
		for s := from; s <= to; s += 10 {
			v := verdict(at(s), 2, 1, 2)
			v.Members[0].Status.DBSize = cluster.Known(size(s))
			v.Members[1].Status = nil // does not answer
			m.Record(v)
			m.Point(nil)
		}
	}
	m := New(Options{})
	grow(m, 0, 50, func(s int) int64 { return int64(s) * mib })
	if g := m.Summary(at(50)).Growth; len(g) != 0 {
		t.Errorf("growth is known after less than a minute: %v", g)
	}
	grow(m, 60, 300, func(s int) int64 { return int64(s) * mib })
	g := m.Summary(at(300)).Growth
	if want := map[cluster.ID]cluster.Growth{1: {Size: mib, Over: 2 * time.Minute}}; !reflect.DeepEqual(g, want) {
		t.Errorf("growth %v, want %v", g, want)
	}

	grow(m, 310, 310, func(int) int64 { return mib }) // defragmented
	if g := m.Summary(at(310)).Growth; len(g) != 0 {
		t.Errorf("growth outlives a defragmentation: %v", g)
	}
	grow(m, 320, 600, func(s int) int64 { return int64(s) * 2 * mib })
	if g := m.Summary(at(600)).Growth[1]; g.Size != 2*mib {
		t.Errorf("growth after a defragmentation %v", g)
	}
}

func TestGrowthIsEstimatedFromShortHistory(t *testing.T) {
	m := New(Options{Points: 20})
	size := int64(0)
	for s := range 200 {
		if s < 100 {
			size += 1 << 20
		} else {
			size += 4 << 20
		}
		v := verdict(at(s*10), 2, 1, 2, 3, 4, 5, 6, 7)
		for i := range v.Members {
			v.Members[i].Status.DBSize = cluster.Known(size)
		}
		m.Record(v)
		m.Point(nil)
	}

	growth := m.Summary(at(2000)).Growth
	for id := cluster.ID(1); id <= 7; id++ {
		if g := growth[id]; g.Size != 4<<20/10. {
			t.Errorf("member %v grows by %v", id, g.Size)
		}
	}
}

// However long the history is, a flood shows within three minutes.
func TestGrowthShowsSpikeDespiteLongHistory(t *testing.T) {
	const quiet, rate = 20_000, 1 << 20
	m := New(Options{Points: 8640})
	for s := 0; s <= quiet+180; s += 10 {
		v := verdict(at(s), 2, 1)
		v.Members[0].Status.DBSize = cluster.Known(int64(max(s-quiet, 0)) * rate)
		m.Record(v)
		m.Point(nil)
	}
	if g := m.Summary(at(quiet + 180)).Growth[1]; g.Size != rate || g.Burst {
		t.Errorf("growth %+v, want %d", g, rate)
	}
}

func TestGrowthToleratesIntermittentMember(t *testing.T) {
	m := New(Options{})
	for s := 0; s <= 600; s += 10 {
		ids := []cluster.ID{1, 2}
		if s/100%2 == 1 {
			ids = []cluster.ID{2}
		}
		v := verdict(at(s), 2, ids...)
		v.MembershipStale = cluster.Opt[bool]{}
		for i := range v.Members {
			v.Members[i].Status.DBSize = cluster.Known(int64(s) * 4096)
		}
		m.Record(v)
		m.Point(nil)
	}
	for _, id := range []cluster.ID{1, 2} {
		if g := m.Summary(at(600)).Growth[id]; g.Size != 4096 {
			t.Errorf("member %v grows by %v", id, g.Size)
		}
	}
}
