package config

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"
)

// readList reads a list of strings.
func (d *document) readList(n *yaml.Node, path string) (list []string, items []Origin) {
	for i, e := range n.Content {
		if d.checkString(e, path+"["+strconv.Itoa(i)+"]", false) {
			list, items = append(list, e.Value), append(items, d.origin(e))
		}
	}
	return list, items
}

// readStringMap reads a mapping of strings, as a map[string]string or map[string]Secret.
func (d *document) readStringMap(n *yaml.Node, path string, secret bool) any {
	shown, hidden := map[string]string{}, map[string]Secret{}
	seen := map[string]Origin{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := n.Content[i], n.Content[i+1]
		full := printablePath(joinPath(path, k.Value))
		if !d.checkString(k, path, secret) || !d.checkString(v, full, secret) {
			continue
		}
		if first, twice := seen[k.Value]; twice {
			d.fail(d.origin(k), full, "duplicate key (first used %s)", first.location())
			continue
		}
		seen[k.Value] = d.origin(k)
		shown[k.Value], hidden[k.Value] = v.Value, Secret(v.Value)
	}
	if secret {
		return hidden
	}
	return shown
}

// checkString reports whether n is a string, and records a problem if it is not.
func (d *document) checkString(n *yaml.Node, path string, secret bool) bool {
	if d.refuseAlias(n, path) {
		return false
	}
	if n.Kind != yaml.ScalarNode || n.Tag != "!!str" {
		d.fail(d.origin(n), path, "expected %s, got %s", kindText.expected, describeNode(n, secret))
		return false
	}
	return true
}

// describeNode describes n for an error message about an unexpected type. If n may be a secret, the description
// includes only its type.
func describeNode(n *yaml.Node, secret bool) string {
	switch {
	case hasKind(n, yaml.SequenceNode):
		return "a list"
	case hasKind(n, yaml.MappingNode):
		return "a mapping"
	case n.Kind != yaml.ScalarNode || !strings.HasPrefix(n.Tag, "!!"):
		return "a value with a tag"
	case n.Tag == "!!null":
		return "nothing"
	case n.Tag == "!!str" && secret:
		return "a string"
	case n.Tag == "!!str":
		return Quote(n.Value)
	case secret && scalarTypeNames[n.Tag] != "":
		return scalarTypeNames[n.Tag]
	case secret:
		return "something else"
	}
	return Quote(n.Value) + " without quotes"
}

// scalarTypeNames maps the YAML tags of non-string scalars to their descriptions in error messages.
var scalarTypeNames = map[string]string{"!!int": "a number", "!!float": "a number", "!!bool": "a boolean", "!!timestamp": "a date"}

// suggestKey returns the key that the user probably meant by an unknown name. In order, it looks for the same
// name in a subsection, a similar name in the same section, and the same name anywhere else.
func (d *document) suggestKey(name string, s *node) string {
	if len(d.problems) > maxProblems { // the error will not be shown anyway
		return ""
	}

	prefix := ""
	if s.key != nil {
		prefix = s.key.path + "."
		if s.isSectionList() {
			prefix = s.key.path + "[]."
		}
	}

	// A key in a subsection is hardly meant for another part of the file.
	section, subsection, _ := strings.Cut(prefix, ".")
	isNested := subsection != ""

	elsewhere := ""
	for _, k := range keys {
		if !strings.HasSuffix(k.path, "."+name) {
			continue
		}
		if below, ok := strings.CutPrefix(k.path, prefix); ok {
			return below
		}
		if !isNested || strings.HasPrefix(k.path, section+".") {
			elsewhere = cmp.Or(elsewhere, k.path)
		}
	}

	if similar := ClosestMatch(name, s.childNames); similar != "" {
		return similar
	}
	for _, k := range s.childNames {
		if len(name) > 2 && strings.HasPrefix(k, name) {
			return k
		}
	}
	return elsewhere
}

func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// printablePath formats a path in one line, even if its keys contain special characters.
func printablePath(path string) string {
	path = Masked(path)
	if r := []rune(path); len(r) > 120 {
		path = string(r[:120]) + "..."
	}
	if path == "" || strings.ContainsFunc(path, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(path)
	}
	return path
}
