package api

import (
	"context"
	dbsql "database/sql"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/prometheus"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/postgrestest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	sampleInterval = 30 * time.Second
	sampledLength  = 30 * time.Hour
	// exporterMoves is how long after the first sample the exporter gets a new address, and with it new series
	// in Prometheus.
	exporterMoves = 10 * time.Hour
)

// sampledNames names the sampled members. Member 2 is replaced by 3, and 3 by 4.
var sampledNames = map[cluster.ID]string{1: "one", 2: "two", 3: "two", 4: "two"}

// TestEveryHistoryStoreGivesSameAnswer writes the same samples to every store, and compares the API's answers
// with aggregates that it computes from the samples.
func TestEveryHistoryStoreGivesSameAnswer(t *testing.T) {
	suite.Integration(t)
	random := suite.Random(t)
	now := time.Now()
	begin := now.Add(-sampledLength).Truncate(time.Hour)
	points := randomPoints(random, begin, now)
	questions, samples := randomQuestions(random, begin, now), samplesOf(points)

	// With an archive, memory has only the last hour. A database lacks the points of the current hour, as if they
	// still waited in its queue, unless the day could end and be rolled up without them.
	recent, written := points[len(points)-int(time.Hour/sampleInterval):], points
	if now.UTC().Hour() < 23 {
		written = slices.DeleteFunc(slices.Clone(points), func(p store.Point) bool { return !p.At.Before(now.Truncate(time.Hour)) })
	}
	for source, archive := range everyStore(written, points, begin.Add(exporterMoves)) {
		t.Run(source, func(t *testing.T) {
			clusters := &remembering{stub: &stub{views: []fleet.View{named("lab")}}, memory: store.New(store.Options{Points: len(points)})}
			o := options(t, clusters)
			if archive == nil {
				clusters.labels = sampledNames
				clusters.memory.Refill(points)
			} else {
				clusters.labels, o.Archive = map[cluster.ID]string{1: "one", 4: "two"}, archive(t)
				clusters.memory.Refill(recent)
			}

			h := forEverybody(newAPI(o))
			for _, q := range questions {
				if err := q.check(h, samples, begin.Add(exporterMoves)); err != nil {
					t.Errorf("%s: %v", q.path(), err)
				}
			}
		})
	}
}

// everyStore returns a function for each store that fills it: a database with the written points, and Prometheus
// with the scraped ones. That of memory is nil.
func everyStore(written, scraped []store.Point, moved time.Time) map[string]func(*testing.T) store.Archive {
	return map[string]func(*testing.T) store.Archive{
		"memory": nil,
		"sqlite": func(t *testing.T) store.Archive {
			path := filepath.Join(t.TempDir(), "history.db")
			return databaseArchive(t, written, config.Storage{Path: path}, "sqlite", path)
		},
		"postgresql": func(t *testing.T) store.Archive {
			var server postgrestest.Server
			t.Cleanup(server.Stop)
			database := server.Database(t)
			return databaseArchive(t, written, config.Storage{PostgreSQL: database}, "pgx", server.URL(database.Database))
		},
		"prometheus": func(t *testing.T) store.Archive { return prometheusArchive(t, scraped, moved) },
	}
}

// remembering is a fleet whose history is in a real store.Memory.
type remembering struct {
	*stub

	memory *store.Memory
	labels map[cluster.ID]string
}

func (r *remembering) History(_ string, since time.Time) ([]store.Point, error) {
	return r.memory.Points(since), nil
}

func (r *remembering) Labels(string) (map[cluster.ID]string, error) { return r.labels, nil }

