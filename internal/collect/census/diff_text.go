package census

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// changeMeanings holds the explanations that are printed next to the kinds of change.
var changeMeanings = map[string]string{
	keyChanged:   "the value differs",
	keyRecreated: "deleted and created again",
	keyRewritten: "written, but the value is the same",
}

// WriteText prints the diff in human-readable form: the backups, the totals, the groups and, if they were
// requested, the keys. It does not print the warnings.
func (r *Diff) WriteText(w io.Writer) error {
	t := &textReport{}
	t.line("BACKUP\tFILE\tCLUSTER\tTAKEN\tREVISION\tKEYS\tSIZE")
	t.writeDiffBackup("OLD", r.Old)
	t.writeDiffBackup("NEW", r.New)
	if r.Prefix != "" {
		t.line("\nOnly keys with the prefix %s are counted.", quoteIfNeeded(r.Prefix))
	}

	if r.total().Keys == 0 {
		t.line("\nNo keys differ.")
	} else {
		t.writeDiffTotals(r)
		t.writeDiffGroups(r)
	}

	out := bufio.NewWriter(w) // it keeps the first error for Flush
	fmt.Fprint(out, display.Aligned(t.String()))
	writeKeyDiffs(out, r.Keys)
	return out.Flush()
}

func (t *textReport) writeDiffBackup(role string, b DiffBackup) {
	taken := "unknown"
	if !b.TakenAt.IsZero() {
		taken = b.TakenAt.Format(time.RFC3339)
	}
	t.line("%s\t%s\t%s\t%s\t%d\t%d\t%s", role, quoteIfNeeded(b.File), b.describeCluster(), taken, b.Revision, b.Keys, display.Size(b.Bytes))
}

// kinds returns the kinds of change that this diff can detect.
func (r *Diff) kinds() []string {
	if r.ValuesOnly {
		return []string{keyAdded, keyDeleted, keyChanged}
	}
	return changeKinds
}

func (t *textReport) writeDiffTotals(r *Diff) {
	t.line("\nCHANGE\tKEYS\tIN OLD\tIN NEW\t")
	for _, kind := range r.kinds() {
		a := r.byKind(kind)
		t.line("%s\t%d\t%s\t%s\t%s", kind, a.Keys, display.Size(a.OldBytes), display.Size(a.NewBytes), changeMeanings[kind])
	}
	same := display.Size(r.Old.Bytes - r.total().OldBytes)
	t.line("unchanged\t%d\t%s\t%s\t", r.Unchanged, same, same)

	if r.Encrypted > 0 {
		t.line("\nKubernetes has encrypted %s among those changed or recreated. Such a value differs after every write, even if the object is the same.", display.Count(int(r.Encrypted), "key"))
	}
}

func (t *textReport) writeDiffGroups(r *Diff) {
	rows := longTableRows
	if len(r.ControlPlanes) > 1 {
		rows = shortTableRows
		totals := lists.Map(r.ControlPlanes, func(p ControlPlaneDiff) GroupDiff { return p.GroupDiff })
		t.writeDiffTable("CONTROL PLANE", r.kinds(), totals, maxControlPlanes)
	}

	for _, p := range r.ControlPlanes[:min(len(r.ControlPlanes), shortTableRows)] {
		if len(r.ControlPlanes) > 1 {
			t.line("\nIn control plane %s:", displayName(p.Name, p.Base64))
		}
		t.writeDiffTable("KUBERNETES RESOURCE", r.kinds(), p.Resources, rows)
		t.writeDiffTable("NAMESPACE", r.kinds(), p.Namespaces, rows)
	}
	if n := len(r.ControlPlanes) - shortTableRows; n > 0 {
		t.line("\nUse -w json to see the resources of %s.", display.Count(n, "more control plane"))
	}

	t.writeDiffTable("PREFIX", r.kinds(), r.Prefixes, longTableRows)
}

// writeDiffTable prints a table with a row for each of the leading groups, up to the limit rows, and one row that
// sums the rest.
func (t *textReport) writeDiffTable(heading string, kinds []string, groups []GroupDiff, rows int) {
	if len(groups) == 0 {
		return
	}
	if len(groups) > rows+1 {
		others := GroupDiff{Name: fmt.Sprintf("%d others", len(groups)-rows)}
		for _, g := range groups[rows:] {
			others.add(g.Changes)
		}
		groups = append(groups[:rows:rows], others)
	}

	t.line("\n%s\t%s\tSIZE", heading, strings.ToUpper(strings.Join(kinds, "\t")))
	for _, g := range groups {
		cells := []string{displayName(g.Name, g.Base64)}
		for _, kind := range kinds {
			cells = append(cells, strconv.FormatInt(g.byKind(kind).Keys, 10))
		}
		t.line("%s\t%s", strings.Join(cells, "\t"), formatSizeChange(g.total().NewBytes-g.total().OldBytes))
	}
}

// writeKeyDiffs prints a line for each key. The columns have fixed widths, so that millions of
// lines need not be kept to align them.
func writeKeyDiffs(w *bufio.Writer, keys []KeyDiff) {
	if len(keys) == 0 {
		return
	}

	const row = "%-9s  %-10s  %-10s  %-5s  %-5s  %s\n"
	fmt.Fprintf(w, "\n"+row, "CHANGE", "IN OLD", "IN NEW", "VALUE", "LEASE", "KEY")
	for _, k := range keys {
		before, after, value, lease := display.Size(int64(k.OldBytes)), display.Size(int64(k.NewBytes)), "other", "-"
		switch {
		case k.Change == keyAdded:
			before, value = "-", "-"
		case k.Change == keyDeleted:
			after, value = "-", "-"
		case k.SameValue:
			value = "same"
		}
		if k.OtherLease {
			lease = "other"
		}
		fmt.Fprintf(w, row, k.Change, before, after, value, lease, displayName(k.Key, k.Base64))
	}
}

// displayName formats the results of jsonName for text output.
func displayName(name, encoded string) string {
	switch {
	case encoded != "": // jsonName has already quoted the name
		return name
	case name != strings.TrimSpace(name):
		return strconv.Quote(name)
	}
	return quoteIfNeeded(name)
}

// WriteJSON prints the diff as JSON, with one line per key. It encodes one key at a time, because buffering
// millions of keys would need more memory than the comparison itself. It also escapes terminal control
// characters that JSON would allow.
func (r *Diff) WriteJSON(w io.Writer) error {
	summary := *r
	summary.Keys = nil
	head, err := json.MarshalIndent(&summary, "", "  ")
	if err != nil {
		return err
	}

	const end = "\n}"
	out := bufio.NewWriter(w) // it keeps the first error for Flush
	fmt.Fprint(out, textfile.Visible(strings.TrimSuffix(string(head), end)))
	if r.Keys != nil {
		fmt.Fprint(out, ",\n  \"keys\": [")
		separator := ""
		for i := range r.Keys {
			line, err := json.Marshal(&r.Keys[i])
			if err != nil {
				return err
			}
			fmt.Fprintf(out, "%s\n    %s", separator, textfile.Visible(string(line)))
			separator = ","
		}
		fmt.Fprint(out, "\n  ]")
	}

	fmt.Fprintln(out, end)
	return out.Flush()
}
