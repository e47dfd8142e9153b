package store

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// row has the figures of one member, or with ID 0 those of the cluster.
type row struct {
	id cluster.ID
	packed
}

// trail keeps the last points, each as its differences from the one before. Few figures change
// within seconds, and those by little, so this takes about a third of the memory of whole
// points. A trail with only times.max set is empty and ready to use.
type trail struct {
	times   ring[time.Time] // whole: their monotonic readings keep a step of the clock out of growth
	dropped []row           // the point before the oldest
	deltas  []byte          // lead from dropped to newest
	newest  []row
}

// push adds a point, and drops the oldest if there is no room. It keeps rows.
func (t *trail) push(at time.Time, rows []row) {
	t.keep(t.times.max - 1)
	t.times.push(at)
	t.deltas, t.newest = appendDelta(t.deltas, t.newest, rows), rows
}

// keep drops all but the newest n points.
func (t *trail) keep(n int) {
	for t.times.n > n {
		t.times.pop()
		t.dropped, t.deltas = applyDelta(t.dropped, t.deltas)
	}
}

// all yields the points, oldest first. The rows of one are overwritten by the next.
func (t *trail) all(yield func(time.Time, []row) bool) {
	rows, deltas := slices.Clone(t.dropped), t.deltas
	for i := range t.times.n {
		if rows, deltas = applyDelta(rows, deltas); !yield(*t.times.at(i), rows) {
			return
		}
	}
}

// appendDelta appends varints: the number of rows, and for each row how its ID differs, a bit
// for every figure that differs, and by how much these do.
func appendDelta(b []byte, from, to []row) []byte {
	b = binary.AppendVarint(b, int64(len(to)))
	for i, now := range to {
		var was row
		if i < len(from) {
			was = from[i]
		}
		var changed int64
		var steps []byte
		for f := range now.packed {
			if step := int32(now.packed[f] - was.packed[f]); step != 0 {
				changed, steps = changed|1<<f, binary.AppendVarint(steps, int64(step))
			}
		}
		b = append(binary.AppendVarint(binary.AppendVarint(b, int64(now.id-was.id)), changed), steps...)
	}
	return b
}

// applyDelta changes rows by the first delta in b. It returns them, and the rest of b.
func applyDelta(rows []row, b []byte) ([]row, []byte) {
	next := func() int64 {
		v, size := binary.Varint(b)
		b = b[size:]
		return v
	}
	n := int(next())
	rows = append(rows, make([]row, max(n-len(rows), 0))...)[:n]
	for i := range rows {
		rows[i].id += cluster.ID(next())
		for f, changed := 0, next(); changed != 0; f, changed = f+1, changed>>1 {
			if changed&1 != 0 {
				rows[i].packed[f] += uint32(next())
			}
		}
	}
	return rows, b
}
