package store

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// row holds the metrics of one member, or of the cluster if the ID is 0.
type row struct {
	id cluster.ID
	packedValues
}

// decodedPoint is a complete point in a deltaRing, as opposed to a delta.
type decodedPoint struct {
	at   time.Time
	rows []row
}

// deltaRing stores the most recent points, each as a delta from the previous one. Within seconds, few metrics
// change and only slightly, so deltas need less than a third of the memory of complete points. A deltaRing
// with only max set is empty and ready to use.
type deltaRing struct {
	max, n        int
	base          decodedPoint // the point before the oldest
	deltas        []byte       // encoded deltas that lead from base to newest
	absoluteTimes []time.Time  // times that cannot be encoded as a delta
	newest        decodedPoint
}

// push adds a point and drops the oldest if the ring is full. It takes ownership of rows.
func (t *deltaRing) push(at time.Time, rows []row) {
	t.trimTo(t.max - 1)
	step := at.Round(0).Sub(t.newest.at) // on the wall clock
	if next := t.newest.at.Add(step); step != 0 && sameInstant(next, at) {
		at = next
	} else {
		step, t.absoluteTimes = 0, append(t.absoluteTimes, at)
	}
	t.deltas = appendDelta(binary.AppendVarint(t.deltas, int64(step)), t.newest.rows, rows)
	t.newest = decodedPoint{at, rows}
	t.n++
}

// sameInstant reports whether a can be stored in place of b. Their monotonic readings, which keep clock
// adjustments from distorting growth rates, may differ by less than a millisecond.
func sameInstant(a, b time.Time) bool {
	monotonic := func(t time.Time) bool { return t != t.Round(0) }
	return a.Round(0).Equal(b) && a.Location() == b.Location() && monotonic(a) == monotonic(b) && a.Sub(b).Abs() < time.Millisecond
}

// trimTo drops all but the newest n points.
func (t *deltaRing) trimTo(n int) {
	for ; t.n > n; t.n-- {
		step, size := binary.Varint(t.deltas)
		t.base.at = t.base.at.Add(time.Duration(step))
		if step == 0 {
			t.base.at, t.absoluteTimes = t.absoluteTimes[0], t.absoluteTimes[1:]
		}
		t.base.rows, t.deltas = applyDelta(t.base.rows, t.deltas[size:])
	}
}

// all yields the points, oldest first. The rows are only valid until the next point is yielded.
func (t *deltaRing) all(yield func(time.Time, []row) bool) {
	rest := *t
	rest.base.rows = slices.Clone(t.base.rows)
	for rest.n > 0 {
		rest.trimTo(rest.n - 1)
		if !yield(rest.base.at, rest.base.rows) {
			return
		}
	}
}

// appendDelta appends the delta between from and to as varints. It writes the number of rows and then, for
// each row, the difference in ID, a bit mask of the changed metrics and the difference in each of them.
func appendDelta(b []byte, from, to []row) []byte {
	b = binary.AppendVarint(b, int64(len(to)))
	for i, now := range to {
		var was row
		if i < len(from) {
			was = from[i]
		}
		var changed int64
		var steps []byte
		for f := range now.packedValues {
			if step := int32(now.packedValues[f] - was.packedValues[f]); step != 0 {
				changed, steps = changed|1<<f, binary.AppendVarint(steps, int64(step))
			}
		}
		b = append(binary.AppendVarint(binary.AppendVarint(b, int64(now.id-was.id)), changed), steps...)
	}
	return b
}

// applyDelta applies the first delta in b to rows. It returns the updated rows and the rest of b.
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
				rows[i].packedValues[f] += uint32(next())
			}
		}
	}
	return rows, b
}
