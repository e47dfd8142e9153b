package filecheck

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// These patterns find metric names without Prometheus's parser, which would reject other dialects of PromQL.
var (
	stringOrComment = lazyregexp.New(`"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|#.*|` + "`[^`]*`")
	labelList       = lazyregexp.New(`(?i)\{[^}]*\}|\b(by|without|on|ignoring|group_left|group_right)\s*\([\w\s,"]*\)`)
	identifier      = lazyregexp.New(`[\w:]+`)
	histogramSuffix = lazyregexp.New(`_(bucket|sum|count)$`)
)

// ownNames returns the names of etcd-monitor's metrics and recorded series in an expression.
func ownNames(expr string) []string {
	expr = stringOrComment.ReplaceAllString(expr, `""`)
	expr = labelList.ReplaceAllString(expr, " ")
	return slices.DeleteFunc(identifier.FindAllString(expr, -1), func(name string) bool {
		return !strings.HasPrefix(name, "etcd_monitor") && !strings.HasPrefix(name, "etcd_apiserver:")
	})
}

// noteRecord notes that the file records a series.
func (c *ruleChecker) noteRecord(name string) {
	c.recorded[name] = true
	if strings.Contains(name, ":") && c.metricExists(name) {
		c.isBundled = true
	}
}

// checkNames checks that the metrics and recorded series in a rule's expression exist.
func (c *ruleChecker) checkNames(r, expr *yaml.Node, path string) {
	// The native rules use the exporter's recorded series if they exist, but also work without them.
	native := yamlnode.Text(yamlnode.Get(r, "labels"), "origin") == rulefile.Native ||
		strings.HasPrefix(yamlnode.Text(r, "record"), "etcd_server:")

	for _, name := range ownNames(expr.Value) {
		switch {
		case c.recorded[name], native && strings.HasPrefix(name, "etcd_monitor:"):
		case strings.Contains(name, ":"):
			// A site's own file is loaded beside the bundled ones, but a bundled file must be complete.
			if c.isBundled || !c.metricExists(name) {
				c.addProblem(expr, path, "no rule in this file records %s", name)
			}
		case !c.metricExists(name) && !c.metricExists(histogramSuffix.ReplaceAllString(name, "")):
			c.addProblem(expr, path, "there is no metric %s", name)
		}
	}
}
