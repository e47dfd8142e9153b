package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// eventJSON is an event. Its ID is a string, because it is too large for a number in
// JavaScript.
type eventJSON struct {
	ID       string          `json:"id"`
	Time     time.Time       `json:"time"`
	Type     store.EventType `json:"type"`
	Severity store.Severity  `json:"severity"`
	Cluster  string          `json:"cluster"`
	Member   string          `json:"member"`
	Message  string          `json:"message"`
	Data     map[string]any  `json:"data"`
}

func eventOf(e *store.Event) eventJSON {
	return eventJSON{
		ID: strconv.FormatUint(e.ID, 10), Time: toUTCMillis(e.Time), Type: e.Type, Severity: e.Severity,
		Cluster: e.Cluster, Member: e.Member, Message: e.Message, Data: orEmptyMap(e.Data),
	}
}

// eventFilter parses the parameters that the list and the stream have in common.
func (q *apiRequest) eventFilter() (store.EventFilter, func(*store.Event) bool) {
	var f store.EventFilter
	f.Types = lists.Map(q.listParam("type", eventTypes()...), func(word string) store.EventType { return store.EventType(word) })
	severities := q.listParam("severity", string(store.Info), string(store.Warning), string(store.Critical))
	f.Clusters = q.clusters()
	f.After = q.eventID("after", q.stringParam("after"))
	text := strings.ToLower(q.stringParam("q"))
	return f, func(e *store.Event) bool {
		return matchesFilter(severities, string(e.Severity)) && (text == "" || strings.Contains(strings.ToLower(e.Message), text))
	}
}

func eventTypes() []string {
	return lists.Map(store.EventTypes, func(t store.EventType) string { return string(t) })
}

// eventID parses an event ID from a parameter or header. It returns 0 if the value is empty.
func (q *apiRequest) eventID(name, id string) uint64 {
	n, err := strconv.ParseUint(id, 10, 64)
	if err != nil && id != "" {
		q.rejectParam(name, "is not a valid event ID")
	}
	return n
}

// events lists the most recent events, newest first. A client can page through all events with the "after"
// and "before" parameters, which take an event ID.
func (a *api) events(q *apiRequest) (any, error) {
	filter, wants := q.eventFilter()
	filter.Since, filter.Until = q.timeParam("since"), q.timeParam("until")
	filter.Before = q.eventID("before", q.stringParam("before"))
	limit, format := q.intParam("limit", 100, 1000), q.enumParam("format", "json", "csv")
	if err := q.validateParams(); err != nil {
		return nil, err
	}

	list := []eventJSON{}
	collect := func(e store.Event) (done bool) {
		if wants(&e) {
			list = append(list, eventOf(&e))
		}
		return len(list) == limit
	}

	recent := a.recentEvents(q, filter, wants, limit)
	if filter.After > 0 {
		if err := a.storedEvents(q, filter, len(recent), collect); err != nil {
			return nil, err
		}
		for i := 0; i < len(recent) && len(list) < limit; i++ {
			collect(recent[i])
		}
		slices.Reverse(list)
	} else {
		for i := len(recent) - 1; i >= 0 && len(list) < limit; i-- {
			collect(recent[i])
		}
		if len(list) < limit {
			if err := a.storedEvents(q, filter, len(recent), collect); err != nil {
				return nil, err
			}
		}
	}

	if format == "csv" {
		rows := [][]string{{"id", "time", "cluster", "member", "severity", "type", "message"}}
		for _, e := range list {
			rows = append(rows, []string{e.ID, e.Time.Format(time.RFC3339), e.Cluster, e.Member, string(e.Severity), string(e.Type), e.Message})
		}
		return encodeCSV(rows)
	}
	return counted("events", list), nil
}

// storedEvents passes matching events that are no longer in memory to take, until take returns true. The
// order is newest first, or oldest first if f.After is set.
func (a *api) storedEvents(q *apiRequest, f store.EventFilter, inMemory int, take func(store.Event) (enough bool)) error {
	required := f.After > 0 || f.Before > 0 || !f.Since.IsZero() || !f.Until.IsZero()
	f.Before = cmp.Or(f.Before, math.MaxUint64)
	if all, _ := a.Events.List(store.EventFilter{}); len(all) > 0 {
		f.Before = min(f.Before, all[0].ID)
	}
	if f.After >= f.Before {
		return nil
	}
	return scanArchive(q, recordFilterOf(f), required, inMemory, func(e store.Event) bool { return f.Wants(&e) && take(e) })
}

