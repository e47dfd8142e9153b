package config

import (
	"fmt"

	"go.yaml.in/yaml/v4"
)

// These limits apply to YAML in the formats of other programs, which allow aliases and merge keys.
// A few lines of those can stand for billions of values, or contain themselves.
const (
	maxExpandedValues = 500_000
	maxExpandedText   = 16 << 20 // bytes
	maxExpandedDepth  = 100
)

// ExpansionProblem returns where and why the documents of a file are too large if every alias is
// replaced by its value. If the message is "", aliases can be followed without further checks.
func ExpansionProblem(docs []*yaml.Node) (line, column int, message string) {
	var e expansion
	for _, doc := range docs {
		if at, limit := e.add(doc, 0); at != nil {
			return at.Line, at.Column, "with its aliases expanded, the file exceeds the limit of " + limit
		}
	}
	return 0, 0, ""
}

// CheckExpansion is ExpansionProblem for a text that another parser is about to read.
func CheckExpansion(text []byte) error {
	docs, _ := Documents(text, 1) // That parser reports invalid YAML.
	if line, column, why := ExpansionProblem(docs); why != "" {
		return fmt.Errorf("line %d, column %d: %s", line, column, why)
	}
	return nil
}

// expansion is the size of what has been visited so far.
type expansion struct{ values, bytes int }

// add counts n and all that it stands for, until a limit is exceeded. It then returns the
// outermost alias that it was following, or the node itself.
func (e *expansion) add(n *yaml.Node, depth int) (at *yaml.Node, limit string) {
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
