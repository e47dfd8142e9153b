package sql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// errNotConnected is returned until the first connection to the database has succeeded.
var errNotConnected = errors.New("not connected to the history database yet")

const (
	// maxSeries is the maximum number of series in one result. If a cluster has more, its newest members are
	// returned.
	maxSeries = 300
	// maxRows is the maximum number of rows in a result, at about 100 bytes each. If the requested step
	// would produce more rows, a longer step is used.
	maxRows = 100_000
)

// Open connects to the database for reading, for callers that do not call Run. An SQLite file does not have
// to be writable.
func (h *History) Open(ctx context.Context) error {
	err := h.connect(ctx)
	if err == nil || h.config.Path == "" {
		return err
	}

	if readErr := h.reopenReadOnly(ctx); readErr != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.engine = sqliteFile{h.config.Path}
	return nil
}

// seriesOf returns a cluster's series, beginning with its own, and the member of each. It fills in their labels.
func (h *History) seriesOf(ctx context.Context, name string, labels map[cluster.ID]string) (ids []int64, members map[int64]cluster.ID, err error) {
	members = map[int64]cluster.ID{}
	var id, member int64
	var label string
	const query = `SELECT id, member, label FROM etcd_series WHERE cluster = $1 ORDER BY member = 0 DESC, id DESC LIMIT $2`
	err = forEachRow(ctx, h.db, query, []any{sanitize(name), maxSeries}, []any{&id, &member, &label}, func() error {
		ids, members[id], labels[cluster.ID(member)] = append(ids, id), cluster.ID(member), label
		return nil
	})
	return ids, members, err
}

// Past implements store.Archive.
func (h *History) Past(ctx context.Context, s store.Span) (store.Past, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	e, ok := h.connected()
	if !ok {
		return store.Past{}, errNotConnected
	}

	past := store.Past{Source: e.name(), Only: s.Only, Labels: map[cluster.ID]string{}, Until: s.From}
	ids, members, err := h.seriesOf(ctx, s.Cluster, past.Labels)
	if err != nil {
		return store.Past{}, err
	}

	if limit := maxRows / max(len(ids), 1); s.Step > 0 && s.To.Sub(s.From)/s.Step > time.Duration(limit) {
		s.Step, s.Most = 0, limit
	}
	i, step := chooseLevel(h.levels, s, time.Now())
	s = s.InWholeSteps(step)
	span := period{from: s.From.Unix(), to: s.To.Unix()}
	if len(ids) == 0 {
		past.Step = step
		return past, nil
	}

	guides := ids
	if members[ids[0]] == 0 { // The cluster has a row whenever one of its members has.
		guides = ids[:1]
	}
	plan, err := h.planRead(ctx, i, guides, span)
	if err != nil {
		return store.Past{}, err
	}
	step = stepFor(plan, &h.levels[i], step)
	past.Step = step
	if slices.ContainsFunc(plan, func(part segment) bool { return !part.level.fitsSteps() }) {
		past.Offset = time.Duration(stepStart(0, seconds(step))) * time.Second
	}

	// The guides are read in full, and the other members only as far as the caller needs them.
	others, othersFrom := ids[len(guides):], s.MembersFrom.Add(-step).Unix()
	if !s.Only.HasMembers() {
		others = nil
	}
	if step > 0 {
		rows := int(s.To.Sub(s.From) / step)
		if s.MembersFrom.IsZero() {
			rows *= len(guides) + len(others)
		}
		past.Rows = make([]store.PackedRow, 0, min(rows, maxRows))
	}

	wanted := detail{only: s.Only, percentiles: s.Aggregate == store.P95}
	for _, part := range plan {
		last := int64(-1)
		add := func(id int64, r *store.Row) {
			r.Member = members[id]
			last = max(last, r.At.Unix())
			past.Add(r)
		}
		if err := readRows(ctx, h.db, part.level, guides, part.from, part.to, wanted, add); err != nil {
			return store.Past{}, err
		}
		if err := readRows(ctx, h.db, part.level, others, max(part.from, othersFrom), part.to, wanted, add); err != nil {
			return store.Past{}, err
		}
		if last >= 0 {
			past.Until = time.Unix(last, 0).Add(h.rowPeriod(part.level)).UTC()
		}
	}
	return past, nil
}

// rowPeriod returns the period that a row of a level stands for.
func (h *History) rowPeriod(l *rollupLevel) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return max(h.interval, time.Second, time.Duration(l.step)*time.Second)
}

