package rules

import (
	"iter"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// get returns the value of a key in a mapping, nil if there is none or it is null. It
// follows an alias.
func get(n *yaml.Node, key string) *yaml.Node {
	if n = follow(n); n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	if i := index(n, key); i >= 0 && !isNull(n.Content[i+1]) {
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

// present returns the elements of a list that are not null, with their positions.
func present(n *yaml.Node) iter.Seq2[int, *yaml.Node] {
	return func(yield func(int, *yaml.Node) bool) {
		for i, e := range items(n) {
			if !isNull(e) && !yield(i, e) {
				return
			}
		}
	}
}

// isNull reports whether a value is null, which is how programs write that there is none.
func isNull(n *yaml.Node) bool { return follow(n).Tag == "!!null" }

// applyMerges replaces the merge keys (<<) from n down by the keys that they stand for. An anchor
// precedes its aliases, so what is merged has none left. An invalid one stays, as an unknown key.
func applyMerges(n *yaml.Node) {
	for _, child := range n.Content {
		applyMerges(child)
	}
	at := index(n, "<<")
	if n.Kind != yaml.MappingNode || at < 0 || n.Content[at].Tag != "!!merge" {
		return
	}

	sources := items(n.Content[at+1])
	if sources == nil {
		sources = []*yaml.Node{follow(n.Content[at+1])}
	}
	if slices.ContainsFunc(sources, func(s *yaml.Node) bool { return s.Kind != yaml.MappingNode }) {
		return
	}

	// The mapping's own keys take precedence, and then those of earlier sources.
	drop(n, "<<")
	has := map[string]bool{}
	each(n, "", func(k, _ *yaml.Node, _ string) { has[k.Value] = true })
	for _, source := range sources {
		each(source, "", func(k, v *yaml.Node, _ string) {
			if !has[k.Value] {
				has[k.Value] = true
				n.Content = append(n.Content, k, v)
			}
		})
	}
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

// descend calls visit for n and all nodes below it. What an alias stands for is visited only once.
func descend(n *yaml.Node, visit func(*yaml.Node)) {
	visit(n)
	for _, child := range n.Content {
		descend(child, visit)
	}
}

// dump writes YAML in the layout of the bundled files.
func dump(v any) ([]byte, error) {
	return yaml.Dump(v, yaml.WithIndent(2), yaml.WithCompactSeqIndent(false), yaml.WithLineWidth(-1))
}
