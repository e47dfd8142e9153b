package etcdlog

import (
	"bytes"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// shipped is what the object of a log shipper holds. Every shipper has its own layout, but they use
// few names, at any depth.
type shipped struct {
	line   []byte
	source []byte
	rank   int  // of the source
	nested bool // the line is not at the top
}

// sourceRanks says how well a label tells members apart, by the letters at the end of its path. All
// pods of etcd have one name for their container, and all hosts one for their file.
var sourceRanks = map[string]int{
	"pod": 5, "podname": 5,
	"host": 4, "hostname": 4, "node": 4, "nodename": 4, "computer": 4, "instance": 4, "instanceid": 4, "instancename": 4,
	"agentname": 3, "beatname": 3, "hostip": 3,
	"container": 2, "containername": 2,
	"filepath": 1, "filename": 1, "file": 1, "logstream": 1, "logstreamname": 1,
}

// maxName limits the work for each field of an object with a long name.
const maxName = 64

var lineNames = map[string]bool{"message": true, "line": true, "textpayload": true, "body": true, "log": true, "raw": true, "shortmessage": true}

// search reads an object, or what is there of it. parent is the name of its field, if it has one.
func (s *shipped) search(object []byte, parent string) {
	d := jsontext.NewDecoder(bytes.NewBuffer(object), lenient...)
	for path := []string{parent}; len(path) > 0; {
		token, err := d.ReadToken()
		switch {
		case err != nil:
			return
		case token.Kind() == '}':
			path = path[:len(path)-1]
			continue
		case token.Kind() != '"':
			continue
		}

		name := token.String()
		if d.PeekKind() == '{' {
			path = append(path, name)
			continue
		}
		value, err := d.ReadValue()
		if err != nil {
			return
		}
		s.take(path[len(path)-1], name, value, len(path) > 1)
	}
}

func (s *shipped) take(parent, name string, value []byte, nested bool) {
	if value[0] != '"' || len(value) == len(`""`) {
		return
	}

	// A name may be a path itself, as k8s.pod.name is.
	parts := strings.Split(parent[max(0, len(parent)-maxName):]+"."+name, ".")
	last := letters(parts[len(parts)-1])
	rank := max(sourceRanks[last], sourceRanks[letters(parts[len(parts)-2])+last], sourceRanks[strings.TrimPrefix(last, "kubernetes")])

	switch {
	case lineNames[last] && (s.line == nil || s.nested && !nested):
		s.line, _ = jsontext.AppendUnquote(nil, value) // It replaces invalid UTF-8, the only error that is left.
		s.nested = nested
	case rank > s.rank:
		s.source, _ = jsontext.AppendUnquote(nil, value)
		s.rank = rank
	}
}

// letters returns a name in lower case, without what joins its words.
func letters(name string) string {
	return strings.Map(func(c rune) rune {
		if c < 'a' || c > 'z' {
			return -1
		}
		return c
	}, strings.ToLower(name))
}

// nameSourceInFields finds the labels that a shipper has added to the fields of etcd's own line.
func (r *reader) nameSourceInFields() {
	var found shipped
	for _, f := range r.entry.fields {
		switch name := f.name; {
		case !f.isJSON:
		case f.value[0] == '{':
			found.search(f.value, string(name))
		case string(name) == "host" && (bytes.Contains(r.entry.Message, []byte("host")) || bytes.Contains(r.entry.Message, []byte("Host"))):
			// etcd has this field too, for the addresses that it resolves.
		case hasAnyPrefix(name, "host", "pod", "node", "k8s.", "kubernetes", "_HOSTNAME"):
			found.take("", string(name), f.value, false)
		}
	}

	if found.source != nil {
		r.wrapper.source = found.source
	}
}
