package sql

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// busyPoint returns a typical point of a cluster of three members under load.
func busyPoint(at time.Time, random *rand.Rand) store.Point {
	p := store.Point{At: at, Values: store.Values{store.Up: yes, store.Confirmed: yes}}
	latency := func(typical float64) cluster.Opt[int64] {
		return cluster.Known(int64(typical * math.Exp(0.4*random.NormFloat64())))
	}
	size := int64(2<<30) + at.Unix()%86400*4096
	for id := range cluster.ID(3) {
		p.Members = append(p.Members, store.MemberPoint{ID: 0x8e9e05c52164694d + id, Values: store.Values{
			store.Up: yes, store.Confirmed: yes, store.Size: cluster.Known(size), store.InUse: cluster.Known(size/2 + 4096*random.Int64N(500)),
			store.Lag: cluster.Known(random.Int64N(3)), store.RTT: latency(600), store.Fsync: latency(2500),
		}})
	}
	return p
}

// documentedSizes returns the bytes of a day at each resolution, as docs/performance.md gives
// them for a database.
func documentedSizes(t *testing.T, h *History) []float64 {
	t.Helper()
	manual, err := os.ReadFile("../../../../docs/performance.md")
	ok(t, err)

	var sizes []float64
	row := regexp.MustCompile(`(?m)^\| (?:Every sample|[\w-]+ summaries) \| (\S+) (kB|MB) \| (\S+) (kB|MB) \|$`)
	for _, cells := range row.FindAllStringSubmatch(string(manual), -1) {
		figure, unit := cells[1], cells[2]
		if h.engine.name() != "sqlite" {
			figure, unit = cells[3], cells[4]
		}
		n, err := strconv.ParseFloat(figure, 64)
		ok(t, err)
		sizes = append(sizes, n*map[string]float64{"kB": 1e3, "MB": 1e6}[unit])
	}

	if len(sizes) != 3 {
		t.Fatalf("the manual has the sizes of %d resolutions, want 3", len(sizes))
	}
	return sizes
}

// TestSoakDiskUsageMatchesManual: a day of one cluster takes the space that the manual says, at each resolution.
func TestSoakDiskUsageMatchesManual(t *testing.T) {
	suite.Soak(t, "takes minutes")
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		h := open(t, c)
		random := suite.Random(t)
		day := time.Now().Truncate(24 * time.Hour).Add(-24 * time.Hour)
		sizes := []int64{size(t, h)}
		for at := day; at.Before(day.Add(24 * time.Hour)); at = at.Add(interval) {
			h.Point("production", map[cluster.ID]string{}, interval, busyPoint(at, random))
		}
		ok(t, h.write(t.Context()))
		sizes = append(sizes, size(t, h))
		for i := range h.levels[1:] {
			for next := int64(1); next > 0; {
				var err error
				next, err = h.rollUpNext(t.Context(), i+1, 0, day.Add(25*time.Hour).Unix())
				ok(t, err)
			}
			sizes = append(sizes, size(t, h))
		}

		documented := documentedSizes(t, h)
		for i, l := range h.levels {
			rows := number(t, h.db, `SELECT count(*) FROM `+l.table)
			bytes := sizes[i+1] - sizes[i]
			t.Logf("%-16s %6d rows, %8d bytes a day and cluster, %4d a row", l.table, rows, bytes, bytes/rows)

			// Tables grow by whole pages, so the few rows of a day's summary have no size of their own.
			if i < len(documented) && math.Abs(float64(bytes)-documented[i]) > documented[i]/4 {
				t.Errorf("%s takes %d bytes a day, and the manual says %.0f", l.table, bytes, documented[i])
			}
		}
	})
}

// size returns the total size of the tables.
func size(t *testing.T, h *History) int64 {
	t.Helper()
	if h.engine.name() == "sqlite" {
		return number(t, h.db, `SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()`)
	}
	return number(t, h.db, `SELECT sum(pg_total_relation_size(oid))::bigint FROM pg_class WHERE relname LIKE 'etcd%' AND relkind IN ('r', 'm')`)
}

// questions are the queries that the page and the API make.
var questions = []struct {
	name string
	ago  time.Duration
	step time.Duration
}{
	{"chart of a year", 365 * 24 * time.Hour, 0},
	{"chart of 90 days", 90 * 24 * time.Hour, 0},
	{"chart of 30 days", 30 * 24 * time.Hour, 0},
	{"chart of 7 days", 7 * 24 * time.Hour, 0},
	{"chart of 48 hours", 48 * time.Hour, 0},
	{"chart of an hour", time.Hour, 0},
	{"every hour of 90 days", 90 * 24 * time.Hour, time.Hour},
}

// timed calls ask for thirty clusters, and prints how long that takes. Each call must return
// rows. Nine of ten must take less than 200 ms: the machine may hold up a few.
func timed(t *testing.T, name string, ask func(cluster string) (rows int)) {
	t.Helper()
	var took []time.Duration
	rows, cpu := 0, cpuTime()
	for i := range 30 {
		began := time.Now()
		rows = ask(fmt.Sprint("cluster", i*3))
		took = append(took, time.Since(began))
		if rows == 0 {
			t.Fatalf("%s: nothing was found for cluster%d", name, i*3)
		}
	}
	cpu = (cpuTime() - cpu) / 30
	slices.Sort(took)
	t.Logf("%-22s %6d rows: fastest of 30 %v, median %v, slowest %v; %v of our CPU", name, rows,
		took[0].Round(100*time.Microsecond), took[15].Round(100*time.Microsecond), took[29].Round(100*time.Microsecond), cpu.Round(100*time.Microsecond))
	if p90 := took[26]; p90 > 200*time.Millisecond {
		t.Errorf("%s: one call in ten takes more than %v", name, p90)
	}
}

