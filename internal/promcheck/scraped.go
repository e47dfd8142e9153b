package promcheck

import (
	"cmp"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/rules"
)

// scraped is a cluster as the series of one rule set show it.
type scraped struct {
	set *setFacts
	// identity has the labels by which its alerts name it.
	identity  labels
	witnesses []sample
	failures  []sample
	members   []member
	versions  []string
	// targets has the inputs that each of its targets has.
	targets map[string]map[string]bool
}

// member is a process of etcd.
type member struct {
	id, clusterID string
	started       float64 // Unix time, 0 if it is unknown
	leads         bool
}

// is reports whether two sources show one process. etcd computes IDs from the peer URLs and the token,
// so clusters that were set up alike have equal IDs, but they have not started in the same second.
func (m member) is(other member) bool {
	return m.id == other.id && (m.started == 0 || other.started == 0 || math.Abs(m.started-other.started) <= 1)
}

// String names the cluster and its source.
func (c *scraped) String() string { return c.set.name + " " + c.identity.String() }

func (c *scraped) has(input string) bool {
	for _, inputs := range c.targets {
		if inputs[input] {
			return true
		}
	}
	return false
}

// alone reports whether no second member is known.
func (c *scraped) alone() bool {
	return !slices.ContainsFunc(c.members, func(m member) bool { return m.id != c.members[0].id })
}

// before36 reports whether a member is known to run an older etcd than 3.6.
func (c *scraped) before36() bool {
	return slices.ContainsFunc(c.versions, func(version string) bool { return hasPrefix(version, "3.3.", "3.4.", "3.5.") })
}

// identity returns the labels by which a set names the cluster of a series.
func (f *facts) identity(set string, l labels) labels {
	identity := l.only(f.site.Identity()...)
	if set != rules.Exporter {
		identity[f.site.Label()] = cmp.Or(l[f.site.Label()], l["job"])
	}
	return identity
}

// clustersOf sorts the series of a set into clusters.
func (f *facts) clustersOf(set *setFacts) []*scraped {
	starts, leaders := byMember(set.starts), byMember(set.leaders)
	all := map[string]*scraped{}
	for _, w := range set.witnesses {
		identity := f.identity(set.name, w.Labels)
		c := all[identity.String()]
		if c == nil {
			c = &scraped{set: set, identity: identity, targets: map[string]map[string]bool{}}
			all[identity.String()] = c
		}

		c.witnesses, c.targets[w.Labels.address()] = append(c.witnesses, w), map[string]bool{}
		key := memberKey(w.Labels)
		switch w.Labels[nameLabel] {
		case memberInfo:
			c.members = append(c.members, member{id: w.Labels["member_id"], clusterID: w.Labels["cluster_id"], started: starts[key]})
			c.versions = append(c.versions, w.Labels["version"])
		case serverID:
			c.members = append(c.members, member{id: w.Labels["server_id"], started: starts[key], leads: leaders[key] == 1})
		}
	}

	for _, s := range set.failures {
		if c := all[f.identity(set.name, s.Labels).String()]; c != nil {
			c.failures = append(c.failures, s)
		}
	}

	f.notePresent(set, all)
	return sortedValues(all)
}

// notePresent notes each input at the targets for whose alerts it counts.
func (f *facts) notePresent(set *setFacts, clusters map[string]*scraped) {
	atAddress, named := map[string][]*scraped{}, map[string][]*scraped{}
	for _, c := range clusters {
		name := c.identity[f.site.Label()]
		named[name] = append(named[name], c)
		for address := range c.targets {
			atAddress[address] = append(atAddress[address], c)
		}
	}

	for input, samples := range set.present {
		for _, s := range samples {
			address, own := s.Labels.address(), clusters[f.identity(set.name, s.Labels).String()]
			var owners []*scraped
			switch {
			// Some series of an API server have a label `cluster` of their own.
			case set.name == rules.Exporter && ofProcess(input), set.name == rules.APIServer && own == nil:
				owners = atAddress[address]
			case own != nil:
				owners = []*scraped{own}
			case set.name == rules.Exporter: // What was pushed may lack the kept labels.
				owners = named[s.Labels[f.site.Label()]]
			}
			for _, c := range owners {
				c.note(input, address, s)
			}
		}
	}
}

func (c *scraped) note(input, address string, s sample) {
	if input == serverVersion {
		c.versions = append(c.versions, s.Labels["server_version"])
	}
	// Only the native rules join series by target. For the others, one source serves the whole cluster.
	for at, inputs := range c.targets {
		if at == address || c.set.name != rules.Native {
			inputs[input] = true
		}
	}
}

// memberKey returns the labels that all series of one member have.
func memberKey(l labels) string {
	return l.without(nameLabel, "server_id", "member_id", "cluster_id", "version", "storage_version").String()
}

func byMember(samples []sample) map[string]float64 {
	values := map[string]float64{}
	for _, s := range samples {
		values[memberKey(s.Labels)] = float64(s.Value)
	}
	return values
}
