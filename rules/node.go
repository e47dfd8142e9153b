package rules

import (
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// get returns the value of a key in a mapping, nil if there is none. It follows
// an alias.
func get(n *yaml.Node, key string) *yaml.Node {
	if n = follow(n); n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	if i := index(n, key); i >= 0 {
		return follow(n.Content[i+1])
	}
	return nil
}

// index returns the position of a key in a mapping, -1 if it is missing. Its value follows it.
func index(n *yaml.Node, key string) int {
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return i
		}
	}
	return -1
}

// follow returns the target of an alias, or the node itself.
func follow(n *yaml.Node) *yaml.Node {
	if n != nil && n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// items returns the elements of a list.
func items(n *yaml.Node) []*yaml.Node {
	if n = follow(n); n == nil || n.Kind != yaml.SequenceNode {
		return nil
	}
	list := make([]*yaml.Node, len(n.Content))
	for i, e := range n.Content {
		list[i] = follow(e)
	}
	return list
}

// text returns a scalar in a mapping, "" if there is none.
func text(n *yaml.Node, key string) string {
	if v := get(n, key); v != nil && v.Kind == yaml.ScalarNode {
		return v.Value
	}
	return ""
}

// set sets a key in a mapping. value is a node, a string or a bool.
func set(n *yaml.Node, key string, value any) {
	v := nodeOf(value)
	if i := index(n, key); i >= 0 {
		v.LineComment = n.Content[i+1].LineComment
		n.Content[i+1] = v
		return
	}
	n.Content = append(n.Content, nodeOf(key), v)
}

// nodeOf returns a node for a string or a bool, and a node as it is.
func nodeOf(value any) *yaml.Node {
	switch v := value.(type) {
	case *yaml.Node:
		return v
	case bool:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: strconv.FormatBool(v)}
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value.(string)}
}

// drop removes keys from a mapping.
func drop(n *yaml.Node, keys ...string) {
	for _, key := range keys {
		if i := index(n, key); i >= 0 {
			n.Content = slices.Delete(n.Content, i, i+2)
		}
	}
}

// list returns a list of one string, on one line.
func list(value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle, Content: []*yaml.Node{nodeOf(value)}}
}

// mapping returns a mapping with the given keys and values: key, value, key,
// value.
func mapping(pairs ...any) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; i+1 < len(pairs); i += 2 {
		set(n, pairs[i].(string), pairs[i+1])
	}
	return n
}

// clone returns a deep copy of a node.
func clone(n *yaml.Node) *yaml.Node {
	c := *n
	c.Content = make([]*yaml.Node, len(n.Content))
	for i, e := range n.Content {
		c.Content[i] = clone(e)
	}
	return &c
}
