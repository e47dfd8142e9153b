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
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// importer collects lines into batches.
type importer struct {
	h             *History
	rolledUpUntil int64 // end of the period with imported sums; older points need no rollup
	points        []pointRow
	records       []record
	sums          map[int64][]sumRow // by step
	bytes         int                // total size of the text in points, records and sums
}

// maxImportRowSize is the maximum size of an imported row, in bytes. The largest exported rows are alerts, and even
// a notification with all its alerts is at most 5 MiB.
const maxImportRowSize = 8 << 20

// A batch is written when it reaches one of these sizes.
const (
	maxBatchRows  = 5000
	maxBatchBytes = 4 << 20
)

// sumRow is a row of a rollup table, such as etcd_sums_60.
type sumRow struct {
	pointRow
	encoded []byte
}

// Import reads the output of Export into the database, leaving existing rows unchanged. An error includes the
// line number, and everything before that line has been written.
func (h *History) Import(ctx context.Context, r io.Reader) (rows int, err error) {
	if err := h.connect(ctx); err != nil {
		return 0, err
	}

	text := textfile.NewRecordReader(r, maxImportRowSize)
	next, err := newRowReader(bufio.NewReaderSize(text, 1<<16))
	if err != nil {
		return 0, err
	}

	in := &importer{h: h, sums: map[int64][]sumRow{}}
	for {
		text.Next()
		l, at, err := next()
		if errors.Is(err, io.EOF) {
			return rows, in.flush(ctx)
		}
		if err == nil {
			err = in.add(l)
		}
		if err != nil {
			flushErr := in.flush(ctx)
			return rows, errors.Join(fmt.Errorf("line %d: %w", at, err), flushErr)
		}

		rows++
		in.bytes += len(l.Cluster) + len(l.Name) + len(l.Encoded) + len(l.ID) + len(l.Subject) + len(l.Body) + len(l.Source)
		if rows%maxBatchRows == 0 || in.bytes >= maxBatchBytes {
			if err := in.flush(ctx); err != nil {
				return rows, err
			}
		}
	}
}

// newRowReader detects the format of an export and returns a function that reads the next row and its line
// number. The function returns io.EOF after the last row.
func newRowReader(r *bufio.Reader) (next func() (*line, int, error), err error) {
	head, _ := r.Peek(r.Size()) // the next Read returns the error
	switch text := bytes.TrimSpace(head); {
	case bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(text, '\r') >= 0:
		return nil, errors.New("line 1: the file has CR (classic Mac OS) line endings: save it with Unix or Windows line endings")
	case bytes.HasPrefix(text, []byte("```")):
		return nil, errors.New("line 1: the file starts with a Markdown code fence (```): remove the opening and closing fences")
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
	texts := make([]string, len(list))
	for i, t := range list {
		texts[i] = string(t)
	}
	return strings.Join(texts, ", ")
}

// addValues validates a point or a sum and adds it to the batch.
func (in *importer) addValues(l *line) error {
	if l.Cluster == "" {
		return errors.New("the cluster field is missing")
	}

	m := pointRow{seriesKey: seriesKey{cluster: l.Cluster}, label: l.Name, at: l.Time.Unix()}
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
	h := in.h
	for i := range h.levels[1:] {
		l := &h.levels[i+1]
		if err := splitIfOverLimit(in.sums[l.step], func(some []sumRow) error { return in.writeSums(ctx, l, some) }); err != nil {
			return err
		}
		if i == 0 {
			for _, s := range in.sums[l.step] {
				in.rolledUpUntil = max(in.rolledUpUntil, s.at+l.step)
			}
		}
	}
	clear(in.sums) // drops sums of resolutions that this database does not have
	for batch := range slices.Chunk(in.points, 500) {
		if err := splitIfOverLimit(batch, func(some []pointRow) error { return h.addPoints(ctx, some, in.rolledUpUntil) }); err != nil {
			return err
		}
	}
	err := h.writeRecords(ctx, in.records)
	in.points, in.records, in.bytes = nil, nil, 0
	return err
}

func (in *importer) writeSums(ctx context.Context, l *rollupLevel, rows []sumRow) error {
	h := in.h
	var points []pointRow
	for _, r := range rows {
		points = append(points, r.pointRow)
	}
	if err := h.prepare(ctx, l, points); err != nil {
		return err
	}
	return inTx(ctx, h.db, func(tx *sql.Tx) error {
		return insert(ctx, tx, l.table+" (series, at, sums)", "ON CONFLICT (series, at) DO NOTHING", rows,
			func(r *sumRow) []any { return []any{h.seriesIDs[r.seriesKey], r.at, r.encoded} })
	})
}
