package kubernetes

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

const (
	// maxManagerNameLen is the maximum length of a field manager name that the API server accepts, in bytes.
	maxManagerNameLen = 128
	// maxTiedManagers is the maximum number of field managers with the same latest timestamp that Writer lists. If
	// more are tied, Writer returns "", because the list would say little about who wrote the value.
	maxTiedManagers = 3
)

// Writer returns the field manager that probably wrote value: the manager with the latest timestamp in
// metadata.managedFields. Timestamps have a resolution of one second, so a tie is returned as "a or b".
// The result is empty if value names no manager or too many are tied.
//
// A request that only removes fields records no timestamp, in which case an earlier writer is returned.
func Writer(value []byte) string {
	var names []string
	var latest int64
	eachManager(value, func(name []byte, at int64) {
		if at > latest {
			names, latest = names[:0], at
		}
		valid := at > 0 && len(name) > 0 && len(name) <= maxManagerNameLen
		if valid && at == latest && len(names) <= maxTiedManagers && !slices.Contains(names, string(name)) {
			names = append(names, string(name))
		}
	})

	if len(names) > maxTiedManagers {
		return ""
	}
	slices.Sort(names)
	return strings.Join(names, " or ")
}

// eachManager calls visit with the name and the timestamp of each entry in managedFields. The timestamp is in Unix
// seconds, and is zero or negative if the entry has none.
func eachManager(value []byte, visit func(name []byte, at int64)) {
	message, isProtobuf := protobufMessage(value)
	if !isProtobuf {
		for entry := range jsonElements(jsonField(jsonField(value, "metadata"), "managedFields")) {
			at, _ := time.Parse(time.RFC3339, string(unquoted(jsonField(entry, "time"))))
			visit(unquoted(jsonField(entry, "manager")), at.Unix())
		}
		return
	}

	for f := range wire.Fields(wire.Find(message, 1).Bytes) {
		if f.Number == 17 {
			visit(wire.Find(f.Bytes, 1).Bytes, int64(wire.Find(wire.Find(f.Bytes, 4).Bytes, 1).Integer))
		}
	}
}

// jsonField returns the raw value of the named field in a JSON object, or nil if it is missing.
func jsonField(text []byte, name string) []byte {
	for key, value := range jsonFields(text) {
		if string(key) == name {
			return value
		}
	}
	return nil
}
