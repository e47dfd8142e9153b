package collector

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// collectorSpec defines one collector.
type collectorSpec struct {
	name        string
	onByDefault bool
	alwaysOn    bool // cannot be disabled
	help        string
	families    []*family
	collect     func(s *sink, v *fleet.View)
}

// probesCollectorName names the only collector that can be toggled at run time.
const probesCollectorName = "probes"

// proseCollectorName names the collector that exports the causes of alerts. Disabling this collector also
// removes the human-readable text from the labels of findings.
const proseCollectorName = "prose"

// collectorTable lists all collectors in the order in which they are documented.
var collectorTable = []collectorSpec{
	{
		name: "quorum", onByDefault: true, families: quorumFamilies, collect: collectQuorum,
		help: "whether the cluster has a quorum, how many more members can fail, and signs of a split brain",
	},
	{
		name: "leader", onByDefault: true, families: leaderFamilies, collect: collectLeader,
		help: "the leader, how long it has been the leader, and leader changes",
	},
	{
		name: "members", onByDefault: true, families: memberFamilies, collect: collectMembers,
		help: "the members, whether they respond, and what they report about themselves",
	},
	{
		name: "alarms", onByDefault: true, families: alarmFamilies, collect: collectAlarms,
		help: "active alarms, such as NOSPACE and CORRUPT",
	},
	{
		name: "database", onByDefault: true, families: databaseFamilies, collect: collectDatabase,
		help: "database size, quota, growth, and time until the quota is reached",
	},
	{
		name: "raft", onByDefault: true, families: raftFamilies, collect: collectRaft,
		help: "raft term and indexes, lag, and revisions",
	},
	{
		name: probesCollectorName, onByDefault: true, families: probeFamilies, collect: collectProbes,
		help: "latency of test reads, and of test writes with --probe.write",
	},
	{
		name: "digest", onByDefault: true, families: digestFamilies, collect: collectDigest,
		help: "a selection of each member's own metrics; disable it if Prometheus scrapes the members directly",
	},
	{
		name: "hash", families: hashFamilies, collect: collectHash,
		help: "whether all members have the same data; this reads each member's entire keyspace and requires the root role if " +
			"authentication is enabled",
	},
	{
		name: "certificates", onByDefault: true, families: certificateFamilies, collect: collectCertificates,
		help: "expiry of the certificates that endpoints present and of etcd-monitor's own certificates",
	},
	{
		name: "backups", onByDefault: true, families: backupFamilies, collect: collectBackups,
		help: "age and size of the configured backups, and whether a test restore succeeded",
	},
	{
		name: "thresholds", onByDefault: true, families: thresholdFamilies, collect: collectThresholds,
		help: "the thresholds that the alerting rules use; without them, those alerts cannot fire",
	},
	{
		name: proseCollectorName, onByDefault: true, families: []*family{alertCause}, collect: collectCauses,
		help: "text labels that explain causes in alerts and dashboards; they do not affect when alerts fire",
	},
	{
		name: "scrape", onByDefault: true, alwaysOn: true, families: scrapeFamilies, collect: collectScrape,
		help: "how the exporter itself performed",
	},
}

// Info describes a collector that can be enabled or disabled.
type Info struct {
	Name    string
	Default bool
	Help    string
}

// Infos lists the collectors that can be switched on and off.
func Infos() []Info {
	var infos []Info
	for _, c := range collectorTable {
		if !c.alwaysOn {
			infos = append(infos, Info{Name: c.name, Default: c.onByDefault, Help: c.help})
		}
	}
	return infos
}

// enabledCollectors returns the collectors that are enabled after applying the overrides.
func enabledCollectors(overrides map[string]bool) ([]collectorSpec, error) {
	for name := range overrides {
		if !slices.ContainsFunc(collectorTable, func(c collectorSpec) bool { return c.name == name && !c.alwaysOn }) {
			return nil, fmt.Errorf("collector %q does not exist", name)
		}
	}
	return lists.Filter(collectorTable, func(c collectorSpec) bool {
		enabled, overridden := overrides[c.name]
		return enabled || !overridden && c.onByDefault
	}), nil
}

// Names returns the names of all metrics, including those of disabled collectors.
func Names() []string {
	families := slices.Clone(selfFamilies)
	for _, c := range collectorTable {
		families = append(families, c.families...)
	}
	return lists.Map(families, func(f *family) string { return f.name })
}