// recordFilterOf selects the records of the events that match f: newest first, or oldest first if f.After is set.
func recordFilterOf(f store.EventFilter) store.RecordFilter {
	records := store.RecordFilter{
		Kind: store.EventKind, Since: f.Since, Before: f.Until, Clusters: f.Clusters, BelowID: store.RecordID(cmp.Or(f.Before, math.MaxUint64)),
	}
	if f.After > 0 {
		records.AfterID = store.RecordID(f.After + 1)
	}
	for _, t := range f.Types {
		records.Subjects = append(records.Subjects, string(t)+" ")
	}
	return records
}

const (
	// heartbeatInterval is how often an idle stream sends a comment, so that proxies keep it
	// open and both sides notice a broken connection.
	heartbeatInterval = 15 * time.Second
	// observeInterval is how often the clusters are observed while an event stream is open. Without a stream,
	// they are observed only rarely unless Prometheus is scraping.
	observeInterval = 5 * time.Second
	// retryMillis is how long browsers wait before they reconnect, in milliseconds.
	retryMillis = 2000
)

// eventStream sends events as they happen, using server-sent events. A client that reconnects resumes where
// it left off, provided that the missed events are still in memory.
func (a *api) eventStream(w http.ResponseWriter, r *http.Request) error {
	q := a.newRequest(r)
	filter, wants := q.eventFilter()
	if last := r.Header.Get("Last-Event-ID"); last != "" {
		filter.After = q.eventID("Last-Event-ID", last)
	}
	if err := q.validateParams(); err != nil {
		return err
	}

	// An ID beyond the latest event comes from a process whose clock was ahead. Reset it, or the client would
	// receive no events.
	if last := a.Events.Last(); filter.After == 0 || filter.After > last {
		filter.After = last
	}

	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would buffer events
	if r.Method == http.MethodHead {
		return nil
	}

	return httpserver.Stream(w, r, func(ctx context.Context, w io.Writer) error {
		// Send the current event ID at once, so that a client that is disconnected before the first event can
		// resume without missing any.
		if _, err := fmt.Fprintf(w, "id: %d\nretry: %d\n\n", filter.After, retryMillis); err != nil {
			return nil // the client has disconnected
		}

		ctx, cancel := context.WithCancel(ctx)
		var observing sync.WaitGroup
		defer observing.Wait()
		defer cancel()
		background.Repeat(ctx, &observing, 0, func() time.Duration { return a.observe(ctx, filter.Clusters) })
		return a.sendEvents(ctx, w, filter, wants)
	})
}

// observe refreshes the given clusters for an event stream, or all clusters if the list is empty, and returns
// the delay until the next refresh. Streams share observations with each other and with the rest of the API.
func (a *api) observe(ctx context.Context, clusters []string) (pause time.Duration) {
	if len(clusters) == 0 {
		a.Fleet.Recent(ctx, observeInterval/2)
	}
	for _, name := range clusters {
		_, _ = a.Fleet.RecentView(ctx, name, observeInterval/2) // ignore errors: the cluster may just have been removed
	}
	return observeInterval
}

// sendEvents writes events until ctx ends or the client disconnects.
func (a *api) sendEvents(ctx context.Context, w io.Writer, filter store.EventFilter, wants func(*store.Event) bool) error {
	beat := time.Tick(heartbeatInterval)
	for {
		events, more := a.Events.List(filter)
		var text []byte
		for i := range events {
			e := &events[i]
			filter.After = e.ID
			if !wants(e) {
				continue
			}
			data, err := json.Marshal(eventOf(e))
			if err != nil {
				return fmt.Errorf("encode event %d: %w", e.ID, err)
			}
			text = fmt.Appendf(text, "id: %d\nevent: %s\ndata: %s\n\n", e.ID, e.Type, data)
		}

		if len(text) > 0 {
			if _, err := w.Write(text); err != nil {
				return nil
			}
		}

		select {
		case <-ctx.Done():
			return nil
		case <-more:
		case <-beat:
			if _, err := io.WriteString(w, ":\n\n"); err != nil {
				return nil
			}
		}
	}
}