// randomPoints returns the history of a cluster with outages, gaps and replaced members. Every other point is at
// the very start of a minute.
func randomPoints(random *rand.Rand, begin, end time.Time) []store.Point {
	// spell returns a condition that holds now and then, for up to the given number of points.
	spell := func(oneIn, longest int) func() bool {
		left := 0
		return func() bool {
			left--
			if left < 0 && random.IntN(oneIn) == 0 {
				left = 1 + random.IntN(longest)
			}
			return left > 0
		}
	}
	flag := func(set bool) cluster.Opt[int64] { return cluster.Known(map[bool]int64{true: 1}[set]) }
	gap, outage, noQuorum, memberDown := spell(300, 150), spell(400, 200), spell(40, 4), spell(100, 60)

	var points []store.Point
	for at := begin; at.Before(end); at = at.Add(sampleInterval) {
		age := at.Sub(begin)
		nearMove := (age - exporterMoves).Abs() < time.Hour
		if gap() && !nearMove {
			continue
		}

		// The exporter moves between an outage and a healthy hour, and each of its addresses sees only one of them.
		up := !outage()
		if nearMove {
			up = age >= exporterMoves
		}
		p := store.Point{At: at, Values: store.Values{store.Up: flag(up), store.Confirmed: flag(up && !noQuorum())}}

		second := 2 + cluster.ID(age/(12*time.Hour+17*time.Minute))
		for _, id := range []cluster.ID{1, second} {
			reachable := up && (id == 1 || !memberDown())
			m := store.MemberPoint{ID: id, Values: store.Values{store.Up: flag(reachable)}}
			if reachable {
				m.Values[store.Size] = cluster.Known(4096 * (int64(id)<<19 + int64(age/time.Second)))
				m.Values[store.InUse] = cluster.Known(4096 * random.Int64N(1<<18))
				m.Values[store.Lag] = cluster.Known(random.Int64N(3))
				m.Values[store.RTT] = cluster.Known(int64(800 * math.Exp(random.NormFloat64())))
			}
			p.Members = append(p.Members, m)
		}
		points = append(points, p)
	}
	return points
}

// seriesName identifies a series in a response. The member is empty for the cluster.
type seriesName struct{ metric, member string }

// measured is a value in the unit of the API.
type measured struct {
	at    time.Time
	value float64
}

// samplesOf returns the samples of each series, oldest first.
func samplesOf(points []store.Point) map[seriesName][]measured {
	samples := map[seriesName][]measured{}
	for _, p := range points {
		for _, m := range p.All() {
			for _, c := range historyMetrics {
				value, known := m.Values[c.metric].Get()
				if known && c.perMember == (m.ID != 0) {
					name := seriesName{metric: c.name, member: sampledNames[m.ID]}
					samples[name] = append(samples[name], measured{at: p.At, value: float64(value) / store.Metrics[c.metric].Scale})
				}
			}
		}
	}
	return samples
}

