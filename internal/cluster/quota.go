package cluster

import "math"

// Quota is the maximum size of a member's database.
type Quota struct {
	Bytes  float64 // +Inf for no limit
	Source string  // QuotaFromStatus, QuotaFromMetrics or QuotaFromConfig
}

// Sources of a quota.
const (
	QuotaFromStatus  = "status"  // the Status response (etcd 3.6.6 and later)
	QuotaFromMetrics = "metrics" // the member's own metrics
	QuotaFromConfig  = "config"  // our configuration
)

const (
	// DefaultQuota is etcd's quota if none is set, in bytes.
	DefaultQuota = 2 << 30
	// MaxBytes is the largest plausible database size, one pebibyte.
	MaxBytes = 1 << 50
)

// QuotaOfFlag converts a value of etcd's --quota-backend-bytes flag to a quota in bytes. Zero means
// DefaultQuota, and a negative value means no limit (+Inf). The result is unknown for an
// implausible value.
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

// QuotaOf returns a member's quota from the first source that provides it: the member's Status, its
// metrics, or the configured value (0 if unset). The result is unknown if st is nil.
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
	return KnownIf(Quota{float64(configured), QuotaFromConfig}, configured > 0)
}
