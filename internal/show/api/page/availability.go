package page

import (
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// maxShownOutages is the maximum number of outages that the page lists.
const maxShownOutages = 20

// availabilityPart is the availability within the page's window.
type availabilityPart struct {
	Text    string
	Outages []outageRow // newest first
	Note    string      // why the list is incomplete
}

type outageRow struct {
	Clock, Length, Cause string
	Query                string // selects a window around the outage
}

var outageCauses = map[cluster.Availability]string{
	cluster.Election: "leader election", cluster.NoQuorum: "no quorum", cluster.Unreachable: "unreachable from here",
	cluster.NoSpaceAlarm: "NOSPACE alarm", cluster.CorruptAlarm: "CORRUPT alarm",
}

// availability sums up a window, from memory and from what was read from the archive.
func (p *pages) availability(name string, span window, stored *storedEvents) store.Availability {
	recent, _ := p.Fleet.Periods(name) // none if the cluster has just been removed
	return store.AvailabilityOf(stored.periods, recent, span.From, span.To)
}

func availabilityPartOf(a store.Availability, partial bool, now time.Time) availabilityPart {
	part := availabilityPart{Text: describeAvailability(&a)}

	hidden := max(len(a.Outages)-maxShownOutages, 0)
	for _, o := range slices.Backward(a.Outages[hidden:]) {
		part.Outages = append(part.Outages, outageRowOf(o, now))
	}

	switch {
	case partial:
		part.Note = "Outages may be missing, because the storage did not respond completely."
	case hidden > 0:
		part.Note = "Not listed: " + display.Count(hidden, "earlier outage") + ". To see them, select their time in a chart."
	}
	return part
}

// describeAvailability gives the share of the available time, or both ends of its range.
func describeAvailability(a *store.Availability) string {
	ratio, known := a.Ratio().Get()
	if !known {
		return "Availability is unknown, because none of this time was observed."
	}

	unobserved := preciseShare(1 - float64(a.Available+a.Unavailable)/float64(a.Available+a.Unavailable+a.Unobserved))
	if best, known := a.BestRatio().Get(); known && a.Gaps > 0 {
		return fmt.Sprintf("Availability: between %s and %s, because there may have been an outage during %s without any exporter. Unobserved: %s.",
			preciseShare(ratio), preciseShare(best), display.Duration(a.Gaps), unobserved)
	}
	return fmt.Sprintf("Availability: %s of the observed time. Unobserved: %s.", preciseShare(ratio), unobserved)
}

func outageRowOf(o store.Outage, now time.Time) outageRow {
	length := o.To.Sub(o.From)
	margin := max(length, time.Minute)
	row := outageRow{
		Clock: formatTime(o.From, now), Length: max(length, time.Second).Round(time.Second).String(),
		Cause: strings.Join(lists.Map(o.Causes, func(c cluster.Availability) string { return outageCauses[c] }), ", then "),
		Query: url.Values{"from": {o.From.Add(-margin).UTC().Format(time.RFC3339)}, "to": {o.To.Add(margin).UTC().Format(time.RFC3339)}}.Encode(),
	}
	if o.Ongoing {
		row.Length += ", ongoing"
	}
	return row
}

// preciseShare formats a share. It rounds down, so that no outage is shown as 100 %.
func preciseShare(share float64) string {
	return strconv.FormatFloat(math.Floor(share*1e5)/1e3, 'f', -1, 64) + " %"
}
