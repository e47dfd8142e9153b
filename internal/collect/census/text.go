package census

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Row limits for the tables in the text output. The JSON output is not limited by these.
const (
	manyRows = 12
	fewRows  = 6
)

// barWidth is the width in characters of a bar that represents the whole file.
const barWidth = 30

// WriteText prints the census in human-readable form: first how the file's space is used, then which
// resources, prefixes and keys use it.
func (c *Census) WriteText(w io.Writer) error {
	t := &text{total: c.Database.Total}
	d := c.Database
	t.line("%s of database at revision %d, %s", size(d.Total), c.Revision, c.TakenAt.Format(time.RFC3339))
	t.line("\nUSED FOR\tSIZE\tOF FILE\t")
	t.line("current values\t%s", t.share(c.Bytes))
	t.line("old revisions\t%s", t.share(c.OldBytes))
	t.line("free pages\t%s", t.share(d.Free))
	t.line("the rest of the file\t%s", t.share(d.Other))
	t.line("\nA defragmentation (ctl defrag) would shrink the file to %s, or to %s after a compaction (ctl compact).",
		size(d.Defragmented), size(d.Compacted))
	t.growth(c.Growth)
	t.kubernetes(c.Kubernetes)
	if others := c.Heavy(); len(others) > 0 { // non-Kubernetes keys
		t.groups("PREFIX", "KEYS", first(others, manyRows))
	}
	t.notes(c)
	t.keys("LARGEST KEY", c.Largest)
	t.keys("MOST REWRITTEN KEY", c.Rewritten)
	_, err := io.WriteString(w, display.Aligned(t.String()))
	return err
}

// text builds the text output. Table cells are separated by tabs.
type text struct {
	strings.Builder

	total int64
}

func (t *text) line(format string, args ...any) { fmt.Fprintf(t, format+"\n", args...) }

// share returns three cells: a size, its percentage of the file, and a bar.
func (t *text) share(n int64) string {
	fraction := float64(n) / float64(max(t.total, 1))
	return fmt.Sprintf("%s\t%.1f %%\t%s", size(n), 100*fraction, strings.Repeat("#", int(fraction*barWidth+0.5)))
}

func size(n int64) string {
	if n < 1<<10 {
		return fmt.Sprintf("%d B", n)
	}
	return display.Bytes(float64(n))
}

// kubernetes prints each control plane separately, because resources and namespaces with the same name in
// different control planes are unrelated.
func (t *text) kubernetes(k *Kubernetes) {
	if k == nil || len(k.ControlPlanes) == 0 {
		return
	}
	if len(k.ControlPlanes) == 1 {
		t.controlPlane(k.ControlPlanes[0], manyRows)
		return
	}

	t.groups("CONTROL PLANE", "OBJECTS", first(k.totals(), maxControlPlanes))
	for _, p := range k.ControlPlanes[:min(len(k.ControlPlanes), fewRows)] {
		t.line("\nIn control plane %s:", plain(p.Name))
		t.controlPlane(p, fewRows)
	}
	if n := len(k.ControlPlanes) - fewRows; n > 0 {
		t.line("\nUse -w json to see the resources of %s.", display.Count(n, "more control plane"))
	}
}

func (t *text) controlPlane(p ControlPlane, rows int) {
	t.line("\nKUBERNETES RESOURCE\tSIZE\tOF FILE\t\tOBJECTS\tOLD REVISIONS\tLARGEST NAMESPACE")
	for _, g := range first(p.Resources, rows) {
		namespace := ""
		if g.Namespace != "" {
			namespace = fmt.Sprintf("%s (%d %%)", plain(g.Namespace), display.Percent(float64(g.NamespaceBytes)/float64(g.Stored())))
		}
		t.line("%s\t%s\t%d\t%d\t%s", plain(g.Name), t.share(g.Stored()), g.Keys, g.OldRevisions, namespace)
	}
	if len(p.Namespaces) > 0 {
		t.groups("NAMESPACE", "OBJECTS", first(p.Namespaces, fewRows))
	}
}

// groups prints a table of group sizes. name and keys are the headings of the name and key count columns.
func (t *text) groups(name, keys string, groups []Group) {
	t.line("\n%s\tSIZE\tOF FILE\t\t%s\tOLD REVISIONS", name, keys)
	for _, g := range groups {
		t.line("%s\t%s\t%d\t%d", plain(g.Name), t.share(g.Stored()), g.Keys, g.OldRevisions)
	}
}

// first returns the first n groups, followed by one group that sums the rest.
func first(groups []Group, n int) []Group {
	if len(groups) <= n+1 {
		return groups
	}
	others := Group{Name: fmt.Sprintf("%d others", len(groups)-n)}
	for _, g := range groups[n:] {
		others.add(g.Size)
	}
	return append(groups[:n:n], others)
}

// notes prints what can be cleaned up, and how.
func (t *text) notes(c *Census) {
	var notes []string
	// add adds a note about n things, unless there are none.
	add := func(n int, thing, format string, args ...any) {
		if n > 0 {
			notes = append(notes, fmt.Sprintf(format, append([]any{display.Count(n, thing)}, args...)...))
		}
	}

	if k := c.Kubernetes; k != nil {
		notes = k.advice()
		if k.Managed > 0 {
			notes = append(notes, fmt.Sprintf("%s of the object data (%d %%) is managed fields, in which Kubernetes records which client set each field.",
				size(k.Managed), display.Percent(float64(k.Managed)/float64(k.Bytes))))
		}
		add(int(k.Encrypted), "object", "Because of encryption, only the key and size are known for %s.")
	}

	if c.OldBytes*2 > c.Database.Total {
		remedy := "etcd removes them regularly with --auto-compaction-retention=1h (or ETCD_AUTO_COMPACTION_RETENTION=1h)."
		if c.Kubernetes != nil {
			remedy = "API servers remove them every five minutes, unless that has stopped: etcd-monitor render runbook EtcdCompactionStalled"
		}
		notes = append(notes, "Old revisions take more than half of the file. "+remedy)
	}
	if c.Leases.Unused*2 > c.Leases.Count {
		add(c.Leases.Unused, "lease", "No keys are attached to %s out of %d: a client is granting more leases than it uses.", c.Leases.Count)
	}
	if c.Truncated {
		notes = append(notes, fmt.Sprintf("The keys span more than %d directories. "+
			"Keys in the remaining directories are counted under a shorter prefix and may be missing from the resource and namespace totals.", maxDirectories))
	}

	if len(notes) > 0 {
		t.line("\n* %s", strings.Join(notes, "\n* "))
	}
}

func (t *text) keys(heading string, keys []Key) {
	if len(keys) == 0 {
		return
	}
	t.line("\n%s\tSIZE\tREVISIONS\tWRITES", heading)
	for _, k := range keys[:min(len(keys), fewRows)] {
		t.line("%s\t%s\t%d\t%d", plain(k.Key), size(k.Bytes), k.Revisions, k.Writes)
	}
}

// plain returns name, quoted if it contains special characters that could break a table row.
func plain(name string) string {
	if quoted := strconv.Quote(name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}
