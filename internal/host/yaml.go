package host

import (
	"errors"
	"fmt"
	"slices"

	yaml2 "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// etcd and the kubelet parse YAML with version 2 of the library, which does not report line numbers. This
// file therefore uses version 4 to locate keys, and version 2 to decide what is invalid and which type a
// value has.

// ErrUnsupportedYAML is returned for YAML that may be valid but that we cannot interpret.
var ErrUnsupportedYAML = errors.New("the file uses YAML features that etcd-monitor cannot check")

// ParseYAML returns the root node of the first document in a file, with aliases and merges resolved and
// overridden keys removed. Its errors never quote the file's content.
func ParseYAML(file string, text []byte) (*yaml.Node, error) {
	docs, err := config.ParseYAMLDocuments(text, 1)
	if err != nil {
		if yaml2.Unmarshal(text, new(any)) == nil {
			return nil, ErrUnsupportedYAML
		}
		line, _, _ := config.DescribeYAMLError(text, err)
		return nil, fmt.Errorf("%s is not valid YAML", Origin{File: file, Line: line})
	}
	if len(docs) == 0 || len(docs[0].Content) == 0 {
		return &yaml.Node{Kind: yaml.MappingNode}, nil
	}

	r := aliasResolver{budget: 2*len(text) + 64<<10}
	top := r.resolve(docs[0].Content[0], 0)
	if r.budget < 0 {
		return nil, ErrUnsupportedYAML
	}
	return top, nil
}

// aliasResolver copies a document and expands its aliases. It has a size budget, because aliases can make a small
// document huge or infinite.
type aliasResolver struct {
	budget int // the remaining budget; a node costs 1 plus the length of its value
}

func (r *aliasResolver) resolve(n *yaml.Node, depth int) *yaml.Node {
	const maxDepth = 64
	if n.Alias != nil {
		n = n.Alias
	}
	if r.budget -= 1 + len(n.Value); depth > maxDepth {
		r.budget = -1
	}
	if r.budget < 0 || len(n.Content) == 0 {
		return n
	}

	copied := *n
	copied.Content = nil
	for _, child := range n.Content {
		if r.budget >= 0 {
			copied.Content = append(copied.Content, r.resolve(child, depth+1))
		}
	}
	if n.Kind == yaml.MappingNode && r.budget >= 0 {
		copied.Content = applyMerges(&copied)
	}
	return &copied
}

// applyMerges returns the content of a mapping with merges applied and duplicate keys removed. As in yaml v2, the
// last occurrence of a key wins, even if it comes from a merge. Within a list of merges, the first one wins.
func applyMerges(mapping *yaml.Node) []*yaml.Node {
	var pairs [][]*yaml.Node
	for key, value := range Pairs(mapping) {
		if key.Value != "<<" || key.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 {
			pairs = append(pairs, []*yaml.Node{key, value})
			continue
		}

		sources := []*yaml.Node{value}
		if value.Kind == yaml.SequenceNode {
			sources = value.Content
		}
		for _, source := range slices.Backward(sources) {
			for key, value := range Pairs(source) {
				pairs = append(pairs, []*yaml.Node{key, value})
			}
		}
	}
	return slices.Concat(lastOfEach(pairs, func(pair []*yaml.Node) string { return pair[0].Value })...)
}

// scalar decodes a value as yaml v2 does, which treats yes and off as booleans.
func scalar(n *yaml.Node) any {
	const longestNumber = 64
	var typed struct{ Value any }
	if n.Style != 0 || len(n.Value) > longestNumber || yaml2.Unmarshal([]byte("value: "+n.Value), &typed) != nil {
		return n.Value
	}
	return typed.Value
}

func shapeOf(n *yaml.Node) Shape {
	switch n.Kind {
	case yaml.SequenceNode:
		return List
	case yaml.MappingNode:
		return Section
	}

	switch scalar(n).(type) {
	case nil:
		return Null
	case bool:
		return Boolean
	case int, int64, uint64, float64:
		return Number
	}
	return Text
}

// IsText reports whether a YAML value can be decoded as a string, which includes null.
func IsText(n *yaml.Node) bool { return slices.Contains([]Shape{Text, Null}, shapeOf(n)) }

// IsTrue reports whether a YAML value is the boolean true, in any of its spellings.
func IsTrue(n *yaml.Node) bool { return scalar(n) == true }

// Pairs iterates over the keys and values of a mapping. It yields nothing for any other node.
func Pairs(n *yaml.Node) func(yield func(key, value *yaml.Node) bool) {
	return func(yield func(key, value *yaml.Node) bool) {
		for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
			if !yield(n.Content[i], n.Content[i+1]) {
				return
			}
		}
	}
}

// At returns the value at a path of keys, or an empty node if there is none.
func At(n *yaml.Node, path ...string) *yaml.Node {
	for _, name := range path {
		found := &yaml.Node{}
		for key, value := range Pairs(n) {
			if key.Value == name {
				found = value
			}
		}
		n = found
	}
	return n
}
