package sql

import (
	"bytes"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const interval = 10 * time.Second

var yes = cluster.Known[int64](1)

// pointOf returns a point with members of those database sizes.
func pointOf(at time.Time, sizes map[cluster.ID]int64) store.Point {
	p := store.Point{At: at, Values: store.Values{
		store.Up: cluster.Known(min(int64(len(sizes)), 1)), store.Confirmed: cluster.Known(min(int64(len(sizes)/2), 1)),
	}}
	for id := cluster.ID(1); id < 10; id++ {
		size, there := sizes[id]
		if !there {
			continue
		}
		p.Members = append(p.Members, store.MemberPoint{ID: id, Values: store.Values{
			store.Up: yes, store.Confirmed: yes, store.Size: cluster.Known(size), store.InUse: cluster.Known(size / 2),
			store.Lag: cluster.Known(size % 7), store.RTT: cluster.Known(size % 1000),
		}})
	}
	return p
}

var labels = map[cluster.ID]string{1: "one", 2: "two", 3: "three"}

// sumAll sums up all steps that had ended by then.
func sumAll(t testing.TB, h *History, now time.Time) {
	t.Helper()
	for i := range h.levels[1:] {
		for at := int64(1); at > 0; {
			var err error
			at, err = h.rollUpNext(t.Context(), i+1, 0, now.Unix())
			ok(t, err)
		}
	}
}

// TestRollupsMatchRawPoints writes 30 hours of history and compares it with what is read at each resolution.
// There is an hour without data, a member that is removed and one that is added, points that arrive late, and
// two processes that take turns.
func TestRollupsMatchRawPoints(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		random := suite.Random(t)
		now := time.Now().Truncate(24 * time.Hour).Add(7*time.Hour + 11*time.Minute)
		from := now.Add(-30 * time.Hour)
		pair := []*History{open(t, c), open(t, c)}
		all := map[cluster.ID]map[int64]uint64{1: {}, 2: {}, 3: {}} // sizes, by member and time
		var late []store.Point
		const every = 50 * time.Second // instead of 10 s: enough points to detect errors, but faster
		for i, at := 0, from; at.Before(now); i, at = i+1, at.Add(every) {
			if past := at.Sub(from); past > 5*time.Hour && past < 6*time.Hour {
				continue // no data
			}
			sizes := map[cluster.ID]int64{1: int64(1e6 * math.Exp(random.NormFloat64()))}
			if at.Sub(from) < 12*time.Hour {
				sizes[2] = 4096 * random.Int64N(1000)
			} else {
				sizes[3] = 4096 * int64(i)
			}
			for id, size := range sizes {
				all[id][at.Truncate(interval).Unix()] = uint64(size)
			}
			p := pointOf(at, sizes)
			if i%97 == 0 {
				late = append(late, p)
				continue
			}
			pair[i/100%2].Point("east", labels, interval, p)
		}
		for _, h := range pair {
			ok(t, h.write(t.Context()))
		}
		sumAll(t, pair[0], now)
		clear(pair[0].lastSlots)
		for _, p := range late {
			pair[0].Point("east", labels, interval, p)
		}
		ok(t, pair[0].write(t.Context()))
		sumAll(t, pair[1], now)

		for _, step := range []time.Duration{interval, time.Minute, 5 * time.Minute, time.Hour, 4 * time.Hour, 24 * time.Hour} {
			past, err := pair[0].Past(t.Context(), store.Span{Cluster: "east", From: from, To: now, Step: step, Aggregate: store.P95})
			ok(t, err)
			if past.Step != step {
				t.Errorf("asked for steps of %v, got %v", step, past.Step)
			}
			want := map[cluster.ID]map[int64][]uint64{1: {}, 2: {}, 3: {}}
			steps := 0
			for id, sizes := range all {
				for at := from.Truncate(interval); at.Before(now); at = at.Add(interval) {
					if size, there := sizes[at.Unix()]; there {
						begin := at.Truncate(step).Unix()
						if want[id][begin] == nil {
							steps++
						}
						want[id][begin] = append(want[id][begin], size)
					}
				}
			}
			for _, r := range past.Rows {
				if r.Member == 0 {
					continue
				}
				steps--
				values, s := want[r.Member][r.At.Unix()], r.Sum(store.Size)
				if len(values) == 0 {
					t.Fatalf("%v: %s at %v: nothing was written", step, r.Member, r.At)
				}
				total := uint64(0)
				for _, v := range values {
					total += v
				}
				p95 := slices.Sorted(slices.Values(values))[(len(values)*95+99)/100-1]
				if s.N != uint64(len(values)) || s.Min != slices.Min(values) || s.Max != slices.Max(values) || s.Last != values[len(values)-1] || s.Total != total ||
					math.Abs(s.Percentile(95)-float64(p95)) > 0.021*float64(p95) {
					t.Fatalf("%v: %s at %v: %+v, p95 %g, want %d values of %d to %d, last %d, p95 %d", step, r.Member, r.At, s, s.Percentile(95),
						len(values), slices.Min(values), slices.Max(values), values[len(values)-1], p95)
				}
			}
			if steps != 0 {
				t.Errorf("%v: %d steps are missing", step, steps)
			}
			if past.Labels[2] != "two" {
				t.Errorf("a removed member has the label %q", past.Labels[2])
			}
		}
		// The daily sums alone are sufficient for a year.
		if _, err := pair[0].db.ExecContext(t.Context(), `DELETE FROM etcd_points`); err != nil {
			t.Fatal(err)
		}
		past, err := pair[0].Past(t.Context(), store.Span{Cluster: "east", From: now.AddDate(-1, 0, 0), To: now, Most: 600})
		ok(t, err)
		if past.Step != 24*time.Hour || len(past.Rows) == 0 {
			t.Errorf("a year has %d rows of %v", len(past.Rows), past.Step)
		}
	})
}

