package sql

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// importer collects lines into batches.
type importer struct {
	h       *History
	levels  []rollupLevel // those that have a table
	points  []pointRow
	records []record
	sums    map[int64][]sumRow // by step
	bytes   int                // total size of the text in points, records and sums
}

// maxImportRowSize is the maximum size of an imported row, in bytes. The largest exported rows are alerts, and even
// a notification with all its alerts is at most 5 MiB.
const maxImportRowSize = 8 << 20

// A batch is written when it reaches one of these sizes.
const (
	maxBatchRows  = 5000
	maxBatchBytes = 4 << 20
)

// maxLevels limits the number of tables that an import can create.
const maxLevels = 64

// Imported counts the rows of an import.
type Imported struct {
	Rows    int // including those that the database already had
	Expired int // those that are older than the configured retention
}

// sumRow is a row of a rollup table, such as etcd_sums_60.
type sumRow struct {
	pointRow
	encoded []byte
}

// Import reads the output of Export into the database, leaving existing rows unchanged. An error includes the
// line number, and everything before that line has been written.
func (h *History) Import(ctx context.Context, r io.Reader) (count Imported, err error) {
	if err := h.connect(ctx); err != nil {
		return count, err
	}
	levels, err := h.storedLevels(ctx)
	if err != nil {
		return count, fmt.Errorf("%s: %w", h.Name(), err)
	}

	text := textfile.NewRecordReader(r, maxImportRowSize)
	next, err := newRowReader(bufio.NewReaderSize(text, 1<<16))
	if err != nil {
		return count, err
	}

	in := &importer{h: h, levels: levels, sums: map[int64][]sumRow{}}
	for {
		text.Next()
		l, at, err := next()
		if errors.Is(err, io.EOF) {
			return count, in.flush(ctx)
		}
		if err == nil {
			err = in.add(l)
		}
		if err != nil {
			flushErr := in.flush(ctx)
			return count, errors.Join(fmt.Errorf("line %d: %w", at, err), flushErr)
		}

		count.Rows++
		if time.Since(l.Time) > h.retentionOf(l) {
			count.Expired++
		}

		in.bytes += len(l.Cluster) + len(l.Name) + len(l.Encoded) + len(l.ID) + len(l.Subject) + len(l.Body) + len(l.Source)
		if count.Rows%maxBatchRows == 0 || in.bytes >= maxBatchBytes {
			if err := in.flush(ctx); err != nil {
				return count, err
			}
		}
	}
}

// retentionOf returns how long the content of a line is kept, either as it is or as part of a rollup.
func (h *History) retentionOf(l *line) time.Duration {
	if l.Kind != store.PointKind && l.Kind != sumKind {
		return h.recordRetentions()[l.Kind]
	}

	longest := &h.levels[len(h.levels)-1]
	if l.Kind == sumKind && h.parentOf(l.Step) == nil {
		longest = h.levelOf(l.Step)
	}
	return time.Duration(longest.retention) * time.Second
}

// newRowReader detects the format of an export and returns a function that reads the next row and its line
// number. The function returns io.EOF after the last row.
func newRowReader(r *bufio.Reader) (next func() (*line, int, error), err error) {
	head, _ := r.Peek(r.Size()) // the next Read returns the error
	switch text := bytes.TrimSpace(head); {
	case bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(text, '\r') >= 0:
		return nil, errors.New("line 1: the file has CR (classic Mac OS) line endings: save it with Unix or Windows line endings")
	case bytes.HasPrefix(text, []byte("[")):
		return nil, errors.New("line 1: the file is a JSON array: convert it to one object per line, for example with jq -c '.[]'")
	case len(text) > 0 && text[0] != '{':
		return newCSVReader(r, head)
	}

	at := 0
	return func() (*line, int, error) {
		for {
			text, err := r.ReadBytes('\n')
			at++
			if len(bytes.TrimSpace(text)) == 0 {
				if err != nil {
					return nil, at, err
				}
				continue
			}
			if err != nil && !errors.Is(err, io.EOF) {
				return nil, at, err
			}

			l := new(line)
			d := json.NewDecoder(bytes.NewReader(text))
			d.DisallowUnknownFields()
			if err := d.Decode(l); err != nil {
				var versioned struct{ Format int }
				_ = json.Unmarshal(text, &versioned) // 0 if it is not JSON
				return nil, at, cmp.Or(checkFormat(versioned.Format), err)
			}
			if _, err := d.Token(); !errors.Is(err, io.EOF) {
				return nil, at, errors.New("unexpected data after the JSON object")
			}
			return l, at, nil
		}
	}, nil
}

// checkFormat returns an error if a row is in a newer format, which this version could misinterpret.
func checkFormat(version int) error {
	if version > formatVersion {
		return fmt.Errorf(
			"the export was written in format %d by a newer version of etcd-monitor, "+
				"but this version only reads formats up to %d: import it with the newer version",
			version, formatVersion)
	}
	return nil
}

