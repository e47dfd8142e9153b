package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// mergeLogFindings merges the host findings about a member with the findings from its log.
func (in *inspection) mergeLogFindings(certain, rest, logged []Finding) (_, _, _ []Finding) {
	logged = slices.Clone(logged)
	if !in.isRunning() { // Drop client errors and informational findings, which would obscure why it stopped.
		logged = slices.DeleteFunc(logged, func(f Finding) bool { return f.ID.Check().Subject == ClientErrors || f.Severity == cluster.Info })
	}

	for i, l := range logged {
		if l.Member == in.label && l.ID.Has(LosesData) && in.Data.OnHost != "" {
			logged[i].Figures = append(slices.Clip(l.Figures), "Its data is in "+in.Data.OnHost+".")
		}

		if l.Member == in.label || l.Member == "" {
			logged[i].Figures = slices.Concat(logged[i].Figures, in.peerURLFigures(l))
		}

		// A possible cause becomes certain if the log confirms it.
		confirmed := func(f Finding) bool { return f.ID == l.ID && f.Member == l.Member && f.Severity == cluster.Critical }
		if i := slices.IndexFunc(rest, confirmed); i >= 0 && l.showsWhyItStopped() {
			certain, rest = append(certain, rest[i]), slices.Delete(slices.Clone(rest), i, i+1)
		}
	}

	certain, logged = mergeDuplicates(certain, logged)
	return certain, rest, logged
}

// mergeDuplicates merges log findings into the matching host findings, whose text is kept because it names
// the file and line. The flaw that actually stopped etcd comes first. If a host flaw stops the member, other
// fatal log findings are dropped, because they are either consequences of that flaw or outdated.
func mergeDuplicates(certain, logged []Finding) (_, rest []Finding) {
	for _, l := range logged {
		if len(certain) == 0 || l.Member != certain[0].Member || !l.showsWhyItStopped() {
			rest = append(rest, l)
			continue
		}

		if i := slices.IndexFunc(certain, func(f Finding) bool { return f.ID == l.ID }); i >= 0 {
			same := certain[i]
			same.Figures = slices.Concat(same.Figures, l.Figures[:min(len(l.Figures), 1)])
			certain = slices.Insert(slices.Delete(certain, i, i+1), 0, same)
		} else if !slices.ContainsFunc(certain, func(f Finding) bool { return f.ID.Has(StopsMember) }) {
			rest = append(rest, l)
		}
	}
	return certain, rest
}

// withSignal merges a logged shutdown signal into the MemberStopped finding. As a separate cause, the signal
// would hide whatever is preventing the member from starting again.
func (in *inspection) withSignal(ofHost, logged []Finding) (_, _ []Finding) {
	isSignal := func(f Finding) bool { return f.Detail == detailBySignal && f.Member == in.label }
	signal := slices.IndexFunc(logged, isSignal)
	stopped := slices.IndexFunc(ofHost, func(f Finding) bool { return f.ID == MemberStopped })

	if signal >= 0 && stopped >= 0 {
		f := &ofHost[stopped]
		f.Text += " " + logged[signal].Text
		f.Detail, f.Since = detailBySignal, logged[signal].Since
	}
	return ofHost, slices.DeleteFunc(slices.Clone(logged), isSignal)
}
