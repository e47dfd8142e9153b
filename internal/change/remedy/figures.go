package remedy

import (
	"fmt"
	"math"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Figure is a measured value, together with the condition that compares it with a limit.
type Figure struct {
	config.Comparison

	Value  cluster.Opt[float64]
	Member string // label of the member on which Value was measured
}

// holds reports whether the comparison is true. complete is false if some members reported no value. One of
// them might have the highest value, so the result is then known only if Value already exceeds the limit.
func (f Figure) holds(complete bool) cluster.Opt[bool] {
	value, known := f.Value.Get()
	switch {
	case !known:
		return cluster.Opt[bool]{}
	case value > f.Limit:
		return cluster.Known(!f.Below)
	case !complete:
		return cluster.Opt[bool]{}
	}
	return cluster.Known(f.Below && value < f.Limit)
}

// String returns the figure's name, value and comparison in human-readable form.
func (f Figure) String() string {
	value := "unknown"
	if v, known := f.Value.Get(); known {
		value = fmt.Sprintf("%.2f", v)
		if f.Figure == "wal_fsync" {
			value = display.Seconds(v)
		}
	}
	return f.Figure + " is " + value + " (" + f.Comparison.String() + ")"
}

// reading is the highest value of a figure among the members.
type reading struct {
	value    cluster.Opt[float64]
	member   string // label of the member with that value
	complete bool   // every relevant member reported a value
}

// figureReaders maps each of config.Figures to the function that measures it.
var figureReaders = map[string]func(*fleet.View) reading{
	"database": fractionOfQuota(func(st *cluster.Status) (int64, bool) { return st.DBSize.Get() }),
	"in_use":   fractionOfQuota(func(st *cluster.Status) (int64, bool) { return st.DBInUse.Get() }),
	"reclaimable": fractionOfQuota(func(st *cluster.Status) (int64, bool) {
		size, sizeKnown := st.DBSize.Get()
		used, usedKnown := st.DBInUse.Get()
		return size - used, sizeKnown && usedKnown
	}),
	"wal_fsync": func(view *fleet.View) reading {
		label, leader := "", view.Verdict.Leader.Leader
		if m := view.Verdict.Member(leader); m != nil {
			label = m.Label
		}
		return reading{value: view.Disks[leader].WALFsync, member: label, complete: true}
	},
}

// fractionOfQuota returns a function that measures a size as a fraction of each member's quota and picks the highest
// fraction.
func fractionOfQuota(size func(*cluster.Status) (bytes int64, ok bool)) func(*fleet.View) reading {
	return func(view *fleet.View) reading {
		highest := reading{complete: true}
		for i := range view.Verdict.Members {
			m := &view.Verdict.Members[i]
			quota, known := view.Quotas[m.ID]
			if m.Status == nil || !known {
				highest.complete = false
				continue
			}
			if quota.Bytes <= 0 || math.IsInf(quota.Bytes, 1) {
				continue
			}

			bytes, ok := size(m.Status)
			highest.complete = highest.complete && ok
			if part := float64(bytes) / quota.Bytes; ok && part > highest.value.Or(math.Inf(-1)) {
				highest.value, highest.member = cluster.Known(part), m.Label
			}
		}
		return highest
	}
}

// measure returns all known figures by name, plus "nospace", which is 1 while that alarm is active. These
// values are reported before and after every remedy, regardless of which figures its policy compares.
func measure(view *fleet.View) map[string]float64 {
	values := map[string]float64{}
	for name, read := range figureReaders {
		if value, known := read(view).value.Get(); known {
			values[name] = value
		}
	}

	f := factsOf(view, view.Verdict.Start)
	switch {
	case f.NoSpace():
		values["nospace"] = 1
	case view.Verdict.Up:
		values["nospace"] = 0
	}
	return values
}