// TestSoakQueriesOverAYearAreFast reads the last year of a hundred clusters. Responses must take less
// than 200 ms.
func TestSoakQueriesOverAYearAreFast(t *testing.T) {
	suite.Soak(t, "takes minutes")
	t.Run("memory", func(t *testing.T) {
		now := time.Now().Truncate(time.Hour)
		random := suite.Random(t)
		clusters := map[string]*store.Memory{}
		for i := range 100 {
			var hours []store.Point
			for at := now.AddDate(-1, 0, 0); !at.After(now); at = at.Add(time.Hour) {
				hours = append(hours, busyPoint(at, random))
			}
			m := store.New(store.Options{Points: len(hours)})
			m.Refill(hours)
			clusters[fmt.Sprint("cluster", i)] = m
		}
		for _, q := range questions {
			timed(t, q.name, func(name string) int { return len(clusters[name].Points(now.Add(-q.ago))) })
		}
	})
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		c.Metrics = 366 * 24 * time.Hour
		h := open(t, c)
		const clusters = 100
		now := time.Now().Truncate(time.Hour)
		random := suite.Random(t)
		for i := range clusters {
			h.Point(fmt.Sprint("cluster", i), map[cluster.ID]string{}, interval, busyPoint(now, random))
		}
		ok(t, h.write(t.Context()))
		began := time.Now()
		for _, l := range h.levels[1:] {
			from := now.AddDate(-1, 0, 0)
			if l.step < hour {
				from = now.Add(-49 * time.Hour) // If a minute were missing, the chart of 48 hours would use hours.
			}
			fillSums(t, h, &l, from.Unix(), now.Unix(), random)
			t.Logf("%s: %d rows", l.table, number(t, h.db, `SELECT count(*) FROM `+l.table))
		}
		for at := now.Add(-time.Hour); at.Before(now); at = at.Add(interval) {
			for i := range clusters {
				h.Point(fmt.Sprint("cluster", i), map[cluster.ID]string{}, interval, busyPoint(at, random))
			}
			if at.Minute()%10 == 0 {
				ok(t, h.write(t.Context()))
			}
		}
		for i := range 50_000 {
			at := now.Add(-time.Duration(i) * 50 * time.Second)
			r, err := store.NewRecord(store.EventKind, fmt.Sprint(i), at, fmt.Sprint("cluster", i%clusters), fmt.Sprint(i), store.Event{Time: at, Message: "The leader changed from one member to another"})
			ok(t, err)
			h.Keep(r)
			if i%10_000 == 0 { // the queue does not take all of them
				ok(t, h.write(t.Context()))
			}
		}
		ok(t, h.write(t.Context()))
		if h.engine.name() == "postgresql" {
			_, err := h.db.ExecContext(t.Context(), `ANALYZE`)
			ok(t, err)
		}
		t.Logf("written in %v, %d MiB", time.Since(began).Round(time.Second), size(t, h)>>20)
		for _, q := range questions {
			timed(t, q.name, func(name string) int {
				past, err := h.Past(t.Context(), store.Span{Cluster: name, From: now.Add(-q.ago), To: now.Add(time.Minute), Step: q.step, Most: 600})
				ok(t, err)
				return len(past.Rows)
			})
		}
		timed(t, "events of 30 days", func(name string) int {
			records, err := h.Records(t.Context(), store.RecordFilter{Kind: store.EventKind, Clusters: []string{name}, Since: now.AddDate(0, 0, -30), Before: now, Limit: 200})
			ok(t, err)
			return len(records)
		})
	})
}

// fillSums gives every series the sums of a period, taken from a hundred different
// ones.
func fillSums(t *testing.T, h *History, l *rollupLevel, from, now int64, random *rand.Rand) {
	t.Helper()
	ctx := context.Background()
	_, err := h.db.ExecContext(ctx, `CREATE TABLE IF NOT EXISTS examples (step bigint, n integer, sums `+map[bool]string{true: "blob", false: "bytea"}[h.engine.name() == "sqlite"]+`)`)
	ok(t, err)
	points := int(min(l.step, 3600) / 10)
	for n := range 100 {
		var sum store.Row
		for range points {
			p := busyPoint(time.Unix(now, 0), random)
			r := slices.Collect(p.Rows())[1]
			for f := range r.Sums {
				sum.Sums[f] = sum.Sums[f].Then(r.Sums[f])
			}
		}
		_, err := h.db.ExecContext(ctx, `INSERT INTO examples VALUES ($1, $2, $3)`, l.step, n, sum.Encode())
		ok(t, err)
	}
	for at := from; at <= now; at += l.partitionLength / 2 {
		ok(t, h.engine.prepare(ctx, h.db, l, at))
	}
	ok(t, h.engine.prepare(ctx, h.db, l, now))
	_, err = h.db.ExecContext(ctx, fmt.Sprintf(`WITH RECURSIVE times(at) AS (SELECT CAST(%d AS bigint) UNION ALL SELECT at + %d FROM times WHERE at + %d < %d)
		INSERT INTO %s (series, at, sums)
		SELECT s.id, t.at, e.sums FROM etcd_series s CROSS JOIN times t JOIN examples e ON e.step = %d AND e.n = (s.id * 31 + t.at / %d) %% 100 ORDER BY t.at, s.id`,
		stepStart(from, l.step)+l.step, l.step, l.step, now, l.table, l.step, l.step))
	ok(t, err)
}
