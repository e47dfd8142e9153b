package kubernetes

import (
	"bytes"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Object is what we read of a value that Kubernetes has written. Its slices are those of the
// value.
type Object struct {
	APIVersion, Kind []byte
	Namespace, Name  []byte
	// Managed is the size of its managed fields, in bytes.
	Managed int64
	// Encrypted is true if Kubernetes has encrypted the value, and nothing else is known.
	Encrypted bool
	// Created is when the API server has stored it first, and Last when an event happened
	// last, in seconds since 1970.
	Created, Last int64

	isJSON bool
}

// How the values of Kubernetes begin. Custom resources are JSON.
var (
	protobufMark  = []byte("k8s\x00")
	encryptedMark = []byte("k8s:enc:")
	jsonMarks     = [][]byte{[]byte(`{"apiVersion":"`), []byte(`{"kind":"`)}
)

// Parse returns an object without kind if the value is not one of Kubernetes. It reads
// only the type and the metadata.
func Parse(value []byte) Object {
	switch {
	case bytes.HasPrefix(value, protobufMark):
		return parseProtobuf(value[len(protobufMark):])
	case bytes.HasPrefix(value, encryptedMark):
		return Object{Encrypted: true}
	case bytes.HasPrefix(value, jsonMarks[0]), bytes.HasPrefix(value, jsonMarks[1]):
		return parseJSON(value)
	}
	return Object{}
}

func parseProtobuf(envelope []byte) Object {
	var o Object
	var message []byte
	for f := range wire.Fields(envelope) {
		switch f.Number {
		case 1: // the type
			o.APIVersion, o.Kind = wire.Find(f.Bytes, 1).Bytes, wire.Find(f.Bytes, 2).Bytes
		case 2:
			message = f.Bytes
		}
	}

	for f := range wire.Fields(wire.Find(message, 1).Bytes) { // all have their metadata there
		switch f.Number {
		case 1:
			o.Name = f.Bytes
		case 3:
			o.Namespace = f.Bytes
		case 8: // creation
			o.Created = int64(wire.Find(f.Bytes, 1).Integer)
		case 17:
			o.Managed += int64(protowire.SizeTag(f.Number) + protowire.SizeBytes(len(f.Bytes)))
		}
	}

	if string(o.Kind) != "Event" {
		return o
	}
	o.Last = o.Created
	for f := range wire.Fields(message) {
		switch f.Number {
		case 7, 10: // the last time, and that of the newer API
			o.Last = max(o.Last, int64(wire.Find(f.Bytes, 1).Integer))
		case 11: // a series, with its last time
			o.Last = max(o.Last, int64(wire.Find(wire.Find(f.Bytes, 2).Bytes, 1).Integer))
		}
	}
	return o
}

// parseJSON finds the type and the metadata with a scanner of its own, which neither validates nor
// copies. That saves 40 % of the CPU time of a census in which every fourth object is a custom
// resource: 4.4 s for 200,000 objects, against 7.4 s with a json.Decoder that also stops after the
// metadata.
func parseJSON(text []byte) Object {
	o := Object{isJSON: true}
	for key, value := range members(text) {
		switch string(key) {
		case "apiVersion":
			o.APIVersion = unquoted(value)
		case "kind":
			o.Kind = unquoted(value)
		case "metadata":
			for key, value := range members(value) {
				switch string(key) {
				case "name":
					o.Name = unquoted(value)
				case "namespace":
					o.Namespace = unquoted(value)
				case "managedFields":
					o.Managed = int64(len(`"":,`) + len(key) + len(value))
				}
			}

			if len(o.APIVersion) > 0 && len(o.Kind) > 0 {
				return o // the rest may be long
			}
		}
	}
	return o
}

// unquoted returns the text of a JSON string. Names in Kubernetes need no escapes.
func unquoted(value []byte) []byte { return bytes.Trim(value, `"`) }

// members returns the members of a JSON object as they are written, the keys without quotes.
// It ends at the first mistake.
func members(text []byte) iter.Seq2[[]byte, []byte] {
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

// valueLength returns the length of the JSON value that the text begins with, or 0 if it does not
// end.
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
				return i // of the object around a number, true, false or null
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
