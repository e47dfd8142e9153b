package testfile

import (
	"math"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// QuotaLimit is the name under which examples and clusters have the quota of the apiserver rules.
const QuotaLimit = "quota"

// measuredBy has, for each limit, parts of the names of the metrics that are compared with it. An example fits
// another limit if these metrics change in proportion. That does not hold for the other limits, such as a share of errors.
var measuredBy = map[string][]string{
	config.ThresholdDBQuotaRatioWarning:     {"db_size_bytes", "db_total_size_in_bytes", "census_resource_bytes"},
	config.ThresholdDBQuotaRatioCritical:    {"db_size_bytes", "db_total_size_in_bytes"},
	config.ThresholdMaxLeaderChangesPerHour: {"leader_changes"},
	config.ThresholdMaxPendingProposals:     {"proposals_pending"},
	config.ThresholdWALFsyncWarning:         {"wal_fsync"},
	config.ThresholdWALFsyncCritical:        {"wal_fsync"},
	config.ThresholdBackendCommit:           {"backend_commit"},
	config.ThresholdWatchers:                {"watcher"},
	config.ThresholdLeases:                  {"lease"},
	config.ThresholdMemory:                  {"memory"},
	config.ThresholdCertificateWarning:      {"certificate_not_after"},
	config.ThresholdCertificateCritical:     {"certificate_not_after"},
	config.ThresholdSnapshotMaxAge:          {"snapshot_last_success"},
	config.ThresholdKeysFallMin:             {"keys_total"},
	config.LimitPeerRoundTrip:               {"peer_round_trip"},
	config.LimitRequestDuration:             {"request_duration", "handling_seconds"},
	QuotaLimit:                              {"_size_", "db_total_size"},
}

func measures(metric, limit string) bool {
	for _, part := range measuredBy[limit] {
		if strings.Contains(metric, part) {
			return !strings.HasSuffix(metric, "_count")
		}
	}
	return false
}

// factor returns by how much a metric of the example must grow to fit the cluster's limits.
func (e Example) factor(metric string, c Cluster) float64 {
	for name, usual := range e.Limits {
		own, isSet := c.Limits[name]
		if !isSet || !measures(metric, name) {
			continue
		}
		if _, readsFree := e.Limits[config.ThresholdMinFreeQuotaRatio]; readsFree {
			own = min(own, 1-c.Limits[config.ThresholdMinFreeQuotaRatio])
		}
		if strings.Contains(name, "_p99_") { // The rules rely on each of etcd's buckets being twice as wide as the last.
			return math.Exp2(math.Ceil(math.Log2(own / usual)))
		}
		return own / usual
	}
	return 1
}

// limit returns the value of a limit in the example's input. It is the cluster's own if the series can follow it.
func (e Example) limit(name string, c Cluster) float64 {
	follows := name == config.ThresholdMinFreeQuotaRatio
	for _, in := range e.Inputs {
		metric, _, _ := strings.Cut(in.Series, "{")
		follows = follows || measures(metric, name)
	}
	if own, isSet := c.Limits[name]; isSet && follows {
		return own
	}
	return e.Limits[name]
}

// numbers matches the values in promtool's notation, and the numbers of repetitions, which begin with x.
var numbers = lazyregexp.New(`x?[0-9.]+(e[+-]?[0-9]+)?`)

func scale(values string, factor float64) string {
	return numbers.ReplaceAllStringFunc(values, func(text string) string {
		value, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return text
		}
		return FormatNumber(value * factor)
	})
}

// FormatNumber writes a value without an exponent, and without the noise of floating-point arithmetic.
func FormatNumber(value float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 12, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
