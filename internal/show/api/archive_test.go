package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// archived has one hour of history of the cluster lab, and one event of each of two clusters.
type archived struct{ err error }

func (a archived) Periods(context.Context, store.Span) ([]cluster.Period, bool, error) {
	return nil, false, a.err
}

func (a archived) Past(_ context.Context, s store.Span) (store.Past, error) {
	if s.Step > 0 && s.To.Sub(s.From)/s.Step > maxPoints {
		return store.Past{}, errors.New("exceeded maximum resolution of 11,000 points per timeseries") // as Prometheus says
	}
	past := store.Past{Source: "sqlite", Step: time.Minute, Until: s.To, Labels: map[cluster.ID]string{7: "gone"}}
	for i := range 60 {
		r := store.PackedRow{At: s.To.Truncate(time.Minute).Add(time.Duration(i-60) * time.Minute), Member: 7}
		r.Set(store.RTT, store.SumOf(1000).Then(store.SumOf(3000)))
		past.Rows = append(past.Rows, r)
	}
	return past, a.err
}

func (a archived) Records(_ context.Context, f store.RecordFilter) ([]store.Record, error) {
	var records []store.Record
	for _, name := range []string{"lab", "secret"} {
		if f.Kind != store.EventKind || len(f.Clusters) > 0 && !slices.Contains(f.Clusters, name) {
			continue
		}
		r, err := store.NewRecord(f.Kind, name, f.Before.Add(-time.Hour), name, "", store.Event{ID: 1, Time: f.Before.Add(-time.Hour), Type: store.QuorumLost, Cluster: name, Message: "lost in " + name})
		if err != nil {
			return nil, err
		}
		records = append(records, r)
	}
	return records, a.err
}

// forEverybody serves an api with permission to read.
func forEverybody(a *api) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		may := newRights(a.Access(), httpserver.CallerOf(r.Context()))
		a.newMux().ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), rightsKey{}, may)))
	})
}

// TestOlderDataIsServedFromArchive tests that older data comes from the archive, limited to visible clusters. If
// the archive fails, the data in memory is still returned; but nothing is not an answer.
func TestOlderDataIsServedFromArchive(t *testing.T) {
	t.Parallel()
	o := options(t, &stub{views: []fleet.View{named("lab"), named("secret")}})
	o.Logger = slog.New(slog.DiscardHandler)
	o.Archive = archived{}
	good := newAPI(o)
	some := good.restrictedTo(clusterSet{"lab": true})
	o.Archive = archived{errors.New("connect to db.internal:5432")}
	broken := newAPI(o)
	events := store.NewEvents(0, time.Now(), nil)
	events.Add(store.Event{Time: time.Now(), Type: store.QuorumLost, Cluster: "lab", Message: "recent"})
	o.Events = events
	partly := newAPI(o)
	const curve = "/api/v1/metrics/history?cluster=lab&metric=member_rtt_seconds&duration=1h"
	for _, tt := range []struct {
		api        *api
		path       string
		code       int
		says, nots string
	}{
		{good, curve, 200, `"source":"sqlite"`, ""},
		{good, curve + "&aggregate=max", 200, `,0.003]`, ""},
		{good, curve + "&aggregate=avg", 200, `"labels":{"member":"gone"},"points":[[`, `,0.003]`},
		{good, "/api/v1/metrics/history?cluster=lab&duration=720h&step=60s", 200, `"truncated":true`, ""},
		{good, curve + "&source=memory", 200, `"source":"memory"`, "gone"},
		{good, "/api/v1/events", 200, "lost in secret", ""},
		{good, "/api/v1/events?cluster=lab", 200, "lost in lab", "secret"},
		{good, "/api/v1/events?type=quorum_restored", 200, `"count":0`, "lost"},
		{some, "/api/v1/events", 200, "lost in lab", "secret"},
		{some, "/api/v1/metrics/history?cluster=secret", 404, "unknown_cluster", "gone"},
		{broken, curve, 502, "storage_unavailable", "db.internal"},
		{broken, "/api/v1/events", 502, "storage_unavailable", "db.internal"},
		{broken, "/api/v1/alerts/history", 502, "storage_unavailable", "db.internal"},
		{partly, "/api/v1/events", 200, "recent", "db.internal"},
		{broken, "/api/v1/events?since=2026-01-01T00:00:00Z", 502, "storage_unavailable", "db.internal"},
	} {
		code, body, _ := get(forEverybody(tt.api), tt.path)
		if code != tt.code || !strings.Contains(body, tt.says) || tt.nots != "" && strings.Contains(body, tt.nots) {
			t.Errorf("%s: %d %.300s, want %d with %s and without %q", tt.path, code, body, tt.code, tt.says, tt.nots)
		}
	}
}

