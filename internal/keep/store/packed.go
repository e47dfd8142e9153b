package store

import (
	"cmp"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Selection is a set of metrics of the cluster and of its members, combined with |. The zero value selects all.
type Selection uint32

// Select returns the Selection of one metric, either of every member or of the cluster.
func Select(f Metric, perMember bool) Selection {
	if perMember {
		f += NumMetrics
	}
	return 1 << f
}

// Has reports whether a metric is selected.
func (s Selection) Has(f Metric, perMember bool) bool { return s == 0 || s&Select(f, perMember) != 0 }

// HasMembers reports whether any metric of the members is selected.
func (s Selection) HasMembers() bool { return s == 0 || s>>NumMetrics != 0 }

// PackedRow is the form in which a result keeps its rows. A Row takes half a kilobyte, even for one value.
type PackedRow struct {
	At     time.Time  // start of the period
	Member cluster.ID // 0 for the cluster itself
	// Each entry is a metric, the number 1 if the Sum has a histogram or else 0, and the Sum. The last entry of a
	// metric counts.
	entries []byte
}

// CompareRows orders rows by time, and then by member.
func CompareRows(a, b PackedRow) int {
	return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Member, b.Member))
}

// Set replaces the Sum of a metric.
func (r *PackedRow) Set(f Metric, s Sum) { r.entries = appendEntry(r.entries, f, s) }

func appendEntry(entries []byte, f Metric, s Sum) []byte {
	return s.AppendTo(append(entries, byte(f), byte(min(len(s.counts), 1))))
}

// Sum returns the Sum of a metric, which is empty if the row has none.
func (r *PackedRow) Sum(f Metric) (sum Sum) {
	for rest := r.entries; len(rest) > 0; {
		matches, hasCounts := Metric(rest[0]) == f, rest[1] == 1
		var s Sum
		s, rest, _ = readSum(rest[2:], matches && hasCounts) // appendEntry has written it
		if matches {
			sum = s
		}
	}
	return sum
}

// add adds the selected values of a later row.
func (r *PackedRow) add(later *Row, only Selection) {
	entries := make([]byte, 0, 256) // on the stack, so that the row allocates only what it needs
	for f := range NumMetrics {
		if !only.Has(f, r.Member != 0) {
			continue
		}
		if sum := r.Sum(f).Then(later.Sums[f]); sum.N > 0 {
			entries = appendEntry(entries, f, sum)
		}
	}
	r.entries = append(r.entries[:0], entries...)
}
