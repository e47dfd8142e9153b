package dashboards

import (
	"encoding/json"
	"strings"
)

// node is a value of a JSON text, with its place. A form is no valid JSON, so no encoder can write it.
type node struct {
	key      string // in the parent object, or "" in a list
	value    any    // a string, a number or the like, or the opening bracket
	parent   *node
	children []*node

	// In the text, the key begins at from and the value at start. Both end before to.
	from, start, to int
}

// readNode reads the next value of the text that dec decodes.
func readNode(dec *json.Decoder, text string, parent *node) (*node, error) {
	next := func() int { return len(text) - len(strings.TrimLeft(text[dec.InputOffset():], ",: \n")) }

	n := &node{parent: parent, from: next()}
	if parent != nil && parent.value == json.Delim('{') {
		key, err := dec.Token()
		if err != nil {
			return nil, err
		}
		n.key, _ = key.(string) // The decoder accepts no other key.
	}

	var err error
	n.start = next()
	if n.value, err = dec.Token(); err != nil {
		return nil, err
	}

	if _, opens := n.value.(json.Delim); opens {
		for dec.More() {
			child, err := readNode(dec, text, n)
			if err != nil {
				return nil, err
			}
			n.children = append(n.children, child)
		}
		_, err = dec.Token()
	}
	n.to = int(dec.InputOffset())
	return n, err
}

// get returns the string that an object has under a key, or "".
func (n *node) get(key string) string {
	for _, child := range n.children {
		if text, ok := child.value.(string); ok && child.key == key {
			return text
		}
	}
	return ""
}

// title returns the title of the panel that a node is part of.
func (n *node) title() string {
	for n.parent != nil && n.get("title") == "" {
		n = n.parent
	}
	return n.get("title")
}

// escaped returns a text as it stands inside a JSON string of the bundled files.
func escaped(text string) string {
	var quoted strings.Builder
	enc := json.NewEncoder(&quoted)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(text) // Every string can be encoded.
	return quoted.String()[1 : quoted.Len()-len("\"\n")]
}