// ended is an archive with one value per minute, from half past to half past, until two months ago.
type ended struct{ archived }

func (ended) Past(_ context.Context, s store.Span) (store.Past, error) {
	past := store.Past{Source: "sqlite", Step: cmp.Or(s.Step, s.To.Sub(s.From)/defaultPointsPerSeries), Until: s.To}
	last := lastEnded()
	for at := last.Add(-time.Hour); at.Before(last); at = at.Add(time.Minute) {
		if !at.Before(s.From) && at.Before(s.To) {
			r := store.PackedRow{At: at, Member: 7}
			r.Set(store.RTT, store.SumOf(1000))
			past.Rows = append(past.Rows, r)
		}
	}
	return past, nil
}

func lastEnded() time.Time {
	return time.Now().AddDate(0, -2, 0).Truncate(time.Hour).Add(-30 * time.Minute)
}

// TestHistoryLimitSelectsNewestPoints tests that a limit selects the newest points, however old they are.
func TestHistoryLimitSelectsNewestPoints(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{seen("lab")}}, func(o *Options) { o.Archive = ended{} })
	for query, want := range map[string]int{
		"duration=2400h&step=1m&limit=5": 5, "duration=2400h&step=1h&limit=1": 1, "duration=24000h&step=10s&limit=20": 20, "duration=240h&step=1s&limit=5": 0,
		fmt.Sprintf("step=60s&from=%d", lastEnded().Add(-20*time.Minute).Unix()): 20,
	} {
		answer := answerOf(t, h, "/api/v1/metrics/history?metric=member_rtt_seconds&"+query)
		got := 0
		for _, s := range answer["series"].([]any) {
			got = len(s.(map[string]any)["points"].([]any))
		}
		if got != want || answer["truncated"] != (want > 0) {
			t.Errorf("%s: %d points, truncated: %v; want %d", query, got, answer["truncated"], want)
		}
	}
}

// stored is an archive of records, newest first.
type stored []store.Record

func (stored) Periods(context.Context, store.Span) ([]cluster.Period, bool, error) {
	return nil, false, nil
}

func (stored) Past(context.Context, store.Span) (store.Past, error) { return store.Past{}, nil }

func (s stored) Records(_ context.Context, f store.RecordFilter) (list []store.Record, _ error) {
	s = slices.Clone(s)
	if f.AfterID != "" {
		slices.Reverse(s)
	}
	for _, r := range s {
		wanted := len(f.Subjects) == 0 || slices.ContainsFunc(f.Subjects, func(start string) bool { return strings.HasPrefix(r.Subject, start) })
		if wanted && r.ID > f.AfterID && r.ID < f.BelowID && len(list) < f.Limit {
			list = append(list, r)
		}
	}
	return list, nil
}

