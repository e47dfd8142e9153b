package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/postgrestest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// pastExporter is what one process saw.
type pastExporter struct {
	instance string
	periods  []cluster.Period
}

// periodsOf reads a start and the ends of periods, such as "0 available:60", in seconds after begin. A word such as
// "term:2" gives the following periods a leadership.
func periodsOf(t *testing.T, begin time.Time, text string) (periods []cluster.Period) {
	t.Helper()
	at := func(seconds string) time.Time {
		d, err := time.ParseDuration(seconds + "s")
		etcdtest.OK(t, err)
		return begin.Add(d)
	}

	words := strings.Fields(text)
	from := at(words[0])
	var leadership cluster.Leadership
	for _, word := range words[1:] {
		status, end, _ := strings.Cut(word, ":")
		if status == "term" {
			leadership = cluster.Leadership{Cluster: 1, Leader: 1, Term: uint64(at(end).Sub(begin).Seconds())}
			continue
		}
		periods = append(periods, cluster.Period{From: from, To: at(end), Status: cluster.Availability(status), First: leadership, Last: leadership})
		from = at(end)
	}
	return periods
}

// troubledHours returns three hours with two exporters, and the last hour, which is in memory. The first exporter
// restarts during an outage. The second is cut off. From 7200 to 9000, none runs, and there is an election. The third,
// which is alone, restarts just after an outage, and is later replaced, both without an election.
func troubledHours(t *testing.T, begin time.Time) (past []pastExporter, recent []cluster.Period) {
	t.Helper()
	recent = periodsOf(t, begin, "10800 term:3 available:12000 corrupt:12090 available:14400")
	return []pastExporter{
		{instance: "a", periods: periodsOf(t, begin, "0 available:1003 no_quorum:1009.5 available:3000 unreachable:3105")},
		{instance: "a", periods: periodsOf(t, begin, "3120 unreachable:3300 no_quorum:3302 term:2 available:7200")},
		{instance: "b", periods: periodsOf(t, begin, "0 available:1003 no_quorum:1009.5 available:1800 unreachable:2400 available:3000 "+
			"unreachable:3300 no_quorum:3302 term:2 available:5400 nospace:6000 unobserved:6300 available:7200")},
		{instance: "c", periods: periodsOf(t, begin, "9000 term:3 available:9600 unobserved:9900 available:10010 nospace:10030 available:10050")},
		{instance: "c", periods: periodsOf(t, begin, "10060 term:3 available:10770")},
		{instance: "d", periods: recent},
	}, recent
}

type availabilityResponse struct {
	From, To    time.Time
	Ratio       *float64 `json:"availability"`
	AtMost      *float64 `json:"availability_at_most"`
	Available   float64  `json:"available_seconds"`
	Unavailable float64  `json:"unavailable_seconds"`
	Unobserved  float64  `json:"unobserved_seconds"`
	Gaps        float64  `json:"gap_seconds"`
	Partial     bool
	Outages     []outage
}

type outage struct {
	Start   time.Time
	Seconds float64
	Causes  []cluster.Availability
	Ongoing bool
}

func availabilityAt(t *testing.T, h http.Handler, from, to time.Time) (a availabilityResponse) {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("/api/v1/availability?from=%d&to=%d", from.Unix(), to.Unix()), http.NoBody))
	if err := json.Unmarshal(w.Body.Bytes(), &a); err != nil || w.Code != http.StatusOK {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}
	return a
}

func describeAvailability(a *availabilityResponse, begin time.Time) string {
	text := fmt.Sprintf("%g up, %g down", math.Round(10*a.Available)/10, math.Round(10*a.Unavailable)/10)
	if a.Gaps > 0 {
		text += fmt.Sprintf(", %.0f in doubt", a.Gaps)
	}
	for _, o := range a.Outages {
		text += fmt.Sprintf(", %.1f+%.1f %v", o.Start.Sub(begin).Seconds(), o.Seconds, o.Causes)
	}
	return text
}