// TestTwoProcessesStoreEachRowOnce: two processes that monitor the same clusters store each
// point, event and alert once. The values of the one that reached a member take
// precedence.
func TestTwoProcessesStoreEachRowOnce(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, c config.Storage) {
		t.Parallel()
		a, b := open(t, c), open(t, c)
		start := time.Now().Truncate(interval).Add(-time.Hour)
		done := make(chan error, 2)
		for i, h := range []*History{a, b} {
			go func() {
				for n := range 100 {
					at := start.Add(time.Duration(n)*interval + time.Duration(i)*3*time.Second)
					p := pointOf(at, map[cluster.ID]int64{1: 4096, 2: 4096, 3: 4096})
					if n == 50 && i == 0 { // this process is cut off from the member
						p = pointOf(at, nil)
					}
					h.Point("east", labels, interval, p)
					if n%10 == 0 {
						event, err := store.NewRecord(store.EventKind, fmt.Sprint(i, "-", n), at, "east", "leader_changed two", n)
						alert, err2 := store.NewRecord(store.AlertKind, fmt.Sprint("alert ", n), at, "east", "EtcdMemberDown", n)
						if err == nil && err2 == nil {
							h.Keep(event, alert)
						}
						if err := h.write(t.Context()); err != nil {
							done <- err
							return
						}
					}
				}
				done <- h.write(t.Context())
			}()
		}
		ok(t, <-done)
		ok(t, <-done)
		if n := number(t, a.db, `SELECT count(*) FROM etcd_points`); n != 400 {
			t.Errorf("%d rows of 100 moments, a cluster and three members", n)
		}
		if n := number(t, a.db, `SELECT count(*) FROM etcd_points WHERE up = 1`); n != 400 {
			t.Errorf("%d rows with up = 1: values of the process that was cut off were kept", n)
		}
		for kind, want := range map[store.Kind]int{store.EventKind: 10, store.AlertKind: 10} {
			records, err := b.Records(t.Context(), store.RecordFilter{Kind: kind, Clusters: []string{"east", "west"}})
			ok(t, err)
			if len(records) != want {
				t.Errorf("%d records of kind %s, want %d", len(records), kind, want)
			}
			if !slices.IsSortedFunc(records, func(a, b store.Record) int { return b.Time.Compare(a.Time) }) {
				t.Errorf("%s: not sorted newest first", kind)
			}
		}
	}
	onEachDatabase(t, test)
	t.Run("pgbouncer", func(t *testing.T) { test(t, settings("", pooled(t))) })
}

