package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Explanation is the cause that the findings suggest for one alert, whether or not the alert is firing.
type Explanation struct {
	// Kind, Member and Subject identify the alert. Subject is an alarm type, a certificate or, for the
	// CatchAll alert, a check ID.
	Kind, Member, Subject string

	Cause  ID
	Deeper bool   // false if Cause only restates the alert or is our own throttling
	Text   string // the explanation as a label value, without measurements; contains untrusted input
}

// Explain returns the root cause of each alert that the findings are relevant to. The findings must come from
// Conclude.
func Explain(findings []Finding, s Situation) []Explanation {
	s.findings = findings
	nodes := buildCausalGraph(findings)

	var all []Explanation
	for i := range alertKinds {
		all = append(all, alertKinds[i].explain(&s, nodes)...)
	}
	for _, n := range nodes {
		same := func(e Explanation) bool { return e.Subject == string(n.ID) && e.Member == n.Member }
		if n.raisesCatchAll() && !slices.ContainsFunc(all, same) {
			all = append(all, explainAlert(Explanation{Kind: CatchAllKind, Member: n.Member, Subject: string(n.ID)}, []*node{n}, nil))
		}
	}
	return all
}

// explain returns the explanations for all alerts of the kind.
func (k *alertKind) explain(s *Situation, nodes []*node) (all []Explanation) {
	var alerts []Explanation
	own := map[Explanation][]*node{}
	add := func(member, detail string, found ...*node) {
		alert := Explanation{Kind: k.kind}
		if k.perMember {
			alert.Member = member
		}
		if k.perDetail {
			alert.Subject = detail
		}
		if _, known := own[alert]; !known {
			alerts = append(alerts, alert)
		}
		own[alert] = append(own[alert], found...)
	}

	for _, n := range nodes {
		if slices.Contains(k.sameFault, n.ID) && !n.hasEnded() {
			add(n.Member, n.Detail, n)
		}
	}
	if s.has(k.directCauses...) {
		add("", "")
		for i := range s.Verdict.Members {
			if m := &s.Verdict.Members[i]; m.Started && !cluster.IsFalse(m.Up) {
				add(m.Label, "")
			}
		}
	}

	for _, alert := range alerts {
		direct := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !k.isCausedBy(s, &n.Finding, alert.Member) })
		if len(own[alert]) > 0 || len(direct) > 0 && k.perMember == (alert.Member != "") {
			all = append(all, explainAlert(alert, own[alert], direct))
		}
	}
	return all
}

// explainAlert completes the explanation of an alert from its own findings and its direct causes.
func explainAlert(e Explanation, own, direct []*node) Explanation {
	var roots []*node
	for _, n := range own {
		roots = append(roots, n.rootCauses(n.Member)...)
	}
	for _, n := range direct {
		roots = append(roots, n.rootCausesOrSelf(n.Member)...)
	}
	e.Deeper = len(roots) > 0
	if !e.Deeper {
		roots = own
	}

	// Prefer a finding on the alert's own member. Otherwise, use the same order as diagnose.
	slices.SortFunc(roots, func(a, b *node) int { return a.index - b.index })
	first := roots[max(0, slices.IndexFunc(roots, func(n *node) bool { return e.Member != "" && n.Holder() == e.Member && !n.hasEnded() }))]

	// Mention every member that is down, even if its outage has a deeper cause.
	for _, n := range own {
		for _, c := range n.causes {
			if c.ID == MemberDown && e.Member == "" {
				roots = append(roots, c)
			}
		}
	}

	e.Cause = first.ID
	e.Text = causeText(first.explanationPrefix(e.Deeper), first, roots)

	// Our own throttling does not count as a deeper cause, so that a cause in etcd that another exporter has
	// found takes precedence.
	e.Deeper = e.Deeper && first.ID != MonitorThrottled
	return e
}

// rootCauses returns the root causes of a finding. When it passes through a cluster-wide finding, it skips
// causes on members other than the given one.
func (n *node) rootCauses(member string) (roots []*node) {
	for _, c := range n.causes {
		switch {
		case c.ID == Unreachable: // Skip this summary finding: its causes are also linked to each member's finding.
		case c.canAffect(member):
			roots = append(roots, c.rootCausesOrSelf(cmp.Or(member, c.Member))...)
		}
	}
	return roots
}

// rootCausesOrSelf returns the root causes of a finding, or the finding itself if it has none.
func (n *node) rootCausesOrSelf(member string) []*node {
	if roots := n.rootCauses(member); len(roots) > 0 {
		return roots
	}
	return []*node{n}
}

// explanationPrefix returns the prefix of an explanation, which indicates how certain the cause is.
func (f Finding) explanationPrefix(deeper bool) string {
	switch {
	case !deeper:
		return "Found"
	case f.ID == MonitorThrottled:
		return "Possible cause"
	case f.hasEnded():
		return "Probable cause, no longer seen"
	case f.ID.Has(Cause | Slowness):
		return "Probable cause"
	case f.Mismatch() && !f.isServerCert: // We cannot see peer handshakes, and the peers may well accept the certificate.
		return "Probable cause"
	}
	return "Cause"
}

// Holder returns the finding's member, or else the member that presents the certificate in question. It
// returns "" if there is neither.
func (f Finding) Holder() string { return cmp.Or(f.Member, f.certMember) }