func TestEveryHistoryStoreGivesSameOutages(t *testing.T) {
	suite.Integration(t)
	begin := time.Now().Add(-5 * time.Hour).Truncate(time.Hour)
	past, recent := troubledHours(t, begin)
	const outages = "1003.0+6.5 [no_quorum], 3000.0+302.0 [unreachable no_quorum], 10010.0+20.0 [nospace], 12000.0+90.0 [corrupt]"

	for source, archive := range map[string]func(*testing.T) store.Archive{
		"sqlite": func(t *testing.T) store.Archive {
			return databaseWithPeriods(t, config.Storage{Path: filepath.Join(t.TempDir(), "history.db")}, past)
		},
		"postgresql": func(t *testing.T) store.Archive {
			var server postgrestest.Server
			t.Cleanup(server.Stop)
			return databaseWithPeriods(t, config.Storage{PostgreSQL: server.Database(t)}, past)
		},
		"prometheus": func(t *testing.T) store.Archive { return archiveOfSamples(t, scrapesOf(past)) },
	} {
		t.Run(source, func(t *testing.T) {
			o := options(t, &stub{views: []fleet.View{named("lab")}, periods: recent})
			o.Archive = archive(t)
			h := forEverybody(newAPI(o))

			for _, c := range []struct {
				from, to time.Duration
				want     string
			}{
				{from: 0, to: 4 * time.Hour, want: "11841.5 up, 418.5 down, 1800 in doubt, " + outages},
				{from: -24 * time.Hour, to: 9 * time.Hour, want: "11841.5 up, 418.5 down, 1800 in doubt, " + outages},
				{from: -7 * 24 * time.Hour, to: 4 * time.Hour, want: "11841.5 up, 418.5 down, 1800 in doubt, " + outages},
				{from: 16 * time.Minute, to: 18 * time.Minute, want: "113.5 up, 6.5 down, 1003.0+6.5 [no_quorum]"},
				{from: 121 * time.Minute, to: 149 * time.Minute, want: "0 up, 0 down, 1680 in doubt"},
				{from: 140 * time.Minute, to: 160 * time.Minute, want: "600 up, 0 down, 600 in doubt"},
			} {
				a := availabilityAt(t, h, begin.Add(c.from), begin.Add(c.to))
				if got := describeAvailability(&a, begin); got != c.want || a.Partial {
					t.Errorf("from %v to %v:\n got %s\nwant %s", c.from, c.to, got, c.want)
				}
			}
		})
	}
}

// databaseWithPeriods stores each period twice, first when it is half over.
func databaseWithPeriods(t *testing.T, c config.Storage, past []pastExporter) store.Archive {
	t.Helper()
	c.Metrics, c.Rollups, c.Batch, c.Flush = 90*24*time.Hour, []time.Duration{time.Hour}, 500, 50*time.Millisecond
	history, err := sql.New(c, slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() { history.Run(ctx) })
	t.Cleanup(writer.Wait)
	t.Cleanup(cancel)

	kept := uint64(0)
	for _, divisor := range []time.Duration{2, 1} {
		for _, e := range past {
			for _, p := range e.periods {
				p.To = p.From.Add(p.To.Sub(p.From) / divisor)
				r, err := store.PeriodRecord(fmt.Sprint(e.instance, p.From.Unix()), "lab", p)
				etcdtest.OK(t, err)
				history.Keep(r)
				kept++
			}
		}
		etcdtest.Eventually(t, time.Minute, "the periods", func() bool { return history.Stats().Written[string(store.PeriodKind)] == kept })
	}
	return history
}

// scrapesOf returns the exporters' series, scraped every 15 seconds. Each is also scraped just before it ends.
func scrapesOf(past []pastExporter) string {
	var text strings.Builder
	for i, e := range past {
		end := e.periods[len(e.periods)-1].To
		for _, status := range cluster.Availabilities {
			for next := e.periods[0].From.Add(time.Duration(1+3*i) * time.Second); next.Before(end.Add(15 * time.Second)); next = next.Add(15 * time.Second) {
				at, total := slices.MinFunc([]time.Time{next, end}, time.Time.Compare), cluster.Total{}
				for _, p := range e.periods {
					if p.Status == status && p.From.Before(at) {
						total.Last = slices.MinFunc([]time.Time{p.To, at}, time.Time.Compare)
						total.Length += total.Last.Sub(p.From)
					}
				}

				isCurrent := func(p cluster.Period) bool { return p.From.Before(at) && !p.To.Before(at) }
				if term := lists.First(e.periods, isCurrent).Last.Term; term > 0 && status == cluster.Available {
					fmt.Fprintf(&text, "%s{cluster=\"lab\",instance=%q} %d %d\n", store.TermMetric, e.instance, term, at.Unix())
				}

				const line = "etcd_monitor_cluster_availability_%s{cluster=\"lab\",instance=%q,status=%q} %f %d\n"
				fmt.Fprintf(&text, line, "seconds_total", e.instance, status, total.Length.Seconds(), at.Unix())
				if !total.Last.IsZero() {
					fmt.Fprintf(&text, line, "last_timestamp_seconds", e.instance, status, float64(total.Last.UnixMilli())/1000, at.Unix())
				}
			}
		}
	}
	return text.String()
}

