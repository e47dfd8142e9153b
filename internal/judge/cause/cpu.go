package cause

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// busyCPU is the fraction of its cores beyond which a process has no time to spare.
	busyCPU = 0.85
	// workingCPU is more than a member uses, in cores, unless it works on something.
	workingCPU = 0.2
	// manySyncs is so many that a process which often does not run is caught in one of them.
	manySyncs = 100
)

// starvedProcess is a member whose process often does not run: its container is throttled, or
// other processes or virtual machines take the CPU. etcd has no metric for that.
var starvedProcess = sign{
	kind:   CPU,
	seen:   suspect.starved,
	unless: []condition{maintained, diskHoldsUp, servesLargeReads, othersAreDelayedToo, measuredNoDelay, aloneUnderLoad},
	describe: func(s suspect) Finding {
		p := s.Serializable
		delayed := s.figure("%d of %d serializable reads waited for %s or longer", p.Delayed, p.Count, display.Seconds(noticeable))
		return s.finding(slices.Concat([]string{delayed}, workFigures(s.Member), syncFigures(s.Member)),
			"Member %s is slow because it is not getting enough CPU time: "+
				"1 in 10 reads that need neither its disk nor its peers takes %s or longer, instead of %s.",
			s.Label, display.Seconds(p.P90), display.Seconds(p.Min))
	},
}

// saturatedCPU is a member that uses all the cores it may, for work that no other sign names.
var saturatedCPU = sign{
	kind:   CPU,
	seen:   func(s suspect) bool { return s.load.Cores.OK && s.load.CPU.Or(0) > busyCPU*s.load.Cores.Or(0) },
	unless: []condition{maintained, servesLargeReads, flooded},
	describe: func(s suspect) Finding {
		return s.finding(workFigures(s.Member), "Member %s has no CPU time to spare: it is keeping %.1f of its %.0f cores busy.",
			s.Label, s.load.CPU.Or(0), s.load.Cores.Or(0))
	},
}

// starved reports whether many serializable reads were delayed, and not by the disk. They wait for
// a backend commit, but for no other sync. The distance to the member delays all reads alike, so
// it does not count.
func (s suspect) starved() bool {
	p := s.Serializable
	if !s.Load.OK || p.Delayed < fewProbes || p.delayedFraction() < 0.25 {
		return false
	}

	// A process that is descheduled measures long commits too. If the disk were to blame, fsyncs of
	// the log would be slow as well, or commits would take the time in which reads were delayed.
	return !mostlySlow(s.load.Fsyncs) && (s.load.Fsyncs.Count >= fewProbes || p.delayedFraction() > 2*s.load.CommitBusy.Or(1))
}

// othersAreDelayedToo reports whether no other member answered far more promptly. The delay may then
// be ours, or that of our network.
func othersAreDelayedToo(s suspect) bool {
	own := s.Serializable
	return !s.alone() && !slices.ContainsFunc(s.others(), func(other Member) bool {
		p := other.Serializable
		return p.Count >= fewProbes && 3*p.delayedFraction() < own.delayedFraction() && 3*(p.P90-p.Min) < own.P90-own.Min
	})
}

// measuredNoDelay reports whether an idle process noticed nothing of the delay itself. Packets that
// are lost on our way to it look like that.
func measuredNoDelay(s suspect) bool {
	l := s.load
	prompt := l.Fsyncs.Above(slowSync)+l.Commits.Above(slowSync) == 0 && l.SlowRequests == cluster.Known(0.0)
	return prompt && l.Fsyncs.Count+l.Commits.Count >= manySyncs && !works(s)
}

// aloneUnderLoad reports whether reads of a single member may have waited for a lock that its writes or
// watches hold. In a cluster, that shows on the other members too.
func aloneUnderLoad(s suspect) bool { return s.alone() && (manyProposals(s) || sendsManyEvents(s)) }

// queuesForCPU reports whether a busy process delays its reads about as long as its syncs take. A sync
// is timed until its goroutine runs again, so such a process measures a slow disk on a fast one.
func queuesForCPU(s suspect) bool {
	delay := s.Serializable.typicalDelay()

	// On a shared host, a busy process gets far less than its cores. Its reads then wait for longer than any commit.
	busy := s.load.CPU.Or(0) >= 2*workingCPU*s.load.Cores.Or(1) || (works(s) && delay > 2*s.load.Commits.Longest())
	return busy && delay >= max(noticeable/2, mean(s.load.Fsyncs)/4)
}

func works(s suspect) bool { return s.load.CPU.Or(0) >= workingCPU }
