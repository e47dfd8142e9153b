package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

const (
	// busyCPU is the fraction of its cores beyond which a process has no time to spare.
	busyCPU = 0.85
	// workingCPU is more than a member uses, in cores, unless it works on something.
	workingCPU = 0.2
)

// starvedProcesses finds members whose process often does not run: its container is throttled, or
// other processes or virtual machines take the CPU. etcd has no metric for that.
func starvedProcesses(e Evidence, earlier findings) []Finding {
	var found []Finding
	for _, m := range e.Members {
		if !m.starved() || earlier.on(m.Label, Maintenance, Disk, LargeReads) || !e.standsOut(m, earlier) {
			continue
		}

		p := m.Serializable
		f := Finding{
			Kind: CPU, Member: m.Label,
			Text: fmt.Sprintf("Member %s does not get enough CPU time: reads that need neither its disk nor its peers take up to %s, instead of %s.",
				m.Label, display.Seconds(p.P90), display.Seconds(p.Min)),
			Figures: []string{m.figure("%d of %d serializable reads waited for %s or longer", p.Delayed, p.Count, display.Seconds(noticeable))},
		}
		if used, known := m.load().CPU.Get(); known {
			f.Figures = append(f.Figures, m.figure("uses %.2f cores; a value that stays the same is a limit", used))
		}
		f.Figures = append(f.Figures, syncFigures(m)...)
		found = append(found, f)
	}
	return found
}

// starved reports whether many serializable reads were delayed, and not by the disk. They wait for
// a backend commit, but for no other sync. The distance to the member delays all reads alike, so
// it does not count.
func (m Member) starved() bool {
	l, measured := m.Load.Get()
	p := m.Serializable
	if !measured || p.Delayed < fewProbes || p.delayedFraction() < 0.25 {
		return false
	}

	// A process that is descheduled measures long commits too. If the disk were to blame, fsyncs of
	// the log would be slow as well, or commits would take the time in which reads were delayed.
	return !mostlySlow(l.Fsyncs) && (l.Fsyncs.Count >= fewProbes || p.delayedFraction() > 2*l.CommitBusy.Or(1))
}

// standsOut reports whether reads through some other member were not delayed. Otherwise the delay
// may be ours, or that of our network. A single member has nothing to be compared with, but is not
// blamed if the load of its clients explains the delay.
func (e Evidence) standsOut(m Member, earlier findings) bool {
	if len(e.Members) == 1 {
		return len(earlier) == 0 && !e.flooded()
	}
	return slices.ContainsFunc(e.others(m), func(other Member) bool {
		p := other.Serializable
		return p.Count >= fewProbes && 3*p.delayedFraction() < m.Serializable.delayedFraction() && 3*(p.P90-p.Min) < m.Serializable.P90-m.Serializable.Min
	})
}

// saturatedCPUs finds members that use all the cores they may.
func saturatedCPUs(e Evidence) []Finding {
	var found []Finding
	for _, m := range e.Members {
		used, usedKnown := m.load().CPU.Get()
		cores, coresKnown := m.load().Cores.Get()
		if !usedKnown || !coresKnown || used <= busyCPU*cores {
			continue
		}
		found = append(found, Finding{
			Kind: CPU, Member: m.Label,
			Text:    fmt.Sprintf("Member %s has no CPU time to spare: it keeps %.1f of its %.0f cores busy.", m.Label, used, cores),
			Figures: []string{m.figure("%.1f of its %.0f cores busy", used, cores)},
		})
	}
	return found
}