func TestAvailabilityFromMemory(t *testing.T) {
	t.Parallel()
	begin := time.Now().Add(-time.Hour).Truncate(time.Second)
	o := options(t, &stub{views: []fleet.View{named("lab")}, periods: periodsOf(t, begin, "0 available:90 unobserved:100 available:280 nospace:310")})

	a := availabilityAt(t, forEverybody(newAPI(o)), begin.Add(-time.Minute), begin.Add(time.Hour))
	if got := describeAvailability(&a, begin); got != "270 up, 30 down, 280.0+30.0 [nospace]" || *a.Ratio != 0.9 || a.Unobserved != 70 || !a.Outages[0].Ongoing {
		t.Errorf("got %s in %+v", got, a)
	}

	// Such is also the history of a version that recorded no availability.
	o.Archive = archived{}
	if a := availabilityAt(t, forEverybody(newAPI(o)), begin.Add(-time.Hour), begin); a.Ratio != nil || a.Unobserved != 3600 {
		t.Errorf("before the first round: %+v", a)
	}

	o.Archive = archived{err: errors.New("the database is down")}
	if a := availabilityAt(t, forEverybody(newAPI(o)), begin.Add(time.Second), begin.Add(time.Minute)); a.Available != 59 {
		t.Errorf("while the database is down: %+v", a)
	}
}

func TestGapsNeverFlatter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stored []string
		recent string
		want   string
	}{
		"no election":           {stored: []string{"0 term:2 available:40"}, recent: "60 term:2 available:100", want: "80 up, 0 down"},
		"an election":           {stored: []string{"0 term:2 available:40"}, recent: "60 term:3 available:100", want: "80 up, 0 down, 20 in doubt"},
		"unknown leaders":       {stored: []string{"0 available:40"}, recent: "60 available:100", want: "80 up, 0 down, 20 in doubt"},
		"a slow first login":    {stored: []string{"0 term:2 available:40"}, recent: "60 unobserved:62 term:2 available:100", want: "78 up, 0 down"},
		"nothing judged since":  {stored: []string{"0 term:2 available:40"}, recent: "60 unobserved:100", want: "40 up, 0 down, 20 in doubt"},
		"nothing judged before": {stored: []string{"0 unobserved:40"}, recent: "60 term:2 available:100", want: "40 up, 0 down"},
		"another exporter": {
			stored: []string{"0 term:2 available:40", "30 term:2 available:70"}, recent: "60 term:3 available:100", want: "100 up, 0 down",
		},
		"an outage on one side": {
			stored: []string{"0 term:2 available:40"}, recent: "60 term:2 nospace:100", want: "40 up, 40 down, 20 in doubt, 60.0+40.0 [nospace]",
		},
		"an outage on both sides": {
			stored: []string{"0 no_quorum:40"}, recent: "60 no_quorum:100", want: "0 up, 80 down, 20 in doubt, 0.0+100.0 [no_quorum]",
		},
		"outages around a long gap": {
			stored: []string{"0 no_quorum:40"}, recent: "640 no_quorum:650",
			want: "0 up, 50 down, 600 in doubt, 0.0+40.0 [no_quorum], 640.0+10.0 [no_quorum]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			begin := time.Now().Add(-time.Hour).Truncate(time.Second)
			var past []pastExporter
			for i, text := range c.stored {
				past = append(past, pastExporter{instance: fmt.Sprint(i), periods: periodsOf(t, begin, text)})
			}
			o := options(t, &stub{views: []fleet.View{named("lab")}, periods: periodsOf(t, begin, c.recent)})
			o.Archive = databaseWithPeriods(t, config.Storage{Path: filepath.Join(t.TempDir(), "history.db")}, past)

			a := availabilityAt(t, forEverybody(newAPI(o)), begin.Add(-time.Minute), begin.Add(time.Hour))
			total := a.Available + a.Unavailable + a.Gaps
			if got := describeAvailability(&a, begin); got != c.want || *a.Ratio != a.Available/total || *a.AtMost != (a.Available+a.Gaps)/total {
				t.Errorf("got %s, from %g to %g\nwant %s", got, *a.Ratio, *a.AtMost, c.want)
			}
		})
	}
}

func TestAverageOfQuorumIsPartialIfItOmitsAnOutage(t *testing.T) {
	t.Parallel()
	one, at := cluster.Known[int64](1), time.Now().Add(-48*time.Hour).Truncate(24*time.Hour).Add(time.Hour)
	healthy := store.Point{At: at, Values: store.Values{store.Up: one, store.Confirmed: one}}

	for want, values := range map[bool]store.Values{false: healthy.Values, true: {store.Up: cluster.Known[int64](0)}} {
		points := []store.Point{healthy, {At: at.Add(time.Minute), Values: values}}
		h, w := forEverybody(newAPI(options(t, &stub{views: []fleet.View{named("lab")}, points: points}))), httptest.NewRecorder()
		const path = "/api/v1/metrics/history?metric=cluster_has_quorum&duration=168h&step=24h&aggregate=avg"
		h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody))

		if !strings.Contains(w.Body.String(), fmt.Sprintf(`"partial":%t`, want)) {
			t.Errorf("partial is not %t in %s", want, w.Body)
		}
	}
}
