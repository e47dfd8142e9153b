package sql

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const oneDay = 24 * time.Hour

var rollupSettings = [][]time.Duration{
	{time.Minute, time.Hour, oneDay},
	{time.Minute, 5 * time.Minute, time.Hour, 6 * time.Hour},
	{2 * time.Minute},
	{45 * time.Minute, 90 * time.Minute},
	{7 * oneDay},
	{},
}

// sampleAges has points on either side of each retention period, and points that share a step.
var sampleAges = []time.Duration{
	40 * oneDay, 40*oneDay - interval, 10 * oneDay, 10*oneDay - 20*time.Minute, 4 * oneDay, oneDay, 3 * time.Hour, time.Minute,
}

func fileWith(t *testing.T, rollups ...time.Duration) config.Storage {
	c := settings(filepath.Join(t.TempDir(), "history.db"), nil)
	c.Rollups = rollups
	return c
}

// writeSamples writes a point for each age. The sizes are powers of ten, so each digit of their total says how
// often one point was counted.
func writeSamples(t *testing.T, h *History, name string, now time.Time, ages ...time.Duration) {
	t.Helper()
	size := int64(1)
	for _, age := range ages {
		h.Point(name, labels, interval, pointOf(now.Add(-age), map[cluster.ID]int64{1: size}))
		size *= 10
	}
	ok(t, h.write(t.Context()))
}

// maintain does what an exporter does after it has started.
func maintain(t *testing.T, h *History) {
	t.Helper()
	ok(t, new(maintenance).run(t.Context(), h))
	sumAll(t, h, time.Now())
	ok(t, h.expire(t.Context(), time.Now()))
}

func totalSize(t *testing.T, h *History, s store.Span) (total uint64) {
	t.Helper()
	past, err := h.Past(t.Context(), s)
	ok(t, err)
	for _, r := range past.Rows {
		total += r.Sum(store.Size).Total
	}
	return total
}

func wantTotal(t *testing.T, when string, h *History, name string, want uint64) {
	t.Helper()
	now := time.Now()
	for _, step := range []time.Duration{0, 5 * time.Minute, 6 * time.Hour, oneDay} {
		span := store.Span{Cluster: name, From: now.Add(-60 * oneDay), To: now, Step: step, Most: 600}
		if got := totalSize(t, h, span); got != want {
			t.Errorf("%s, in steps of %v: got %08d, want %08d", when, step, got, want)
		}
	}
}

// keptSamples returns the total of the samples that are within the retention period of these rollups.
func keptSamples(rollups []time.Duration) uint64 {
	switch {
	case len(rollups) == 0:
		return 11100000
	case slices.Max(rollups) < time.Hour:
		return 11111100
	}
	return 11111111
}

func TestHistorySurvivesOtherRollups(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	random := suite.Random(t)
	for i, from := range rollupSettings {
		for j, to := range rollupSettings {
			timeOfWeek := time.Duration(random.Int64N(int64(7 * oneDay)))
			t.Run(fmt.Sprint(from, to), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					time.Sleep(timeOfWeek)
					moveBetweenRollups(t, fileWith(t, from...), fileWith(t, to...))
				})

				if j == (i+1)%len(rollupSettings) { // PostgreSQL is slower, so it gets each setting once on each side.
					source, target := settings("", server.Database(t)), settings("", server.Database(t))
					source.Rollups, target.Rollups = from, to
					moveBetweenRollups(t, source, target)
				}
			})
		}
	}
}

func TestHistorySurvivesReturnToDefaultRollups(t *testing.T) {
	t.Parallel()
	moveBetweenRollups(t, fileWith(t, 5*time.Minute, 2*time.Hour), fileWith(t, rollupSettings[0]...))
}

