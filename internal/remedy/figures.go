package remedy

import (
	"fmt"
	"math"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Figure is a value that a condition compares with its limit.
type Figure struct {
	config.Comparison

	Value  cluster.Opt[float64]
	Member string // that has the value
}

// String formats the figure for people.
func (f Figure) String() string {
	value := "unknown"
	if v, known := f.Value.Get(); known {
		value = fmt.Sprintf("%.2f", v)
		if f.Figure == "wal_fsync" {
			value = time.Duration(v * float64(time.Second)).Round(time.Millisecond).String()
		}
	}
	return f.Figure + " is " + value + " (" + f.Comparison.String() + ")"
}

// figures has the function for each of config.Figures. It returns the highest value of any
// member, with its label.
var figures = map[string]func(*fleet.View) (cluster.Opt[float64], string){
	"database": ofQuota(func(st *cluster.Status) (int64, bool) { return st.DBSize.Get() }),
	"in_use":   ofQuota(func(st *cluster.Status) (int64, bool) { return st.DBInUse.Get() }),
	"reclaimable": ofQuota(func(st *cluster.Status) (int64, bool) {
		size, sizeKnown := st.DBSize.Get()
		used, usedKnown := st.DBInUse.Get()
		return size - used, sizeKnown && usedKnown
	}),
	"wal_fsync": func(view *fleet.View) (cluster.Opt[float64], string) {
		label, leader := "", view.Verdict.Leader.Leader
		if m := view.Verdict.Member(leader); m != nil {
			label = m.Label
		}
		return view.Disks[leader].WALFsync, label
	},
}

// ofQuota returns a figure that is a part of the quota.
func ofQuota(size func(*cluster.Status) (bytes int64, ok bool)) func(*fleet.View) (cluster.Opt[float64], string) {
	return func(view *fleet.View) (most cluster.Opt[float64], member string) {
		for i := range view.Verdict.Members {
			m := &view.Verdict.Members[i]
			quota, known := view.Quotas[m.ID]
			if m.Status == nil || !known || quota.Bytes <= 0 || math.IsInf(quota.Bytes, 1) {
				continue
			}
			if bytes, ok := size(m.Status); ok && float64(bytes)/quota.Bytes > most.Or(math.Inf(-1)) {
				most, member = cluster.Known(float64(bytes)/quota.Bytes), m.Label
			}
		}
		return most, member
	}
}
