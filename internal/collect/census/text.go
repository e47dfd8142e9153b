package census

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Row limits for the tables in the text output. The JSON output is not limited by these.
const (
	longTableRows  = 12
	shortTableRows = 6
)

// manyUnusedLeases is more than healthy clients explain. An idle session has a lease without keys, and an API
// server may leave one behind every minute, which lasts for an hour.
const manyUnusedLeases = 500

// barWidth is the width in characters of a bar that represents the whole file.
const barWidth = 30

// WriteText prints the census in human-readable form: first how the file's space is used, then which
// resources, prefixes and keys use it.
func (c *Census) WriteText(w io.Writer) error {
	t := &textReport{fileSize: c.Database.Total}
	d := c.Database
	t.line("%s of database at revision %d, %s", display.Size(d.Total), c.Revision, c.TakenAt.Format(time.RFC3339))
	t.line("\nUSED FOR\tSIZE\tOF FILE\t")
	t.line("current values\t%s", t.sizeCells(c.Bytes))
	t.line("old revisions\t%s", t.sizeCells(c.OldBytes))
	t.line("free pages\t%s", t.sizeCells(d.Free))
	t.line("the rest of the file\t%s", t.sizeCells(d.Other))
	t.line("\n%s", d.describeGain())
	t.writeGrowth(c.Growth)
	t.writeKubernetes(c.Kubernetes)
	if others := c.LargePrefixes(); len(others) > 0 { // non-Kubernetes keys
		t.writeGroups("PREFIX", "KEYS", topGroups(others, longTableRows))
	}
	t.writeNotes(c)
	t.writeKeys("LARGEST KEY", c.Largest)
	t.writeKeys("MOST REWRITTEN KEY", c.Rewritten)
	_, err := io.WriteString(w, display.Aligned(t.String()))
	return err
}

// textReport builds the text output. Table cells are separated by tabs.
type textReport struct {
	strings.Builder

	fileSize int64
}

func (t *textReport) line(format string, args ...any) { fmt.Fprintf(t, format+"\n", args...) }

// sizeCells returns three cells: a size, its percentage of the file, and a bar.
func (t *textReport) sizeCells(n int64) string {
	fraction := float64(n) / float64(max(t.fileSize, 1))
	return fmt.Sprintf("%s\t%.1f %%\t%s", display.Size(n), 100*fraction, strings.Repeat("#", int(fraction*barWidth+0.5)))
}

// writeKubernetes prints each control plane separately, because resources and namespaces with the same name in
// different control planes are unrelated.
func (t *textReport) writeKubernetes(k *Kubernetes) {
	if k == nil || len(k.ControlPlanes) == 0 {
		return
	}
	if len(k.ControlPlanes) == 1 {
		t.writeControlPlane(k.ControlPlanes[0], longTableRows)
		return
	}

	t.writeGroups("CONTROL PLANE", "OBJECTS", topGroups(k.totals(), maxControlPlanes))
	for _, p := range k.ControlPlanes[:min(len(k.ControlPlanes), shortTableRows)] {
		t.line("\nIn control plane %s:", quoteIfNeeded(p.Name))
		t.writeControlPlane(p, shortTableRows)
	}
	if n := len(k.ControlPlanes) - shortTableRows; n > 0 {
		t.line("\nUse -w json to see the resources of %s.", display.Count(n, "more control plane"))
	}
}

func (t *textReport) writeControlPlane(p ControlPlane, rows int) {
	t.line("\nKUBERNETES RESOURCE\tSIZE\tOF FILE\t\tOBJECTS\tOLD REVISIONS\tLARGEST NAMESPACE")
	for _, g := range topGroups(p.Resources, rows) {
		namespace := ""
		if g.Namespace != "" {
			namespace = fmt.Sprintf("%s (%d %%)", quoteIfNeeded(g.Namespace), display.Percent(float64(g.NamespaceBytes)/float64(g.Stored())))
		}
		t.line("%s\t%s\t%d\t%d\t%s", quoteIfNeeded(g.Name), t.sizeCells(g.Stored()), g.Keys, g.OldRevisions, namespace)
	}
	if len(p.Namespaces) > 0 {
		t.writeGroups("NAMESPACE", "OBJECTS", topGroups(p.Namespaces, shortTableRows))
	}
}

