package promql

import (
	"cmp"
	"slices"
	"strings"
)

// edits is a list of text replacements at positions reported by a parser. The text is edited in place because
// printing the syntax tree would lose the original line breaks.
type edits []edit

type edit struct {
	from, to int
	text     string
}

func (e *edits) replace(at int, old, text string) { *e = append(*e, edit{at, at + len(old), text}) }

func (e *edits) insert(at int, text string) { e.replace(at, "", text) }

// apply returns text with all edits applied. The edits must not overlap.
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
