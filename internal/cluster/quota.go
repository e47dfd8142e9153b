package cluster

import "math"

// Quota is the maximum size of a member's database.
type Quota struct {
	Bytes  float64 // +Inf for no limit
	Source string  // QuotaFromStatus, QuotaFromMetrics or QuotaFromConfig
}

// Sources of a quota.
const (
	QuotaFromStatus  = "status"  // the member's answer to Status, from 3.6.6 on
	QuotaFromMetrics = "metrics" // the member's own metrics
	QuotaFromConfig  = "config"  // our configuration
)

const (
	// DefaultQuota is etcd's quota if none is set, in bytes.
	DefaultQuota = 2 << 30
	// MaxBytes is the limit of believable sizes: no database is larger than a pebibyte.
	MaxBytes = 1 << 50
)

// QuotaOfFlag returns the bytes that a value of etcd's flag --quota-backend-bytes stands for:
// DefaultQuota for 0, and +Inf for a negative one. It is unknown if the value is impossible.
func QuotaOfFlag(v float64) Opt[float64] {
	switch {
	case math.IsNaN(v) || v > MaxBytes:
		return Opt[float64]{}
	case v < 0:
		return Known(math.Inf(1))
	case v == 0:
		return Known[float64](DefaultQuota)
	}
	return Known(v)
}

// QuotaOf returns the quota of a member that answered with st. It comes from the first
// source that has it: Status, the member's own metrics, our configuration (in bytes, 0
// if not set). It is unknown if the member did not answer.
func QuotaOf(st *Status, metrics Opt[float64], configured int64) Opt[Quota] {
	if st == nil {
		return Opt[Quota]{}
	}

	if bytes, known := st.Quota.Get(); known {
		return Known(Quota{bytes, QuotaFromStatus})
	}
	if bytes, known := metrics.Get(); known {
		return Known(Quota{bytes, QuotaFromMetrics})
	}
	if configured > 0 {
		return Known(Quota{float64(configured), QuotaFromConfig})
	}
	return Opt[Quota]{}
}
