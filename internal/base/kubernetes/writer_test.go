package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// managed is an entry of managedFields. It has no time if at is 0.
type managed struct {
	name string
	at   int64
}

func asProtobuf(entries []managed) []byte {
	field := func(b []byte, number protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), value)
	}
	metadata := field(nil, 1, []byte("name"))
	for _, e := range entries {
		entry := field(nil, 1, []byte(e.name))
		if e.at > 0 {
			entry = field(entry, 4, protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), uint64(e.at)))
		}
		metadata = field(metadata, 17, entry)
	}
	return field([]byte("k8s\x00"), 2, field(nil, 1, metadata))
}

func asJSON(entries []managed) []byte {
	var list []string
	for _, e := range entries {
		at := "null"
		if e.at > 0 {
			at = `"` + time.Unix(e.at, 0).UTC().Format(time.RFC3339) + `"`
		}
		list = append(list, fmt.Sprintf(`{"fieldsV1":{"manager":"decoy"},"manager":%q,"time":%s}`, e.name, at))
	}
	return fmt.Appendf(nil, `{"apiVersion":"x.io/v1","kind":"X","metadata":{"managedFields":[%s]}}`, strings.Join(list, ", "))
}

func TestLatestFieldManagerCountsAsWriter(t *testing.T) {
	for _, e := range []struct {
		entries []managed
		want    string
	}{
		{entries: nil, want: ""},
		{entries: []managed{{"a", 1}, {"b", 3}, {"c", 2}}, want: "b"},
		{entries: []managed{{"b", 3}, {"c", 2}, {"a", 3}, {"b", 3}}, want: "a or b"},
		{entries: []managed{{"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}}, want: ""},
		{entries: []managed{{"a", 0}}, want: ""},
		{entries: []managed{{"a", 1}, {"", 2}}, want: ""},
		{entries: []managed{{"a", 1}, {strings.Repeat("b", maxManagerNameLen+1), 2}}, want: ""},
	} {
		for _, value := range [][]byte{asProtobuf(e.entries), asJSON(e.entries)} {
			if got := Writer(value); got != e.want {
				t.Errorf("%q: %q, want %q", value, got, e.want)
			}
		}
	}

	if got := Writer(append([]byte("k8s:enc:aescbc:v1:key:"), asProtobuf([]managed{{"a", 1}})...)); got != "" {
		t.Errorf("an encrypted value names %q", got)
	}
}

// FuzzWriter: the result is short, and taken from the value.
func FuzzWriter(f *testing.F) {
	entries := []managed{{"a", 2}, {"b", 2}, {"c", 1}}
	f.Add(asProtobuf(entries))
	f.Add(asJSON(entries))
	f.Fuzz(func(t *testing.T, value []byte) {
		writer := Writer(value)
		first, _, _ := strings.Cut(writer, " ")
		if len(writer) > maxTiedManagers*(maxManagerNameLen+len(" or ")) || !strings.Contains(string(value), first) {
			t.Errorf("%q", writer)
		}
	})
}
