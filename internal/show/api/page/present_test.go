package page

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// healthyPoints returns n points of two members, 10 seconds apart, that end before now.
func healthyPoints(n int) []store.Point {
	yes := cluster.Known[int64](1)
	values := store.Values{store.Up: yes, store.Confirmed: yes, store.RTT: cluster.Known[int64](1000)}
	points := make([]store.Point, n)
	for i := range points {
		points[i] = store.Point{
			At: now.Add(time.Duration(i-n) * 10 * time.Second), Values: values,
			Members: []store.MemberPoint{{ID: 1, Values: values}, {ID: 2, Values: values}},
		}
	}
	return points
}

func chartOf(points []store.Point) chartData {
	return chartDataOf(viewOf(1), points, nil, points[0].At, now)
}

func TestChartsKeepSingleBadPoints(t *testing.T) {
	t.Parallel()
	for _, i := range []int{0, 1, 2, 3, 4, 997, 998, 999} {
		points := healthyPoints(1000)
		points[i].Values[store.Confirmed] = cluster.Known[int64](0)
		points[i].Members[0].Values[store.RTT] = cluster.Known[int64](900_000)

		h := chartOf(points)
		hasPeak := slices.ContainsFunc(h.Answer[0], func(ms *float64) bool { return *ms == 900 })
		if !hasPeak || len(h.Outages) == 0 || len(h.Times) > maxChartPoints {
			t.Errorf("point %d is lost, or %d points are too many", i, len(h.Times))
		}
	}
}

func TestRollingRestartWithinOneStepIsNoOutage(t *testing.T) {
	t.Parallel()
	points := healthyPoints(2)
	points[0].Members[0].Values[store.Up] = cluster.Known[int64](0)
	points[1].Members[1].Values[store.Up] = cluster.Known[int64](0)

	past := store.Past{Step: time.Hour, Offset: time.Duration(points[0].At.UnixNano())}
	past.Include(points)
	if h := chartOf(store.PointsOf(past.Rows)); len(h.Outages) > 0 {
		t.Error("the chart shows an outage")
	}
}

func TestChartsDoNotBridgeUnobservedTime(t *testing.T) {
	t.Parallel()
	points := slices.Delete(healthyPoints(400), 3, 397)
	points[2].Values[store.Confirmed] = cluster.Known[int64](0)

	h := chartOf(points)
	if lasts := h.Times[3] - h.Times[2]; lasts != 10 || h.Outages[0][1] != float64(h.Times[3]) || h.Answer[0][3] != nil {
		t.Errorf("the last point before the gap lasts %d s", lasts)
	}
}

// A page shows a failure before the round has ended and recorded its event.
func TestFindingDoesNotDateFromAnEndedFault(t *testing.T) {
	t.Parallel()
	events := []store.Event{
		{Time: now.Add(-2 * time.Hour), Type: store.MemberDown, Member: "a"},
		{Time: now.Add(-time.Hour), Type: store.MemberUp, Member: "a"},
	}
	finding := check.Finding{ID: check.MemberDown, Member: "a", Since: now.Add(-time.Second)}
	if got, want := describeDuration(finding, events, now), describeDuration(finding, nil, now); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTimeoutIsNotDrawnAsResponse(t *testing.T) {
	t.Parallel()
	points := healthyPoints(3)
	for i := range points {
		points[i].Members[1].Values = store.Values{store.Up: cluster.Known[int64](0), store.RTT: cluster.Known[int64](2_000_000)}
	}

	if h := chartOf(points); h.Answer[0][2] == nil || h.Answer[1][2] != nil {
		t.Errorf("the last response times are %v and %v", h.Answer[0][2], h.Answer[1][2])
	}
	if path := sparklinesOf(points)[2]; path != "" {
		t.Errorf("a member that is down has the trend %s", path)
	}
}

func TestHiddenEventsDoNotCountTowardsLimit(t *testing.T) {
	t.Parallel()
	var events []store.Event
	for i := 1; i <= maxShownEvents+1; i++ {
		at := now.Add(time.Duration(i) * time.Minute)
		events = append(events, store.Event{Time: at, Type: store.EndpointFailed}, store.Event{Time: at, Type: store.MemberDown})
		if rows, hasMore := eventRows(events, now); len(rows) != min(i, maxShownEvents) || hasMore != (i > maxShownEvents) {
			t.Fatalf("%d deaths give %d rows, and more: %t", i, len(rows), hasMore)
		}
	}
}

func TestOnlyMeasurementOfBenchmarkCountsDown(t *testing.T) {
	t.Parallel()
	for phase, want := range map[string]bool{"populate": false, "warm up": false, "measure": true, "clean up": false} {
		run := jobs.Run{State: "running", Progress: &jobs.Progress{Phase: phase, Left: new(5.0)}}
		if state := benchmarkRows([]jobs.Run{run}, now)[0].State; strings.HasSuffix(state, " left") != want {
			t.Errorf("%s: %s", phase, state)
		}
	}
}

func TestRequestsThatAwaitedQuorumHaveNoRunbookAboutLoad(t *testing.T) {
	t.Parallel()
	for _, awaited := range []bool{false, true} {
		e := &check.Evidence{Verdict: viewOf(1, member(1, "a", nil)).Verdict}
		durations := cluster.DigestIncrease{Count: 1, Sum: 1.5, Buckets: []cluster.DigestBucket{{Upper: 1.024}, {Upper: 2.048, Count: 1}}}
		e.SetRequestLatencies(1, []cluster.RequestLatency{{Op: cluster.RequestRead, Durations: durations, AwaitedQuorum: awaited}})

		rows := findingRows(check.Assess(e).Findings, nil, now)
		i := slices.IndexFunc(rows, func(r findingRow) bool { return r.ID == check.ClientReadsSlow })
		if i < 0 || (rows[i].Help == "") != awaited {
			t.Errorf("awaited the quorum: %t, but the rows are %+v", awaited, rows)
		}
	}
}

func TestInstructionIsNotShownAsCommand(t *testing.T) {
	t.Parallel()
	var html strings.Builder
	err := templates().ExecuteTemplate(&html, "step", display.Do("On its host:", "# Start etcd.", "true"))
	if got := html.String(); err != nil || !strings.Contains(got, ">Start etcd.</span> <code>true</code>") {
		t.Errorf("%s: %v", got, err)
	}
}
