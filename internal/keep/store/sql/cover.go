package sql

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sort"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// period is a range of Unix times that excludes to.
type period struct{ from, to int64 }

// A segment stands for the rows of a level that begin in a period.
type segment struct {
	period
	level *rollupLevel
}

// A piece is a segment of one step. Pieces of different levels that overlap may contain the same values.
type piece struct {
	segment
	values uint64 // how many measured values it contains
	rank   int    // among levels with the same values, the lowest is preferred
}

// readPieces returns the pieces of a level that begin in a period, oldest first.
func readPieces(ctx context.Context, q querier, l *rollupLevel, rank int, ids []int64, span period) ([]piece, error) {
	values := map[int64]uint64{}
	err := readRows(ctx, q, l, ids, span.from, span.to, detail{}, func(_ int64, r *store.Row) {
		for _, sum := range r.Sums {
			values[r.At.Unix()] += sum.N
		}
	})

	pieces := make([]piece, 0, len(values))
	for _, at := range slices.Sorted(maps.Keys(values)) {
		step := period{from: at, to: at + max(l.step, 1)}
		pieces = append(pieces, piece{period: step, level: l, values: values[at], rank: rank})
	}
	return pieces, err
}

// bestCover selects the pieces that contain the most values without overlapping, and joins them into segments,
// oldest first. The algorithm is known as weighted interval scheduling.
func bestCover(pieces []piece) []segment {
	slices.SortFunc(pieces, func(a, b piece) int { return cmp.Or(cmp.Compare(a.to, b.to), cmp.Compare(b.rank, a.rank)) })

	// best[n] is the best selection from the first n pieces. It consists of best[rest] and the piece last.
	type selection struct {
		values, penalty uint64
		last            *piece
		rest            int
	}
	best := make([]selection, len(pieces)+1)
	for n, p := range pieces {
		rest := sort.Search(n, func(i int) bool { return pieces[i].to > p.from })
		with := selection{
			values:  best[rest].values + p.values,
			penalty: best[rest].penalty + p.values*uint64(p.rank),
			last:    &pieces[n],
			rest:    rest,
		}

		best[n+1] = best[n]
		asGood := cmp.Or(cmp.Compare(with.values, best[n].values), cmp.Compare(best[n].penalty, with.penalty)) >= 0
		if asGood {
			best[n+1] = with
		}
	}

	var cover []segment
	for s := best[len(pieces)]; s.last != nil; s = best[s.rest] {
		if n := len(cover); n > 0 && cover[n-1].level == s.last.level {
			cover[n-1].from = s.last.from
		} else {
			cover = append(cover, s.last.segment)
		}
	}
	slices.Reverse(cover)
	return cover
}
