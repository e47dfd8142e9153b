package remedy

import (
	"fmt"
	"math"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Figure is a value that a condition compares with its limit.
type Figure struct {
	config.Comparison

	Value  cluster.Opt[float64]
	Member string // label of the member that has the value
}

// holds reports whether the comparison holds. If a member has no value, it may have the highest
// one, so that only a value above the limit decides.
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

// String formats the figure for people.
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

// reading is the highest value of a figure.
type reading struct {
	value    cluster.Opt[float64]
	member   string // label of the member that has it
	complete bool   // every member that counts has a value
}

// figures has the function for each of config.Figures.
var figures = map[string]func(*fleet.View) reading{
	"database": ofQuota(func(st *cluster.Status) (int64, bool) { return st.DBSize.Get() }),
	"in_use":   ofQuota(func(st *cluster.Status) (int64, bool) { return st.DBInUse.Get() }),
	"reclaimable": ofQuota(func(st *cluster.Status) (int64, bool) {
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

// ofQuota returns a figure that is a part of the quota.
func ofQuota(size func(*cluster.Status) (bytes int64, ok bool)) func(*fleet.View) reading {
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

// measure returns all figures that are known, by name, and nospace: 1 while that alarm is active.
// They are reported before and after a remedy, whatever its policy compares.
func measure(view *fleet.View) map[string]float64 {
	values := map[string]float64{}
	for name, read := range figures {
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
