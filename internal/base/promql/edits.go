package promql

import (
	"cmp"
	"slices"
	"strings"
)

// edits are changes to a text at positions that a parser has found. Printing the parser's tree
// instead would lose the lines in which people read the text.
type edits []edit

type edit struct {
	from, to int
	text     string
}

func (e *edits) replace(at int, old, text string) { *e = append(*e, edit{at, at + len(old), text}) }

func (e *edits) insert(at int, text string) { e.replace(at, "", text) }

// apply returns the changed text. No two edits overlap.
func (e *edits) apply(text string) string {
	slices.SortStableFunc(*e, func(a, b edit) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })

	var changed strings.Builder
	done := 0
	for _, one := range *e {
		changed.WriteString(text[done:one.from])
		changed.WriteString(one.text)
		done = one.to
	}
	return changed.String() + text[done:]
}
