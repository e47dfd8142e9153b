package store

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// FuzzTrail compares a trail with a list of whole points, while members come and go and
// metrics jump between their extremes.
func FuzzTrail(f *testing.F) {
	for _, room := range []uint8{0, 1, 7, 255} {
		f.Add(uint64(room), room)
	}
	f.Fuzz(func(t *testing.T, seed uint64, room uint8) {
		random := rand.New(rand.NewPCG(seed, 0))
		kept := deltaRing{max: int(room) + 1}
		var pushed [][]row
		for n := range 300 {
			rows := make([]row, 1+random.IntN(5))
			for i := range rows {
				rows[i].id = cluster.ID([]uint64{0, 1, random.Uint64()}[random.IntN(3)])
				for f := range NumMetrics {
					rows[i].packedValues[f] = []uint32{0, 0, 1, 1 << 31, packedUnknown, random.Uint32()}[random.IntN(6)]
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

// Times come back as they were pushed, also from an archive, which has no monotonic readings.
func TestDeltaRingPreservesTimes(t *testing.T) {
	now := time.Now()
	past := now.Round(0).Add(-time.Hour)
	times := []time.Time{
		past.UTC(), past.Add(time.Nanosecond).UTC(), past.Add(time.Second), past.Add(time.Second), past.Add(-time.Minute),
		now, now.Add(10 * time.Second), now.Add(20 * time.Second), past.AddDate(1000, 0, 0),
	}
	for room := 1; room <= len(times); room++ {
		kept := deltaRing{max: room}
		for _, when := range times {
			kept.push(when, []row{{}})
		}
		var got []time.Time
		for when := range kept.all {
			got = append(got, when)
		}
		if want := times[len(times)-room:]; !slices.Equal(got, want) {
			t.Errorf("got  %v\nwant %v", got, want)
		}
	}
}

// Times that were read from the clock follow from each other.
func TestDeltaRingStoresFewAbsoluteTimes(t *testing.T) {
	kept := deltaRing{max: 1000}
	for n := range kept.max {
		kept.push(time.Now().Add(time.Duration(n)*time.Second), []row{{}})
	}
	if n := len(kept.absoluteTimes); n > kept.max/10 { // a busy machine may pause between reading its two clocks
		t.Errorf("%d of %d times are kept whole", n, kept.n)
	}
}

func TestDeltaRingUsesFewBytesPerPoint(t *testing.T) {
	points := full(3).points // sizes change with every point
	if each := cap(points.deltas) / points.n; each > 30 {
		t.Errorf("a point of three members takes %d bytes with its time, want at most 30", each)
	}
}
