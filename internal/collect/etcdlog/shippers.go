package etcdlog

import (
	"bytes"
	"encoding/json/jsontext"
	"strings"
)

// shipperRecord holds the log line and its source, as found in a log shipper's JSON object. Layouts differ between
// shippers, so the few common field names are searched for at any depth.
type shipperRecord struct {
	line       []byte
	source     []byte
	sourceRank int  // the sourceRanks value of the label that source came from
	nested     bool // line came from a nested object
}

// sourceRanks ranks a log shipper's labels by how well they distinguish members; higher is better. Each key
// is the end of a label's path, as returned by normaliseName. Container and file names rank low, because they
// are the same for all members.
var sourceRanks = map[string]int{
	"pod": 5, "podname": 5,
	"host": 4, "hostname": 4, "node": 4, "nodename": 4, "computer": 4, "instance": 4, "instanceid": 4, "instancename": 4,
	"agentname": 3, "beatname": 3, "hostip": 3,
	"container": 2, "containername": 2,
	"filepath": 1, "filename": 1, "file": 1, "logstream": 1, "logstreamname": 1,
}

// maxParentNameBytes limits how many bytes of a parent object's name are examined for each of its fields.
const maxParentNameBytes = 64

var messageFieldNames = map[string]bool{"message": true, "line": true, "textpayload": true, "body": true, "log": true, "raw": true, "shortmessage": true}

// findLineAndSource scans a JSON object, which may be truncated, for the log line and its source. parent is the name of
// the field that contains the object, or "".
func (s *shipperRecord) findLineAndSource(object []byte, parent string) {
	d := jsontext.NewDecoder(bytes.NewBuffer(object), lenientJSON...)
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
		s.addField(path[len(path)-1], name, value, len(path) > 1)
	}
}

func (s *shipperRecord) addField(parent, name string, value []byte, nested bool) {
	if value[0] != '"' || len(value) == len(`""`) {
		return
	}

	// A field name can itself be a path, such as k8s.pod.name.
	parts := strings.Split(parent[max(0, len(parent)-maxParentNameBytes):]+"."+name, ".")
	last := normaliseName(parts[len(parts)-1])
	rank := max(sourceRanks[last], sourceRanks[normaliseName(parts[len(parts)-2])+last], sourceRanks[strings.TrimPrefix(last, "kubernetes")])

	switch {
	case messageFieldNames[last] && (s.line == nil || s.nested && !nested):
		s.line, _ = jsontext.AppendUnquote(nil, value) // The only possible error is invalid UTF-8, which is replaced.
		s.nested = nested
	case rank > s.sourceRank:
		s.source, _ = jsontext.AppendUnquote(nil, value)
		s.sourceRank = rank
	}
}

// normaliseName converts a name to lower case and removes everything except the letters a to z.
func normaliseName(name string) string {
	return strings.Map(func(c rune) rune {
		if c < 'a' || c > 'z' {
			return -1
		}
		return c
	}, strings.ToLower(name))
}

func isAboutHostNames(message []byte) bool {
	return bytes.Contains(message, []byte("host")) || bytes.Contains(message, []byte("Host")) || bytes.Contains(message, []byte("DNS"))
}

// setSourceFromFields sets the entry's source from labels that a log shipper has merged into etcd's own JSON fields.
func (r *reader) setSourceFromFields() {
	var found shipperRecord
	for _, f := range r.entry.fields {
		switch name := f.name; {
		case !f.isJSON:
		case f.value[0] == '{':
			found.findLineAndSource(f.value, string(name))
		case (string(name) == "host" || string(name) == "node") && isAboutHostNames(r.entry.Message):
			// This field is etcd's own, and holds an address that it resolved or rejected, not the log's source.
		case hasAnyPrefix(name, "host", "pod", "node", "k8s.", "kubernetes", "_HOSTNAME"):
			found.addField("", string(name), f.value, false)
		}
	}

	if found.source != nil {
		r.wrapper.source = found.source
	}
}
