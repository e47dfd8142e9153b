package promcheck

import (
	"cmp"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/rules"
)

// scrapedCluster is an etcd cluster, reconstructed from the series that one rule set reads.
type scrapedCluster struct {
	set *setFacts
	// identity holds the labels that identify the cluster in alerts.
	identity labels
	markers  []sample
	failures []sample
	members  []member
	versions []string
	// targets maps each target's address to the set of input metrics that it provides.
	targets map[string]map[string]bool
}

// member is a running etcd process.
type member struct {
	id, clusterID string
	started       float64 // Unix time, 0 if it is unknown
	isLeader      bool
}

// isSameProcess reports whether both members are the same process, as seen by two sources. etcd derives member IDs from
// the peer URLs and the cluster token, so identically configured clusters have the same IDs. Their start
// times distinguish them.
func (m member) isSameProcess(other member) bool {
	return m.id == other.id && (m.started == 0 || other.started == 0 || math.Abs(m.started-other.started) <= 1)
}

// String returns the rule set's name followed by the cluster's identifying labels.
func (c *scrapedCluster) String() string { return c.set.name + " " + c.identity.String() }

func (c *scrapedCluster) has(input string) bool {
	for _, inputs := range c.targets {
		if inputs[input] {
			return true
		}
	}
	return false
}

// isSingleMember reports whether at most one member of the cluster is known.
func (c *scrapedCluster) isSingleMember() bool {
	return !slices.ContainsFunc(c.members, func(m member) bool { return m.id != c.members[0].id })
}

// hasMemberOlderThanV36 reports whether any member is known to run an etcd version older than 3.6.
func (c *scrapedCluster) hasMemberOlderThanV36() bool {
	return slices.ContainsFunc(c.versions, func(version string) bool { return hasPrefix(version, "3.3.", "3.4.", "3.5.") })
}

// mayBeOlderThanV36 is like hasMemberOlderThanV36, but is also true if no version is known.
func (c *scrapedCluster) mayBeOlderThanV36() bool {
	return c.hasMemberOlderThanV36() || len(c.versions) == 0
}

// probeLayout recognises clusters that are scraped through /probe. It returns the addresses of the exporters
// that are scraped without clusters, and of the clusters that are scraped without an exporter. Both are empty
// unless there are some of each.
func (s *setFacts) probeLayout() (exporters, probes map[string]bool) {
	if s.name != rules.Exporter {
		return nil, nil
	}

	exporters, probes = targetAddressSet(s.presentInputs[buildInfo]), targetAddressSet(s.markers)
	for address := range exporters {
		if probes[address] {
			delete(exporters, address)
			delete(probes, address)
		}
	}
	if len(exporters) == 0 || len(probes) == 0 {
		return nil, nil
	}
	return exporters, probes
}

// identity returns the labels that the given rule set uses to identify the cluster of a series.
func (f *facts) identity(set string, l labels) labels {
	identity := l.only(f.site.Identity()...)
	if set != rules.Exporter {
		identity[f.site.Label()] = cmp.Or(l[f.site.Label()], l["job"])
	}
	return identity
}

// clustersOf groups a rule set's series by cluster.
func (f *facts) clustersOf(set *setFacts) []*scrapedCluster {
	starts, leaders := valuesByMember(set.startTimes), valuesByMember(set.leaders)
	all := map[string]*scrapedCluster{}
	for _, w := range set.markers {
		identity := f.identity(set.name, w.Labels)
		c := all[identity.String()]
		if c == nil {
			c = &scrapedCluster{set: set, identity: identity, targets: map[string]map[string]bool{}}
			all[identity.String()] = c
		}

		c.markers, c.targets[w.Labels.address()] = append(c.markers, w), map[string]bool{}
		key := w.Labels.ofMember().String()
		switch w.Labels[nameLabel] {
		case memberInfo:
			c.members = append(c.members, member{id: w.Labels["member_id"], clusterID: w.Labels["cluster_id"], started: starts[key]})
			c.versions = append(c.versions, w.Labels["version"])
		case serverID:
			c.members = append(c.members, member{id: w.Labels["server_id"], started: starts[key], isLeader: leaders[key] == 1})
		}
	}

	for _, s := range set.failures {
		if c := all[f.identity(set.name, s.Labels).String()]; c != nil {
			c.failures = append(c.failures, s)
		}
	}

	f.markPresentInputs(set, all)
	return sortedValues(all)
}

// markPresentInputs marks each input metric as present on the targets whose alerts can use it.
func (f *facts) markPresentInputs(set *setFacts, clusters map[string]*scrapedCluster) {
	atAddress, named := map[string][]*scrapedCluster{}, map[string][]*scrapedCluster{}
	for _, c := range clusters {
		name := c.identity[f.site.Label()]
		named[name] = append(named[name], c)
		for address := range c.targets {
			atAddress[address] = append(atAddress[address], c)
		}
	}

	// No label says which exporter serves a /probe target, so the process metrics of any of them count.
	exporters, probes := set.probeLayout()
	for exporter := range exporters {
		for probe := range probes {
			atAddress[exporter] = append(atAddress[exporter], atAddress[probe]...)
		}
	}

	for input, samples := range set.presentInputs {
		for _, s := range samples {
			address, own := s.Labels.address(), clusters[f.identity(set.name, s.Labels).String()]
			var owners []*scrapedCluster
			switch {
			// Match these series to clusters by target address. Process metrics have no cluster label, and
			// some API server series have an unrelated one.
			case set.name == rules.Exporter && isProcessMetric(input), set.name == rules.APIServer && own == nil:
				owners = atAddress[address]
			case own != nil:
				owners = []*scrapedCluster{own}
			case set.name == rules.Exporter: // Match by cluster name only, because pushed series may lack the keep_labels.
				owners = named[s.Labels[f.site.Label()]]
			}
			for _, c := range owners {
				c.markInput(input, address, s)
			}
		}
	}
}

func (c *scrapedCluster) markInput(input, address string, s sample) {
	if input == serverVersion {
		c.versions = append(c.versions, s.Labels["server_version"])
	}
	// Only the native rules join series by target. In the other sets, a series from any target counts for the
	// whole cluster.
	for at, inputs := range c.targets {
		if at == address || c.set.name != rules.Native {
			inputs[input] = true
		}
	}
}

func valuesByMember(samples []sample) map[string]float64 {
	values := map[string]float64{}
	for _, s := range samples {
		values[s.Labels.ofMember().String()] = float64(s.Value)
	}
	return values
}
