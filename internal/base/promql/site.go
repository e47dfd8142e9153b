// Package promql reads the bundled queries and templates with their real parsers, and adapts them to
// the labels of a site.
//
// That takes two steps, because Helm cannot run a parser. A parser turns a text into a form, which has
// a slot wherever sites differ. [Site.Fill] or the chart's _site.tpl then fills the slots.
package promql

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
)

// Cluster is our own name for the label that tells etcd clusters apart.
const Cluster = "cluster"

// Site is how one Prometheus labels etcd's series. The zero value stands for the bundled files.
type Site struct {
	ClusterLabel string   // "" for Cluster
	Keep         []string // the labels that every alert and recorded series keeps
	// OfClusters are those of Keep that the exporter puts on a cluster's series. No query depends on them.
	OfClusters []string
	Selector   string             // for etcd's own targets, as ParseSelector returns it
	Limits     map[string]float64 // those limits of the native rules that differ from the default
}

// Label returns the label that names the etcd cluster.
func (s Site) Label() string { return cmp.Or(s.ClusterLabel, Cluster) }

// Identity returns the labels that together tell one etcd cluster from all others.
func (s Site) Identity() []string { return append([]string{s.Label()}, s.Keep...) }

// IsDefault reports whether the bundled files fit the site as they are.
func (s Site) IsDefault() bool {
	return s.Label() == Cluster && len(s.Keep) == 0 && s.Selector == "" && len(s.Limits) == 0
}

// ClusterSlot stands for the label that names the etcd cluster. No slot may contain another.
const ClusterSlot = "«cluster:»"

// KeepSlot stands for the text once for each kept label, with its name in place of LABEL.
func KeepSlot(text string) string { return "«keep:" + text + "»" }

// selectorSlot stands for the text with the selector in place of SELECTOR, or without one for nothing.
func selectorSlot(text string) string { return "«selector:" + text + "»" }

// guessSlot stands for the selector, or without one for the text.
func guessSlot(text string) string { return "«guess:" + text + "»" }

// LimitSlot stands for the value of a limit, or for the text if it is not set.
func LimitSlot(name, text string) string { return "«limit:" + name + "=" + text + "»" }

var slot = regexp.MustCompile(`«(\w+):([^»]*)»`)

// Fill returns a form with its slots filled. If they stand inside of strings, as in JSON, the caller
// escapes s.Selector first; names of labels never need that.
func (s Site) Fill(form string) string {
	return slot.ReplaceAllStringFunc(form, func(found string) string {
		parts := slot.FindStringSubmatch(found)
		return s.fill(parts[1], parts[2])
	})
}

func (s Site) fill(kind, text string) string {
	switch kind {
	case "cluster":
		return s.Label()
	case "keep":
		return s.repeat(text)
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
	panic("promql: there is no slot " + kind) // Only our own files become forms.
}

func (s Site) repeat(text string) string {
	var all strings.Builder
	for _, label := range s.Keep {
		all.WriteString(strings.ReplaceAll(text, "LABEL", label))
	}
	return all.String()
}
