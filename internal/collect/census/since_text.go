package census

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// formatSizeChange formats a change in bytes with a leading plus or minus sign.
func formatSizeChange(n int64) string {
	if n < 0 {
		return "-" + display.Size(-n)
	}
	return "+" + display.Size(n)
}

func (t *textReport) writeGrowth(g *Growth) {
	if g == nil {
		return
	}
	t.line("\nSince %s: %d writes, database %s, content %s.", g.Since.Format(time.RFC3339), g.Writes, formatSizeChange(g.Database), formatSizeChange(g.Stored()))
	for _, caveat := range g.Caveats {
		t.line("%s", caveat)
	}

	if g.multiplePlanes {
		totals := lists.Map(g.ControlPlanes, func(p ControlPlaneGrowth) Group { return Group{Name: p.Name, Size: p.Size} })
		t.writeChanges("CONTROL PLANE", totals)
	}
	for _, p := range g.ControlPlanes[:min(len(g.ControlPlanes), shortTableRows)] {
		if g.multiplePlanes {
			t.line("\nChanges in control plane %s:", quoteIfNeeded(p.Name))
		}
		t.writeChanges("RESOURCE", p.Resources)
		t.writeChanges("NAMESPACE", p.Namespaces)
	}

	t.writeChanges("PREFIX", g.significantPrefixes())
	t.writeBounds(slices.DeleteFunc(slices.Clone(g.Bounded), func(b Bounds) bool { return g.inControlPlane(b.Name) }))
}

// inControlPlane reports whether a prefix is part of a control plane that was compared.
func (g *Growth) inControlPlane(prefix string) bool {
	return slices.ContainsFunc(g.comparedPlanes, func(p string) bool { return strings.HasPrefix(prefix, p) })
}

// significantPrefixes returns the prefixes whose change is not already explained by a control plane or a
// longer prefix.
func (g *Growth) significantPrefixes() []Group {
	return slices.DeleteFunc(slices.Clone(g.Prefixes), func(p Group) bool {
		var explained Size
		for _, plane := range g.ControlPlanes {
			if strings.HasPrefix(plane.Name, p.Name) {
				explained.add(plane.Size)
			}
		}

		return explained == p.Size || g.inControlPlane(p.Name) || slices.ContainsFunc(g.Prefixes, func(longer Group) bool {
			return longer.Name != p.Name && strings.HasPrefix(longer.Name, p.Name) && longer.Size == p.Size
		})
	})
}

// writeChanges prints the groups that grew or shrank the most. It does not sum the remaining groups, because
// prefixes can overlap.
func (t *textReport) writeChanges(heading string, groups []Group) {
	if len(groups) == 0 {
		return
	}

	t.line("\n%s\tCHANGE\tKEYS\tOLD REVISIONS", heading)
	hidden := 0
	for i, g := range groups {
		if i >= shortTableRows && (g.Stored() >= 0 || i < len(groups)-shortTableRows) {
			hidden++
			continue
		}
		t.line("%s\t%s\t%+d\t%+d", quoteIfNeeded(g.Name), formatSizeChange(g.Stored()), g.Keys, g.OldRevisions)
	}
	t.writeMoreRowsHint(hidden)
}

// writeBounds prints the prefixes for which only a range of growth is known. It omits the numbers if the range
// includes zero.
func (t *textReport) writeBounds(list []Bounds) {
	if len(list) == 0 {
		return
	}

	t.line("\nPREFIX LISTED IN ONLY ONE CENSUS\tCHANGE")
	for _, b := range list[:min(len(list), shortTableRows)] {
		if b.AtLeast <= 0 && b.AtMost >= 0 {
			t.line("%s\tunknown, possibly unchanged", quoteIfNeeded(b.Name))
		} else {
			t.line("%s\tbetween %s and %s", quoteIfNeeded(b.Name), formatSizeChange(b.AtLeast), formatSizeChange(b.AtMost))
		}
	}
	t.writeMoreRowsHint(len(list) - shortTableRows)
}

func (t *textReport) writeMoreRowsHint(rows int) {
	if rows > 0 {
		t.line("Use -w json to see %d more.", rows)
	}
}