func TestEventThatRecursAfterARestartIsNoCopy(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		at := time.Now()
		var h *History
		for _, subjects := range [][]string{{"member_down one", "member_up one"}, {"member_down one"}, {"member_down one"}} {
			h = open(t, c)
			for _, subject := range subjects {
				at = at.Add(5 * time.Second)
				event, err := store.NewRecord(store.EventKind, at.String(), at, "east", subject, store.Event{})
				ok(t, err)
				h.Keep(event)
			}
			ok(t, h.write(t.Context()))
		}

		var export bytes.Buffer
		ok(t, h.Export(t.Context(), &export, JSONLines))
		imported := open(t, settings(filepath.Join(t.TempDir(), "imported.db"), nil))
		_, err := imported.Import(t.Context(), &export)
		ok(t, err)
		if n := number(t, imported.db, `SELECT count(*) FROM etcd_records`); n != 3 {
			t.Errorf("%d events are left, want all but the last", n)
		}
	})
}

// TestOnlyIdenticalEventsAreDeduplicated: an event that two processes both see is stored once. Distinct
// events about the same member, such as those just before and after a restart, are all stored.
func TestOnlyIdenticalEventsAreDeduplicated(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		now := time.Now()
		alert := func(kind store.EventType, fingerprint string, start int) store.Event {
			return store.Event{Type: kind, Data: map[string]any{"fingerprint": fingerprint, "starts_at": time.Unix(int64(start), 0).UTC()}}
		}
		alarm := func(name string) store.Event {
			return store.Event{Type: store.AlarmRaised, Data: map[string]any{"alarm": name}}
		}
		for _, events := range [][]store.Event{ // by process
			{alert(store.AlertFiring, "a", 1), alert(store.AlertResolved, "a", 1), alarm("NOSPACE"), {Type: store.MemberDown}},
			{alert(store.AlertFiring, "a", 1), alert(store.AlertFiring, "b", 1), alert(store.AlertFiring, "a", 2), alarm("CORRUPT"), {Type: store.MemberDown}},
		} {
			h := open(t, c)
			list := store.NewEvents(0, now, h)
			for i := range events {
				events[i].Time, events[i].Cluster, events[i].Member = now, "east", "m0"
			}
			list.Add(events...)
			ok(t, h.write(t.Context()))
		}
		h := open(t, c)
		for kind, want := range map[store.EventType]int{store.AlertFiring: 3, store.AlertResolved: 1, store.AlarmRaised: 2, store.MemberDown: 1} {
			got, err := h.Records(t.Context(), store.RecordFilter{Kind: store.EventKind, Subjects: []string{string(kind) + " "}})
			ok(t, err)
			if len(got) != want {
				t.Errorf("%d events %s, want %d", len(got), kind, want)
			}
		}
	})
}

// TestRecordQueriesSupportPagination: records with the same time are neither lost nor repeated.
func TestRecordQueriesSupportPagination(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		h, at := open(t, c), time.Now().Truncate(time.Millisecond)
		for i := range 5 {
			r, err := store.NewRecord(store.EventKind, fmt.Sprintf("10%d-x", i), at, "", []string{"éven ", "odd "}[i%2]+"m0", i)
			ok(t, err)
			h.Keep(r)
		}
		ok(t, h.write(t.Context()))
		var got []int
		pages := func(f store.RecordFilter, next func(*store.RecordFilter, *store.Record)) {
			for {
				records, err := h.Records(t.Context(), f)
				ok(t, err)
				if len(records) == 0 {
					return
				}
				got = append(got, store.DecodeRecords[int](records)...)
				next(&f, &records[len(records)-1])
			}
		}
		pages(store.RecordFilter{Kind: store.EventKind, Limit: 2}, func(f *store.RecordFilter, last *store.Record) { f.Before, f.BeforeID = last.Time, last.ID })
		pages(store.RecordFilter{Kind: store.EventKind, Limit: 2, BelowID: "104"}, func(f *store.RecordFilter, last *store.Record) { f.BelowID = last.ID })
		pages(store.RecordFilter{Kind: store.EventKind, Limit: 2, AfterID: "102", BelowID: "104"}, func(f *store.RecordFilter, last *store.Record) { f.AfterID = last.ID })
		pages(store.RecordFilter{Kind: store.EventKind, Limit: 2, Subjects: []string{"x", "éven "}, AfterID: "0"}, func(f *store.RecordFilter, last *store.Record) { f.AfterID = last.ID })
		if !slices.Equal(got, []int{4, 3, 2, 1, 0, 3, 2, 1, 0, 2, 3, 0, 2, 4}) {
			t.Errorf("%d", got)
		}
	})
}

