package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Source is the kind of input that a value comes from. A higher Source overrides a lower one.
type Source int

// The sources are listed in order of increasing precedence.
const (
	Default     Source = iota
	Etcdctl            // an ETCDCTL_* variable, used only if the file defines no cluster
	InFile             // the configuration file
	Environment        // an ETCD_MONITOR_* variable
	CommandLine        // a flag
)

// Origin is where a value comes from.
type Origin struct {
	Source Source
	Name   string // the file, the variable, or the flag with its dashes
	// Line and Column are positions in the file, starting at 1; 0 if not known.
	Line, Column int
}

// String formats the origin as file:line:column, which editors understand.
func (o Origin) String() string {
	switch {
	case o.Source == Default:
		return "default"
	case o.Source != InFile, o.Line == 0:
		return o.Name
	case o.Column == 0:
		return o.Name + ":" + strconv.Itoa(o.Line)
	}
	return o.Name + ":" + strconv.Itoa(o.Line) + ":" + strconv.Itoa(o.Column)
}

// location describes the origin as "at line 3" or "by --flag", for use in a message about another setting.
func (o Origin) location() string {
	if o.Source == InFile {
		return "at line " + strconv.Itoa(o.Line)
	}
	return "by " + o.String()
}

// Problem is a single error or warning.
type Problem struct {
	Origin  Origin
	Key     string // such as clusters[0].tls.ca_file; "" for the whole file
	Message string
}

// Error formats the problem in one line. It omits the key for flags and variables, because
// their name is enough.
func (p Problem) Error() string {
	var parts []string
	if p.Origin.Source != Default {
		parts = append(parts, p.Origin.String())
	}
	if p.Key != "" && (p.Origin.Source == InFile || p.Origin.Source == Default) {
		parts = append(parts, p.Key)
	}
	return strings.Join(append(parts, p.Message), ": ")
}

// Warning is a suspicious setting in a valid configuration.
type Warning Problem

// String formats the warning in one line.
func (w Warning) String() string { return Problem(w).Error() }

// Problems holds all errors of a configuration.
type Problems []Problem

// Error formats the problems, one per line.
func (p Problems) Error() string {
	return strings.Join(lists.MapNonNil(p, Problem.Error), "\n")
}

// Unwrap returns the individual problems.
func (p Problems) Unwrap() []error {
	return lists.MapNonNil(p, func(p Problem) error { return p })
}

// maxProblems limits the number of reported problems, because loading an unrelated file can produce an error
// on every line.
const maxProblems = 100

// sortProblems sorts the problems by position, removes duplicates and truncates the list after maxProblems.
// Problems with flags and environment variables come last.
func sortProblems(list []Problem) Problems {
	slices.SortStableFunc(list, func(a, b Problem) int {
		return cmp.Or(
			cmp.Compare(boolToInt(a.Origin.Source != InFile), boolToInt(b.Origin.Source != InFile)),
			cmp.Compare(a.Origin.Name, b.Origin.Name),
			cmp.Compare(a.Origin.Line, b.Origin.Line),
			cmp.Compare(a.Origin.Column, b.Origin.Column),
		)
	})
	list = slices.CompactFunc(list, func(a, b Problem) bool {
		return a.Origin == b.Origin && a.Message == b.Message
	})
	if more := len(list) - maxProblems; more > 0 {
		last := list[maxProblems].Origin
		list = append(list[:maxProblems], Problem{Origin: last, Message: fmt.Sprintf("and %d more", more)})
	}
	return list
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