// TestEventsCanBePagedInBothDirections tests that clients can read all events in both directions, from memory
// and from a storage that another process uses too, although many have the same time and some
// the time of a round that began long before.
func TestEventsCanBePagedInBothDirections(t *testing.T) {
	t.Parallel()
	began := time.Now().Truncate(time.Millisecond)
	events, others := store.NewEvents(5, began, nil), store.NewEvents(1, began.Add(-time.Hour), nil)
	var archive stored
	var all []uint64 // newest first
	for i := range 2100 {
		e := store.Event{Time: began.Add(time.Duration(i%7) * time.Second), Type: store.MemberUp, Severity: store.Info, Cluster: "lab"}
		if i%700 == 0 {
			e.Type, e.Message = store.QuorumLost, "rare"
		}
		by := events
		if i%10 == 3 && i < 2000 {
			by = others
		}
		for by.Add(e); len(all) > 0 && by.Last() <= all[0]; {
			by.Add(e) // both counted the same millisecond
		}
		e.ID = by.Last()
		r, err := store.NewRecord(store.EventKind, store.RecordID(e.ID)+"-x", e.Time, "lab", string(e.Type)+" ", e)
		if err != nil {
			t.Fatal(err)
		}
		archive, all = slices.Insert(archive, 0, r), slices.Insert(all, 0, e.ID)
	}
	h := serve(t, &stub{views: []fleet.View{seen("lab")}}, func(o *Options) { o.Events, o.Archive = events, archive })
	page := func(query string) (ids []uint64) {
		for _, e := range answerOf(t, h, "/api/v1/events?"+query)["events"].([]any) {
			id, err := strconv.ParseUint(e.(map[string]any)["id"].(string), 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, id)
		}
		return ids
	}
	read := page("limit=4")
	for _, limit := range []int{3, 3, 3, 1000, 1000, 1000} {
		read = append(read, page(fmt.Sprintf("before=%d&limit=%d", read[len(read)-1], limit))...)
	}
	if !slices.Equal(read, all) {
		t.Errorf("backwards: %d events, want %d", len(read), len(all))
	}
	read = read[len(read)-1:]
	for _, limit := range []int{2, 1000, 1000, 95, 2, 2} {
		read = slices.Concat(page(fmt.Sprintf("after=%d&limit=%d", read[0], limit)), read)
	}
	if !slices.Equal(read, all) {
		t.Errorf("forwards: %d events, want %d", len(read), len(all))
	}
	for _, query := range []string{"type=quorum_lost", "q=rare", "q=rare&after=1", "type=quorum_lost&after=1"} {
		if rare := page(query); !slices.Equal(rare, []uint64{all[699], all[1399], all[2099]}) {
			t.Errorf("%s: %d", query, rare)
		}
	}
}

// endless is an archive that always has more events, of which none is wanted.
type endless struct{ stored }

func (endless) Records(_ context.Context, f store.RecordFilter) ([]store.Record, error) {
	return slices.Repeat([]store.Record{{ID: "1-x", Kind: f.Kind, Body: []byte(`{"ID":1}`)}}, f.Limit), nil
}

// TestArchiveEventSearchStopsAtScanLimit tests that a search for rare events ends. Clients that read page by
// page are told that some are missing; the others get the newest ones.
func TestArchiveEventSearchStopsAtScanLimit(t *testing.T) {
	t.Parallel()
	o := options(t, &stub{views: []fleet.View{named("lab")}})
	o.Archive = endless{}
	h := forEverybody(newAPI(o))
	for path, want := range map[string]int{"/api/v1/events?q=rare": 200, "/api/v1/events?q=rare&before=9": 400, "/api/v1/events?q=rare&after=1": 400} {
		if code, body, _ := get(h, path); code != want || code == 400 && !strings.Contains(body, "too_broad") {
			t.Errorf("%s: %d %.200s, want %d", path, code, body, want)
		}
	}
}

// TestLeaderChangesSurviveRestart tests that stored events about the leader count after a
// restart.
func TestLeaderChangesSurviveRestart(t *testing.T) {
	t.Parallel()
	v, events := seen("lab"), store.NewEvents(0, time.Now(), nil)
	v.Verdict.Leader, v.Verdict.Term = cluster.Claim{Leader: 1, Term: 7}, cluster.Known[uint64](7)
	var records []store.Record
	for i, name := range []string{"lab", "other"} {
		r, err := store.NewRecord(store.EventKind, "", time.Time{}, "", "", store.Event{
			ID: uint64(i + 1), Time: time.Now().Add(-10 * time.Minute), Type: store.LeaderChanged, Severity: store.Info, Cluster: name, Data: map[string]any{"term": uint64(7)},
		})
		if err != nil {
			t.Fatal(err)
		}
		records = append(records, r)
	}
	events.Refill(store.DecodeRecords[store.Event](records))
	h := serve(t, &stub{views: []fleet.View{v}}, func(o *Options) { o.Events = events })
	if got := answerOf(t, h, "/api/v1/cluster/status"); got["leader_changes"] != 1.0 || got["last_leader_change"] == nil {
		t.Errorf("the status has %v changes, the last one at %v", got["leader_changes"], got["last_leader_change"])
	}
	if got := answerOf(t, h, "/api/v1/cluster/leader"); got["changes_last_hour"] != 1.0 || got["last_change"] == nil || got["leader_since"] != got["last_change"] {
		t.Errorf("the leader: %v", got)
	}
	if _, page, _ := get(h, "/clusters/lab"); !strings.Contains(page, "for 10 min") {
		t.Errorf("the page lacks the time of the change:\n%s", page)
	}
}
