// Package filecheck finds the mistakes in rule files and in configurations of Alertmanager that promtool
// and amtool miss, for the commands check rules and check alertmanager.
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
	// maxDuration is for what no other limit counts, such as regular expressions and the analysis of
	// HTML templates. Real files take a fraction of a second.
	maxDuration = 10 * time.Second * slowdown
	// maxProblems is needed because aliases repeat a mistake.
	maxProblems = 1000
)

// checker collects the problems of a file.
type checker struct {
	file     string
	problems config.Problems
	trial    *trial // nil after a template has failed it
}

// finish runs the checks of a file that has been read, and returns its problems. If they take too
// long, they are left behind, and the checker must not be used again.
func (c *checker) finish(checks func(context.Context)) error {
	ctx, cancel := context.WithTimeout(context.Background(), maxDuration)
	defer cancel()

	_, err := textfile.Await(ctx, func() (struct{}, error) {
		checks(ctx)
		return struct{}{}, cmp.Or(ctx.Err(), c.err())
	})
	if errors.Is(err, context.DeadlineExceeded) {
		late := checker{file: c.file}
		late.fail(nil, "", "checking the file and its templates timed out after %s", maxDuration)
		return late.err()
	}
	return err
}

// try reports whether the template of a node is known to stay within the limits. After one that
// does not, no other is tried: many may call the same one, and each would use up the limits.
func (c *checker) try(n *yaml.Node, path, template string, data any) bool {
	if c.trial == nil {
		return false
	}
	if err := c.trial.run(template, data); err != nil {
		c.fail(n, path, "%s; the remaining templates were not run", err)
		c.trial = nil
	}
	return c.trial != nil
}

// fail records a problem at a node.
func (c *checker) fail(n *yaml.Node, key, format string, args ...any) {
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

// err returns all recorded problems, in the order of the file; nil if there are
// none.
func (c *checker) err() error {
	if len(c.problems) == 0 {
		return nil
	}
	slices.SortStableFunc(c.problems, func(a, b config.Problem) int {
		return cmp.Or(cmp.Compare(a.Origin.Line, b.Origin.Line), cmp.Compare(a.Origin.Column, b.Origin.Column))
	})
	return slices.Compact(c.problems)
}

// documents returns the documents of a YAML file, without empty ones and with their merge keys
// applied. It returns none if one of them is not YAML, or if their aliases expand too far.
func (c *checker) documents() []*yaml.Node {
	data, err := textfile.Read(c.file, config.MaxFile)
	if err != nil {
		c.fail(nil, "", "%s", textfile.Reason(err))
		return nil
	}

	// Prometheus and Alertmanager reject more of these characters than our parser.
	if line, column, why := textfile.Unprintable(data); why != "" {
		c.fail(&yaml.Node{Line: line, Column: column}, "", "invalid YAML: %s", why)
		return nil
	}

	all, err := config.Documents(data, math.MaxInt)
	if err != nil {
		line, column, why := config.InvalidYAML(data, err)
		c.fail(&yaml.Node{Line: line, Column: column}, "", "invalid YAML: %s", why)
		return nil
	}

	if line, column, why := config.ExpansionProblem(all); why != "" {
		c.fail(&yaml.Node{Line: line, Column: column}, "", "%s", why)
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

// checkMapping reports whether a node is a mapping. It records keys that occur twice, and
// characters that an editor or a web page replaced.
func (c *checker) checkMapping(n *yaml.Node, path string) bool {
	if line, column, why := config.Misprint(n); why != "" {
		c.fail(&yaml.Node{Line: line, Column: column}, "", "%s", why)
	}
	if n.Kind != yaml.MappingNode {
		c.fail(n, path, "must be a mapping")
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
				c.fail(k, path, "duplicate key (first at line %d)", line)
			}
			seen[k.Value] = k.Line
		})
	})
}
