package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Words describes the finding in whole sentences that fit in a label value. The text omits measurements,
// which would create a new series on each scrape. It contains untrusted remote input.
func (f Finding) Words() string {
	var texts []string
	if f.ID.Has(StableText) {
		if f.ID.Has(Connection) && len(f.Figures) > 0 { // These figures are addresses with their failure reasons.
			texts = append(texts, f.Text+" Seen at "+strings.Join(f.Figures, "; ")+".")
		}
		texts = append(texts, f.Text)
	}

	return firstThatFits(append(texts, f.statements()...))
}

// statements returns the ways to describe the finding in an alert, from the most specific to the most general.
func (f Finding) statements() []string {
	all := slices.Clone(f.alertTexts)
	if f.ID.Has(StableText) {
		all = append(all, f.Text)
	}

	return append(all, f.ID.Check().Meaning)
}

// causeText describes first, which is one of roots, in a text that fits in a label value:
//
//	Cause (member_down on m2 and m3): Nothing is listening on the client port. Also found: member_unstarted on 4.
//
// The text is never truncated. If it is too long, members are counted instead of named, and then a
// more general statement is used.
func causeText(heading string, first *node, roots []*node) string {
	names, count := formatIDWithMembers(first.ID, roots)

	var otherNames, otherCount string
	if i := slices.IndexFunc(roots, func(n *node) bool { return n.ID != first.ID && !n.hasEnded() }); i >= 0 {
		otherNames, otherCount = formatIDWithMembers(roots[i].ID, roots)
		otherNames = " Also found: " + otherNames + "."
		otherCount = " Also found: " + otherCount + "."
	}

	var texts, withoutOther []string
	for _, statement := range sharedStatements(first, roots) {
		named := heading + " (" + names + "): " + statement
		counted := heading + " (" + count + "): " + statement
		texts = append(texts, named+otherNames, named+otherCount, counted+otherCount)
		withoutOther = append(withoutOther, named, counted)
	}

	return firstThatFits(append(texts, withoutOther...))
}

// sharedStatements returns the statements of first that also hold for every other member with the same finding.
func sharedStatements(first *node, roots []*node) []string {
	ofOthers := map[string][]string{}
	for _, n := range roots {
		if n.ID == first.ID && n.Holder() != "" {
			ofOthers[n.Holder()] = append(ofOthers[n.Holder()], n.statements()...)
		}
	}

	shared := first.statements()
	for _, statements := range ofOthers {
		shared = slices.DeleteFunc(shared, func(s string) bool { return !slices.Contains(statements, s) })
	}

	return shared
}

// formatIDWithMembers formats an ID with the members on which it was found, in two forms: with their names, and with
// their count.
func formatIDWithMembers(id ID, nodes []*node) (names, count string) {
	var labels []string
	for _, n := range nodes {
		if n.ID == id && n.Holder() != "" {
			labels = append(labels, n.Holder())
		}
	}
	if len(labels) == 0 {
		return string(id), string(id)
	}

	slices.Sort(labels)
	labels = slices.Compact(labels)

	return string(id) + " on " + display.List(labels), string(id) + " on " + display.Count(len(labels), "member")
}

// firstThatFits returns the first text that fits in a label value, as one line of valid UTF-8, or "" if none fits.
func firstThatFits(texts []string) string {
	for _, text := range texts {
		line := strings.Join(strings.Fields(strings.ToValidUTF8(text, "\uFFFD")), " ")
		if len(line) <= cluster.MaxLabelValue {
			return line
		}
	}

	return ""
}

// withReasons returns two alert texts for a failure at the given endpoints: one with the failure reasons, if
// there are any, and one without.
func withReasons(what string, failed ...cluster.EndpointFailure) []string {
	reasons := lists.Map(failed, func(f cluster.EndpointFailure) string { return f.Failure.Short() })
	if len(reasons) == 0 {
		return []string{what + "."}
	}

	slices.Sort(reasons)

	return []string{what + " (" + strings.Join(slices.Compact(reasons), "; ") + ").", what + "."}
}
