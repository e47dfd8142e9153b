package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// CustomRuleNotes names the alerts that may arrive instead of those that the configuration turns off, delays or
// demotes in the given rule sets. Pages come first.
func CustomRuleNotes(f *File, sets ...string) (notes []string) {
	all := changedRules(f.CustomRules())
	for _, r := range all {
		twin, remains := all.remainingPage(r)
		if remains && (slices.Contains(sets, r.Alert.Set) || slices.Contains(sets, twin.Set)) {
			notes = append(notes, fmt.Sprintf("%s is %s, but %s still pages for the same fault: if you load the %s rules, change that alert too",
				r.Alert.Key(), r.change(), twin.Key(), twin.Set))
		}
	}

	for _, r := range all {
		if !slices.Contains(sets, r.Alert.Set) {
			continue
		}

		var uncovered []string
		for _, key := range r.Alert.Covers {
			alert, _ := findAlert(key) // The table names only its own alerts.
			if all.arrivesInstead(all.ruleFor(alert), r) {
				uncovered = append(uncovered, key)
			}
		}
		if len(uncovered) > 0 {
			notes = append(notes, fmt.Sprintf("%s is %s, so these alerts may arrive instead: %s", r.Alert.Key(), r.change(), strings.Join(uncovered, ", ")))
		}
	}
	return notes
}

// changedRules are all custom rules of a configuration.
type changedRules []CustomRule

// ruleFor returns the change to an alert, which is empty if there is none.
func (all changedRules) ruleFor(a BundledAlert) CustomRule {
	if i := slices.IndexFunc(all, func(r CustomRule) bool { return r.Alert.Key() == a.Key() }); i >= 0 {
		return all[i]
	}
	return CustomRule{Alert: a}
}

// remainingPage returns the page of another rule set that reports the same fault, and defeats the change to r.
func (all changedRules) remainingPage(r CustomRule) (page BundledAlert, remains bool) {
	i := slices.IndexFunc(BundledAlerts, r.Alert.isTwinOf)
	if i < 0 || r.Alert.Severity != "critical" {
		return BundledAlert{}, false
	}

	twin := all.ruleFor(BundledAlerts[i])
	pagesEarlier := r.delay() > max(r.Alert.For, twin.delay())
	return twin.Alert, twin.pages() && (!r.pages() || pagesEarlier)
}

// pages reports whether the alert is a page after the change.
func (r CustomRule) pages() bool {
	return !r.Off && cmp.Or(r.Severity, r.Alert.Severity) == "critical"
}

// arrivesInstead reports whether other can be sent because of the change to r.
func (all changedRules) arrivesInstead(other, r CustomRule) bool {
	neverMuted := other.Severity == "critical"
	if other.Off || neverMuted || r.mutesInTime(other) {
		return false
	}

	// The twin reports the same fault, and is certain to be loaded if it is in the other alert's rule set.
	return !slices.ContainsFunc(BundledAlerts, func(twin BundledAlert) bool {
		return twin.isTwinOf(r.Alert) && twin.Set == other.Alert.Set && all.ruleFor(twin).mutesInTime(other)
	})
}

// mutesInTime reports whether the changed alert still mutes other, either as early as before or before other fires.
func (r CustomRule) mutesInTime(other CustomRule) bool {
	key := other.Alert.Key()
	switch {
	case r.Off, !slices.Contains(r.Alert.Covers, key):
		return false
	case r.ChangesSeverity() && slices.Contains(r.Alert.CoversAsPage, key):
		return false
	}
	return r.delay() <= max(r.Alert.For, other.delay()) || slices.Contains(r.Alert.CoversWhilePending, key)
}

// change describes what has weakened the alert.
func (r CustomRule) change() string {
	delayed := r.delay() > r.Alert.For
	demoted := r.ChangesSeverity() && r.Alert.Severity == "critical"
	switch {
	case r.Off:
		return "turned off"
	case delayed && demoted:
		return "delayed and no longer a page"
	case delayed:
		return "delayed"
	}
	return "no longer a page"
}
