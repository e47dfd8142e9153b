package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// splitPart is a group of members that serve reads under the same leader.
type splitPart struct {
	leader   string
	members  []string
	revision cluster.Opt[int64]
}

func findSplit(s *detectorRun) {
	v := &s.Verdict
	if cluster.IsTrue(v.SplitBrain.Leaders) {
		s.found = append(s.found, splitBrainFinding(s.observedParts()))
	}
	if cluster.IsTrue(v.SplitBrain.ClusterID) {
		f := s.add(ClusterIDMismatch, cluster.Critical, "", "The endpoints belong to %d different clusters.", len(v.ClusterIDs))
		f.Figures = respondersByCluster(v)
	}
}

// splitBrainFinding returns the SplitBrain finding for the given parts. It includes their revisions, because the
// operator has to choose which part to keep.
func splitBrainFinding(parts []splitPart) Finding {
	count, noun, outcome := "Two", "half", "in two, and the halves are diverging"
	if n := len(parts); n > 2 {
		count, noun, outcome = fmt.Sprint(n), "part", fmt.Sprintf("into %d parts, which are diverging", n)
	}

	f := Finding{
		ID: SplitBrain, Severity: cluster.Critical,
		Text:       count + " leaders are serving at the same time: the cluster has split " + outcome + ".",
		alertTexts: []string{count + " leaders are serving linearizable reads simultaneously."},
	}
	for _, part := range parts {
		text := part.leader + " leads the " + noun + " with " + display.List(part.members)
		if revision, known := part.revision.Get(); known {
			text += fmt.Sprintf(", at revision %d", revision)
		}
		f.Figures = append(f.Figures, text+".")
	}
	return f
}

// observedParts returns the parts of the cluster that our endpoints reach. There is only one unless there is
// a split brain.
func (e *Evidence) observedParts() (parts []splitPart) {
	v := &e.Verdict
	if !cluster.IsTrue(v.SplitBrain.Leaders) {
		whole := splitPart{leader: v.LabelOf(v.Leader.Leader)}
		for _, m := range v.Members {
			whole.members = append(whole.members, m.Label)
			if m.ID == v.Leader.Leader && m.Status != nil {
				whole.revision = m.Status.Revision
			}
		}
		return []splitPart{whole}
	}

	for _, side := range v.SplitBrainSides() {
		part := splitPart{leader: side.Leader, revision: side.Members[0].Status.Revision}
		for _, m := range side.Members {
			label := m.Label
			if !m.Listed && e.Endpoints[m.ID] != "" { // Add the endpoint, because an unlisted member's label may be just an ID.
				label += " (" + cluster.SafeEndpoint(e.Endpoints[m.ID]) + ")"
			}
			part.members = append(part.members, label)
		}
		parts = append(parts, part)
	}
	return parts
}

// withUnlistedPeers returns the health re-evaluated with the responses of peers that are not in the member list.
func (h Health) withUnlistedPeers(e *Evidence, peers []cluster.UnlistedPeer) Health {
	v := &e.Verdict
	if len(peers) == 0 || v.Leader.Leader == 0 {
		return h
	}

	parts, split := e.observedParts(), false
	var doubts []string
	for _, p := range peers {
		responds := p.Answered() || handshakeFailed(p)
		if !responds || isListed(v, p, p.Identity().Member) {
			continue
		}

		if doubt := whySplitUnproven(v, p); doubt != "" {
			doubts = append(doubts, fmt.Sprintf("%s is in --initial-cluster but not in the member list. A server responds at %s, but %s.",
				cluster.SafeLabel(p.Name), cluster.SafeEndpoint(p.Endpoint), doubt))
		} else {
			parts, split = withPeer(parts, p), true
		}
	}

	switch {
	case split:
		return h.withSplit(parts, doubts)
	case len(doubts) > 0:
		return h.withUnconfirmedPeers(doubts)
	}
	return h
}

// isListed reports whether a member in the peer's list is also in ours. The ID is not enough, because
// separate restores can give every member the same one.
func isListed(v *cluster.Verdict, p cluster.UnlistedPeer, id cluster.ID) bool {
	name := cluster.FindMember(p.List.Members, id).Name
	return p.Identity().Cluster == v.MainCluster && name != "" && name == cluster.FindMember(v.List, id).Name
}

