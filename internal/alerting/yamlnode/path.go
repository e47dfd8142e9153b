package yamlnode

import (
	"fmt"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// maxKey is how many characters of a key the paths below it repeat.
const maxKey = 100

// Each calls do for the keys of a mapping, with their paths.
func Each(n *yaml.Node, path string, do func(k, v *yaml.Node, path string)) {
	if n = Follow(n); n == nil || n.Kind != yaml.MappingNode {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		do(n.Content[i], Follow(n.Content[i+1]), KeyPath(path, n.Content[i].Value))
	}
}

// Walk calls do for every node of a kind, from n down, except null. It visits the target of an
// alias only where the target is defined.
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

// KeyPath returns the path of a key below path.
func KeyPath(path, key string) string {
	if len(key) > maxKey {
		key = fmt.Sprintf("%.*s...", maxKey, key)
	}
	if path == "" {
		return key
	}
	return path + "." + key
}

// IndexPath returns the path of an element of the list at path.
func IndexPath(path string, i int) string { return path + "[" + strconv.Itoa(i) + "]" }
