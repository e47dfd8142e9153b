package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// sharedDatabase keeps the first copy of each record, as the SQL history does.
type sharedDatabase struct {
	store.Keeper
	stored

	beforeNextRead func() // may be nil
}

func (d *sharedDatabase) Keep(records ...store.Record) {
	for _, r := range records {
		isCopy := func(old store.Record) bool {
			return old.ID == r.ID || r.Kind == store.EventKind && old.Subject == r.Subject && r.Time.Sub(old.Time) < store.CopyWindow
		}
		if !slices.ContainsFunc(d.stored, isCopy) {
			d.stored = slices.Insert(d.stored, 0, r)
		}
	}
}

func (d *sharedDatabase) Commit(_ context.Context, records ...store.Record) error {
	d.Keep(records...)
	return nil
}

func (d *sharedDatabase) Records(_ context.Context, f store.RecordFilter) (list []store.Record, _ error) {
	if hook := d.beforeNextRead; hook != nil {
		d.beforeNextRead = nil
		hook()
	}

	for _, r := range d.stored {
		inPeriod := !r.Time.Before(f.Since) && (f.Before.IsZero() || r.Time.Before(f.Before))
		inRange := r.ID > f.AfterID && (f.BelowID == "" || r.ID < f.BelowID)
		if r.Kind == f.Kind && inPeriod && inRange && (f.ID == "" || r.ID == f.ID) {
			list = append(list, r)
		}
	}
	if f.AfterID != "" {
		slices.Reverse(list)
	}
	if f.Limit > 0 {
		list = list[:min(len(list), f.Limit)]
	}
	return list, nil
}

// replica is a process that keeps ten events in memory.
type replica struct {
	http.Handler

	events *store.Events
	alerts *alert.Receiver
}

func newReplica(t *testing.T, db *sharedDatabase) replica {
	t.Helper()
	o := options(t, &stub{views: []fleet.View{seen("prod")}})
	events := store.NewEvents(10, time.Now(), db)
	alerts := alert.New(alert.Options{
		Logger: o.Logger, Counts: o.Exporter.Notifications(), Events: events, Storage: db, Archive: db,
		Authorize: func(*http.Request) (int, string) { return 0, "" },
	})
	o.Events, o.Alerts, o.Archive = events, alerts, db
	return replica{Handler: forEverybody(newAPI(o)), events: events, alerts: alerts}
}

func TestReplicasListEachOthersAlertsOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := &sharedDatabase{}
		a, b := newReplica(t, db), newReplica(t, db)
		notify := func(name string, replicas ...replica) {
			const body = `{"alerts":[{"status":"firing","startsAt":"2000-01-01T00:00:00Z","labels":{"alertname":%q,"cluster":"prod"},"annotations":{"summary":%[1]q}}]}`
			for _, r := range replicas {
				ask(r.alerts, http.MethodPost, WebhookPath, here, fmt.Sprintf(body, name))
				time.Sleep(time.Second)
			}
			time.Sleep(time.Hour)
		}
		notify("A1", a)
		notify("B2", b)
		notify("A3", a)
		notify("Both4", a, b)
		notify("B5", b)
		notify("A1", b)

		for i, r := range []replica{a, b, newReplica(t, db)} {
			for path, want := range map[string]string{
				"alerts/history": "B5 Both4 A3 B2 A1", "alerts/history?limit=2": "B5 Both4",
				"events": "B5 Both4 A3 B2 A1", "events?limit=2": "B5 Both4", "events?after=1&limit=3": "A3 B2 A1",
			} {
				_, body, _ := get(r, "/api/v1/"+path)
				var messages []string
				for _, rest := range strings.Split(body, `"message":`)[1:] {
					messages = append(messages, textBetween(rest, `"`, `"`))
				}
				if got := strings.Join(messages, " "); got != want {
					t.Errorf("replica %d, %s: %s, want %s", i, path, got, want)
				}
			}

			_, page, _ := get(r, "/clusters/prod")
			if n := strings.Count(page, `<li id="e-`); n != 5 {
				t.Errorf("the page of replica %d lists %d events, want 5", i, n)
			}
		}
	})
}

func TestLinkToPastIncidentKeepsItsEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, &sharedDatabase{})
		r.events.Add(store.Event{Time: time.Now(), Type: store.QuorumLost, Cluster: "prod", Message: "the incident"})
		for range 300 {
			time.Sleep(time.Hour)
			r.events.Add(store.Event{Time: time.Now(), Type: store.MemberUp, Cluster: "prod", Message: "afterwards"})
		}

		const window = "?from=1999-12-31T23:50:00Z&to=2000-01-01T00:10:00Z"
		open := &openPage{}
		go open.follow(t.Context(), r, "/clusters/prod/live"+window)
		time.Sleep(time.Minute)
		_, page, _ := get(r, "/clusters/prod"+window)
		_, charts, _ := get(r, "/clusters/prod/history"+window)

		for name, text := range map[string]string{"page": page, "stream": open.shown(), "charts": charts} {
			if !strings.Contains(text, "the incident") || strings.Contains(text, "afterwards") {
				t.Errorf("wrong events in the %s", name)
			}
		}
		if !strings.Contains(page, `href="?from=1999`) {
			t.Error("the page has no working link to its window")
		}
	})
}
