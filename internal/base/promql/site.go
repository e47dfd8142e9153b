// Package promql parses the bundled queries and templates with the upstream parsers, and adapts them
// to the label conventions of a site (one Prometheus installation).
//
// Adapting takes two steps, because Helm cannot run a parser. First the text is converted to a "form",
// which has a placeholder ("slot") wherever sites differ. Then [Site.Fill] or the chart's _site.tpl
// fills in the slots.
package promql

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Cluster is the default name of the label that identifies an etcd cluster.
const Cluster = "cluster"

// Site describes how one Prometheus installation labels etcd's series. The zero value matches the bundled files.
type Site struct {
	ClusterLabel string   // defaults to Cluster if empty
	Keep         []string // the labels that every alert and recorded series keeps
	// OfClusters is the subset of Keep that the exporter attaches to a cluster's series. It does not affect
	// any query.
	OfClusters []string
	Selector   string             // matches etcd's own targets; normalised by ParseSelector
	Limits     map[string]float64 // threshold overrides for the native rules
}

// Label returns the label that names the etcd cluster.
func (s Site) Label() string { return cmp.Or(s.ClusterLabel, Cluster) }

// Identity returns the labels that together uniquely identify an etcd cluster.
func (s Site) Identity() []string { return append([]string{s.Label()}, s.Keep...) }

// IsDefault reports whether the site can use the bundled files unchanged.
func (s Site) IsDefault() bool {
	return s.Label() == Cluster && len(s.Keep) == 0 && s.Selector == "" && len(s.Limits) == 0
}

// ClusterSlot is the placeholder for the name of the cluster label. Slots must not be nested.
const ClusterSlot = "«cluster:»"

// KeepSlot returns a slot that expands to one copy of text per kept label, with LABEL replaced by the label's name.
func KeepSlot(text string) string { return "«keep:" + text + "»" }

// selectorSlot returns a slot that expands to text with SELECTOR replaced by the site's selector, or to
// nothing if the site has no selector.
func selectorSlot(text string) string { return "«selector:" + text + "»" }

// jobMatcherSlot returns a slot that expands to the site's selector, or to text if the site has no selector.
func jobMatcherSlot(text string) string { return "«guess:" + text + "»" }

// LimitSlot returns a slot that expands to the site's value for the named threshold, or to text if the site
// does not override it.
func LimitSlot(name, text string) string { return "«limit:" + name + "=" + text + "»" }

var slotPattern = lazyregexp.New(`«(\w+):([^»]*)»`)

// Fill replaces every slot in form with its value for this site. If the slots are inside string literals, as
// in JSON, the caller must escape s.Selector first. Label names never need escaping.
func (s Site) Fill(form string) string {
	return slotPattern.ReplaceAllStringFunc(form, func(found string) string {
		parts := slotPattern.FindStringSubmatch(found)
		return s.fill(parts[1], parts[2])
	})
}

func (s Site) fill(kind, text string) string {
	switch kind {
	case "cluster":
		return s.Label()
	case "keep":
		copies := lists.Map(s.Keep, func(label string) string { return strings.ReplaceAll(text, "LABEL", label) })
		return strings.Join(copies, "")
	case "guess":
		return cmp.Or(s.Selector, text)
	case "selector":
		if s.Selector == "" {
			return ""
		}
		return strings.Replace(text, "SELECTOR", s.Selector, 1)
	case "limit":
		name, usual, _ := strings.Cut(text, "=")
		if value, ok := s.Limits[name]; ok {
			return strconv.FormatFloat(value, 'g', -1, 64)
		}
		return usual
	}
	panic("promql: there is no slot " + kind) // Forms are built only from bundled files.
}