func (in *importer) add(l *line) error {
	if err := checkFormat(l.Format); err != nil {
		return err
	}
	if l.Kind == store.EventKind && l.Time.IsZero() {
		l.Time = store.EventTime(l.ID)
	}

	switch {
	case l.Time.IsZero():
		return errors.New("the time field is missing")
	case l.Time.Unix() < 0:
		return fmt.Errorf("the time %s is before 1970", l.Time.Format(time.RFC3339))
	case l.Kind == store.PointKind, l.Kind == sumKind:
		return in.addValues(l)
	case l.Kind == store.MemoryKind: // 1.9.0 exports it after a downgrade. It is no history, and belongs to one host.
		return nil
	case !slices.Contains(store.Kinds, l.Kind):
		return fmt.Errorf("unknown kind %q: must be one of %s, %s, %s", l.Kind, store.PointKind, sumKind, joinWithCommas(store.Kinds))
	case l.ID == "":
		return fmt.Errorf("the %s has no id", l.Kind)
	case !json.Valid(l.Body) || string(l.Body) == "null":
		return fmt.Errorf("the body of the %s is missing or is not valid JSON", l.Kind)
	}

	r := store.Record{Kind: l.Kind, ID: l.ID, Time: l.Time, Cluster: l.Cluster, Subject: l.Subject, Body: l.Body}
	in.records = append(in.records, record{Record: r, source: cmp.Or(l.Source, in.h.processID), imported: true})
	return nil
}

func joinWithCommas[T ~string](list []T) string {
	texts := lists.Map(list, func(t T) string { return string(t) })
	return strings.Join(texts, ", ")
}

// addValues validates a point or a sum and adds it to the batch.
func (in *importer) addValues(l *line) error {
	if l.Cluster == "" {
		return errors.New("the cluster field is missing")
	}

	m := pointRow{cluster: l.Cluster, label: l.Name, at: l.Time.Unix()}
	if l.Member != "" {
		id, err := strconv.ParseUint(l.Member, 16, 64)
		if err != nil || id == 0 {
			return fmt.Errorf("%q is not a member ID", l.Member)
		}
		m.id = cluster.ID(id)
	}

	for name, v := range l.Values {
		i := slices.Index(metricColumns, name)
		if i < 0 {
			return fmt.Errorf("unknown value name %q: must be one of %s", name, joinWithCommas(metricColumns))
		}
		if v == nil {
			continue
		}
		if !(*v >= 0 && *v < 1<<62) {
			return fmt.Errorf("%s must be at least 0 and less than 2^62, not %g", name, *v)
		}
		m.values[i] = cluster.Known(int64(*v))
	}

	if l.Kind == store.PointKind {
		in.points = append(in.points, m)
		return nil
	}

	if l.Step > maxStep {
		return fmt.Errorf("step_seconds (%d) must be at most %d, which is a year", l.Step, maxStep)
	}
	if l.Step <= 0 || stepStart(m.at, l.Step) != m.at {
		return fmt.Errorf("in a row of kind sum, step_seconds (%d) must be positive and the time (%s) must be a multiple of step_seconds",
			l.Step, l.Time.Format(time.RFC3339))
	}
	if len(l.Encoded) == 0 {
		return errors.New("a row of kind sum requires the sums field, because the values field contains only averages")
	}
	var r store.Row
	if err := r.Decode(l.Encoded, true); err != nil {
		return err
	}

	in.sums[l.Step] = append(in.sums[l.Step], sumRow{m, l.Encoded})
	return nil
}

// flush writes the collected lines.
func (in *importer) flush(ctx context.Context) error {
	if err := in.write(ctx); err != nil {
		return fmt.Errorf("the import into %s is incomplete, and can be repeated: %w", in.h.Name(), err)
	}
	return nil
}

func (in *importer) write(ctx context.Context) error {
	h := in.h
	for _, step := range slices.Backward(slices.Sorted(maps.Keys(in.sums))) {
		l := h.levelOf(step)
		if err := in.ensureTable(ctx, l); err != nil {
			return err
		}
		if err := splitIfOverLimit(in.sums[step], func(some []sumRow) error { return in.writeSums(ctx, l, some) }); err != nil {
			return err
		}
	}
	clear(in.sums)

	for batch := range slices.Chunk(in.points, 500) {
		if err := h.writePoints(ctx, batch); err != nil {
			return err
		}
	}
	err := h.writeRecords(ctx, in.records)
	in.points, in.records, in.bytes = nil, nil, 0
	return err
}

// ensureTable creates the table for a level that the database does not have yet.
func (in *importer) ensureTable(ctx context.Context, l *rollupLevel) error {
	if slices.Contains(in.levels, *l) {
		return nil
	}
	if len(in.levels) > maxLevels {
		return fmt.Errorf("step_seconds has more than %d different values", maxLevels)
	}

	in.levels = append(in.levels, *l)
	return migrate(ctx, in.h.db, in.h.engine, []rollupLevel{in.levels[0], *l})
}

func (in *importer) writeSums(ctx context.Context, l *rollupLevel, rows []sumRow) error {
	h := in.h
	points := lists.Map(rows, func(r sumRow) pointRow { return r.pointRow })
	if err := h.prepare(ctx, l, points); err != nil {
		return err
	}
	return inTx(ctx, h.db, func(tx *sql.Tx) error {
		err := insert(ctx, tx, l.table+" (series, at, sums)", "ON CONFLICT (series, at) DO NOTHING", rows,
			func(r *sumRow) []any { return []any{h.seriesIDs[r.seriesKey], r.at, r.encoded} })
		if err != nil {
			return err
		}
		return h.markParents(ctx, tx, l.step, points)
	})
}
