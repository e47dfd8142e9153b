package kubernetes

import (
	"bytes"
	"iter"
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Metadata is what decides how an object is deleted. It shares no memory with the value.
type Metadata struct {
	UID string
	// Terminating is true if the object has a deletionTimestamp.
	Terminating bool
	Owners      []Owner
}

// Owner is an entry of metadata.ownerReferences.
type Owner struct {
	Kind, Name, UID string
	Controller      bool
}

// ParseMetadata returns the zero value if the value is encrypted, or not an object.
func ParseMetadata(value []byte) Metadata {
	message, isProtobuf := protobufMessage(value)
	if !isProtobuf {
		return jsonMetadata(member(value, "metadata"))
	}

	var m Metadata
	for f := range wire.Fields(wire.Find(message, 1).Bytes) {
		switch f.Number {
		case 5:
			m.UID = string(f.Bytes)
		case 9:
			m.Terminating = true
		case 13:
			m.Owners = append(m.Owners, Owner{
				Kind:       string(wire.Find(f.Bytes, 1).Bytes),
				Name:       string(wire.Find(f.Bytes, 3).Bytes),
				UID:        string(wire.Find(f.Bytes, 4).Bytes),
				Controller: wire.Find(f.Bytes, 6).Integer != 0,
			})
		}
	}
	return m
}

func jsonMetadata(text []byte) Metadata {
	var m Metadata
	for key, value := range members(text) {
		switch string(key) {
		case "uid":
			m.UID = string(unquoted(value))
		case "deletionTimestamp":
			m.Terminating = string(value) != "null"
		case "ownerReferences":
			for entry := range elements(value) {
				m.Owners = append(m.Owners, Owner{
					Kind:       string(unquoted(member(entry, "kind"))),
					Name:       string(unquoted(member(entry, "name"))),
					UID:        string(unquoted(member(entry, "uid"))),
					Controller: string(member(entry, "controller")) == "true",
				})
			}
		}
	}
	return m
}

// Allocations returns what the API server has allocated for the Service in a value, and gives to
// no other while it exists: "address 10.0.0.7" and "node port 30080". The API server allocates a
// node port for all protocols at once.
func Allocations(service []byte) []string {
	var found []string
	address := func(text []byte) {
		if len(text) > 0 && string(text) != "None" {
			found = appendNew(found, "address "+string(text))
		}
	}
	port := func(text string) {
		if text != "" && text != "0" {
			found = appendNew(found, "node port "+text)
		}
	}

	if message, isProtobuf := protobufMessage(service); isProtobuf {
		for f := range wire.Fields(wire.Find(message, 2).Bytes) {
			switch f.Number {
			case 1: // a port
				port(strconv.FormatUint(wire.Find(f.Bytes, 5).Integer, 10))
			case 3, 18: // clusterIP and clusterIPs
				address(f.Bytes)
			case 12: // healthCheckNodePort
				port(strconv.FormatUint(f.Integer, 10))
			}
		}
		return found
	}

	spec := member(service, "spec")
	for entry := range elements(member(spec, "ports")) {
		port(string(member(entry, "nodePort")))
	}
	address(unquoted(member(spec, "clusterIP")))
	for entry := range elements(member(spec, "clusterIPs")) {
		address(unquoted(entry))
	}
	port(string(member(spec, "healthCheckNodePort")))
	return found
}

func appendNew(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

// EncryptionKey names the key that a value is encrypted with, as PROVIDER:VERSION:NAME, or returns
// "" if it is not encrypted. KMS v2 adds the ID of the key in the KMS, which changes when that is
// rotated. KMS v1 stores no such ID.
func EncryptionKey(value []byte) string {
	rest, encrypted := bytes.CutPrefix(value, encryptedMark)
	if !encrypted {
		return ""
	}

	parts := bytes.SplitN(rest, []byte(":"), 4)
	if len(parts) < 4 {
		return "unknown"
	}
	name := string(bytes.Join(parts[:3], []byte(":")))
	if bytes.HasPrefix(rest, []byte("kms:v2:")) {
		name += ":" + string(wire.Find(parts[3], 2).Bytes)
	}
	return name
}

// protobufMessage returns the object in the envelope of protobuf.
func protobufMessage(value []byte) (message []byte, ok bool) {
	envelope, ok := bytes.CutPrefix(value, protobufMark)
	if !ok {
		return nil, false
	}
	return wire.Find(envelope, 2).Bytes, true
}

// elements returns the elements of a JSON array as they are written. It ends at the first mistake.
func elements(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		rest, ok := bytes.CutPrefix(text, []byte("["))
		for ok {
			rest = skipSpace(rest)
			n := valueLength(rest)
			if n == 0 || !yield(rest[:n]) {
				return
			}
			rest, ok = bytes.CutPrefix(skipSpace(rest[n:]), []byte(","))
		}
	}
}
