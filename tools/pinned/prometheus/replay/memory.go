package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/util/annotations"
)

// memory stores series as plain slices. Unlike Prometheus's database, it lets a series get its past later.
type memory struct {
	byName   map[string][]*series
	byLabels map[string]*series
	selected int // series that queries have matched, with or without samples in their range
}

type series struct {
	labels labels.Labels
	times  []int64
	values []float64
}

func newMemory(in input) (*memory, error) {
	m := &memory{byName: map[string][]*series{}, byLabels: map[string]*series{}}
	var times []int64
	for at := in.First; !at.After(in.Limit); at = at.Add(in.Scrape) {
		times = append(times, at.UnixMilli())
	}

	for _, name := range slices.Sorted(maps.Keys(in.Series)) {
		set, err := parser.NewParser(parser.Options{}).ParseMetric(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		s := m.series(set.WithoutEmpty())
		s.times, s.values = times, make([]float64, 0, len(times))
		for _, r := range in.Series[name] {
			for i := range r.Scrapes {
				v := r.First + float64(i)*r.Step
				if math.IsNaN(v) {
					v = math.Float64frombits(value.StaleNaN)
				}
				s.values = append(s.values, v)
			}
		}
		if len(s.values) != len(times) {
			return nil, fmt.Errorf("%s: %d values for %d scrapes", name, len(s.values), len(times))
		}
	}
	return m, nil
}

func (m *memory) series(set labels.Labels) *series {
	key, name := string(set.Bytes(nil)), set.Get("__name__")
	if m.byLabels[key] == nil {
		m.byLabels[key] = &series{labels: set}
		m.byName[name] = append(m.byName[name], m.byLabels[key])
	}
	return m.byLabels[key]
}

// backdate gives each recorded series a past in which it had its present value.
func (m *memory) backdate(past, every time.Duration) {
	for _, s := range m.byLabels {
		if !strings.Contains(s.labels.Get("__name__"), ":") {
			continue
		}
		var times []int64
		for ago := past; ago > 0; ago -= every {
			times = append(times, s.times[0]-ago.Milliseconds())
		}
		s.values = append(slices.Repeat(s.values[len(s.values)-1:], len(times)), s.values...)
		s.times = append(times, s.times...)
	}
}

func (m *memory) AppenderV2(context.Context) storage.AppenderV2 { return m }
func (*memory) Commit() error                                   { return nil }
func (*memory) Rollback() error                                 { return errors.ErrUnsupported }

// Append stores floats only: recordings have no native histograms.
func (m *memory) Append(
	_ storage.SeriesRef, set labels.Labels, _, at int64, v float64,
	_ *histogram.Histogram, _ *histogram.FloatHistogram, _ storage.AOptions,
) (storage.SeriesRef, error) {
	s := m.series(set)
	if last := len(s.times) - 1; last >= 0 && s.times[last] == at {
		if math.Float64bits(s.values[last]) != math.Float64bits(v) {
			return 0, storage.ErrDuplicateSampleForTimestamp
		}
		return 0, nil
	}
	s.times, s.values = append(s.times, at), append(s.values, v)
	return 0, nil
}

func (m *memory) Querier(_, _ int64) (storage.Querier, error) {
	return &storage.MockQuerier{SelectMockFunction: m.find}, nil
}

func (m *memory) find(_ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	i := slices.IndexFunc(matchers, func(m *labels.Matcher) bool { return m.Name == "__name__" && m.Type == labels.MatchEqual })
	if i < 0 {
		return storage.ErrSeriesSet(fmt.Errorf("%v names no metric", matchers))
	}

	found := &seriesSet{}
	for _, s := range m.byName[matchers[i].Value] {
		if labels.Selector(matchers).Matches(s.labels) {
			from, _ := slices.BinarySearch(s.times, hints.Start)
			to, _ := slices.BinarySearch(s.times, hints.End+1)
			found.list = append(found.list, series{s.labels, s.times[from:to], s.values[from:to]})
		}
	}
	m.selected += len(found.list)
	return found
}

type seriesSet struct {
	list []series
	read int
}

func (s *seriesSet) Next() bool                      { s.read++; return s.read <= len(s.list) }
func (s *seriesSet) At() storage.Series              { return &s.list[s.read-1] }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }

func (s *series) Labels() labels.Labels { return s.labels }

func (s *series) Iterator(chunkenc.Iterator) chunkenc.Iterator {
	return &iterator{Iterator: chunkenc.NewNopIterator(), of: s, i: -1}
}

type iterator struct {
	chunkenc.Iterator
	of *series
	i  int
}

func (it *iterator) At() (int64, float64) { return it.of.times[it.i], it.of.values[it.i] }
func (it *iterator) AtT() int64           { return it.of.times[it.i] }

func (it *iterator) Next() chunkenc.ValueType { return it.moveTo(it.i + 1) }

func (it *iterator) Seek(at int64) chunkenc.ValueType {
	i, _ := slices.BinarySearch(it.of.times, at)
	return it.moveTo(max(i, it.i))
}

func (it *iterator) moveTo(i int) chunkenc.ValueType {
	if it.i = i; i >= len(it.of.times) {
		return chunkenc.ValNone
	}
	return chunkenc.ValFloat
}
