// Package filecheck finds mistakes in rule files and Alertmanager configurations that promtool and amtool
// miss. It implements the `check rules` and `check alertmanager` commands.
package filecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// checkTimeout is the timeout for checking a file. It bounds work that no other limit covers, such as
	// matching regular expressions and analysing HTML templates. Real files take a fraction of a second.
	checkTimeout = 10 * time.Second * slowdown
	// maxProblems caps the number of reported problems, because YAML aliases can repeat one mistake many times.
	maxProblems = 1000
)

// checker collects the problems found in one file.
type checker struct {
	file     string
	problems config.Problems
	sandbox  *sandbox // set to nil once a template exceeds a limit
}

// runWithTimeout runs the checks on a parsed file and returns the problems found. If the checks time out, their
// goroutine is abandoned and the checker must not be used again.
func (c *checker) runWithTimeout(checks func(context.Context)) error {
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()

	_, err := textfile.Await(ctx, func() (struct{}, error) {
		checks(ctx)
		return struct{}{}, cmp.Or(ctx.Err(), c.err())
	})
	if errors.Is(err, context.DeadlineExceeded) {
		late := checker{file: c.file}
		late.addProblem(nil, "", "checking the file and its templates timed out after %s", checkTimeout)
		return late.err()
	}
	return err
}

// runInSandbox runs a node's template in the sandbox and reports whether it stayed within the limits. After the first
// failure it runs no more templates, because many may call the same faulty template and each would exhaust
// the limits again.
func (c *checker) runInSandbox(n *yaml.Node, path, template string, data any) bool {
	if c.sandbox == nil {
		return false
	}
	if err := c.sandbox.run(template, data); err != nil {
		c.addProblem(n, path, "%s; the remaining templates were not run", err)
		c.sandbox = nil
	}
	return c.sandbox != nil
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

	// Prometheus and Alertmanager reject some unprintable characters that our YAML parser accepts.
	if line, column, why := textfile.Unprintable(data); why != "" {
		c.addProblem(&yaml.Node{Line: line, Column: column}, "", "invalid YAML: %s", why)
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
