package dashboards

import (
	"encoding/json"
	"encoding/json/jsontext"
	"strings"
)

// jsonNode is a JSON value together with its position in the source text. The positions let Form edit the text in
// place, because text with placeholders is not valid JSON and an encoder could not produce it.
type jsonNode struct {
	key      string // key in the parent object, or "" for an array element
	value    any    // a scalar, or the opening json.Delim of an object or array
	parent   *jsonNode
	children []*jsonNode

	// These are byte offsets in the source text: "from" is where the key begins, "start" is where the value
	// begins, and "to" is just past the end of the value.
	from, start, to int
}

// readNode reads the next JSON value and its children from dec. The text argument must be the complete input of dec.
func readNode(dec *json.Decoder, text string, parent *jsonNode) (*jsonNode, error) {
	next := func() int { return len(text) - len(strings.TrimLeft(text[dec.InputOffset():], ",: \n")) }

	n := &jsonNode{parent: parent, from: next()}
	if parent != nil && parent.value == json.Delim('{') {
		key, err := dec.Token()
		if err != nil {
			return nil, err
		}
		n.key, _ = key.(string) // JSON object keys are always strings.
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

// stringField returns the string value of key in the JSON object n, or "" if there is none.
func (n *jsonNode) stringField(key string) string {
	for _, child := range n.children {
		if text, ok := child.value.(string); ok && child.key == key {
			return text
		}
	}
	return ""
}

// panelTitle returns the title of the panel that a node is part of.
func (n *jsonNode) panelTitle() string {
	for n.parent != nil && n.stringField("title") == "" {
		n = n.parent
	}
	return n.stringField("title")
}

// escapeJSON escapes text for use inside a JSON string, without adding quotes. As in the bundled dashboards,
// HTML characters are not escaped.
func escapeJSON(text string) string {
	quoted, _ := jsontext.AppendQuote(nil, text) // The only possible error is invalid UTF-8, which is replaced.
	return string(quoted[1 : len(quoted)-1])
}