// databaseArchive writes points to a database, and waits until they are rolled up.
func databaseArchive(t *testing.T, points []store.Point, c config.Storage, driver, address string) store.Archive {
	t.Helper()
	c.Metrics, c.Rollups = 90*24*time.Hour, []time.Duration{time.Minute, time.Hour, 24 * time.Hour}
	c.Batch, c.Flush = 500, 50*time.Millisecond
	history, err := sql.New(c, slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	for _, p := range points {
		history.Point("lab", sampledNames, sampleInterval, p)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	var writer sync.WaitGroup
	writer.Go(func() { history.Run(ctx) })
	t.Cleanup(writer.Wait)
	t.Cleanup(cancel)
	etcdtest.OK(t, history.Flush(ctx))

	db, err := dbsql.Open(driver, address)
	etcdtest.OK(t, err)
	defer func() { etcdtest.OK(t, db.Close()) }()
	etcdtest.Eventually(t, 5*time.Minute, "the rollups", func() bool {
		var pending int
		err := db.QueryRowContext(ctx, `SELECT count(*) FROM etcd_unsummed WHERE at + step < $1`, time.Now().Add(-time.Minute).Unix()).Scan(&pending)
		return err == nil && pending == 0
	})
	return history
}

// prometheusArchive starts a Prometheus that has the points. Their label "instance" changes at the given time.
func prometheusArchive(t *testing.T, points []store.Point, moved time.Time) store.Archive {
	t.Helper()
	var text strings.Builder
	for name, samples := range samplesOf(points) {
		for _, s := range samples {
			const line = "etcd_monitor_%s{cluster=\"lab\",member=%q,instance=\"%t\"} %g %d\n"
			fmt.Fprintf(&text, line, name.metric, name.member, s.at.Before(moved), s.value, s.at.Unix())
		}
	}
	for _, p := range points {
		for _, m := range p.Members {
			const line = "etcd_monitor_member_info{cluster=\"lab\",member=%q,member_id=%q} 1 %d\n"
			fmt.Fprintf(&text, line, sampledNames[m.ID], m.ID, p.At.Unix())
		}
	}
	return archiveOfSamples(t, text.String())
}

// archiveOfSamples starts a Prometheus that has the samples, which are in the OpenMetrics format.
func archiveOfSamples(t *testing.T, samples string) store.Archive {
	t.Helper()
	dir := t.TempDir()
	etcdtest.OK(t, os.WriteFile(dir+"/samples", []byte(samples+"# EOF\n"), 0o600))
	etcdtest.OK(t, os.WriteFile(dir+"/prometheus.yml", nil, 0o600))
	load := suite.Command(t, buildtest.Tool(t, "promtool"), "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=48h", dir+"/samples", dir+"/data")
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	address := freeport.For(t)
	server := suite.Command(t, buildtest.Tool(t, "prometheus"), "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data", "--web.listen-address="+address)
	etcdtest.OK(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // It is killed when the test ends.

	reader, err := prometheus.New(config.Prometheus{URL: "http://" + address}, nil, slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	etcdtest.Eventually(t, time.Minute, "Prometheus", func() bool {
		_, err := reader.Past(t.Context(), store.Span{Cluster: "lab", From: time.Now().Add(-time.Hour), To: time.Now(), Step: time.Minute})
		return err == nil
	})
	return withoutRecords{Reader: reader}
}

// withoutRecords is an archive that has only the measurements in Prometheus.
type withoutRecords struct{ *prometheus.Reader }

func (withoutRecords) Records(context.Context, store.RecordFilter) ([]store.Record, error) {
	return nil, nil
}

// historyQuestion is a request for all metrics.
type historyQuestion struct {
	from, to  time.Time
	step      time.Duration
	aggregate string
}

// randomQuestions returns questions for each step and aggregate. Except for a year in days, they stay within the two
// days for which a database keeps every point.
func randomQuestions(random *rand.Rand, begin, end time.Time) []historyQuestion {
	upTo := func(d time.Duration) time.Duration {
		return time.Second + time.Duration(random.Int64N(int64(d))).Truncate(time.Second)
	}
	steps := []time.Duration{
		time.Minute, 90 * time.Second, 5 * time.Minute, 7 * time.Minute, 20 * time.Minute, time.Hour, 6 * time.Hour, 7 * time.Hour, 24 * time.Hour,
		time.Minute + upTo(3*time.Hour),
	}

	var questions []historyQuestion
	for _, aggregate := range []string{"avg", "min", "max", "last", "p95"} {
		questions = append(questions, historyQuestion{from: end.AddDate(-1, 0, 0), to: end, step: 24 * time.Hour, aggregate: aggregate})
		for _, step := range steps {
			anywhere := begin.Add(upTo(end.Sub(begin)))
			for _, period := range [][2]time.Time{
				{begin.Add(-upTo(time.Hour)), end},
				{anywhere, anywhere.Add(upTo(step))},
				{anywhere.Add(-upTo(min(20*step, 6*time.Hour))), anywhere},
				{since1970(anywhere, step), since1970(anywhere, step).Add(2 * step)},
				{end.Add(-upTo(2 * time.Hour)), end},
			} {
				from, to := period[0].Truncate(time.Second), period[1].Truncate(time.Second)
				questions = append(questions, historyQuestion{from: from, to: to, step: step, aggregate: aggregate})
			}
		}
	}
	return questions
}

// since1970 returns the start of a step in the way that Thanos and VictoriaMetrics do.
func since1970(t time.Time, step time.Duration) time.Time {
	return time.Unix(t.Unix()-t.Unix()%int64(step.Seconds()), 0)
}

func (q historyQuestion) path() string {
	return fmt.Sprintf("/api/v1/metrics/history?from=%d&to=%d&step=%s&aggregate=%s", q.from.Unix(), q.to.Unix(), q.step, q.aggregate)
}

// check returns the first difference between the answer and the samples. It allows for the limits that
// docs/api.md states, and for no others.
func (q historyQuestion) check(h http.Handler, samples map[seriesName][]measured, moved time.Time) error {
	code, body, _ := get(h, q.path())
	var answer historyResponse
	if err := json.Unmarshal([]byte(body), &answer); err != nil || code != http.StatusOK {
		return fmt.Errorf("status %d: %.300s", code, body)
	}
	if answer.Partial || answer.Truncated || answer.Step != q.step.Seconds() {
		return fmt.Errorf("partial %t, truncated %t, step %g", answer.Partial, answer.Truncated, answer.Step)
	}

	type pointName struct {
		seriesName
		at int64
	}
	points := map[pointName]float64{}
	for _, s := range answer.Series {
		for _, p := range s.Points {
			points[pointName{seriesName{s.Metric, s.Labels["member"]}, int64(p[0])}] = p[1]
		}
	}

	fromPrometheus := answer.Source == "prometheus"
	for start := since1970(q.from, q.step); start.Before(q.to); start = start.Add(q.step) {
		end := start.Add(q.step)
		for name, all := range samples {
			got, found := points[pointName{name, start.Unix()}]
			delete(points, pointName{name, start.Unix()})

			values := valuesBetween(all, start, end)
			if fromPrometheus && len(values) == 0 { // A step between two scrapes repeats the earlier one.
				values = valuesBetween(all, end.Add(-130*time.Second), end)
				values = values[max(len(values)-1, 0):]
			}
			if found != (len(values) > 0) {
				return fmt.Errorf("%v at %v has %d samples, but point found: %t", name, start.UTC(), len(values), found)
			}
			if !found {
				continue
			}

			movedWithin := start.Before(moved) && moved.Before(end)
			hasMostSamples := !movedWithin && len(values) == len(valuesBetween(samples[seriesName{metric: "cluster_up"}], start, end))
			low, high := q.bounds(values, fromPrometheus, hasMostSamples)
			if fromPrometheus && movedWithin && (q.aggregate == "p95" || q.step%(5*time.Minute) != 0) { // The higher exporter counts.
				before, after := valuesBetween(all, start, moved), valuesBetween(all, moved, end)
				if len(before) > 0 && len(after) > 0 {
					lowBefore, highBefore := q.bounds(before, true, false)
					lowAfter, highAfter := q.bounds(after, true, false)
					low, high = max(lowBefore, lowAfter), max(highBefore, highAfter)
				}
			}
			if slack := 1e-6 * high; got < low-slack-1e-6 || got > high+slack+1e-6 {
				return fmt.Errorf("%v at %v is %g, want %g to %g from %d samples", name, start.UTC(), got, low, high, len(values))
			}
		}
	}

	if len(points) > 0 {
		return fmt.Errorf("%d points belong to no step, such as %v", len(points), slices.Collect(maps.Keys(points))[0])
	}
	return nil
}

func valuesBetween(samples []measured, start, end time.Time) []float64 {
	first, _ := slices.BinarySearchFunc(samples, start, func(s measured, at time.Time) int { return s.at.Compare(at) })
	var values []float64
	for _, s := range samples[first:] {
		if !s.at.Before(end) {
			break
		}
		values = append(values, s.value)
	}
	return values
}

// bounds returns the range in which the aggregate of some values must lie. Only a percentile is approximate.
func (q historyQuestion) bounds(values []float64, fromPrometheus, hasMostSamples bool) (low, high float64) {
	sorted, n := slices.Sorted(slices.Values(values)), len(values)
	total := 0.0
	for _, v := range values {
		total += v
	}

	rank := (n*95+99)/100 - 1
	switch {
	case q.aggregate != "p95":
		exact := map[string]float64{"avg": total / float64(n), "min": sorted[0], "max": sorted[n-1], "last": values[n-1]}[q.aggregate]
		return exact, exact
	case fromPrometheus && hasMostSamples:
		return sorted[rank], sorted[rank]
	case fromPrometheus: // It interpolates between samples.
		return sorted[max(rank-1, 0)], sorted[min(rank+1, n-1)]
	default:
		return 0.98 * sorted[rank], 1.02 * sorted[rank]
	}
}