// chooseLevel returns the level to read, and the step of the result. That is the
// requested step, unless history of that age is only available at a coarser one.
func chooseLevel(levels []rollupLevel, s store.Span, now time.Time) (int, time.Duration) {
	want := seconds(s.Step)
	if s.Step <= 0 {
		want = seconds(s.To.Sub(s.From)) / int64(max(s.Most, 1))
	}
	best := 0
	for i, l := range levels {
		if l.step > 0 && l.fitsSteps() && (s.Step > 0 && l.step <= want && want%l.step == 0 || s.Step <= 0 && l.step <= 4*want) {
			best = i
		}
	}
	for best+1 < len(levels) && s.From.Unix() < now.Unix()-levels[best].retention-levels[best].step {
		best++
	}
	unit := max(levels[best].step, 1)
	step := (want + unit - 1) / unit * unit
	if levels[best].step == 0 && s.Step <= 0 && want < 10 { // a step under 10 s is not worth merging, so return raw points
		step = 0
	}
	return best, time.Duration(max(step, levels[best].step)) * time.Second
}

// Records implements store.Archive.
func (h *History) Records(ctx context.Context, f store.RecordFilter) ([]store.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if _, ok := h.connected(); !ok {
		return nil, errNotConnected
	}
	query, args := recordsQuery(f)
	var records []store.Record
	r := store.Record{Kind: f.Kind}
	var at int64
	var body []byte
	err := forEachRow(ctx, h.db, query, args, []any{&r.ID, &at, &r.Cluster, &r.Subject, &body}, func() error {
		r.Time, r.Body = time.UnixMilli(at).UTC(), body
		records = append(records, r)
		return nil
	})
	return records, err
}

// maxPeriods limits the memory of each query in Periods. Beyond it, a span's oldest periods are left out.
const maxPeriods = 10_000

// Periods implements store.Archive. A record has the time at which its period ends, so the last periods of a span
// are among the first records after it.
func (h *History) Periods(ctx context.Context, s store.Span) (periods []cluster.Period, partial bool, err error) {
	var records []store.Record
	read := func(f store.RecordFilter) error {
		f.Kind, f.Clusters = store.PeriodKind, []string{s.Cluster}
		found, err := h.Records(ctx, f)
		records = append(records, found...)
		return err
	}

	if err := read(store.RecordFilter{Since: s.From, Before: s.To, Limit: maxPeriods}); err != nil {
		return nil, false, err
	}
	partial = len(records) == maxPeriods

	if err := read(store.RecordFilter{Since: s.To, OldestFirst: true, Limit: maxPeriods}); err != nil {
		return nil, false, err
	}
	if !partial { // Otherwise, the periods that were left out would look like a gap.
		err = read(store.RecordFilter{Before: s.From, Subjects: judgedStatuses(), Limit: 1})
	}
	return store.DecodePeriods(records), partial, err
}

// judgedStatuses returns the subjects of the periods that can be a side of a gap.
func judgedStatuses() (subjects []string) {
	for _, status := range cluster.Availabilities {
		if status != cluster.Unobserved {
			subjects = append(subjects, string(status))
		}
	}
	return subjects
}

// recordsQuery returns the query for the records that f selects, and its arguments.
func recordsQuery(f store.RecordFilter) (query string, args bindArgs) {
	query = `SELECT id, at, cluster, subject, body FROM etcd_records WHERE kind = ` + args.add(string(f.Kind))
	if f.ID != "" {
		query += " AND id = " + args.add(sanitize(f.ID))
	}
	if !f.Since.IsZero() {
		query += " AND at >= " + args.add(f.Since.UnixMilli())
	}

	switch {
	case f.BeforeID != "":
		query += " AND (at, id) < (" + args.add(f.Before.UnixMilli(), sanitize(f.BeforeID)) + ")"
	case !f.Before.IsZero():
		query += " AND at < " + args.add(f.Before.UnixMilli())
	}
	if f.AfterID != "" {
		query += " AND id > " + args.add(sanitize(f.AfterID))
	}
	if f.BelowID != "" {
		query += " AND id < " + args.add(sanitize(f.BelowID))
	}

	if len(f.Subjects) > 0 {
		var starts []string
		for _, s := range f.Subjects {
			starts = append(starts, fmt.Sprintf("substr(subject, 1, %d) = %s", utf8.RuneCountInString(s), args.add(sanitize(s))))
		}
		query += " AND (" + strings.Join(starts, " OR ") + ")"
	}
	if len(f.Clusters) > 0 {
		var names []string
		for _, c := range f.Clusters {
			names = append(names, args.add(sanitize(c)))
		}
		query += " AND cluster IN (" + strings.Join(names, ", ") + ")"
	}

	switch {
	case f.AfterID != "":
		query += " ORDER BY id"
	case f.BelowID != "":
		query += " ORDER BY id DESC"
	case f.OldestFirst:
		query += " ORDER BY at, id"
	default:
		query += " ORDER BY at DESC, id DESC"
	}
	if f.Limit > 0 {
		query += fmt.Sprintf(" LIMIT %d", f.Limit)
	}
	return query, args
}
