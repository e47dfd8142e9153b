package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Threshold is a limit used by the bundled alerting rules, in base units.
type Threshold struct {
	Name  string // value of the "name" label of etcd_monitor_threshold
	Value float64
}

// These are the values of Threshold.name.
const (
	ThresholdMaxLatency              = "max_latency_seconds"
	ThresholdMaxDBSize               = "max_db_size_bytes"
	ThresholdMinAvailableNodes       = "min_available_nodes"
	ThresholdMaxLeaderChangesPerHour = "max_leader_changes_per_hour"
	ThresholdMaxErrorRatio           = "max_error_ratio"
	ThresholdMinFreeQuotaRatio       = "min_free_quota_ratio"
	ThresholdMaxPendingProposals     = "max_pending_proposals"
	ThresholdDBQuotaRatioWarning     = "db_quota_ratio_warning"
	ThresholdDBQuotaRatioCritical    = "db_quota_ratio_critical"
	ThresholdWALFsyncWarning         = "wal_fsync_p99_seconds_warning"
	ThresholdWALFsyncCritical        = "wal_fsync_p99_seconds_critical"
	ThresholdBackendCommit           = "backend_commit_p99_seconds"
	ThresholdWatchers                = "watchers"
	ThresholdLeases                  = "leases"
	ThresholdMemory                  = "memory_bytes"
	ThresholdCertificateWarning      = "certificate_warning_seconds"
	ThresholdCertificateCritical     = "certificate_critical_seconds"
	ThresholdSnapshotMaxAge          = "snapshot_max_age_seconds"
	ThresholdKeysFallRatio           = "keys_fall_ratio"
	ThresholdKeysFallMin             = "keys_fall_min"
)

// Thresholds holds the thresholds of one cluster, by name.
type Thresholds map[string]float64

// thresholdSpec defines a threshold and how it is written in the configuration file, which may use other
// units such as milliseconds.
type thresholdSpec struct {
	key // its path and flag are set only if they do not follow from the name

	name       string
	toBaseUnit func(float64) float64 // nil if the file uses base units
}

// row returns the threshold as a row of the table of keys.
func (s thresholdSpec) row() key {
	k := s.key
	k.path = s.keyName()
	k.flag = cmp.Or(k.flag, "threshold."+strings.ReplaceAll(s.name, "_", "-"))
	if slices.Contains(ruleOnlyThresholds, k.path) { // The rules read them from /metrics.
		k.precondition = requireAll(requireTrue("features.prometheus_export"), requireCollector("thresholds"))
	}
	return k
}

func (s thresholdSpec) keyName() string { return cmp.Or(s.path, s.name) }

// inBaseUnits converts a value of the threshold's key.
func (s thresholdSpec) inBaseUnits(value any) float64 {
	if s.toBaseUnit == nil {
		return toFloat(value)
	}
	return s.toBaseUnit(toFloat(value))
}

// defaultValue returns the default in base units, or 0 if there is none.
func (s thresholdSpec) defaultValue() float64 {
	value, err := s.kind.parse(s.def)
	if err != nil {
		return 0
	}
	return s.inBaseUnits(value)
}

func fromMilliseconds(v float64) float64 { return v / 1000 }
func fromMebibytes(v float64) float64    { return v * (1 << 20) }
func fromPercent(v float64) float64      { return v / 100 }

