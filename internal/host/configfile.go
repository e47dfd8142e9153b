package host

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Shape is the type of a value in the configuration file.
type Shape int

// The shapes of values.
const (
	Text Shape = iota
	Number
	Boolean
	List
	Section
	Null
	// Misplaced is a key that has the name of a flag, which etcd does not look for in that place.
	Misplaced
)

// tlsSections has the prefix of the flags for the keys in each section (securityConfig in server/embed/config.go).
var tlsSections = map[string]string{"client-transport-security": "", "peer-transport-security": "peer-"}

var tlsKeys = []string{"cert-file", "key-file", "client-cert-file", "client-key-file", "client-cert-auth", "trusted-ca-file", "auto-tls"}

// onlyInFile are the keys that have no flag of their name, and that we do not look into.
var onlyInFile = []string{
	"socket-options", "discovery-config", "experimental-snapshot-catch-up-entries", "backend-bbolt-freelist-type",
	"allowed-cn", "allowed-hostname", "skip-client-san-verification",
}

// ParseYAML returns the top of the first document in a file. Its errors never quote the content.
func ParseYAML(file string, text []byte) (*yaml.Node, error) {
	docs, err := config.Documents(text, 1)
	if err != nil {
		line, _, _ := config.InvalidYAML(text, err)
		return nil, fmt.Errorf("%s is not valid YAML", Origin{File: file, Line: line})
	}
	if len(docs) == 0 || len(docs[0].Content) == 0 {
		return &yaml.Node{Kind: yaml.MappingNode}, nil
	}
	return docs[0].Content[0], nil
}

// Keys returns the settings in a configuration file of etcd.
func Keys(file string, text []byte) (keys []Setting, err error) {
	top, err := ParseYAML(file, text)
	if err != nil {
		return nil, err
	}
	if shape := shapeOf(top); shape != Section && shape != Null {
		return nil, errors.New(file + " does not have lines of the form key: value")
	}

	for key, value := range Pairs(top) {
		prefix, isTLS := tlsSections[key.Value]
		if !isTLS {
			s := keyOf(file, key, value)
			if slices.Contains(tlsKeys, strings.TrimPrefix(s.Name, "peer-")) {
				s.Shape = Misplaced
			}
			keys = append(keys, s)
			continue
		}

		if shape := shapeOf(value); shape != Section && shape != Null {
			return nil, fmt.Errorf("%s (%s) does not have keys below it", key.Value, Origin{File: file, Line: key.Line})
		}
		for key, value := range Pairs(value) {
			s := keyOf(file, key, value)
			if slices.Contains(tlsKeys, s.Name) {
				s.Name = prefix + s.Name
			} else if !slices.Contains(onlyInFile, s.Name) {
				s.Shape = Misplaced
			}
			keys = append(keys, s)
		}
	}
	return slices.DeleteFunc(keys, func(s Setting) bool { return slices.Contains(onlyInFile, s.Name) }), nil
}

// TakesLines reports whether etcd would see a key in a line after the end of its configuration file. That is not
// so in JSON, below indented keys, or after the end of the first document.
func TakesLines(text []byte) bool {
	const key = "appended"
	keys, err := Keys("", slices.Concat(text, []byte("\n"+key+": true\n")))
	return err == nil && len(keys) > 0 && keys[len(keys)-1].Name == key
}

// keyOf ignores the case of a key, as the package json does, through which etcd reads the file.
func keyOf(file string, key, value *yaml.Node) Setting {
	s := Setting{
		Name: strings.ToLower(key.Value), Written: key.Value, Value: value.Value, Form: Key,
		Origin: Origin{File: file, Line: key.Line}, Shape: shapeOf(value),
	}

	switch s.Shape {
	case Boolean:
		if KindOf(s.Name) == Switch {
			s.Value = fmt.Sprint(slices.Contains([]string{"true", "yes", "y", "on"}, strings.ToLower(value.Value)))
		}
	case List:
		var items []string
		for _, item := range value.Content {
			items = append(items, item.Value)
		}
		s.Value = strings.Join(items, ",")
	}
	return s
}

// shapeOf follows YAML 1.1, as etcd does, in which yes and off are booleans.
func shapeOf(n *yaml.Node) Shape {
	switch tag := n.ShortTag(); {
	case n.Kind == yaml.SequenceNode:
		return List
	case n.Kind == yaml.MappingNode:
		return Section
	case tag == "!!null":
		return Null
	case tag == "!!int", tag == "!!float":
		return Number
	case tag == "!!bool", n.Style == 0 && slices.Contains([]string{"yes", "no", "y", "n", "on", "off"}, strings.ToLower(n.Value)):
		return Boolean
	}
	return Text
}

// IsText reports whether a value of YAML is a string.
func IsText(n *yaml.Node) bool { return shapeOf(n) == Text }

// Pairs returns the keys of a mapping with their values; none for anything else.
func Pairs(n *yaml.Node) func(yield func(key, value *yaml.Node) bool) {
	return func(yield func(key, value *yaml.Node) bool) {
		for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
			value := n.Content[i+1]
			if value.Alias != nil {
				value = value.Alias
			}
			if !yield(n.Content[i], value) {
				return
			}
		}
	}
}

// At returns the value at a path of keys; an empty node if there is none.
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
