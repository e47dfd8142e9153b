package cause

import (
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minMaintenanceSeconds is the minimum duration, in seconds, for maintenance to count as a cause.
const minMaintenanceSeconds = 0.25

// defragmenting matches a defragmentation that is still running.
var defragmenting = pattern{
	kind:     Maintenance,
	requires: func(s suspect) bool { return s.load.Defragmenting },
	buildFinding: func(s suspect) Finding {
		return s.finding([]string{s.formatFigure("a defragmentation is running")},
			"Member %s is being defragmented and cannot serve requests until it finishes.", s.Label)
	},
}

// longMaintenance matches a member that spent a long time defragmenting, hashing or compacting its database.
// Each of these operations holds the database lock, whichever program requested it.
var longMaintenance = pattern{
	kind: Maintenance,
	requires: func(s suspect) bool {
		_, took := s.load.longestOperation()
		return took >= minMaintenanceSeconds
	},
	unless: []condition{servedAllRequestsQuickly, outlastsMaintenance},
	buildFinding: func(s suspect) Finding {
		operation, took := s.load.longestOperation()
		figures := []string{s.formatFigure("%s for %s", operation, display.Seconds(took))}
		if slowest := max(s.Serializable.Max, s.Linearizable.Max); slowest >= noticeableDelay {
			figures = append(figures, s.formatFigure("the slowest read took %s", display.Seconds(slowest)))
		}
		return s.finding(figures, "Member %s was %s for %s, and its requests had to wait.", s.Label, operation, display.Seconds(took))
	},
}

// snapshotTransfer matches a member that is sending a snapshot fast enough to load its disk, CPU and network. Sending a
// snapshot holds no lock.
var snapshotTransfer = pattern{
	kind:     Maintenance,
	requires: func(s suspect) bool { return sentSnapshot(s) && s.load.SentBytes.Or(0) >= highReadByteRate },
	unless:   []condition{servedAllRequestsQuickly},
	buildFinding: func(s suspect) Finding {
		return s.finding([]string{s.formatFigure("sends %s per second to clients", display.Bytes(s.load.SentBytes.Or(0)))},
			"Member %s was sending a snapshot of its database, as it does for a backup.", s.Label)
	},
}

// underMaintenance reports whether maintenance held the member's database lock.
var underMaintenance = anyOf(defragmenting.matches, longMaintenance.matches)

// longestOperation returns the maintenance operation that took the most time in the period, and its duration
// in seconds.
func (l Load) longestOperation() (operation string, took float64) {
	operation, took = "defragmented", l.Defragmentation
	if l.Hashing > took {
		operation, took = "hashing its database", l.Hashing
	}

	// A compaction waits for its commits, so it always takes long on a slow disk or in a CPU-starved process.
	// It counts only if the member is doing substantial work.
	if l.Compaction > took && !mostlySlow(l.Fsyncs) && l.CPU.Or(0) >= minActiveCores {
		operation, took = "compacting its history", l.Compaction
	}
	return operation, took
}

// servedAllRequestsQuickly reports whether the member served both our probes and its clients quickly throughout the period.
func servedAllRequestsQuickly(s suspect) bool {
	quick := func(p Probes) bool { return p.p90Within(slowRequestSeconds) && p.Max <= slowRequestSeconds }
	return quick(s.Serializable) && quick(s.Linearizable) && s.load.SlowRequests == cluster.Known(0.0) && s.load.longestSync() < syncSpikeThreshold
}

// outlastsMaintenance reports whether the slowness lasted far longer than the maintenance operation, either
// as one long stall or as reads that were slow most of the time.
func outlastsMaintenance(s suspect) bool {
	_, took := s.load.longestOperation()
	longestWait := max(s.Serializable.Max, s.load.Fsyncs.Longest())
	if s.Serializable.TimedOut > 0 {
		longestWait = max(longestWait, cluster.MinStallWait.Seconds())
	}

	alwaysSlow := s.Linearizable.Count >= minProbes && s.Linearizable.Median > slowRequestSeconds
	return took < longestWait/4 || (alwaysSlow && took < s.load.Period/10)
}

func sentSnapshot(s suspect) bool {
	return s.load.SendingSnapshot || s.load.Snapshot >= minMaintenanceSeconds
}
