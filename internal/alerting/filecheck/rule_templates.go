package filecheck

import (
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// checkTemplate reports whether the template of a label or annotation is valid, and records a
// problem if not.
func (c *ruleChecker) checkTemplate(n *yaml.Node, path string) bool {
	if n == nil || n.Kind != yaml.ScalarNode {
		return false
	}
	if !strings.Contains(n.Value, "{{") {
		return true
	}

	doubt, err := promql.CheckTemplate(n.Value)
	if doubt != "" {
		c.doubts.addProblem(n, path, "%s", doubt)
	}
	if err != nil {
		c.addProblem(n, path, "%s", err)
		return false
	}
	return true
}
