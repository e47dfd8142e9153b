package fleet

// This file decides when the members' metrics are fetched.
//
// Prometheus gives a copied counter the time of the scrape, not that of the fetch. Its rate is therefore right
// only if the copy has the same age in every scrape. So once scrapes arrive at regular intervals, the fetches
// are timed to precede each of them by the same lead. A scrape never starts a fetch or waits for one.

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// maxFetchLead is how long before a scrape the metrics are fetched. A stall or a request to /proxy can
	// cause a later fetch, which then changes a one-minute rate by less than 6%.
	maxFetchLead = 2500 * time.Millisecond
	// rememberedScrapes is enough to find three scrapes of one Prometheus among those of a few other clients.
	rememberedScrapes = 12
	// maxMissedScrapes is how many scrapes in a row may be lost before the fetches stop following them.
	maxMissedScrapes = 2
	// A scrape is on time if it is off by at most the metrics interval divided by jitterDivisor.
	jitterDivisor = 20
	// slewDivisor limits the gradual shift of a fetch, and so the error of a rate, to 2%.
	slewDivisor = 50
)

type scrapeKey struct{}

// ForScrape returns a context for requesting Views on behalf of a scrape that arrived at the given time.
func ForScrape(ctx context.Context, arrived time.Time) context.Context {
	return context.WithValue(ctx, scrapeKey{}, arrived)
}

// noteScrape records the scrape to which ctx belongs, if any.
func (m *monitor) noteScrape(ctx context.Context) {
	if arrived, isScrape := ctx.Value(scrapeKey{}).(time.Time); isScrape {
		_, schedule := m.settings()
		m.cadence.record(arrived, schedule.MetricsInterval)
	}
}

// digestCutoff returns the time before which a member's metrics are stale, because two fetches were due since.
func (m *monitor) digestCutoff(now time.Time, interval time.Duration) time.Time {
	return now.Add(-2 * m.cadence.fetchInterval(now, interval))
}

// scrapeCadence finds a regular series among a cluster's scrapes. The zero value is ready to use. The interval
// argument of its methods is the metrics interval.
type scrapeCadence struct {
	mu        sync.Mutex    // guards the fields below
	arrivals  []time.Time   // the latest scrapes, oldest first
	period    time.Duration // of the series that is being followed; 0 until one is found
	last      time.Time     // the latest scrape of that series
	confirmed bool          // three scrapes have shown the period
}

// record takes note of a scrape. Only a more frequent series replaces a confirmed one, so that the fetches
// do not alternate between two Prometheus replicas.
func (c *scrapeCadence) record(arrived time.Time, interval time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()

	following := c.confirmed && c.following(arrived, interval)
	period, regular := c.periodEndingAt(arrived, interval)
	elapsed := arrived.Sub(c.last)
	switch {
	case regular && (!following || period < c.period):
		c.period, c.last, c.confirmed = period, arrived, true
	case !following:
		c.guess(arrived, interval)
	case elapsed > c.period/2 && onTime(elapsed, elapsed.Round(c.period), interval):
		c.last = arrived
	}

	if len(c.arrivals) == rememberedScrapes {
		c.arrivals = slices.Delete(c.arrivals, 0, 1)
	}
	c.arrivals = append(c.arrivals, arrived)
}

// guess follows a series from its second scrape, if the spacing is a usual scrape interval. Otherwise, the
// rates would be uneven for longer after each start. The caller must hold mu.
func (c *scrapeCadence) guess(arrived time.Time, interval time.Duration) {
	if len(c.arrivals) == 0 {
		return
	}

	elapsed := arrived.Sub(c.arrivals[len(c.arrivals)-1])
	if period := elapsed.Round(5 * time.Second); period >= interval && onTime(elapsed, period, interval) {
		c.period, c.last, c.confirmed = period, arrived, false
	}
}

func onTime(elapsed, expected, interval time.Duration) bool {
	return (elapsed - expected).Abs() <= interval/jitterDivisor
}

// periodEndingAt looks for two earlier scrapes that are evenly spaced with this one. It returns the shortest
// such spacing in whole seconds, unless that is below the metrics interval. The caller must hold mu.
func (c *scrapeCadence) periodEndingAt(arrived time.Time, interval time.Duration) (period time.Duration, found bool) {
	for _, second := range slices.Backward(c.arrivals) {
		period = arrived.Sub(second).Round(time.Second)
		if !onTime(arrived.Sub(second), period, interval) {
			continue
		}

		if slices.ContainsFunc(c.arrivals, func(first time.Time) bool { return onTime(second.Sub(first), period, interval) }) {
			return period, period >= interval
		}
	}
	return 0, false
}

// following reports whether a series was found and has not ended. The caller must hold mu.
func (c *scrapeCadence) following(now time.Time, interval time.Duration) bool {
	timeout := (maxMissedScrapes+1)*c.period + c.period/2
	return interval > 0 && c.period >= interval && now.Sub(c.last) < timeout
}

// grid returns the time between two fetches, and a scrape to align them with. That time is the shortest that
// divides the scrape interval and is not below the metrics interval. The scrape is zero if none is followed.
func (c *scrapeCadence) grid(now time.Time, interval time.Duration) (step time.Duration, scrape time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.following(now, interval) {
		return interval, time.Time{}
	}
	return c.period / (c.period / interval), c.last
}

// fetchInterval returns the current time between two fetches.
func (c *scrapeCadence) fetchInterval(now time.Time, interval time.Duration) time.Duration {
	step, _ := c.grid(now, interval)
	return step
}

// reusableAge returns the age up to which metrics that were fetched for another purpose replace a scheduled
// fetch. While scrapes are followed, none do, because their age would vary from scrape to scrape.
func (c *scrapeCadence) reusableAge(now time.Time, interval time.Duration) time.Duration {
	if _, scrape := c.grid(now, interval); !scrape.IsZero() {
		return 0
	}
	return minFetchGap(interval)
}

// minFetchGap is the metrics interval, less an allowance for late timers.
func minFetchGap(interval time.Duration) time.Duration { return interval * 9 / 10 }

// nextFetch returns when the fetch after the one at the given time is due. The cluster's start offset
// lengthens the lead, so that the clusters of a large fleet do not all fetch at once.
func (c *scrapeCadence) nextFetch(previous time.Time, interval, startOffset time.Duration) time.Time {
	step, scrape := c.grid(previous, interval)
	if scrape.IsZero() {
		return previous.Add(interval)
	}

	lead := min(interval/4, maxFetchLead) + startOffset%interval/2
	if step == interval {
		// The rates were right before the series was found, so a jump to the lead would spoil one.
		next := previous.Add(step)
		currentLead := (scrape.Sub(next)%step + step) % step
		limit := step / slewDivisor
		return next.Add(min(max(currentLead-lead, -limit), limit))
	}

	next := scrape.Add(-lead)
	for next.Sub(previous) < minFetchGap(interval) {
		next = next.Add(step)
	}
	return next
}
