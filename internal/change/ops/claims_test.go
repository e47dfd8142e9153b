package ops

import (
	"slices"
	"strings"
	"testing"
)

// A plan claims only what follows from the facts.
func TestPlanTextOmitsClaimsWithoutEvidence(t *testing.T) {
	withKeys := func(count, mib int64) change {
		return func(f *Facts) {
			f.KeyUsage.KeyGroups = []UsageGroup{{Name: "/jobs/", Keys: count, Bytes: mib << 20}}
		}
	}
	unknownQuotas := func(f *Facts) { clear(f.Quotas) }
	uncompared := func(f *Facts) { f.Data = &Comparison{Alarm: true} }

	for name, c := range map[string]struct {
		do          Operation
		facts       Facts
		want, wrong string
	}{
		"the revisions to keep were compacted before": {
			do: CompactHistory{Keep: 49_500}, facts: healthy(3),
			want: "before 1000 were already removed", wrong: "49500 are kept",
		},
		"the full member may be the one that is down": {
			do: RepairNoSpace{}, facts: healthy(3, full, sized(9, 8, 1, 2), down(3)),
			want: "m3 is down", wrong: "cause is gone",
		},
		"history fills the database": {
			do: RepairNoSpace{}, facts: healthy(3, full, sized(399, 399, 1, 2, 3), withKeys(100, 40)),
			want: "turn on automatic compaction", wrong: "current keys",
		},
		"large current keys fill it": {
			do: RepairNoSpace{}, facts: healthy(3, full, sized(399, 399, 1, 2, 3), withKeys(1000, 300)),
			want: "store less", wrong: "automatic compaction",
		},
		"small current keys fill it": {
			do: RepairNoSpace{}, facts: healthy(3, full, sized(399, 399, 1, 2, 3), withKeys(4_000_000, 120)),
			want: "store less", wrong: "automatic compaction",
		},
		"the quota is unknown": {do: RepairNoSpace{}, facts: healthy(3, full, unknownQuotas), want: "--db-quota-bytes"},
		"no member was compared": {
			do: RepairCorrupt{}, facts: healthy(3, corrupt, uncompared),
			want: "could not be compared", wrong: "has the same data",
		},
	} {
		p := c.do.Plan(c.facts)
		text := strings.Join(slices.Concat(p.Refusals, p.Advice), "\n")
		if !strings.Contains(text, c.want) || (c.wrong != "" && strings.Contains(text, c.wrong)) {
			t.Errorf("%s: %s", name, text)
		}
	}
}
