package fleet

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestRunPacedStaggersRounds(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		clusters             int
		round, timeout, last time.Duration // last is when the last cluster is asked
	}{
		"a few do not wait":             {unpacedRounds, time.Second, 8 * time.Second, 0},
		"quick ones follow each other":  {10 * unpacedRounds, ms, 8 * time.Second, 9 * ms},
		"hung ones do not hold up":      {unpacedRounds + 10, 5 * time.Second, 8 * time.Second, 10 * roundPace},
		"all get most of the time":      {1000, 5 * time.Second, 8 * time.Second, 500 * ms},
		"without time, all are at once": {1000, time.Second, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			began, asked := time.Now(), slices.Repeat([]time.Duration{time.Hour}, c.clusters)
			runPaced(ctx, c.clusters, func(i int) {
				asked[i] = time.Since(began)
				<-time.After(c.round)
			})
			if last := slices.Max(asked); last != c.last || time.Since(began) != last+c.round {
				t.Errorf("%s: the last is asked after %v, want %v; done after %v", name, last, c.last, time.Since(began))
			}
		})
	}
}