// TestBackupRecordIsUpdatedExceptByImport: a newer record of a backup replaces the stored one, but importing
// an old export does not.
func TestBackupRecordIsUpdatedExceptByImport(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		h := open(t, c)
		b := store.Backup{Time: time.Now().Truncate(time.Second).UTC(), Cluster: "east", File: "a.db"}
		var old bytes.Buffer
		for keys := range 3 {
			b.Keys = keys
			r, err := b.Record()
			ok(t, err)
			h.Keep(r)
			ok(t, h.write(t.Context()))
			if keys == 0 {
				ok(t, h.Export(t.Context(), &old, JSONLines))
			}
		}
		_, err := h.Import(t.Context(), &old)
		ok(t, err)
		records, err := h.Records(t.Context(), store.RecordFilter{Kind: store.BackupKind})
		ok(t, err)
		if got := store.DecodeRecords[store.Backup](records); len(got) != 1 || got[0] != b {
			t.Errorf("%+v, want %+v", got, b)
		}
	})
}

// TestExpireAppliesRetentionPerLevel: old data are removed, with a different retention time for each
// resolution.
func TestExpireAppliesRetentionPerLevel(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		h := open(t, c)
		now := time.Now().Truncate(24 * time.Hour).Add(12 * time.Hour)
		for _, days := range []int{100, 60, 10, 1} {
			at := now.AddDate(0, 0, -days)
			clear(h.lastSlots)
			h.Point("east", labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096}))
			event, err := store.NewRecord(store.EventKind, fmt.Sprint(days), at, "east", "x", days)
			ok(t, err)
			h.Keep(event)
		}
		ok(t, h.write(t.Context()))
		sumAll(t, h, now)
		ok(t, h.expire(t.Context(), now))
		for table, want := range map[string]int64{"etcd_points": 1, "etcd_sums_60": 2, "etcd_sums_3600": 3, "etcd_sums_86400": 3} {
			if n := number(t, h.db, `SELECT count(DISTINCT at) FROM `+table); n != want {
				t.Errorf("%s has %d moments, want %d", table, n, want)
			}
		}
		if n := number(t, h.db, `SELECT count(*) FROM etcd_records`); n != 2 {
			t.Errorf("%d events are left, want 2", n)
		}
		h.Point("east", labels, interval, pointOf(now, map[cluster.ID]int64{1: 4096}))
		ok(t, h.write(t.Context())) // also into partitions that were dropped
	})
}

// TestFailedRollupDoesNotBlockMaintenance: a step that cannot be summed up stops neither the others nor expiry.
func TestFailedRollupDoesNotBlockMaintenance(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	now := time.Now().Truncate(24 * time.Hour).Add(12 * time.Hour)
	for hours := range 30 {
		h.Point("east", labels, interval, pointOf(now.Add(time.Duration(hours-100*24)*time.Hour), map[cluster.ID]int64{1: 4096}))
	}
	ok(t, h.write(t.Context()))
	for more := true; more; { // only minutes
		at, err := h.rollUpNext(t.Context(), 1, 0, now.Unix())
		ok(t, err)
		more = at > 0
	}
	_, err := h.db.ExecContext(t.Context(), `UPDATE etcd_sums_60 SET sums = x'ff' WHERE at < $1`, now.Add((3-100*24)*time.Hour).Unix())
	ok(t, err)
	if err := new(maintenance).run(t.Context(), h); err == nil || !strings.Contains(err.Error(), "invalid encoding of downsampled") {
		t.Errorf("the failure is not reported: %v", err)
	}
	if n := number(t, h.db, `SELECT count(*) FROM etcd_unsummed WHERE step = 3600`); n != 3 {
		t.Errorf("%d hours are not summed up, want the 3 with damage", n)
	}
	if n := number(t, h.db, `SELECT count(*) FROM etcd_points`); n != 0 {
		t.Errorf("%d expired points are left", n)
	}
}

