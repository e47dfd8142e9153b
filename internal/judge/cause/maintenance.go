package cause

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minMaintenance is the least time, in seconds, that operations must take to be a cause.
const minMaintenance = 0.25

// maintenance finds members that were defragmented, hashed or compacted for long. Each of these
// holds the lock of the database, whichever program asked for it.
func maintenance(e Evidence, _ findings) []Finding {
	var found []Finding
	for _, m := range e.Members {
		l := m.load()
		operation, took := "defragmented", l.Defragmentation
		if l.Hashing > took {
			operation, took = "hashing its database", l.Hashing
		}

		// A compaction pauses for its commits, so it is always long on a slow disk, and with
		// a process that gets no CPU time. It is the cause only if it does much work.
		if l.Compaction > took && !mostlySlow(l.Fsyncs) && l.CPU.Or(0) >= workingCPU {
			operation, took = "compacting its history", l.Compaction
		}

		f := Finding{Kind: Maintenance, Member: m.Label}
		switch {
		case l.Defragmenting:
			f.Text = fmt.Sprintf("Member %s is being defragmented, and serves no requests until that has ended.", m.Label)
			f.Figures = []string{m.figure("a defragmentation is running")}
		case took >= minMaintenance && took >= m.longestWait()/4: // A short operation must not excuse a long stall.
			f.Text = fmt.Sprintf("Member %s was %s for %s, and its requests waited for that.", m.Label, operation, display.Seconds(took))
			f.Figures = []string{m.figure("%s for %s", operation, display.Seconds(took))}
		default:
			continue
		}

		if m.Serializable.Count > 0 {
			f.Figures = append(f.Figures, m.figure("the slowest serializable read took %s", display.Seconds(m.Serializable.Max)))
		}
		found = append(found, f)
	}
	return found
}

// longestWait is the longest that a read or a sync of the log is known to have taken.
func (m Member) longestWait() float64 {
	longest := max(m.Serializable.Max, m.load().Fsyncs.Longest())
	if m.Serializable.TimedOut > 0 {
		longest = max(longest, cluster.MinStallWait.Seconds())
	}
	return longest
}

// snapshots finds members that send a backup. That holds no lock, but takes disk, CPU and network.
func snapshots(e Evidence) []Finding {
	var found []Finding
	for _, m := range e.Members {
		if !m.load().sentSnapshot() {
			continue
		}
		found = append(found, Finding{
			Kind: Maintenance, Member: m.Label,
			Text:    fmt.Sprintf("Member %s was sending a snapshot of its database, as it does for a backup.", m.Label),
			Figures: []string{m.figure("a snapshot was running, and nothing else is unusual")},
		})
	}
	return found
}

func (l Load) sentSnapshot() bool { return l.SendingSnapshot || l.Snapshot >= minMaintenance }
