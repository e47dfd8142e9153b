package config

import (
	"fmt"
	"slices"
	"strings"
)

// CustomRuleNotes names the alerts that may arrive instead of those that the configuration turns off, delays or
// demotes in the given rule sets.
func CustomRuleNotes(f *File, sets ...string) (notes []string) {
	all := f.CustomRules()
	for _, r := range all {
		change, uncovered := r.uncovers()
		uncovered = slices.DeleteFunc(slices.Clone(uncovered), func(key string) bool {
			return slices.ContainsFunc(all, func(other CustomRule) bool { return other.Off && other.Alert.Key() == key })
		})

		if len(uncovered) > 0 && slices.Contains(sets, r.Alert.Set) {
			notes = append(notes, fmt.Sprintf("%s is %s, so these alerts may arrive instead: %s", r.Alert.Key(), change, strings.Join(uncovered, ", ")))
		}
	}
	return notes
}

// uncovers describes the change, and returns the keys of the alerts that are no longer muted as before.
func (r CustomRule) uncovers() (change string, alerts []string) {
	switch {
	case r.Off:
		return "turned off", r.Alert.Covers
	case r.delay() > r.Alert.For:
		return "delayed", r.Alert.Covers
	case r.ChangesSeverity():
		return "no longer a page", r.Alert.CoversAsPage
	}
	return "", nil
}
