package census

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// rateHeadings holds the column headings for the cells that Traffic.rates returns.
const rateHeadings = "WRITES/S\tDELETIONS/S\tBYTES/S"

// WriteText prints the live census in human-readable form: the totals first, then the busiest groups, writers
// and keys.
func (l *Live) WriteText(w io.Writer) error {
	t := &textReport{}
	if l.Incomplete != "" {
		t.line("Incomplete: %s. The figures cover only the time before that.\n", quoteIfNeeded(l.Incomplete))
	}
	if l.changes() == 0 {
		t.line("No write or deletion arrived in %.1f s on %s, at revision %d. Reads and rejected writes are not counted, because a watch cannot see them.",
			l.Seconds, quoteIfNeeded(l.Member), l.To)
	} else {
		t.line("%s and %s with %s in %.1f s on %s, after revision %d up to %d",
			display.Count(l.Writes, "write"), display.Count(l.Deletions, "deletion"), display.Size(l.Bytes), l.Seconds, quoteIfNeeded(l.Member), l.From, l.To)
		t.writeLiveGroups(l)
		t.writeWriterTable(l.Writers)
		t.writeHotKeys("KEY WITH MOST BYTES", l.MostBytes)
		t.writeHotKeys("KEY WITH MOST CHANGES", l.MostChanged)
	}

	if notes := append(l.Quota.notes(), l.notes()...); len(notes) > 0 {
		t.line("\n* %s", strings.Join(notes, "\n* "))
	}
	_, err := io.WriteString(w, display.Aligned(t.String()))
	return err
}

func (t Traffic) rates() string {
	return fmt.Sprintf("%s\t%s\t%s", formatRate(t.WritesPerSecond), formatRate(t.DeletionsPerSecond), display.Size(int64(t.BytesPerSecond+0.5)))
}

// formatRate formats a per-second rate, with enough precision that a low rate does not appear as zero.
func formatRate(perSecond float64) string {
	if perSecond < 1 {
		return fmt.Sprintf("%.2g", perSecond)
	}
	return fmt.Sprintf("%.1f", perSecond)
}

func (t *textReport) writeLiveGroups(l *Live) {
	planes := map[string]bool{}
	for _, g := range l.Groups {
		if g.ControlPlane != "" {
			planes[g.ControlPlane] = true
		}
	}
	if len(planes) == 0 {
		t.line("\nPREFIX\t%s\t", rateHeadings)
	} else {
		t.line("\nRESOURCE OR PREFIX\t%s\tBUSIEST NAMESPACE\tPROBABLE WRITER", rateHeadings)
	}

	shown := l.Groups[:min(len(l.Groups), longTableRows)]
	for _, g := range shown {
		name, writer := quoteIfNeeded(g.Name), ""
		if len(planes) > 1 && g.ControlPlane != "" {
			name += " in " + quoteIfNeeded(g.ControlPlane)
		}
		if len(g.Writers) > 0 {
			writer = fmt.Sprintf("%s (%d %%)", quoteIfNeeded(g.Writers[0].Name), display.Percent(float64(g.Writers[0].Writes)/float64(g.Writes)))
		}
		t.line("%s\t%s\t%s\t%s", name, g.rates(), quoteIfNeeded(g.Namespace), writer)
	}

	if hidden := l.Groups[len(shown):]; len(hidden) > 0 {
		var others Traffic
		for _, g := range hidden {
			others.add(g.Traffic)
		}
		t.line("%s\t%s\t\t", display.Count(len(hidden), "other"), others.withRates(max(l.Seconds, minWatchSeconds)).rates())
	}
	t.line("total\t%s\t\t", l.rates())
}

func (t *textReport) writeWriterTable(writers []Writer) {
	if len(writers) == 0 {
		return
	}
	t.line("\nPROBABLE WRITER\tWRITES/S\tBYTES/S")
	for _, w := range writers[:min(len(writers), shortTableRows)] {
		t.line("%s\t%s\t%s", quoteIfNeeded(w.Name), formatRate(w.WritesPerSecond), display.Size(int64(w.BytesPerSecond+0.5)))
	}
}

func (t *textReport) writeHotKeys(heading string, keys []HotKey) {
	keys = keys[:min(len(keys), shortTableRows)]
	writer := ""
	if slices.ContainsFunc(keys, func(k HotKey) bool { return k.Writer != "" }) {
		writer = "PROBABLE WRITER"
	}

	t.line("\n%s\t%s\t%s", heading, rateHeadings, writer)
	for _, k := range keys {
		name := quoteIfNeeded(k.Key)
		if k.MissedChanges > 0 {
			name += " (at least)"
		}
		t.line("%s\t%s\t%s", name, k.rates(), quoteIfNeeded(k.Writer))
	}
}

// notes returns caveats about the accuracy of the figures.
func (l *Live) notes() (notes []string) {
	if len(l.Writers) > 0 {
		notes = append(notes, "The probable writer is the most recent manager in the object's managedFields. "+
			"A write that only removes fields is attributed to an earlier writer. Deletions are not attributed.")
	}
	if l.Encrypted > 0 {
		notes = append(notes, fmt.Sprintf("The writer of %s is unknown, because of encryption.", display.Count(l.Encrypted, "value")))
	}
	if l.KeysEstimated {
		notes = append(notes, fmt.Sprintf("More than %d keys changed, so the per-key figures are estimates: "+
			"those marked \"at least\" may be too low, and keys with few changes may be missing. The total is exact.", maxHotKeys))
	}
	if l.Truncated {
		notes = append(notes, "There were too many directories or writers to track separately. "+
			"The remaining changes are counted under a shorter prefix and may be missing from the resource, namespace and writer totals.")
	}
	return notes
}

// notes describes when the quota will be reached and what that estimate assumes.
func (f Forecast) notes() (notes []string) {
	growth := fmt.Sprintf("At this rate, keys and their history grow by about %s an hour", display.Size(int64(f.Growth*3600)))
	switch {
	case f.Reached:
		return []string{"The quota is already reached, so etcd rejects writes: etcd-monitor render runbook EtcdAlarmActive"}
	case f.Growth == 0:
		return nil
	case f.Seconds != nil:
		notes = append(notes, fmt.Sprintf("%s, and %s reaches its quota of %s in %s (%s are in use).", growth, quoteIfNeeded(f.Member), display.Size(f.Quota), formatRoughDuration(*f.Seconds), display.Size(f.InUse)),
			"That assumes that nothing is compacted, and that free pages are used first. "+
				"Regular compactions remove what was overwritten or deleted, so the quota may be reached later or never.")
	case len(f.Unknown) == 0:
		notes = append(notes, growth+", unless they are compacted. The members have no quota.")
	default:
		notes = append(notes, growth+", unless they are compacted.")
	}

	if len(f.Unknown) > 0 {
		notes = append(notes, fmt.Sprintf("The time to quota is unknown for %s, because the quota or the database size could not be read. "+
			"To supply the quota, set db_quota_bytes in the cluster's configuration.", quoteIfNeeded(strings.Join(f.Unknown, ", "))))
	}
	return notes
}

// formatRoughDuration formats a duration coarsely, such as "about 3 hours", because a forecast is imprecise.
func formatRoughDuration(seconds float64) string {
	if seconds >= 365*24*3600 {
		return "more than a year"
	}
	return "about " + display.Duration(time.Duration(seconds)*time.Second)
}