// Weeks begin on Thursday, as 1970 did. Stored weeks begin on Monday, and keep their time if nothing finer exists.
func TestStepsOfAWeekContainTheirPoints(t *testing.T) {
	t.Parallel()
	const week = 7 * oneDay
	for weekday, rollups := range map[time.Weekday][]time.Duration{time.Thursday: {time.Hour, week}, time.Monday: {week}} {
		for day := range 7 {
			h, now := open(t, fileWith(t, rollups...)), time.Now()
			age := 20*oneDay + time.Duration(day)*oneDay
			writeSamples(t, h, "east", now, age)
			maintain(t, h)

			past, err := h.Past(t.Context(), store.Span{Cluster: "east", From: now.Add(-60 * oneDay), To: now, Step: week})
			ok(t, err)
			past.Include(nil)
			if len(past.Rows) == 0 {
				t.Fatalf("%v: no rows", rollups)
			}
			start, at := past.Rows[0].At.UTC(), now.Add(-age)
			if start.Weekday() != weekday || at.Before(start) || at.Sub(start) >= week {
				t.Errorf("%v: the point of %v is in the week from %v", rollups, at, start)
			}
		}
	}
}

// moveBetweenRollups gives a history the target's rollups, both in place and by importing it.
func moveBetweenRollups(t *testing.T, source, target config.Storage) {
	t.Helper()
	original, want := open(t, source), keptSamples(source.Rollups)
	writeSamples(t, original, "east", time.Now(), sampleAges...)
	maintain(t, original)
	wantTotal(t, "at first", original, "east", want)
	export := exported(t, original, JSONLines)

	// Points that were still waiting for a long step expire if the new settings keep nothing for that long.
	wantLater := want
	if len(target.Rollups) == 0 && number(t, original.db, `SELECT count(*) FROM etcd_points WHERE size = 10000`) > 0 {
		wantLater -= 10000
	}

	source.Rollups = target.Rollups
	changed, imported := open(t, source), open(t, target)
	half := bytes.LastIndexByte(export[:len(export)/2], '\n') + 1
	for _, text := range [][]byte{export[:half], export, export} {
		_, err := imported.Import(t.Context(), bytes.NewReader(text))
		ok(t, err)
	}

	for name, h := range map[string]*History{"changed": changed, "imported": imported} {
		if !bytes.Equal(exported(t, h, JSONLines), export) {
			t.Errorf("%s: the export differs", name)
		}
		wantTotal(t, name, h, "east", want)
		maintain(t, h)
		wantTotal(t, name+" and maintained", h, "east", wantLater)
	}
}

// An exporter runs for days with each of several settings, so their summaries overlap at every change.
func TestEachPointCountsOnceAcrossChangesOfRollups(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	random := suite.Random(t)
	lasting := [][]time.Duration{rollupSettings[0], rollupSettings[1], rollupSettings[3], {oneDay}, {7 * oneDay}}

	synctest.Test(t, func(t *testing.T) {
		c, written := fileWith(t), uint64(0)
		for range 6 {
			c.Rollups = lasting[random.IntN(len(lasting))]
			h := open(t, c)
			for range 20 + random.IntN(150) {
				h.Point("east", labels, interval, pointOf(time.Now(), map[cluster.ID]int64{1: 1}))
				written++
				time.Sleep(41 * time.Minute)
			}
			ok(t, h.write(t.Context()))

			maintain(t, h)
			wantTotal(t, fmt.Sprint(c.Rollups), h, "east", written)
		}
	})
}

func TestNewRollupTakesOverBeforeFormerOneExpires(t *testing.T) {
	t.Parallel()
	c := fileWith(t, time.Minute)
	h := open(t, c)
	writeSamples(t, h, "east", time.Now(), 10*oneDay, oneDay)
	maintain(t, h)

	c.Rollups = []time.Duration{time.Hour}
	h = open(t, c)
	maintain(t, h)
	ok(t, h.expire(t.Context(), time.Now().Add(20*oneDay)))

	wantTotal(t, "after 20 days", h, "east", 11)
	if n := number(t, h.db, `SELECT count(*) FROM etcd_sums_60`); n != 0 {
		t.Errorf("%d rows of the former rollup have not expired", n)
	}
}