func handshakeFailed(p cluster.UnlistedPeer) bool {
	return p.StatusFailure != nil && p.StatusFailure.Reason.TLS()
}

// whySplitUnproven explains why the peer is not proven to be a split-off part of our cluster, or returns "" if it is.
func whySplitUnproven(v *cluster.Verdict, p cluster.UnlistedPeer) string {
	name := cluster.FindMember(p.List.Members, p.Identity().Member).Name
	claim, confirmed := p.Claim()

	switch {
	case handshakeFailed(p):
		return "the TLS handshake failed, so it may be a separate part of this cluster"
	case p.Status == nil:
		return "it requires a login, and no password is sent outside the member list"
	case p.Status.ClusterID != v.MainCluster:
		return "it has another cluster ID"
	case name == "":
		return "it did not tell us its name"
	case name != p.Name:
		return "its name is " + cluster.SafeLabel(name)
	case !confirmed, isListed(v, p, claim.Leader):
		return "no read has confirmed that it has a separate leader"
	}
	return ""
}

// withPeer adds a peer to the part with the same leader, or to a new part.
func withPeer(parts []splitPart, p cluster.UnlistedPeer) []splitPart {
	leader := p.Status.Leader.String()
	if name := cluster.FindMember(p.List.Members, p.Status.Leader).Name; name != "" {
		leader = cluster.SafeLabel(name)
	}
	member := cluster.SafeLabel(p.Name) + " (" + cluster.SafeEndpoint(p.Endpoint) + ")"

	i := slices.IndexFunc(parts, func(part splitPart) bool { return part.leader == leader })
	if i < 0 {
		return append(parts, splitPart{leader: leader, members: []string{member}, revision: p.Status.Revision})
	}
	parts[i].members = append(parts[i].members, member)
	return parts
}

// withSplit adds a SplitBrain finding for all parts, and removes the findings that saw only some of them. It
// omits the usual status command, which would query only this host's part.
func (h Health) withSplit(parts []splitPart, doubts []string) Health {
	f := splitBrainFinding(parts)
	f.Figures = append(f.Figures, doubts...)
	f.fixSteps = singleStep("Stop all writes to every part of the cluster. Keep the data of each part: it may have writes that the others lack.")

	superseded := func(f Finding) bool { return f.ID == SplitBrain || f.ID == InitialClusterIgnored }
	h.Findings = slices.DeleteFunc(slices.Clone(h.Findings), superseded)
	return h.With(f)
}

// withUnconfirmedPeers reports unlisted peers without changing the health state, because an old address may
// have been reassigned to an unrelated server.
func (h Health) withUnconfirmedPeers(doubts []string) Health {
	if has(h.Findings, InitialClusterIgnored) {
		h.Findings = withFigures(h.Findings, func(f Finding) bool { return f.ID == InitialClusterIgnored }, doubts)
		return h
	}

	f := Finding{
		ID: InitialClusterIgnored, Severity: cluster.Warning, Source: Host, Text: doubts[0], Figures: doubts[1:],
		mayBeHarmless: true,
		fixSteps: singleStep("Run diagnose on that host, and check that no client of this cluster still uses it. " +
			"If the address now belongs to another cluster, remove it from --initial-cluster."),
	}
	return h.With(f)
}

// MajorityElsewhere returns a warning if peers from a host's settings have a quorum, and "" otherwise. It is meant
// for a cluster in which no quorum was found.
func MajorityElsewhere(peers []cluster.UnlistedPeer) string {
	var names, endpoints []string
	for _, p := range peers {
		if p.HasQuorum() {
			names = append(names, cluster.SafeLabel(p.Name))
			endpoints = append(endpoints, cluster.SafeEndpoint(p.Endpoint))
		}
	}
	if len(names) == 0 {
		return ""
	}

	return "A working majority responds where this host's --initial-cluster names " + display.List(names) + ". " +
		"If that is this cluster, do not create a new one, but repair or replace this member. " +
		"To find out, run diagnose with --endpoints=" + display.ShellQuote(strings.Join(endpoints, ",")) + " and your login, if any."
}
