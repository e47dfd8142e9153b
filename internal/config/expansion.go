package config

import (
	"fmt"

	"go.yaml.in/yaml/v4"
)

// These limits apply to YAML files of other programs, whose formats allow aliases and merge keys. A few lines
// of aliases can expand to billions of values or form a cycle.
const (
	maxExpandedValues = 500_000
	maxExpandedText   = 16 << 20 // bytes
	maxExpandedDepth  = 100
)

// ExpansionProblem checks whether docs would exceed a size limit once all aliases are expanded. If so, it
// returns the position and a description. An empty message means that aliases can be followed without further
// checks.
func ExpansionProblem(docs []*yaml.Node) (line, column int, message string) {
	var e expandedSize
	for _, doc := range docs {
		if at, limit := e.add(doc, 0); at != nil {
			return at.Line, at.Column, "with its aliases expanded, the file exceeds the limit of " + limit
		}
	}
	return 0, 0, ""
}

// CheckExpansion applies ExpansionProblem to YAML text before it is passed to another parser.
func CheckExpansion(text []byte) error {
	docs, _ := ParseYAMLDocuments(text, 1) // The caller's parser reports invalid YAML.
	if line, column, why := ExpansionProblem(docs); why != "" {
		return fmt.Errorf("line %d, column %d: %s", line, column, why)
	}
	return nil
}

// expandedSize accumulates the size of a YAML document as its aliases are expanded.
type expandedSize struct{ values, bytes int }

// add counts n and its descendants, following aliases, and stops when a limit is exceeded. In that case it
// returns the limit and the outermost alias being expanded, or the offending node if there is no such alias.
func (e *expandedSize) add(n *yaml.Node, depth int) (at *yaml.Node, limit string) {
	e.values++
	e.bytes += len(n.Value)
	switch {
	case e.values > maxExpandedValues:
		return n, fmt.Sprintf("%d values", maxExpandedValues)
	case e.bytes > maxExpandedText:
		return n, fmt.Sprintf("%d MiB", maxExpandedText>>20)
	case depth > maxExpandedDepth:
		return n, fmt.Sprintf("%d levels", maxExpandedDepth)
	}

	if n.Kind == yaml.AliasNode {
		if at, limit := e.add(n.Alias, depth); at != nil {
			return n, limit
		}
	}
	for _, child := range n.Content {
		if at, limit := e.add(child, depth+1); at != nil {
			return at, limit
		}
	}
	return nil, ""
}
