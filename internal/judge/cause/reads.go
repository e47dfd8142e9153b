package cause

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

const (
	// highReadByteRate is a read rate, in bytes per second, far above that of a large Kubernetes cluster at rest.
	highReadByteRate = 5 << 20
	// largeResponseBytes is the average response size, in bytes, and longReadSeconds the average duration, in seconds, at
	// which reads count as expensive. For comparison, reading one key takes microseconds.
	largeResponseBytes = 100 << 10
	longReadSeconds    = 0.010
	// minKeysForLongRead is the minimum number of keys that a database must hold for a read with a small response to
	// take as long as longReadSeconds.
	minKeysForLongRead = 1000
	// slowRequestSeconds is the time, in seconds, from which etcd counts a request as slow.
	slowRequestSeconds = 0.100
	// minClientReads is the minimum number of reads in a period that shows that clients are reading. Fewer
	// may be our own probes, some of which are in flight whenever the counter is scraped.
	minClientReads = 3
)

// Slow requests alone are not evidence of large reads, because any fault slows down small reads too. The
// patterns below require evidence of actual work, measured in bytes or in time.

// largeResponses matches a member that returns many bytes per read.
var largeResponses = pattern{
	kind: LargeReads,
	requires: func(s suspect) bool {
		bytes, reads := s.load.readBytes(), s.load.Ranges.Or(0)
		return (reads > 0 || s.load.callRate("KV/Txn") > 0) && bytes >= highReadByteRate && bytes >= largeResponseBytes*reads
	},
	unless: []condition{sentSnapshot, replaysHistory, listsLeases},
	buildFinding: func(s suspect) Finding {
		return s.finding(s.readerFigures(),
			"Clients are making large reads on member %s: it is returning %s per second.", s.Label, display.Bytes(s.load.readBytes()))
	},
}

// longReads matches a member that spends much of its time serving reads. The metric for that exists since etcd 3.6.
var longReads = pattern{
	kind: LargeReads,
	requires: func(s suspect) bool {
		return hasReaders(s) && isUsingCPU(s) && s.load.RangeBusy.Or(0) >= minActiveCores && s.load.meanRead() >= longReadSeconds
	},
	unless: []condition{holdsFewKeys, hasOtherWork, isDelayedByDisk, smallReadsTakeAsLong},
	buildFinding: func(s suspect) Finding {
		return s.finding(s.readerFigures(),
			"Clients are making large reads on member %s: each takes %s on average.", s.Label, display.Seconds(s.load.meanRead()))
	},
}

// costlyReads replaces longReads before etcd 3.6. The member is busy and is mostly serving reads,
// and its clients' requests are slow while our single-key reads are not.
var costlyReads = pattern{
	kind: LargeReads,
	requires: func(s suspect) bool {
		l := s.load
		mostlyReads := hasReaders(s) && len(l.Calls) > 0 && l.Calls[0].Name == rangeMethod
		slowForOthers := l.SlowRequests.Or(0) >= slowRequestCountThreshold && s.Serializable.p90Within(slowRequestSeconds) && s.Linearizable.p90Within(slowRequestSeconds)
		return !l.RangeBusy.OK && mostlyReads && slowForOthers && usesMoreCPUThanPeers(s) && l.CPU.Or(0) >= longReadSeconds*l.Ranges.Or(0)
	},
	unless: []condition{holdsFewKeys, hasOtherWork, isDelayedByDisk},
	buildFinding: func(s suspect) Finding {
		return s.finding(s.readerFigures(), "Clients are making large reads on member %s: it uses %s of CPU time per read.",
			s.Label, display.Seconds(s.load.CPU.Or(0)/s.load.Ranges.Or(0)))
	},
}

var (
	servesLargeReads = anyOf(largeResponses.matches, longReads.matches, costlyReads.matches)
	// hasOtherWork reports whether the member is spending CPU time on other work, which makes small reads wait.
	hasOtherWork = anyOf(underMaintenance, sentSnapshot, hasHeavyRaftTraffic, sendsManyEvents, hasFrequentLogins, listsLeases)
)

func hasReaders(s suspect) bool { return s.load.Ranges.Or(0)*s.load.Period >= minClientReads }

func holdsFewKeys(s suspect) bool { return s.load.Keys.Or(minKeysForLongRead) < minKeysForLongRead }

func smallReadsTakeAsLong(s suspect) bool { return s.Serializable.typicalDelay() >= s.load.meanRead() }

// usesMoreCPUThanPeers reports whether a member uses far more CPU time than another member. Writes cost all members
// about the same, while a read costs only the member that serves it. A single-member cluster allows no
// comparison, so a fixed threshold is used.
func usesMoreCPUThanPeers(s suspect) bool {
	cpu := s.load.CPU.Or(0)
	if s.isOnlyMember() {
		return cpu >= 2*minActiveCores
	}
	return isUsingCPU(s) && slices.ContainsFunc(s.others(), func(other Member) bool {
		theirs, known := other.load().CPU.Get()
		return known && 4*theirs <= cpu
	})
}

// replaysHistory reports whether watchers are receiving more events than the period's writes can account for,
// and so must be catching up on old revisions. The size of those old events is unknown.
func replaysHistory(s suspect) bool {
	l := s.load
	writes := max(l.Puts.Or(0), l.Proposals.Or(0))
	return l.SlowWatchers.Or(0) > 0 || l.WatchEvents.Or(0) > writes*max(l.Watchers.Or(0), 1)
}

// meanRead returns the average duration of a client read in seconds, or 0 if there were none.
func (l Load) meanRead() float64 {
	if l.Ranges.Or(0) == 0 {
		return 0
	}
	return l.RangeBusy.Or(0) / l.Ranges.Or(0)
}

// readBytes estimates the bytes per second that a member returns for reads. etcd's counter also includes
// watch events and write responses, each of which may carry the previous value too.
func (l Load) readBytes() float64 {
	others := l.WrittenBytes.Or(0)
	if puts := l.Puts.Or(0); puts > 0 {
		others += 2 * l.WatchEvents.Or(0) * l.WrittenBytes.Or(0) / puts
	}
	return max(l.SentBytes.Or(0)-others, 0)
}

func (s suspect) readerFigures() []string {
	figures := workFigures(s.Member)
	if sent, known := s.load.SentBytes.Get(); known {
		figures = append(figures, s.formatFigure("sends %s per second to clients", display.Bytes(sent)))
	}
	return figures
}
