package sql

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// csvHeader lists the columns of a CSV export. The metric columns are between step_seconds and sums.
var csvHeader = slices.Concat([]string{"kind", "time", "cluster", "member", "name", "step_seconds"}, metricColumns,
	[]string{"sums", "id", "subject", "body", "source", "format"})

// exportCSV writes the history as CSV. If the history is empty, it does not even write the header.
func (h *History) exportCSV(ctx context.Context, to io.Writer) error {
	w := csv.NewWriter(to)
	title := sync.OnceValue(func() error { return w.Write(csvHeader) })
	err := h.export(ctx, func(l *line) error { return cmp.Or(title(), w.Write(l.cells())) })
	w.Flush()
	return errors.Join(err, w.Error())
}

// cells returns the line as a CSV row, in the column order of csvHeader.
func (l *line) cells() []string {
	step := ""
	if l.Step > 0 {
		step = strconv.FormatInt(l.Step, 10)
	}
	row := []string{string(l.Kind), l.Time.Format(time.RFC3339Nano), store.EscapeCell(l.Cluster), l.Member, store.EscapeCell(l.Name), step}
	for _, c := range metricColumns {
		text := ""
		if v := l.Values[c]; v != nil {
			text = strconv.FormatFloat(*v, 'f', -1, 64)
		}
		row = append(row, text)
	}
	return append(row, store.EscapeCell(base64.StdEncoding.EncodeToString(l.Encoded)), store.EscapeCell(l.ID),
		store.EscapeCell(l.Subject), store.EscapeCell(string(l.Body)), store.EscapeCell(l.Source), strconv.Itoa(l.Format))
}

// unescapeCell unescapes a cell that was written in the given format version.
func unescapeCell(cell string, version int) string {
	if version < 2 { // version 1 added at most one apostrophe, at the start
		return strings.TrimPrefix(cell, "'")
	}
	return store.UnescapeCell(cell)
}

// findHeader locates the header row in the first bytes of a CSV file. Spreadsheets may put a title above it,
// and in many locales they separate cells with semicolons or tabs. It returns the separator and the number of
// bytes before the header.
func findHeader(head []byte) (separator rune, above int) {
	for line := range strings.Lines(string(head)) {
		for _, separator := range ",;\t" {
			names := strings.Split(line, string(separator))
			for i := range names {
				names[i] = columnName(strings.Trim(strings.TrimSpace(names[i]), `"`))
			}
			if slices.Contains(names, "kind") && slices.Contains(names, "time") {
				return separator, above
			}
		}
		above += len(line)
	}
	return ',', 0
}

func columnName(cell string) string { return strings.ToLower(strings.TrimSpace(cell)) }

// isBlankRow reports whether all cells of a row are empty. Spreadsheets may save such rows after the data.
func isBlankRow(row []string) bool {
	return !slices.ContainsFunc(row, func(cell string) bool { return strings.TrimSpace(cell) != "" })
}

// newCSVReader is the CSV variant of newRowReader. Columns may be in any order, and empty columns may be
// omitted. head is the data that r has buffered.
func newCSVReader(r *bufio.Reader, head []byte) (next func() (*line, int, error), err error) {
	separator, above := findHeader(head)
	before := bytes.Count(head[:above], []byte("\n"))
	_, _ = r.Discard(above) // cannot fail, as these bytes are buffered
	in := csv.NewReader(r)
	in.ReuseRecord, in.Comma, in.FieldsPerRecord = true, separator, -1
	in.TrimLeadingSpace = separator != '\t' // our exports quote any text that starts with a space

	first, err := in.Read()
	if errors.Is(err, io.EOF) {
		return func() (*line, int, error) { return nil, 0, io.EOF }, nil
	}
	if err != nil {
		return nil, fmt.Errorf("line 1: the file is neither JSON nor CSV: %w", err)
	}

	names := slices.Clone(first)
	for i := range names {
		names[i] = columnName(names[i])
	}
	for i, name := range names {
		if name != "" && !slices.Contains(csvHeader, name) || slices.Contains(names[:i], name) {
			if row, err := in.Read(); err == nil && checkFormat(formatOf(names, row)) != nil {
				return nil, checkFormat(formatOf(names, row))
			}
			if slices.Contains(names[:i], name) {
				return nil, fmt.Errorf("line 1: duplicate CSV column %q", name)
			}
			return nil, fmt.Errorf("line 1: unknown CSV column %q (valid columns: %s); the file must be a JSON or CSV export",
				name, strings.Join(csvHeader, ","))
		}
	}

	return func() (*line, int, error) {
		row, err := in.Read()
		for err == nil && isBlankRow(row) {
			row, err = in.Read()
		}
		if broken, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, before + broken.Line, broken.Err
		}
		if err != nil {
			return nil, 0, err
		}

		at, _ := in.FieldPos(0)
		at += before
		if len(row) != len(names) {
			return nil, at, csv.ErrFieldCount
		}

		l := new(line)
		version := formatOf(names, row)
		for i, cell := range row {
			if err := l.set(names[i], cell, version); err != nil {
				return nil, at, fmt.Errorf("%s: %w", names[i], err)
			}
		}
		return l, at, nil
	}, nil
}

// formatOf returns the format version of a row, or 0 if it has none.
func formatOf(names, row []string) int {
	i := slices.Index(names, "format")
	if i < 0 || i >= len(row) {
		return 0
	}
	version, _ := strconv.Atoi(row[i]) // an invalid number is reported later, by line.set
	return version
}

// nullWords lists the strings that databases, spreadsheets and statistics programs write for a missing value.
var nullWords = []string{"null", "nan", "na", "n/a", "none", `\n`}

// nameColumns lists the columns with user-chosen text, in which nullWords are taken literally.
var nameColumns = []string{"cluster", "name", "id", "subject", "source"}

// set parses a cell and stores it in the field for the named column.
func (l *line) set(name, cell string, version int) (err error) {
	if cell == "" || (slices.Contains(nullWords, strings.ToLower(cell)) && !slices.Contains(nameColumns, name)) {
		return nil
	}
	text := unescapeCell(cell, version)

	switch name {
	case "":
		return errors.New("the column has no name")
	case "kind":
		l.Kind = store.Kind(cell)
	case "time":
		l.Time, err = time.Parse(time.RFC3339, strings.Replace(cell, " ", "T", 1))
	case "cluster":
		l.Cluster = text
	case "member":
		l.Member = cell
	case "name":
		l.Name = text
	case "step_seconds":
		l.Step, err = strconv.ParseInt(cell, 10, 64)
	case "sums":
		l.Encoded, err = base64.StdEncoding.DecodeString(text)
	case "id":
		l.ID = text
	case "subject":
		l.Subject = text
	case "body":
		l.Body = []byte(text)
	case "source":
		l.Source = text
	case "format":
		l.Format, err = strconv.Atoi(cell)
	default:
		if l.Values == nil {
			l.Values = map[string]*float64{}
		}
		var v float64
		v, err = strconv.ParseFloat(cell, 64)
		l.Values[name] = &v
	}
	return err
}
