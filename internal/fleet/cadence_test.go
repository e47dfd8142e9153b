package fleet

import (
	"testing"
	"time"
)

func TestCadenceAlignsFetchesWithRegularScrapes(t *testing.T) {
	const interval = 10 * time.Second
	at := func(seconds float64) time.Time { return time.UnixMilli(int64(1000 * seconds)) }

	for name, c := range map[string]struct {
		scrapes        []float64
		previous, next float64 // fetches
	}{
		"two scrapes at a usual interval": {scrapes: []float64{0, 3, 18}, previous: 11, next: 30.5},
		"two at another":                  {scrapes: []float64{0, 17}, previous: 21, next: 31},
		"three at another":                {scrapes: []float64{0, 17, 34}, previous: 35, next: 48.5},
		"no fetch comes early":            {scrapes: []float64{0, 15, 30}, previous: 38, next: 57.5},
		"a lost scrape":                   {scrapes: []float64{0, 15, 30, 60}, previous: 72.5, next: 87.5},
		"a second replica":                {scrapes: []float64{0, 4, 15, 19, 30, 34, 45, 49}, previous: 57.5, next: 72.5},
		"a drifting series":               {scrapes: []float64{0, 15.25, 30.5, 45.75, 61}, previous: 73.25, next: 88.5},
		"an ended series":                 {scrapes: []float64{0, 15, 30}, previous: 87.5, next: 97.5},
		"a multiple shifts gradually":     {scrapes: []float64{0, 30, 60}, previous: 61, next: 71.2},
		"and away from the scrape":        {scrapes: []float64{0, 30, 60}, previous: 70, next: 79.8},
		"until it reaches the lead":       {scrapes: []float64{0, 30, 60}, previous: 67.5, next: 77.5},
		"frequent scrapes add no load":    {scrapes: []float64{0, 5, 10, 15, 20, 25}, previous: 27.5, next: 37.5},
	} {
		var cadence scrapeCadence
		for _, scrape := range c.scrapes {
			cadence.record(at(scrape), interval)
		}
		if next := cadence.nextFetch(at(c.previous), interval, 0); !next.Equal(at(c.next)) {
			t.Errorf("%s: the next fetch is at %v, want %v s", name, next.Sub(at(0)), c.next)
		}
	}
}