// writeGroups prints a table of group sizes. name and keys are the headings of the name and key count columns.
func (t *textReport) writeGroups(name, keys string, groups []Group) {
	t.line("\n%s\tSIZE\tOF FILE\t\t%s\tOLD REVISIONS", name, keys)
	for _, g := range groups {
		t.line("%s\t%s\t%d\t%d", quoteIfNeeded(g.Name), t.sizeCells(g.Stored()), g.Keys, g.OldRevisions)
	}
}

// topGroups returns the first n groups, followed by one group that sums the rest.
func topGroups(groups []Group, n int) []Group {
	if len(groups) <= n+1 {
		return groups
	}
	others := Group{Name: fmt.Sprintf("%d others", len(groups)-n)}
	for _, g := range groups[n:] {
		others.add(g.Size)
	}
	return append(groups[:n:n], others)
}

// writeNotes prints what can be cleaned up, and how.
func (t *textReport) writeNotes(c *Census) {
	var notes []string
	if k := c.Kubernetes; k != nil {
		notes = k.advice()
		if k.Managed > 0 {
			notes = append(notes, fmt.Sprintf("%s of the object data (%d %%) is managed fields, in which Kubernetes records which client set each field.",
				display.Size(k.Managed), display.Percent(float64(k.Managed)/float64(k.Bytes))))
		}
		if k.Encrypted > 0 {
			notes = append(notes, "Because of encryption, only the key and size are known for "+display.Count(k.Encrypted, "object")+".")
		}
	}

	if c.OldBytes*2 > c.Database.Total {
		notes = append(notes, "Old revisions take more than half of the file. "+c.adviseOnOldRevisions())
	}
	if c.Leases.Unused*2 > c.Leases.Count {
		cause := ""
		if c.Leases.Unused >= manyUnusedLeases {
			cause = ": a client is granting more leases than it uses"
		}
		notes = append(notes, fmt.Sprintf("No keys are attached to %s out of %d%s.", display.Count(c.Leases.Unused, "lease"), c.Leases.Count, cause))
	}
	if c.Truncated {
		notes = append(notes, fmt.Sprintf("The keys span more than %d directories. "+
			"Keys in the remaining directories are counted under a shorter prefix and may be missing from the resource and namespace totals.", maxDirectories))
	}

	if len(notes) > 0 {
		t.line("\n* %s", strings.Join(notes, "\n* "))
	}
}

// adviseOnOldRevisions suggests automatic compaction only if the database has never been compacted.
func (c *Census) adviseOnOldRevisions() string {
	const runbook = "etcd-monitor render runbook EtcdCompactionStalled"

	switch {
	case c.Kubernetes != nil:
		return "API servers remove them every five minutes, unless that has stopped: " + runbook
	case c.wasCompacted:
		return "The database has been compacted before. If compactions have stopped: " + runbook
	}
	return host.Style{}.Rewrite("To limit them, " + cluster.CompactionAdvice("it is already on, or a client needs the whole history"))
}

func (t *textReport) writeKeys(heading string, keys []Key) {
	if len(keys) == 0 {
		return
	}
	t.line("\n%s\tSIZE\tREVISIONS\tWRITES", heading)
	for _, k := range keys[:min(len(keys), shortTableRows)] {
		t.line("%s\t%s\t%d\t%d", quoteIfNeeded(k.Key), display.Size(k.Bytes), k.Revisions, k.Writes)
	}
}

// quoteIfNeeded returns name, quoted if it contains special characters that could break a table row.
func quoteIfNeeded(name string) string {
	if quoted := strconv.Quote(name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}

// describeGain says how far maintenance would shrink the file. The sizes are estimates, so a gain of a few
// percent may be none at all.
func (d Database) describeGain() string {
	shrinks := func(from, to int64) bool { return float64(to) < 0.97*float64(from) }

	switch {
	case shrinks(d.Total, d.Defragmented) && shrinks(d.Defragmented, d.Compacted):
		return fmt.Sprintf("A defragmentation (ctl defrag) would shrink the file to %s, or to %s after a compaction (ctl compact).",
			display.Size(d.Defragmented), display.Size(d.Compacted))
	case shrinks(d.Total, d.Defragmented):
		return "A defragmentation (ctl defrag) would shrink the file to " + display.Size(d.Defragmented) + ". A compaction would add little."
	case shrinks(d.Total, d.Compacted):
		return "A defragmentation (ctl defrag) would shrink the file to " + display.Size(d.Compacted) + ", but only after a compaction (ctl compact)."
	}
	return "Neither a compaction nor a defragmentation would free much space."
}
