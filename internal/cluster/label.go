package cluster

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"strings"
	"unicode"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const (
	// maxLabelLen is the maximum length of a member's label, in bytes.
	maxLabelLen = 64
	// maxEndpointLen is the maximum length of an endpoint. A host name alone may have 253
	// bytes, and shortening two endpoints must not make them equal.
	maxEndpointLen = 280
)

// MaxLabelValue is the maximum length, in bytes, of a label value that etcd-monitor generates. Many
// Prometheus setups set label_value_length_limit to 200, and a single longer value then fails the
// whole scrape.
const MaxLabelValue = 190

// FitLabel shortens valid UTF-8 to MaxLabelValue bytes. A shortened value ends with a checksum,
// so that values with the same beginning remain different series.
func FitLabel(s string) string {
	if len(s) <= MaxLabelValue {
		return s
	}

	suffix := fmt.Sprintf("...%08x", crc32.ChecksumIEEE([]byte(s)))

	return display.Truncate(s, MaxLabelValue-len(suffix), suffix)
}

// SafeLabel makes untrusted text safe for a label value: valid UTF-8, no control
// characters, at most 64 bytes. Real etcd accepts any bytes as a member's name.
func SafeLabel(s string) string { return sanitise(s, maxLabelLen) }

// SafeEndpoint is like SafeLabel, but its length limit is high enough for any valid endpoint.
func SafeEndpoint(s string) string { return sanitise(s, maxEndpointLen) }

func sanitise(s string, n int) string {
	s = s[:min(len(s), 4*n)] // do not process megabytes of text
	s = strings.ToValidUTF8(s, "\uFFFD")
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' {
			return '\uFFFD'
		}
		return r
	}, s)
	return display.Truncate(s, n, "")
}

// assignLabels gives each member a label that is unique in its cluster. The label is the member's
// name, or its ID if it has no name. A duplicate name gets the ID as a suffix. Listed members are
// labelled first, so a replacement takes over the name of a removed member.
func assignLabels(members []Member, names map[ID]string) {
	usedLabels := map[string]bool{}
	for _, listed := range []bool{true, false} {
		for i := range members {
			if m := &members[i]; m.Listed == listed {
				m.Label = uniqueLabel(SafeLabel(cmp.Or(m.ownName, names[m.ID])), m.ID.String(), usedLabels)
				usedLabels[m.Label] = true
			}
		}
	}
}

func uniqueLabel(name, id string, usedLabels map[string]bool) string {
	name = cmp.Or(name, id)
	candidate := name
	for n := 1; usedLabels[candidate]; n++ {
		suffix := "-" + id[:min(len(id), 8)]
		if n > 1 {
			suffix += fmt.Sprintf("-%d", n)
		}
		candidate = display.Truncate(name, maxLabelLen-len(suffix), "") + suffix
	}
	return candidate
}

// StrayLabel returns a label for a member that is not in Members. The label is the member ID, with
// a suffix if needed to make it unique. It is empty for NoMember.
func (v *Verdict) StrayLabel(member ID) string {
	if member == NoMember {
		return ""
	}

	usedLabels := make(map[string]bool, len(v.Members))
	for m := range v.EachMember {
		usedLabels[m.Label] = true
	}
	return uniqueLabel(member.String(), member.String(), usedLabels)
}

// EachMember yields the members in order, without copying them.
func (v *Verdict) EachMember(yield func(*Member) bool) {
	for i := range v.Members {
		if !yield(&v.Members[i]) {
			return
		}
	}
}

// Member returns the member with that ID, or nil.
func (v *Verdict) Member(id ID) *Member {
	return lists.FirstInPlace(v.Members, func(m *Member) bool { return m.ID == id })
}

// LabelOf returns the label of a member, or its ID if it is not known.
func (v *Verdict) LabelOf(id ID) string {
	if m := v.Member(id); m != nil {
		return m.Label
	}
	return id.String()
}
