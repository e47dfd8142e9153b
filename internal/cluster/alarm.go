package cluster

import "slices"

// Alarm is an active alarm and the member that it names. It affects the whole cluster,
// whichever member that is.
type Alarm struct {
	Member ID     // may be NoMember, a learner, or a member that was removed
	Type   string // NoSpace, Corrupt, or a type added by a later etcd
}

// The types of alarms. With either, every member rejects writes.
const (
	NoSpace = "NOSPACE"
	Corrupt = "CORRUPT"
)

// NoMember is the member of an alarm that names none. The periodic corruption check of etcd 3.4
// and 3.5 raises such an alarm, and the check after a compaction does so if no majority of the
// members has the same data.
const NoMember ID = 0

// Raised returns the types of the member's active alarms, sorted.
func (m *Member) Raised() (kinds []string) {
	for kind, is := range m.Alarms {
		if is {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	return kinds
}

// ActiveAlarms yields the active alarms, each with the label of its member. Stray
// alarms come last, and the label is empty if they name no member.
func (v *Verdict) ActiveAlarms(yield func(Alarm, string) bool) {
	for i := range v.Members {
		for _, kind := range v.Members[i].Raised() {
			if !yield(Alarm{v.Members[i].ID, kind}, v.Members[i].Label) {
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

// CorruptSomewhere reports whether the alarm CORRUPT is active without naming a member, so that
// the data of each member is in doubt.
func (v *Verdict) CorruptSomewhere() bool {
	return slices.Contains(v.StrayAlarms, Alarm{NoMember, Corrupt})
}
