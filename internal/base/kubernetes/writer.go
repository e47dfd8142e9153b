package kubernetes

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

const (
	// maxManager is the longest name of a field manager that the API server accepts, in bytes.
	maxManager = 128
	// maxWriters is how many managers Writer names. With more, it would only be guessing.
	maxWriters = 3
)

// Writer returns the field manager that has probably written a value: that with the latest time in
// metadata.managedFields. Times have whole seconds, so the result can be "a or b". It is empty if
// the value names none.
//
// A request that only removes fields leaves no time, and then the result is an earlier writer.
func Writer(value []byte) string {
	var names []string
	var latest int64
	for name, at := range managers(value) {
		if at > latest {
			names, latest = names[:0], at
		}
		valid := at > 0 && len(name) > 0 && len(name) <= maxManager
		if valid && at == latest && len(names) <= maxWriters && !slices.Contains(names, string(name)) {
			names = append(names, string(name))
		}
	}

	if len(names) > maxWriters {
		return ""
	}
	slices.Sort(names)
	return strings.Join(names, " or ")
}

// managers returns the name of each entry of managedFields with its time, in seconds since 1970.
// That is not positive if the entry has none.
func managers(value []byte) iter.Seq2[[]byte, int64] {
	message, isProtobuf := protobufMessage(value)
	if !isProtobuf {
		return jsonManagers(value)
	}

	return func(yield func([]byte, int64) bool) {
		metadata := wire.Find(message, 1).Bytes
		for f := range wire.Fields(metadata) {
			if f.Number != 17 {
				continue
			}
			name, at := wire.Find(f.Bytes, 1).Bytes, wire.Find(wire.Find(f.Bytes, 4).Bytes, 1).Integer
			if !yield(name, int64(at)) {
				return
			}
		}
	}
}

func jsonManagers(text []byte) iter.Seq2[[]byte, int64] {
	return func(yield func([]byte, int64) bool) {
		for entry := range elements(member(member(text, "metadata"), "managedFields")) {
			at, _ := time.Parse(time.RFC3339, string(unquoted(member(entry, "time")))) // otherwise it is in the year 1
			if !yield(unquoted(member(entry, "manager")), at.Unix()) {
				return
			}
		}
	}
}

// member returns a member of a JSON object as it is written, or nil.
func member(text []byte, name string) []byte {
	for key, value := range members(text) {
		if string(key) == name {
			return value
		}
	}
	return nil
}
