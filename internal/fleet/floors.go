package fleet

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The alerts on percentiles wait for longer than floorSpan, so that a single slow moment cannot raise them. The
// window advances in steps, because a digest for every fetch would take much more memory.
const (
	floorSpan = 5 * time.Minute
	floorStep = time.Minute
)

// FloorWindow holds the digests of one process from which its floors are computed, oldest first.
type FloorWindow []cluster.Digest

// Advance returns the window that ends with the latest digest, and the floors in it. If digests are rarer than the
// window is long, it begins with the one before.
func (w FloorWindow) Advance(latest cluster.Digest) (FloorWindow, cluster.Floors) {
	for len(w) > 1 && latest.At.Sub(w[0].At) > floorSpan {
		w = slices.Delete(w, 0, 1)
	}
	if len(w) == 0 || latest.At.Sub(w[len(w)-1].At) >= floorStep {
		w = append(w, latest.ForFloors())
	}
	return w, cluster.FloorsBetween(w[0], latest)
}
