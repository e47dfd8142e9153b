package step

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Entry is a numbered step of a plan, with the words that go with it.
type Entry struct {
	// Outline is a summary in one line: the machines, a colon, and what changes there.
	Outline string
	Text    string
	// Step is what the binary runs. It is nil if the entry has parts, or if only the operator acts.
	Step *Step
	// Before and After say what the operator does by hand around the step, if the platform has no command for that.
	Before, After string
	// Shown are the commands of a platform's own procedure, which the operator may want to compare with its manual.
	Shown []string
	// Parts divides such a procedure into numbered parts, each with its machine.
	Parts []Entry
	// Listed replaces the entry's usual form in JSON.
	Listed *display.Step
}

// Listing returns the entry as one text and its commands, for JSON and for reports.
func (e Entry) Listing() display.Step {
	if e.Listed != nil {
		return *e.Listed
	}

	// An instruction among the commands would be a comment, which ends a chain of them without an error.
	listing := display.Step{Text: e.Words(), Commands: []string{}}
	if e.Step != nil {
		listing.Commands = append(listing.Commands, e.Step.Call())
	}
	return listing
}

// Words returns the text, followed by what the operator does by hand.
func (e Entry) Words() string {
	words := []string{e.Text}
	if e.Before != "" {
		words = append(words, "First, by hand: "+e.Before)
	}
	if e.After != "" {
		words = append(words, "Afterwards, by hand: "+e.After)
	}
	return strings.Join(words, " ")
}

// MarshalJSON writes the [Entry.Listing].
func (e Entry) MarshalJSON() ([]byte, error) { return e.Listing().MarshalJSON() }

// Numbered is an entry without parts, or one part.
type Numbered struct {
	Entry
	Number string // such as 4, or 2.1 for the first part of step 2
	// Whole is the entry of which this is part number Part, counted from 1. Both are zero if it is no part.
	Whole *Entry
	Part  int
}

// Number returns everything in a plan that runs on its own, in order. Numbers are padded to the given digits.
func Number(plan []Entry, digits int) (all []Numbered) {
	for i, entry := range plan {
		number := fmt.Sprintf("%0*d", digits, i+1)
		if len(entry.Parts) == 0 {
			all = append(all, Numbered{Entry: entry, Number: number})
		}
		for j, part := range entry.Parts {
			all = append(all, Numbered{Entry: part, Number: fmt.Sprintf("%s.%d", number, j+1), Whole: &plan[i], Part: j + 1})
		}
	}
	return slices.Clip(all)
}

// Machine returns the machines that the outline names, without any remark on them.
func (e Entry) Machine() string {
	machine := e.Outline
	for _, end := range []string{": ", " (", ", if "} {
		machine, _, _ = strings.Cut(machine, end)
	}
	return machine
}

// The machines of steps that need no particular member.
const (
	ThisMachine = "this machine" // the one that has made the plan
	OneMember   = "one member"
)

// Ctl returns an entry that runs ctl commands. JSON has them as they are, because they bring their own checks.
func Ctl(outline, text string, commands ...string) Entry {
	return Entry{Outline: outline, Text: text, Step: &Step{Do: Run, Commands: commands}, Listed: new(display.Do(text, commands...))}
}

// LastEntry returns the end of a plan, which compares the cluster with the given expectation. s.Ctl is "" if the
// cluster's address is unknown. isLocal is true if it works only on the host of a member.
func LastEntry(s Step, expected Expected, isLocal bool) Entry {
	machine, where := ThisMachine, ""
	switch {
	case s.Ctl == "":
		machine, where = OneMember, " Run this on a member's host, or set ETCDCTL_ENDPOINTS."
	case isLocal:
		machine, where = OneMember, " Run this on a member's host."
	}

	s.Do, s.Expected = Verify, expected
	return Entry{
		Outline: machine + ": reads the data back; changes nothing",
		Text:    "Count the keys, and compare the cluster with this plan. Keep the old data until you know that all keys are there." + where,
		Step:    &s,
	}
}
