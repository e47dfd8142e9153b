package store

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// FuzzTrail compares a trail with a list of whole points, while members come and go and
// figures jump between their extremes.
func FuzzTrail(f *testing.F) {
	for _, room := range []uint8{0, 1, 7, 255} {
		f.Add(uint64(room), room)
	}
	f.Fuzz(func(t *testing.T, seed uint64, room uint8) {
		random := rand.New(rand.NewPCG(seed, 0))
		kept := trail{times: ring[time.Time]{max: int(room) + 1}}
		var pushed [][]row
		for n := range 300 {
			rows := make([]row, 1+random.IntN(5))
			for i := range rows {
				rows[i].id = cluster.ID([]uint64{0, 1, random.Uint64()}[random.IntN(3)])
				for f := range NumFigures {
					rows[i].packed[f] = []uint32{0, 0, 1, 1 << 31, unknown, random.Uint32()}[random.IntN(6)]
				}
			}
			kept.push(at(n), slices.Clone(rows))
			pushed = append(pushed, rows)
			i := max(n-int(room), 0)
			for when, got := range kept.all {
				if !when.Equal(at(i)) || !slices.Equal(got, pushed[i]) {
					t.Fatalf("point %d of %d: %v at %v, want %v", i, n, got, when, pushed[i])
				}
				i++
			}
			if i != len(pushed) {
				t.Fatalf("the trail ends after %d of %d points", i, len(pushed))
			}
		}
	})
}

func TestTrailIsSmall(t *testing.T) {
	points := full(3).points // sizes change with every point
	if each := cap(points.deltas) / points.times.n; each > 24 {
		t.Errorf("a point of three members takes %d bytes, want at most 24", each)
	}
}