// thresholdSpecs lists all thresholds, in documentation order.
var thresholdSpecs = []thresholdSpec{
	{
		name: ThresholdMaxLatency, path: "max_latency_ms", flag: "max-latency-ms",
		kind: kindNumber, def: "100", check: checkPositive, toBaseUnit: fromMilliseconds,
		doc: "Maximum 99th percentile probe latency, in milliseconds.",
	},
	{
		name: ThresholdMaxDBSize, path: "max_database_size_mb", flag: "max-db-size-mb",
		kind: kindNumber, def: "8192", check: checkPositive, toBaseUnit: fromMebibytes,
		doc: "Maximum database size, in MiB.",
	},
	{
		name: ThresholdMinAvailableNodes, flag: "min-available-nodes",
		kind: kindInt, def: "2", check: within(1, 1000),
		doc: "Minimum number of voting members that must be up. Capped at the size of the cluster.",
	},
	{
		name: ThresholdMaxLeaderChangesPerHour, flag: "max-leader-changes",
		kind: kindNumber, def: "3", check: checkPositive,
		doc: "Maximum number of leader changes per hour. It rises by one for each member beyond three, to allow for a rolling restart.",
	},
	{
		name: ThresholdMaxErrorRatio, path: "max_error_rate", flag: "max-error-rate",
		kind: kindNumber, def: "0.05", check: checkRatio,
		doc: "Maximum fraction of failed requests, from 0 to 1.",
	},
	{
		name: ThresholdMinFreeQuotaRatio, path: "min_disk_space_percent", flag: "min-disk-space-percent",
		kind: kindNumber, def: "10", check: within(0, 99), toBaseUnit: fromPercent,
		doc: "Minimum free space as a percentage of etcd's space quota. This is not free file system space, which etcd does not report.",
	},
	{
		name: ThresholdMaxPendingProposals, flag: "max-pending-proposals",
		kind: kindNumber, def: "100", check: checkPositive,
		doc: "Maximum number of pending raft proposals per member.",
	},
	{
		name: ThresholdDBQuotaRatioWarning, kind: kindNumber, def: "0.8", check: allChecks(checkPositive, checkRatio),
		doc: "Warning threshold for space quota usage, as a fraction from 0 to 1.",
	},
	{
		name: ThresholdDBQuotaRatioCritical, kind: kindNumber, def: "0.95", check: allChecks(checkPositive, checkRatio),
		doc: "Critical threshold for space quota usage, as a fraction from 0 to 1.",
	},
	{
		name: ThresholdWALFsyncWarning, kind: kindSeconds, def: "100ms", check: checkPositive,
		doc: "Warning threshold for the 99th percentile WAL fsync duration. " +
			"Unless the mean reaches them too, alerts round the fsync and commit thresholds up to a histogram bucket boundary: " +
			listBounds(diskBucketBounds) + ".",
	},
	{
		name: ThresholdWALFsyncCritical, kind: kindSeconds, def: "500ms", check: checkPositive,
		doc: "Critical threshold for the 99th percentile WAL fsync duration.",
	},
	{
		name: ThresholdBackendCommit, kind: kindSeconds, def: "250ms", check: checkPositive,
		doc: "Maximum 99th percentile backend commit duration.",
	},
	{
		name: ThresholdWatchers, kind: kindNumber, def: "10000", check: checkPositive,
		doc: "Maximum number of watchers per member. Alerts also require that the number has grown.",
	},
	{
		name: ThresholdLeases, kind: kindNumber, def: "100000", check: checkPositive,
		doc: "Maximum number of leases in a cluster.",
	},
	{
		name: ThresholdMemory, kind: kindSize, check: checkPositive,
		doc: "Maximum resident memory per member. There is no default, because the right value depends on the machine.",
	},
	{
		name: ThresholdCertificateWarning, kind: kindSeconds, def: "14d", check: checkPositive,
		doc: "Warning threshold for the time until a certificate expires.",
	},
	{
		name: ThresholdCertificateCritical, kind: kindSeconds, def: "2d", check: checkPositive,
		doc: "Critical threshold for the time until a certificate expires.",
	},
	{
		name: ThresholdSnapshotMaxAge, kind: kindSeconds, def: "26h", check: checkPositive,
		doc: "Maximum age of the latest backup.",
	},
	{
		// A smaller fall is normal when jobs finish or applications scale down.
		name: ThresholdKeysFallRatio, kind: kindNumber, def: "0.1", check: allChecks(checkPositive, checkRatio),
		doc: "Report a possible mass deletion when this fraction of all keys (0 to 1) disappears within five minutes.",
	},
	{
		// In a small cluster, a few expired leases can be a tenth of all keys.
		name: ThresholdKeysFallMin, kind: kindNumber, def: "100", check: checkPositive,
		doc: "Minimum number of keys that must disappear before a possible mass deletion is reported, regardless of the fraction.",
	},
}

