package kubernetes

import (
	"bytes"
	"encoding/json"
	"iter"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Metadata holds the metadata fields that determine how an object is deleted. It shares no memory with the
// value it was parsed from.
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

// ParseMetadata extracts the Metadata from a stored object. It returns the zero Metadata if the value is
// encrypted or is not an object.
func ParseMetadata(value []byte) Metadata {
	message, isProtobuf := protobufMessage(value)
	if !isProtobuf {
		return jsonMetadata(jsonField(value, "metadata"))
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
	for key, value := range jsonFields(text) {
		switch string(key) {
		case "uid":
			m.UID = string(unquoted(value))
		case "deletionTimestamp":
			m.Terminating = string(value) != "null"
		case "ownerReferences":
			_ = json.Unmarshal(value, &m.Owners) // The API server has validated them.
		}
	}
	return m
}

// Allocations returns the cluster IPs and node ports that the API server has reserved exclusively for a
// stored Service, as in "address 10.0.0.7" and "node port 30080". A node port is reserved for all protocols
// at once.
func Allocations(service []byte) []string {
	var found []string
	address := func(text []byte) {
		if len(text) > 0 && string(text) != "None" {
			found = lists.AppendNew(found, "address "+string(text))
		}
	}
	port := func(text string) {
		if text != "" && text != "0" {
			found = lists.AppendNew(found, "node port "+text)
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

	spec := jsonField(service, "spec")
	for entry := range jsonElements(jsonField(spec, "ports")) {
		port(string(jsonField(entry, "nodePort")))
	}
	address(unquoted(jsonField(spec, "clusterIP")))
	for entry := range jsonElements(jsonField(spec, "clusterIPs")) {
		address(unquoted(entry))
	}
	port(string(jsonField(spec, "healthCheckNodePort")))
	return found
}

// EncryptionKey identifies the key that value is encrypted with, as PROVIDER:VERSION:NAME, or returns "" if
// value is not encrypted. For KMS v2 it appends the KMS key ID, which changes when the key is rotated. KMS v1
// stores no such ID.
func EncryptionKey(value []byte) string {
	rest, encrypted := bytes.CutPrefix(value, encryptedPrefix)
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

// protobufMessage unwraps the object from Kubernetes' protobuf envelope. ok is false if value is not protobuf.
func protobufMessage(value []byte) (message []byte, ok bool) {
	envelope, ok := bytes.CutPrefix(value, protobufPrefix)
	if !ok {
		return nil, false
	}
	return wire.Find(envelope, 2).Bytes, true
}

// jsonElements iterates over the raw elements of a JSON array. It stops at the first syntax error.
func jsonElements(text []byte) iter.Seq[[]byte] {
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
