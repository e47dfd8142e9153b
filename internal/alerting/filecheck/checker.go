// Package filecheck finds mistakes in rule files and Alertmanager configurations that promtool and amtool
// miss. It implements the `check rules` and `check alertmanager` commands.
package filecheck

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// maxProblems caps the number of reported problems, because YAML aliases can repeat one mistake many times.
const maxProblems = 1000

// checker collects the problems found in one file.
type checker struct {
	file     string
	problems config.Problems
}

// addProblem records a problem at a node.
func (c *checker) addProblem(n *yaml.Node, key, format string, args ...any) {
	switch {
	case len(c.problems) > maxProblems:
		return
	case len(c.problems) == maxProblems:
		n, key, format, args = nil, "", "too many problems: only the first %d are listed", []any{maxProblems}
	}

	o := config.Origin{Source: config.InFile, Name: c.file}
	if n != nil {
		o.Line, o.Column = n.Line, n.Column
	}
	c.problems = append(c.problems, config.Problem{Origin: o, Key: key, Message: fmt.Sprintf(format, args...)})
}

// err returns all recorded problems sorted by position in the file, or nil if there are none.
func (c *checker) err() error {
	if len(c.problems) == 0 {
		return nil
	}
	return c.sorted()
}

func (c *checker) sorted() config.Problems {
	slices.SortStableFunc(c.problems, func(a, b config.Problem) int {
		return cmp.Or(cmp.Compare(a.Origin.Line, b.Origin.Line), cmp.Compare(a.Origin.Column, b.Origin.Column))
	})
	return slices.Compact(c.problems)
}

// parseDocuments parses the file and returns its non-empty YAML documents with merge keys expanded. It records a
// problem and returns nil if the file is unreadable or invalid, or if its aliases exceed the expansion
// limits.
func (c *checker) parseDocuments() []*yaml.Node {
	data, err := textfile.Read(c.file, config.MaxFile)
	if err != nil {
		c.addProblem(nil, "", "%s", textfile.Reason(err))
		return nil
	}

	// Our parser accepts these control characters, but the one in Prometheus and Alertmanager does not.
	if at := bytes.IndexFunc(data, func(r rune) bool { return r >= 0x7f && r <= 0x9f && r != 0x85 }); at >= 0 {
		line := 1 + bytes.Count(data[:at], []byte("\n"))
		c.addProblem(&yaml.Node{Line: line, Column: 1}, "", "invalid YAML: control characters are not allowed")
		return nil
	}

	all, err := config.ParseYAMLDocuments(data, math.MaxInt)
	if err != nil {
		line, column, why := config.DescribeYAMLError(data, err)
		c.addProblem(&yaml.Node{Line: line, Column: column}, "", "invalid YAML: %s", why)
		return nil
	}

	if line, column, why := config.ExpansionProblem(all); why != "" {
		c.addProblem(&yaml.Node{Line: line, Column: column}, "", "%s", why)
		return nil
	}

	var docs []*yaml.Node
	for _, doc := range all {
		if len(doc.Content) > 0 && !yamlnode.IsNull(doc.Content[0]) {
			yamlnode.ApplyMerges(doc)
			docs = append(docs, doc.Content[0])
		}
	}
	return docs
}

// checkMapping reports whether a node is a mapping. It also records problems for duplicate keys, and for
// typographic characters substituted by an editor or a web page.
func (c *checker) checkMapping(n *yaml.Node, path string) bool {
	if line, column, why := config.MisleadingChar(n); why != "" {
		c.addProblem(&yaml.Node{Line: line, Column: column}, "", "%s", why)
	}
	if n.Kind != yaml.MappingNode {
		c.addProblem(n, path, "must be a mapping")
		return false
	}
	c.checkDuplicateKeys(n, path)
	return true
}

// checkDuplicateKeys finds duplicate keys, of which only one would take effect.
func (c *checker) checkDuplicateKeys(n *yaml.Node, path string) {
	yamlnode.Walk(n, yaml.MappingNode, path, "", func(n *yaml.Node, path, _ string) {
		seen := map[string]int{}
		yamlnode.Each(n, path, func(k, _ *yaml.Node, path string) {
			if line, ok := seen[k.Value]; ok {
				c.addProblem(k, path, "duplicate key (first at line %d)", line)
			}
			seen[k.Value] = k.Line
		})
	})
}
