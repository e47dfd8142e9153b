// Package yamlnode reads and edits YAML as a tree of nodes, which keeps comments, anchors and positions.
package yamlnode

import (
	"iter"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Get returns the value of a key in a mapping, or nil if the key is missing or its value is null. It follows aliases.
func Get(n *yaml.Node, key string) *yaml.Node {
	if n = Follow(n); n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	if i := Index(n, key); i >= 0 && !IsNull(n.Content[i+1]) {
		return Follow(n.Content[i+1])
	}
	return nil
}

// Index returns the index of a key in a mapping's Content, or -1 if the key is missing. The value is at the
// next index.
func Index(n *yaml.Node, key string) int {
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return i
		}
	}
	return -1
}

// Follow returns the target of an alias, or the node itself.
func Follow(n *yaml.Node) *yaml.Node {
	if n != nil && n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// Items returns the elements of a list.
func Items(n *yaml.Node) []*yaml.Node {
	if n = Follow(n); n == nil || n.Kind != yaml.SequenceNode {
		return nil
	}
	return lists.MapNonNil(n.Content, Follow)
}

// Present iterates over the non-null elements of a list and their indexes.
func Present(n *yaml.Node) iter.Seq2[int, *yaml.Node] {
	return func(yield func(int, *yaml.Node) bool) {
		for i, e := range Items(n) {
			if !IsNull(e) && !yield(i, e) {
				return
			}
		}
	}
}

// IsNull reports whether a node is null, which generated YAML often uses for unset values.
func IsNull(n *yaml.Node) bool { return Follow(n).Tag == "!!null" }

// ApplyMerges expands all merge keys (<<) in the tree rooted at n. Anchors precede their aliases, so a
// mapping has already been expanded by the time it is merged. An invalid merge key is left in place as an
// unknown key.
func ApplyMerges(n *yaml.Node) {
	for _, child := range n.Content {
		ApplyMerges(child)
	}
	at := Index(n, "<<")
	if n.Kind != yaml.MappingNode || at < 0 || n.Content[at].Tag != "!!merge" {
		return
	}

	sources := Items(n.Content[at+1])
	if sources == nil {
		sources = []*yaml.Node{Follow(n.Content[at+1])}
	}
	if slices.ContainsFunc(sources, func(s *yaml.Node) bool { return s.Kind != yaml.MappingNode }) {
		return
	}

	// The mapping's own keys take precedence, and then those of earlier sources.
	Drop(n, "<<")
	has := map[string]bool{}
	Each(n, "", func(k, _ *yaml.Node, _ string) { has[k.Value] = true })
	for _, source := range sources {
		Each(source, "", func(k, v *yaml.Node, _ string) {
			if !has[k.Value] {
				has[k.Value] = true
				n.Content = append(n.Content, k, v)
			}
		})
	}
}

// Text returns the scalar value of a key in a mapping, or "" if there is none.
func Text(n *yaml.Node, key string) string {
	if v := Get(n, key); v != nil && v.Kind == yaml.ScalarNode {
		return v.Value
	}
	return ""
}

// Bool reads a node as Prometheus and Alertmanager do, whose YAML library also takes words such as "yes" for booleans.
func Bool(n *yaml.Node) (value, ok bool) {
	if n == nil || n.Kind != yaml.ScalarNode || n.Style != 0 {
		return false, false
	}
	err := n.Decode(&value)
	return value, err == nil
}

// Set sets a key in a mapping. value is a node, a string or a bool.
func Set(n *yaml.Node, key string, value any) {
	v := Of(value)
	if i := Index(n, key); i >= 0 {
		v.LineComment = n.Content[i+1].LineComment
		n.Content[i+1] = v
		return
	}
	n.Content = append(n.Content, Of(key), v)
}

// Of converts a string or a bool to a scalar node. If value is already a node, it is returned unchanged.
func Of(value any) *yaml.Node {
	switch v := value.(type) {
	case *yaml.Node:
		return v
	case bool:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: strconv.FormatBool(v)}
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value.(string)}
}

// Drop removes keys from a mapping.
func Drop(n *yaml.Node, keys ...string) {
	for _, key := range keys {
		if i := Index(n, key); i >= 0 {
			n.Content = slices.Delete(n.Content, i, i+2)
		}
	}
}

// List returns a flow-style list that contains a single string.
func List(value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle, Content: []*yaml.Node{Of(value)}}
}

// Mapping builds a mapping from alternating keys and values.
func Mapping(pairs ...any) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; i+1 < len(pairs); i += 2 {
		Set(n, pairs[i].(string), pairs[i+1])
	}
	return n
}

// Clone returns a deep copy of a node.
func Clone(n *yaml.Node) *yaml.Node {
	c := *n
	c.Content = lists.Map(n.Content, Clone)
	return &c
}

// Expand returns a deep copy of a node in which each alias is replaced by its target. The copy has no anchors or
// comments, so it can be repeated in any document.
func Expand(n *yaml.Node) *yaml.Node {
	c := *Follow(n)
	c.Anchor, c.HeadComment, c.LineComment, c.FootComment = "", "", "", ""
	c.Content = lists.Map(c.Content, Expand)
	return &c
}

// Descend calls visit for n and all its descendants. It does not follow aliases, so each node is visited once.
func Descend(n *yaml.Node, visit func(*yaml.Node)) {
	visit(n)
	for _, child := range n.Content {
		Descend(child, visit)
	}
}

// Dump encodes v as YAML, formatted like the bundled files.
func Dump(v any) ([]byte, error) {
	return yaml.Dump(v, yaml.WithIndent(2), yaml.WithCompactSeqIndent(false), yaml.WithLineWidth(-1))
}

// Sequence returns a list of nodes.
func Sequence(elements ...*yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.SequenceNode, Content: elements}
}