// ThresholdNames lists the names of all thresholds, in documentation order.
func ThresholdNames() []string {
	return lists.MapNonNil(thresholdSpecs, func(l thresholdSpec) string { return l.name })
}

// ThresholdKey returns the key that sets a threshold or a native limit, without its section.
func ThresholdKey(name string) string {
	return cmp.Or(lists.First(thresholdSpecs, func(s thresholdSpec) bool { return s.name == name }).path, name)
}

// Effective lists the thresholds that apply to a cluster, in documentation order. It omits thresholds that
// are not set and have no default. If the number of voters is known, min_available_nodes is capped at that
// number, so that a single-member cluster can satisfy it.
func (t Thresholds) Effective(voters int, votersKnown bool) []Threshold {
	list := make([]Threshold, 0, len(thresholdSpecs))
	for _, d := range thresholdSpecs {
		if _, set := t[d.name]; !set && d.def == "" {
			continue
		}
		v := t.Value(d.name)
		if d.name == ThresholdMinAvailableNodes && votersKnown {
			v = min(v, float64(voters))
		}
		list = append(list, Threshold{d.name, v})
	}
	return list
}

// orderedThresholds lists pairs of thresholds in which the first must not exceed the second. The names of
// these thresholds are also their configuration keys.
var orderedThresholds = [][2]string{
	{ThresholdDBQuotaRatioWarning, ThresholdDBQuotaRatioCritical},
	{ThresholdWALFsyncWarning, ThresholdWALFsyncCritical},
	{ThresholdCertificateCritical, ThresholdCertificateWarning},
}

// orderThresholds lets the default of one threshold in a pair yield to the other, in a cluster's section or in that
// of the native rules. If the user has set both in the wrong order, the alerts still work, but the warning is never seen.
func (d *document) orderThresholds(section string) {
	for _, pair := range orderedThresholds {
		lowPath, highPath := d.effectivePath(section+"."+pair[0]), d.effectivePath(section+"."+pair[1])
		low, high := d.settings[lowPath], d.settings[highPath]
		if low.value == nil || high.value == nil || toFloat(low.value) <= toFloat(high.value) {
			continue
		}

		// The message is about the more specific setting: an explicit one, or else the cluster's own.
		given, path, other, relation := low, lowPath, pair[1], "is above"
		onlyHighIsOwn := strings.HasPrefix(highPath, section) && !strings.HasPrefix(lowPath, section)
		if !d.isExplicit(lowPath) || onlyHighIsOwn {
			given, path, other, relation = high, highPath, pair[0], "is below"
		}

		report, outcome := d.warnUnusable, "set them in the right order"
		if !d.isExplicit(lowPath) || !d.isExplicit(highPath) {
			d.settings[section+"."+other] = setting{value: given.value}
			report, outcome = d.warn, "its default moves to that value"
		}

		// All clusters may have inherited the setting.
		if !slices.ContainsFunc(d.warnings, func(w Warning) bool { return w.Key == path && strings.HasSuffix(w.Message, outcome) }) {
			report(given.origin, path, "%s %s %s: %s", formatValue(given.value), relation, other, outcome)
		}
	}
}

// Value returns the threshold with that name, or its default.
func (t Thresholds) Value(name string) float64 {
	if v, ok := t[name]; ok {
		return v
	}
	for _, l := range thresholdSpecs {
		if l.name == name {
			return l.defaultValue()
		}
	}
	panic("config: there is no threshold " + name)
}
