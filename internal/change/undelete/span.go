package undelete

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Span is an inclusive range of revisions. It selects the deletions that began within that range. The zero
// value selects none.
type Span struct{ First, Last int64 }

// ParseSpan parses REVISION or FIRST-LAST.
func ParseSpan(text string) (Span, error) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}

	first, firstErr := strconv.ParseInt(from, 10, 64)
	last, lastErr := strconv.ParseInt(to, 10, 64)
	if firstErr != nil || lastErr != nil || first < 1 || last < first {
		return Span{}, errors.New("must be a revision such as 12 or a range such as 12-40")
	}
	return Span{First: first, Last: last}, nil
}

// String formats the span in the syntax that [ParseSpan] accepts.
func (s Span) String() string {
	if s.First == s.Last {
		return strconv.FormatInt(s.First, 10)
	}
	return fmt.Sprintf("%d-%d", s.First, s.Last)
}

// IsZero reports whether s is the zero Span, which selects no deletions.
func (s Span) IsZero() bool { return s == Span{} }

func (s Span) describe() string {
	if s.First == s.Last {
		return fmt.Sprintf("revision %d", s.First)
	}
	return fmt.Sprintf("revisions %d to %d", s.First, s.Last)
}

func (s Span) contains(revision int64) bool { return s.First <= revision && revision <= s.Last }

func (s Span) overlaps(other Span) bool { return s.First <= other.Last && other.First <= s.Last }

func (s Span) union(other Span) Span {
	return Span{First: min(s.First, other.First), Last: max(s.Last, other.Last)}
}
