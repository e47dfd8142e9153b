package config

// Threshold is a limit used by the bundled alerting rules, in base units.
type Threshold struct {
	Name  string // value of the label name of etcd_monitor_threshold
	Value float64
}

// The names of the thresholds.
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
)

// Thresholds holds the thresholds of one cluster, by name.
type Thresholds map[string]float64

// limit is a threshold and its representation in the file, which may use other units, such as
// milliseconds.
type limit struct {
	Threshold        // its default, in base units
	key       string // in the file
	flag      string
	kind      *kind
	def       string // the default as written in the file, empty for none
	check     check
	// base converts a value from the file to base units.
	base func(float64) float64
	doc  string
}

func same(v float64) float64    { return v }
func milli(v float64) float64   { return v / 1000 }
func mega(v float64) float64    { return v * (1 << 20) }
func percent(v float64) float64 { return v / 100 }

// limits lists all thresholds, in documentation order.
var limits = []limit{
	{Threshold{ThresholdMaxLatency, 0.1}, "max_latency_ms", "max-latency-ms", kindNumber, "100", positive, milli, "Maximum 99th percentile probe latency, in milliseconds."},
	{Threshold{ThresholdMaxDBSize, 8192 << 20}, "max_database_size_mb", "max-db-size-mb", kindNumber, "8192", positive, mega, "Maximum database size, in MiB."},
	{Threshold{ThresholdMinAvailableNodes, 2}, "min_available_nodes", "min-available-nodes", kindInt, "2", within(1, 1000), same, "Minimum number of voting members that must be up. Capped at the size of the cluster."},
	{Threshold{ThresholdMaxLeaderChangesPerHour, 3}, "max_leader_changes_per_hour", "max-leader-changes", kindNumber, "3", positive, same, "Maximum number of leader changes per hour."},
	{Threshold{ThresholdMaxErrorRatio, 0.05}, "max_error_rate", "max-error-rate", kindNumber, "0.05", ratio, same, "Maximum fraction of failed requests, from 0 to 1."},
	{Threshold{ThresholdMinFreeQuotaRatio, 0.10}, "min_disk_space_percent", "min-disk-space-percent", kindNumber, "10", within(0, 99), percent, "Minimum free space in percent of etcd's space quota. It is not about the file system, which etcd does not report."},
	{Threshold{ThresholdMaxPendingProposals, 100}, "max_pending_proposals", "max-pending-proposals", kindNumber, "100", positive, same, "Maximum number of pending raft proposals of a member."},
	{Threshold{ThresholdDBQuotaRatioWarning, 0.80}, "db_quota_ratio_warning", "threshold.db-quota-ratio-warning", kindNumber, "0.8", all(positive, ratio), same, "Fraction of the space quota in use at which to warn, from 0 to 1."},
	{Threshold{ThresholdDBQuotaRatioCritical, 0.95}, "db_quota_ratio_critical", "threshold.db-quota-ratio-critical", kindNumber, "0.95", all(positive, ratio), same, "Fraction of the space quota in use that is critical, from 0 to 1."},
	{Threshold{ThresholdWALFsyncWarning, 0.1}, "wal_fsync_p99_seconds_warning", "threshold.wal-fsync-p99-seconds-warning", kindSeconds, "100ms", positive, same, "99th percentile WAL fsync duration at which to warn."},
	{Threshold{ThresholdWALFsyncCritical, 0.5}, "wal_fsync_p99_seconds_critical", "threshold.wal-fsync-p99-seconds-critical", kindSeconds, "500ms", positive, same, "99th percentile WAL fsync duration that is critical."},
	{Threshold{ThresholdBackendCommit, 0.25}, "backend_commit_p99_seconds", "threshold.backend-commit-p99-seconds", kindSeconds, "250ms", positive, same, "Maximum 99th percentile backend commit duration."},
	{Threshold{ThresholdWatchers, 10_000}, "watchers", "threshold.watchers", kindNumber, "10000", positive, same, "Maximum number of watchers of a member."},
	{Threshold{ThresholdLeases, 100_000}, "leases", "threshold.leases", kindNumber, "100000", positive, same, "Maximum number of leases in a cluster."},
	{Threshold{ThresholdMemory, 0}, "memory_bytes", "threshold.memory-bytes", kindSize, "", positive, same, "Maximum resident memory of a member. There is no default, because it depends on the machine."},
	{Threshold{ThresholdCertificateWarning, 14 * 24 * 3600}, "certificate_warning_seconds", "threshold.certificate-warning-seconds", kindSeconds, "14d", positive, same, "Remaining validity of a certificate at which to warn."},
	{Threshold{ThresholdCertificateCritical, 2 * 24 * 3600}, "certificate_critical_seconds", "threshold.certificate-critical-seconds", kindSeconds, "2d", positive, same, "Remaining validity of a certificate that is critical."},
	{Threshold{ThresholdSnapshotMaxAge, 26 * 3600}, "snapshot_max_age_seconds", "threshold.snapshot-max-age-seconds", kindSeconds, "26h", positive, same, "Maximum age of the last snapshot."},
}

// thresholdKeys returns the thresholds as rows of the table of keys.
func thresholdKeys() []key {
	return mapped(limits, func(l limit) key {
		return key{path: l.key, kind: l.kind, def: l.def, check: l.check, flag: l.flag, doc: l.doc}
	})
}

// ThresholdNames lists the names in documentation order.
func ThresholdNames() []string {
	return mapped(limits, func(l limit) string { return l.Name })
}

// Effective lists the thresholds of a cluster with that many voters, in documentation order.
// Thresholds that are not set and have no default are left out. If the number of voters is
// known, min_available_nodes is capped at it, so that a cluster with one member can satisfy
// it.
func (t Thresholds) Effective(voters int, known bool) []Threshold {
	list := make([]Threshold, 0, len(limits))
	for _, d := range limits {
		if _, set := t[d.Name]; !set && d.def == "" {
			continue
		}
		v := t.get(d.Name)
		if d.Name == ThresholdMinAvailableNodes && known {
			v = min(v, float64(voters))
		}
		list = append(list, Threshold{d.Name, v})
	}
	return list
}

// ordered lists pairs of thresholds, whose names are also their keys. The first must not be
// greater than the second.
var ordered = [][2]string{
	{ThresholdDBQuotaRatioWarning, ThresholdDBQuotaRatioCritical},
	{ThresholdWALFsyncWarning, ThresholdWALFsyncCritical},
	{ThresholdCertificateCritical, ThresholdCertificateWarning},
}

func (d *document) validateThresholds(path string, t Thresholds) {
	for _, l := range limits {
		if v := t[l.Name]; !(v >= 0 && v < 1e18) { // also refuses NaN
			d.fault(path, fault{key: "thresholds." + l.key, format: show(v) + " is not a valid threshold"})
		}
	}
	for _, p := range ordered {
		if low, high := t.get(p[0]), t.get(p[1]); low > high {
			d.fault(path, fault{
				key: "thresholds." + p[0], format: show(low) + " is above %s: " + show(high), other: "thresholds." + p[1],
				reverse: show(high) + " is below %s: " + show(low),
			})
		}
	}
}

func (t Thresholds) get(name string) float64 {
	if v, ok := t[name]; ok {
		return v
	}
	for _, l := range limits {
		if l.Name == name {
			return l.Value
		}
	}
	panic("config: there is no threshold " + name)
}