// TestHistoryQueryLimitsRowsAndSeries: the result of a long history is bounded, whatever the step. The
// cluster itself is never left out for its members.
func TestHistoryQueryLimitsRowsAndSeries(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	now := time.Now().Truncate(time.Hour)
	for i := range 2 {
		p := store.Point{At: now.Add(time.Duration(i) * interval), Values: store.Values{store.Up: yes}}
		for id := range cluster.ID(maxSeries) {
			p.Members = append(p.Members, store.MemberPoint{ID: id + 1, Values: store.Values{store.Up: yes}})
		}
		h.Point("east", labels, interval, p)
	}
	ok(t, h.write(t.Context()))
	past, err := h.Past(t.Context(), store.Span{Cluster: "east", From: now.Add(-47 * time.Hour), To: now.Add(time.Minute), Step: interval})
	ok(t, err)
	most := int(47*time.Hour/past.Step) * maxSeries
	if len(past.Rows) != maxSeries || past.Rows[0].Member != 0 && !slices.ContainsFunc(past.Rows, func(r store.PackedRow) bool { return r.Member == 0 }) || most > maxRows {
		t.Errorf("%d rows of %v", len(past.Rows), past.Step)
	}
}

// TestMigrateAddsColumnForNewMetric: a table that is older than a metric gets its column.
func TestMigrateAddsColumnForNewMetric(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		old := open(t, c)
		old.Point("east", labels, interval, pointOf(time.Now().Add(-time.Hour), map[cluster.ID]int64{1: 4096}))
		ok(t, old.write(t.Context()))
		_, err := old.db.ExecContext(t.Context(), `ALTER TABLE etcd_points DROP COLUMN rtt`)
		ok(t, err)
		h := open(t, c)
		h.Point("east", labels, interval, pointOf(time.Now(), map[cluster.ID]int64{1: 4096}))
		ok(t, h.write(t.Context()))
		if n := number(t, h.db, `SELECT 1000 * count(*) + max(rtt) FROM etcd_points WHERE series = 2`); n != 2096 {
			t.Errorf("%d, want 2 points, one with a round trip of 96 µs", n)
		}
	})
}

// TestChooseLevel: history is read from the coarsest resolution that is fine enough
// and is kept for long enough.
func TestChooseLevel(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	levels := levelsOf([]time.Duration{time.Minute, time.Hour, day}, 365*day)
	now := time.Now()
	for _, tt := range []struct {
		ago, length, step time.Duration
		level             int
		want              time.Duration
	}{
		{time.Hour, time.Hour, 0, 0, 0},
		{12 * time.Hour, 12 * time.Hour, 0, 1, 2 * time.Minute},
		{7 * day, 7 * day, 0, 2, time.Hour},
		{365 * day, 365 * day, 0, 3, day},
		{365 * day, 365 * day, time.Hour, 2, time.Hour},
		{365 * day, time.Hour, 0, 2, time.Hour}, // minutes are not kept that long
		{365 * day, time.Hour, time.Second, 2, time.Hour},
		{time.Hour, time.Hour, 90 * time.Second, 0, 90 * time.Second},
		{30 * day, 30 * day, 90 * time.Minute, 2, 2 * time.Hour},
	} {
		from := now.Add(-tt.ago)
		level, step := chooseLevel(levels, store.Span{From: from, To: from.Add(tt.length), Step: tt.step, Most: 600}, now)
		if level != tt.level || step != tt.want {
			t.Errorf("%v from %v ago in steps of %v: level %d, %v; want %d, %v", tt.length, tt.ago, tt.step, level, step, tt.level, tt.want)
		}
	}
}
