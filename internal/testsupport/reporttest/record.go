package reporttest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// Usual holds, by title, the reports that most others resemble. They are recorded in full, so that the records of
// the others can omit what is the same and still change with every change to their report.
type Usual map[string]Report

// Whole returns the records of the usual reports, without any omission.
func (u Usual) Whole(t testing.TB) string {
	t.Helper()
	var out strings.Builder
	for _, title := range slices.Sorted(maps.Keys(u)) {
		out.WriteString(record(title, Written(t, u[title], "text"), "JSON", jsonLines(t, u[title])))
	}
	return out.String()
}

// Record returns a report as text and as JSON, in a form that is made for reading diffs. The JSON has one line for
// each field and for each entry of a list. Only the lines that differ from the closest usual report are kept.
func (u Usual) Record(t testing.TB, title string, r Report) string {
	t.Helper()
	text, lines := Written(t, r, "text"), jsonLines(t, r)

	closest, fewest := "", lines
	for _, name := range slices.Sorted(maps.Keys(u)) {
		if changed := changedLines(jsonLines(t, u[name]), lines); len(changed) < len(fewest) {
			closest, fewest = name, changed
		}
	}

	if len(fewest) == 0 && text == Written(t, u[closest], "text") {
		return fmt.Sprintf("=== %s\nThe same as for %s.\n\n", title, closest)
	}
	return record(title, text, "JSON, where it differs from that for "+closest, fewest)
}

func record(title, text, heading string, lines []line) string {
	var out strings.Builder
	fmt.Fprintf(&out, "=== %s\n%s\n--- %s\n", title, text, heading)
	for _, l := range withoutRepeatedSteps(lines) {
		fmt.Fprintf(&out, "%s: %s\n", l.path, l.value)
	}
	return out.String() + "\n"
}

// changedLines returns the lines that are new or have another value, followed by the fields that are gone. The
// entries that a list has lost need no line, because its length has one.
func changedLines(before, after []line) []line {
	changed := slices.DeleteFunc(slices.Clone(after), func(l line) bool { return slices.Contains(before, l) })
	for _, old := range before {
		kept := slices.ContainsFunc(after, func(l line) bool { return l.path == old.path })
		if !kept && !strings.Contains(old.path, "[") {
			changed = append(changed, line{path: old.path, value: "absent"})
		}
	}
	return changed
}

// line is a part of a report's JSON.
type line struct{ path, value string }

func jsonLines(t testing.TB, r Report) (lines []line) {
	t.Helper()
	var all struct{ Clusters []map[string]any }
	decoder := json.NewDecoder(strings.NewReader(Written(t, r, "json")))
	decoder.UseNumber() // A conversion to float64 would hide a change in the form of a number.
	if err := decoder.Decode(&all); err != nil {
		t.Fatal(err)
	}

	fields := all.Clusters[0]
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		lines = append(lines, split(t, name, fields[name])...)
	}
	return lines
}

// split gives each entry of a list a line of its own, and each step of a finding too.
func split(t testing.TB, path string, value any) []line {
	t.Helper()
	if list, isList := value.([]any); isList {
		lines := []line{{path: path, value: fmt.Sprint("list of ", len(list))}}
		for i, entry := range list {
			lines = append(lines, split(t, fmt.Sprintf("%s[%d]", path, i), entry)...)
		}
		return lines
	}

	object, _ := value.(map[string]any)
	steps, hasSteps := object["steps"]
	if !hasSteps {
		return []line{{path: path, value: compact(t, value)}}
	}

	delete(object, "steps")
	return slices.Concat(split(t, path, object), split(t, path+".steps", steps))
}

func compact(t testing.TB, value any) string {
	t.Helper()
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(out.String())
}

// withoutRepeatedSteps replaces each step that an earlier line has with a reference to that line, because a
// report lists most steps twice.
func withoutRepeatedSteps(lines []line) []line {
	firstPath := map[string]string{}
	for i, l := range lines {
		if path, repeated := firstPath[l.value]; repeated {
			lines[i].value = "as " + path
		} else if strings.HasPrefix(l.value, `{"commands":`) {
			firstPath[l.value] = l.path
		}
	}
	return lines
}