// A summary that is longer than the span is shown only if it is all there is.
func TestShortSpanFallsBackToLongerStep(t *testing.T) {
	t.Parallel()
	midnight := time.Now().Truncate(oneDay).Add(-5 * oneDay)
	span := store.Span{Cluster: "east", From: midnight.Add(-3 * time.Hour), To: midnight.Add(-2 * time.Hour), Step: time.Minute}

	for want, c := range map[uint64]config.Storage{0: fileWith(t, rollupSettings[0]...), 1: fileWith(t, oneDay)} {
		h := open(t, c)
		writeSamples(t, h, "east", midnight, 12*time.Hour)
		maintain(t, h)

		c.Rollups = rollupSettings[0]
		if got := totalSize(t, open(t, c), span); got != want {
			t.Errorf("got %d, want %d", got, want)
		}
	}
}

func TestImportedPointsAreSummedBeforeTheyExpire(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		summed, raw := open(t, fileWith(t, c.Rollups...)), open(t, fileWith(t))
		writeSamples(t, summed, "west", time.Now(), time.Hour)
		maintain(t, summed)
		writeSamples(t, raw, "east", time.Now(), sampleAges...)

		h := open(t, c)
		both := slices.Concat(exported(t, summed, JSONLines), exported(t, raw, JSONLines))
		_, err := h.Import(t.Context(), bytes.NewReader(both))
		ok(t, err)
		ok(t, h.expire(t.Context(), time.Now()))
		maintain(t, h)

		wantTotal(t, "afterwards", h, "east", 11111111)
	})
}

func TestLatePointDoesNotReplaceSummary(t *testing.T) {
	t.Parallel()
	h := open(t, fileWith(t, rollupSettings[0]...))
	then := time.Now().Truncate(time.Hour).Add(-30 * oneDay)
	writeSamples(t, h, "east", then, 30*time.Minute, 20*time.Minute)
	maintain(t, h)

	writeSamples(t, h, "east", then, 30*time.Minute)
	maintain(t, h)

	wantTotal(t, "after the clock was set back", h, "east", 11)
}

// unmeasurable is a database whose size is unknown.
type unmeasurable struct{ engine }

func (unmeasurable) space(context.Context, *sql.DB) (used, free int64, err error) {
	return 0, -1, errors.New("permission denied")
}

func TestHistoryExpiresIfSizeIsUnknown(t *testing.T) {
	t.Parallel()
	h := open(t, fileWith(t))
	writeSamples(t, h, "east", time.Now(), 10*oneDay)
	h.engine = unmeasurable{h.engine}

	ok(t, new(maintenance).run(t.Context(), h))
	wantTotal(t, "afterwards", h, "east", 0)
}

func TestExpiryStopsWaitingForDamagedStep(t *testing.T) {
	t.Parallel()
	h, now := open(t, fileWith(t, time.Minute, time.Hour)), time.Now()
	writeSamples(t, h, "east", now, 20*oneDay)
	_, err := h.rollUpNext(t.Context(), 1, 0, now.Unix())
	ok(t, err)
	_, err = h.db.ExecContext(t.Context(), `UPDATE etcd_sums_60 SET sums = x'ff'`)
	ok(t, err)

	if err := new(maintenance).rollUp(t.Context(), h, now); err == nil {
		t.Fatal("the damage is not reported")
	}
	ok(t, h.expire(t.Context(), now.Add(rollupPatience)))

	if n := number(t, h.db, `SELECT count(*) FROM etcd_sums_60`); n != 0 {
		t.Errorf("%d expired rows are left", n)
	}
}

func TestImportCountsRowsThatAreTooOld(t *testing.T) {
	t.Parallel()
	var rows strings.Builder
	rows.WriteString("kind,time,cluster,id,body\n")
	for _, days := range []int{1, 40, 100} {
		at := time.Now().AddDate(0, 0, -days).Format(time.RFC3339)
		fmt.Fprintf(&rows, "point,%s,east,,\nevent,%s,east,%d,{}\n", at, at, days)
	}

	got, err := open(t, fileWith(t, time.Hour)).Import(t.Context(), strings.NewReader(rows.String()))
	if want := (Imported{Rows: 6, Expired: 3}); got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
