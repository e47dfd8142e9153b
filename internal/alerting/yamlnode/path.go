package yamlnode

import (
	"fmt"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// maxKeyLen is the maximum number of characters of a key that are included in a path.
const maxKeyLen = 100

// Each calls do with every key of a mapping, its value and its path.
func Each(n *yaml.Node, path string, do func(k, v *yaml.Node, path string)) {
	if n = Follow(n); n == nil || n.Kind != yaml.MappingNode {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		do(n.Content[i], Follow(n.Content[i+1]), KeyPath(path, n.Content[i].Value))
	}
}

// Walk calls do for every non-null node of the given kind in the tree rooted at n. It does not follow
// aliases, so an anchored node is visited only where it is defined.
func Walk(n *yaml.Node, kind yaml.Kind, path, key string, do func(n *yaml.Node, path, key string)) {
	if n.Kind == kind && !IsNull(n) {
		do(n, path, key)
	}
	switch n.Kind {
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			Walk(n.Content[i+1], kind, KeyPath(path, n.Content[i].Value), n.Content[i].Value, do)
		}
	case yaml.SequenceNode:
		for i, e := range n.Content {
			Walk(e, kind, IndexPath(path, i), key, do)
		}
	}
}

// KeyPath appends key to a dotted path, truncating the key if it is very long.
func KeyPath(path, key string) string {
	if len(key) > maxKeyLen {
		key = fmt.Sprintf("%.*s...", maxKeyLen, key)
	}
	if path == "" {
		return key
	}
	return path + "." + key
}

// IndexPath returns the path of an element of the list at path.
func IndexPath(path string, i int) string { return path + "[" + strconv.Itoa(i) + "]" }
