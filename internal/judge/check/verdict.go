package check

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Conclude links the findings about one cluster by cause and effect, and sorts them for display.
//
// Linked findings form one fault. The worst fault comes first. Within a fault, the root cause comes
// first, followed by its symptoms. Remarks come last. The sort is stable.
func Conclude(findings []Finding) []Finding {
	if len(findings) == 0 {
		return nil
	}

	nodes := buildCausalGraph(withoutExplainedUnknowns(findings))
	for _, n := range nodes {
		n.rank()
	}
	slices.SortStableFunc(nodes, readingOrder)

	return lists.MapNonNil(nodes, func(n *node) Finding { return n.Finding })
}

// SplitFaultsAndRemarks separates the result of Conclude into the findings that belong to a fault and the remarks.
func SplitFaultsAndRemarks(concluded []Finding) (faults, remarks []Finding) {
	i := slices.IndexFunc(concluded, func(f Finding) bool { return f.Remark })
	if i < 0 {
		return concluded, nil
	}
	return concluded[:i:i], concluded[i:]
}

// explains reports whether a finding can be the cause of another.
func explains(cause, effect *Finding) bool {
	switch {
	case cause.explainsByPartition(effect):
		return true
	case effect.ID == MemberWaitsForPeers && cause.stallsMember(effect.Member):
		return true
	case !slices.Contains(cause.ID.Check().Explains, effect.ID), effect.hasEnded():
		return false
	case cause.Source == Host && cause.ID == PeerURLChanged && (effect.ID == PeerSchemeDiffers || effect.ID == PeerPortClosed):
		return cause.Detail == detailNotListening && cause.Member == effect.Member
	case cause.Source == Host && !cause.showsWhyItStopped() && effect.ID != NewClusterForced:
		return false // This host problem takes effect only when the member next starts.
	case cause.Source == Log && cause.Detail == OfClients:
		return false
	case effect.ID == MemberStopped && !cause.showsWhyItStopped():
		return false
	case cause.hasEnded() && (cause.Source == Log || !effect.ID.Has(Slowness)):
		return false
	case cause.ID == NewClusterForced: // The effect is on another host, so allow a minute of clock skew.
		return cause.Severity != cluster.Info && (effect.Since.IsZero() || effect.Since.After(cause.Since.Add(-time.Minute)))
	case effect.ID == CauseUnknown && effect.Source == Log && cause.Source == Log:
		return false // Package logs has already matched causes to incidents by time.
	case effect.notRunning && !cause.showsWhyItStopped() && !cause.notRunning:
		return false // Neither a slow disk nor a wrong certificate closes a port.
	case cause.Source == Handshakes && (effect.hostUnreachable || cause.Severity == cluster.Info):
		return false
	case cause.peersUnaffected && !slices.Contains(clientTLSFailureEffects, effect.ID):
		return false
	case cause.isPeerCert && effect.ID == ConnectionsFailing:
		return false
	case cause.learner && slices.Contains(voterOnlyEffects, effect.ID):
		return false
	case effect.dueToOutage && !cause.ID.Has(Outage|StopsMember):
		return false
	case cause.Member == "" && cause.ID.Has(StopsMember):
		return effect.Member == "" // A fatal error of an unidentified member cannot be linked to a named one.
	}
	return cause.canAffect(effect.Member)
}

// stallsMember reports whether f is an ongoing finding from the member's log that can keep the member from responding.
func (f Finding) stallsMember(member string) bool {
	return f.Source == Log && !f.hasEnded() && f.Member == member && slices.Contains([]ID{SlowDisk, ShortOfCPU, Maintenance}, f.ID)
}

// isActualFault reports whether the finding is an actual fault, rather than a condition that may lead to one.
func (f Finding) isActualFault() bool {
	return f.ID.Has(Outage|Connection|Slowness|Consistency|Cause|StopsMember) || f.ID == CertificateExpired ||
		f.partitionsMembers || f.showsWhyItStopped()
}

// withoutExplainedUnknowns removes each CauseUnknown finding for which another finding offers an explanation.
func withoutExplainedUnknowns(findings []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(unknown Finding) bool {
		return unknown.ID == CauseUnknown && slices.ContainsFunc(findings, func(fact Finding) bool {
			explainsOutage := slices.ContainsFunc(findings, func(f Finding) bool { return f.ID.Has(Connection) && explains(&fact, &f) })
			return explainsOutage || explains(&fact, &unknown)
		})
	})
}

