package cluster

import "slices"

// Alarm is an active etcd alarm. It affects the whole cluster, regardless of which member raised
// it.
type Alarm struct {
	// Member raised the alarm. It may be NoMember, a learner, or a member that has been removed.
	Member ID
	Type   string // NoSpace, Corrupt, or a type added by a later etcd
}

// The alarm types. While either alarm is active, every member rejects writes.
const (
	NoSpace = "NOSPACE"
	Corrupt = "CORRUPT"
)

// NoMember is the member ID in an alarm that does not name a member. The periodic corruption check
// of etcd 3.4 and 3.5 raises such alarms. So does the post-compaction check, if no majority of the
// members has the same data.
const NoMember ID = 0

// Raised returns the types of the member's active alarms, sorted.
func (m *Member) Raised() (kinds []string) {
	for kind, active := range m.Alarms {
		if active {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	return kinds
}

// ActiveAlarms yields each active alarm with its member's label. StrayAlarms come last. The label
// is empty for an alarm that does not name a member.
func (v *Verdict) ActiveAlarms(yield func(Alarm, string) bool) {
	for m := range v.EachMember {
		for _, kind := range m.Raised() {
			if !yield(Alarm{m.ID, kind}, m.Label) {
				return
			}
		}
	}
	for _, a := range v.StrayAlarms {
		if !yield(a, v.StrayLabel(a.Member)) {
			return
		}
	}
}

// CorruptSomewhere reports whether there is an active CORRUPT alarm that does not name a member. In
// that case, any member's data may be corrupt.
func (v *Verdict) CorruptSomewhere() bool {
	return slices.Contains(v.StrayAlarms, Alarm{NoMember, Corrupt})
}
