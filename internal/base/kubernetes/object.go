package kubernetes

import (
	"bytes"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Object holds the type and metadata of a stored Kubernetes object. Its byte slices point into the parsed value.
type Object struct {
	APIVersion, Kind []byte
	Namespace, Name  []byte
	// ManagedFieldsSize is the size of metadata.managedFields, in bytes.
	ManagedFieldsSize int64
	// Encrypted is true if Kubernetes encrypted the value, in which case no other field is set.
	Encrypted bool
	// Created is the object's creation time, and Last is the most recent occurrence of an Event. Both are in
	// Unix seconds.
	Created, Last int64

	isJSON bool
}

// Prefixes of the values that Kubernetes stores. Custom resources are stored as JSON.
var (
	protobufPrefix  = []byte("k8s\x00")
	encryptedPrefix = []byte("k8s:enc:")
	jsonPrefixes    = [][]byte{[]byte(`{"apiVersion":"`), []byte(`{"kind":"`)}
)

// Parse reads the type and metadata of a stored value. The result has an empty Kind if the value is not a
// Kubernetes object.
func Parse(value []byte) Object {
	switch {
	case bytes.HasPrefix(value, protobufPrefix):
		return parseProtobuf(value[len(protobufPrefix):])
	case bytes.HasPrefix(value, encryptedPrefix):
		return Object{Encrypted: true}
	case bytes.HasPrefix(value, jsonPrefixes[0]), bytes.HasPrefix(value, jsonPrefixes[1]):
		return parseJSON(value)
	}
	return Object{}
}

func parseProtobuf(envelope []byte) Object {
	var o Object
	var message []byte
	for f := range wire.Fields(envelope) {
		switch f.Number {
		case 1: // TypeMeta
			o.APIVersion, o.Kind = wire.Find(f.Bytes, 1).Bytes, wire.Find(f.Bytes, 2).Bytes
		case 2:
			message = f.Bytes
		}
	}

	for f := range wire.Fields(wire.Find(message, 1).Bytes) { // field 1 is ObjectMeta in every kind
		switch f.Number {
		case 1:
			o.Name = f.Bytes
		case 3:
			o.Namespace = f.Bytes
		case 8: // creationTimestamp
			o.Created = int64(wire.Find(f.Bytes, 1).Integer)
		case 17:
			o.ManagedFieldsSize += int64(protowire.SizeTag(f.Number) + protowire.SizeBytes(len(f.Bytes)))
		}
	}

	if string(o.Kind) != "Event" {
		return o
	}
	o.Last = o.Created
	for f := range wire.Fields(message) {
		switch f.Number {
		case 7, 10: // lastTimestamp, and eventTime in the newer API
			o.Last = max(o.Last, int64(wire.Find(f.Bytes, 1).Integer))
		case 11: // series.lastObservedTime
			o.Last = max(o.Last, int64(wire.Find(wire.Find(f.Bytes, 2).Bytes, 1).Integer))
		}
	}
	return o
}

// parseJSON extracts the type and metadata with a custom scanner that neither validates nor copies. This
// saves 40 % of the CPU time of a census in which a quarter of the objects are custom resources: 4.4 s for
// 200,000 objects, compared with 7.4 s for a json.Decoder that also stops after the metadata.
func parseJSON(text []byte) Object {
	o := Object{isJSON: true}
	for key, value := range jsonFields(text) {
		switch string(key) {
		case "apiVersion":
			o.APIVersion = unquoted(value)
		case "kind":
			o.Kind = unquoted(value)
		case "metadata":
			for key, value := range jsonFields(value) {
				switch string(key) {
				case "name":
					o.Name = unquoted(value)
				case "namespace":
					o.Namespace = unquoted(value)
				case "managedFields":
					o.ManagedFieldsSize = int64(len(`"":,`) + len(key) + len(value))
				}
			}

			if len(o.APIVersion) > 0 && len(o.Kind) > 0 {
				return o // skip the rest, which may be large
			}
		}
	}
	return o
}

// unquoted strips the quotes from a JSON string. It does not unescape, because Kubernetes names never need escaping.
func unquoted(value []byte) []byte { return bytes.Trim(value, `"`) }

// jsonFields iterates over the fields of a JSON object, yielding unquoted keys and raw values. It stops at the
// first syntax error.
func jsonFields(text []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		rest, ok := bytes.CutPrefix(skipSpace(text), []byte("{"))
		for ok {
			rest = skipSpace(rest)
			n := valueLength(rest)
			if n < 2 || rest[0] != '"' {
				return
			}
			key := rest[1 : n-1]

			rest, ok = bytes.CutPrefix(skipSpace(rest[n:]), []byte(":"))
			if !ok {
				return
			}

			rest = skipSpace(rest)
			n = valueLength(rest)
			if n == 0 || !yield(key, rest[:n]) {
				return
			}
			rest, ok = bytes.CutPrefix(skipSpace(rest[n:]), []byte(","))
		}
	}
}

func skipSpace(text []byte) []byte { return bytes.TrimLeft(text, " \t\r\n") }

// valueLength returns the length of the JSON value at the start of text, or 0 if the value is unterminated.
func valueLength(text []byte) int {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			if i >= len(text) {
				return 0
			}
			if depth == 0 {
				return i + 1
			}

		case '{', '[':
			depth++

		case '}', ']':
			if depth == 0 {
				return i // the enclosing bracket ends a number, true, false or null
			}
			depth--
			if depth == 0 {
				return i + 1
			}

		case ',', ' ', '\t', '\r', '\n':
			if depth == 0 {
				return i
			}
		}
	}
	return 0
}