// node is a finding in the cause-and-effect graph.
type node struct {
	Finding
	index           int
	causes, effects []*node
	fault           *fault // nil until the node is ranked
	depth, height   int    // longest path from a root cause, and longest path to a final symptom
}

// fault holds the sort keys that a group of linked findings shares.
type fault struct {
	remark          bool
	outage          bool             // a member is missing or cut off, which comes before a mere risk of the same severity
	healthSeverity  cluster.Severity // the worst severity among the findings that affect health
	ongoingSeverity cluster.Severity // the worst severity among the ongoing findings
	firstIndex      int              // the lowest index among the findings
}

func buildCausalGraph(findings []Finding) []*node {
	nodes := make([]*node, len(findings))
	for i, f := range findings {
		f.ExplainedBy = ""
		if needs := f.ID.Check().Needs; f.Source == "" && len(needs) > 0 {
			f.Source = needs[0]
		}
		nodes[i] = &node{Finding: f, index: i}
	}

	for _, cause := range nodes {
		if len(cause.ID.Check().Explains) == 0 && !cause.partitionsMembers {
			continue // Skip findings that explain nothing, to save time: there may be dozens.
		}
		for _, effect := range nodes {
			if explains(&cause.Finding, &effect.Finding) {
				cause.effects, effect.causes = append(cause.effects, effect), append(effect.causes, cause)
			}
		}
	}
	return nodes
}

// rank assigns the node to a fault, and sets its depth, height, Remark and ExplainedBy.
func (n *node) rank() {
	if n.fault == nil {
		n.join(&fault{remark: true, healthSeverity: cluster.Info, ongoingSeverity: cluster.Info, firstIndex: n.index})
	}
	n.Remark = n.fault.remark
	n.height = n.longestPath(func(n *node) []*node { return n.effects })

	for _, c := range n.causes {
		depth := 1 + c.longestPath(func(n *node) []*node { return n.causes })
		if depth > n.depth || (depth == n.depth && catalogueIndex[c.ID] < catalogueIndex[n.ExplainedBy]) {
			n.depth, n.ExplainedBy = depth, c.ID
		}
	}
}

// join adds the node and all nodes connected to it to the fault.
func (n *node) join(f *fault) {
	if n.fault != nil {
		return
	}
	n.fault = f

	present := !n.hasEnded() && n.Severity != cluster.Info
	if n.decidesHealth() || present && (n.ID.Has(Cause) || n.Source == Log && n.ID.Check().Subject != Versions) {
		f.remark = false
	}
	f.outage = f.outage || n.decidesHealth() && n.ID.Has(Outage|Connection)
	if severity := n.healthSeverity(); severity.Compare(f.healthSeverity) < 0 {
		f.healthSeverity = severity
	}
	if present && n.Severity.Compare(f.ongoingSeverity) < 0 {
		f.ongoingSeverity = n.Severity
	}

	for _, other := range slices.Concat(n.causes, n.effects) {
		other.join(f)
	}
}

// longestPath returns the number of edges on the longest path from the node. Paths are short, because
// Check.Explains has no cycles.
func (n *node) longestPath(next func(*node) []*node) (links int) {
	for _, other := range next(n) {
		links = max(links, 1+other.longestPath(next))
	}
	return links
}

func readingOrder(a, b *node) int {
	last := func(is bool) int {
		if is {
			return 1
		}
		return 0
	}

	return cmp.Or(
		last(a.fault.remark)-last(b.fault.remark),
		a.fault.healthSeverity.Compare(b.fault.healthSeverity),
		last(!a.fault.outage)-last(!b.fault.outage),
		a.fault.ongoingSeverity.Compare(b.fault.ongoingSeverity),
		a.fault.firstIndex-b.fault.firstIndex,

		// Within a fault, causes come before symptoms, and an observed cause comes before one that is only possible.
		a.depth-b.depth,
		last(a.hasEnded())-last(b.hasEnded()),
		b.height-a.height,
		last(!a.isActualFault())-last(!b.isActualFault()),
		a.Severity.Compare(b.Severity),
		last(!a.partitionsMembers)-last(!b.partitionsMembers),
	)
}
