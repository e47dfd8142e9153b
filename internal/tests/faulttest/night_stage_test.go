package faulttest

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/setups"
)

// nightClusters are the clusters of every night.
var nightClusters = []string{"north", "south"}

// shared is the owner of exporters that watch both clusters.
const shared = "shared"

// trouble is what is wrong with some members of a cluster, or with some exporters.
type trouble string

const (
	killed          trouble = "members killed"
	nodesLost       trouble = "nodes lost, each with its member and exporter"
	partitioned     trouble = "members cut off"
	full            trouble = "NOSPACE"
	nearlyFull      trouble = "databases nearly full"
	filling         trouble = "databases fill steadily up to the quota"
	ownCluster      trouble = "members started as a new cluster"
	slowSyncs       trouble = "slow disks"
	slowReads       trouble = "slow reads, without a known cause"
	failingRequests trouble = "members that fail their clients' requests"
	otherData       trouble = "members with other data"
	restored        trouble = "members at an earlier revision"
	twoLeaders      trouble = "split brain"
	expiringSoon    trouble = "certificates near their end"
	refusing        trouble = "members refuse new connections"
	unscraped       trouble = "members hidden from Prometheus"
	unreadable      trouble = "members whose metrics the exporters cannot read"
	exporterDead    trouble = "exporters dead"
	exporterCut     trouble = "exporters cannot connect"
	lockedOut       trouble = "exporters cannot log in"
)

// fault is a trouble for a time since the epoch. If it flaps, it lasts for on, and then pauses for off.
type fault struct {
	trouble  trouble
	owner    string // a cluster, or shared
	hit      []int  // the members or exporters
	from, to time.Duration
	on, off  time.Duration
}

func (f fault) active(at time.Duration) bool {
	return f.from <= at && at < f.to && (f.off == 0 || (at-f.from)%(f.on+f.off) < f.on)
}

func (f fault) String() string {
	text := fmt.Sprintf("%s: %s %v, from %v to %v", f.owner, f.trouble, f.hit, f.from, f.to)
	if f.off > 0 {
		text += fmt.Sprintf(", %v on and %v off", f.on, f.off)
	}
	return text
}

// work is what people change for good.
type work string

const (
	memberReplaced work = "member replaced"
	clusterRemoved work = "cluster removed from the exporters, and its targets from Prometheus"
	exportersMoved work = "exporters moved to new addresses"
)

// change is work that is done at a time since the epoch. A night has each work at most once for an owner.
type change struct {
	work  work
	owner string // a cluster, or shared
	at    time.Duration

	member        int           // the one that is replaced
	staleEndpoint bool          // its address stays among the endpoints of the exporters
	handover      time.Duration // from the end of the old exporters to the start of the new ones; negative if they overlap
}

func (c change) String() string {
	text := fmt.Sprintf("%s: %s at %v", c.owner, c.work, c.at)
	switch c.work {
	case memberReplaced:
		text += fmt.Sprintf(", m%d, stale endpoint: %t", c.member, c.staleEndpoint)
	case exportersMoved:
		text += fmt.Sprintf(", handover: %v", c.handover)
	}
	return text
}

// press is the input of tools/pinned/alertmanager/replay, which describes it.
type press struct {
	At    time.Time
	About string
	Pick  int
}

// setup is how the clusters are monitored.
type setup struct {
	exporters                  int // for each cluster
	sharedExporters            bool
	exporterRules, nativeRules bool
	proxied                    bool // members are scraped through the first exporter
	vanishing                  bool // what is dead is no target
	plain                      bool // Alertmanager has none of our files
	busy                       bool
	barelySlow                 bool // slow syncs are in the same bucket as the limit
	floorGauge                 bool // the exporter reports a lower bound for the p99 of syncs
	shuffle                    uint64
	shipped                    setups.Setup // if it is zero: three voters, and the exporter's defaults
}

func (s setup) voters() int { return cmp.Or(s.shipped.Voters, 3) }
func (s setup) quorum() int { return s.voters()/2 + 1 }

func (s setup) scrapeInterval() time.Duration { return cmp.Or(s.shipped.ScrapeInterval, scrapeEvery) }

func (s setup) collects(name string) bool { return s.shipped.Name == "" || s.shipped.Collects(name) }

// night is the staged truth.
type night struct {
	setup
	faults  []fault
	changes []change
	presses []press
}

// pressAt is a second late, so that it does not race with a message.
func pressAt(at time.Duration, about string, pick int) press {
	return press{At: epoch.Add(at + time.Second), About: about, Pick: pick}
}

func (n night) ownerOfExporters(cluster string) string {
	if n.sharedExporters {
		return shared
	}
	return cluster
}

// without returns the night in which nothing happens in a cluster.
func (n night) without(cluster string) night {
	n.faults = slices.DeleteFunc(slices.Clone(n.faults), func(f fault) bool { return f.owner == cluster })
	n.changes = slices.DeleteFunc(slices.Clone(n.changes), func(c change) bool { return c.owner == cluster })
	n.presses = slices.DeleteFunc(slices.Clone(n.presses), func(p press) bool { return p.About == cluster })
	return n
}

// end is when all incidents must be closed.
func (n night) end() time.Duration {
	var last time.Duration
	for _, f := range n.faults {
		last = max(last, f.to)
	}
	for _, c := range n.changes {
		last = max(last, c.at)
	}
	return last + closedAfter
}

func (n night) planned(w work, owner string) (change, bool) {
	for _, c := range n.changes {
		if c.work == w && c.owner == owner {
			return c, true
		}
	}
	return change{}, false
}

// moments returns the truth about a cluster at every scrape, with both ends included.
func (n night) moments(cluster string, from, to time.Duration) []moment {
	var all []moment
	for at := from; at <= to; at += scrapeEvery {
		all = append(all, moment{night: &n, cluster: cluster, at: at})
	}
	return all
}

// moment is the truth about one cluster at one time.
type moment struct {
	*night
	cluster string
	at      time.Duration
}

func (m moment) done(w work, owner string) (change, bool) {
	c, ok := m.planned(w, owner)
	return c, ok && c.at <= m.at
}

func (m moment) removed() bool {
	_, ok := m.done(clusterRemoved, m.cluster)
	return ok
}

// name returns m0, m1 and so on. With three voters, the replacement of m0 is m3.
func (m moment) name(member int) string {
	if c, ok := m.done(memberReplaced, m.cluster); ok && c.member == member {
		member += m.voters()
	}
	return fmt.Sprint("m", member)
}

func (m moment) hits(owner string, i int, troubles ...trouble) bool {
	return slices.ContainsFunc(m.faults, func(f fault) bool {
		return f.owner == owner && f.active(m.at) && slices.Contains(f.hit, i) && slices.Contains(troubles, f.trouble)
	})
}

func (m moment) has(i int, troubles ...trouble) bool { return m.hits(m.cluster, i, troubles...) }

func (m moment) anyHas(t trouble) bool {
	return m.howMany(func(i int) bool { return m.has(i, t) }) > 0
}

func (m moment) runs(member int) bool      { return !m.has(member, killed, nodesLost, ownCluster) }
func (m moment) connected(member int) bool { return m.runs(member) && !m.has(member, partitioned) }
func (m moment) serves(member int) bool    { return m.connected(member) && m.hasQuorum() }
func (m moment) hasQuorum() bool           { return m.howMany(m.connected) >= m.quorum() }
func (m moment) writable() bool            { return m.hasQuorum() && !m.anyHas(full) }

// tolerance returns how many more members may fail. It is negative without a quorum.
func (m moment) tolerance() int { return m.howMany(m.serves) - m.quorum() }

// leads is true for the first member that serves, and in a split brain for the second too.
func (m moment) leads(member int) bool {
	before := m.howMany(func(other int) bool { return other < member && m.serves(other) })
	return m.serves(member) && (before == 0 || before == 1 && m.anyHas(twoLeaders))
}

// database returns the size in bytes, and the growth per second.
func (m moment) database(member int) (size, growth float64) {
	const usual = 0.1 * nightQuota
	switch {
	case m.anyHas(full):
		return nightQuota, 0
	case m.has(member, nearlyFull):
		return 0.97 * nightQuota, 0
	}

	for _, f := range m.faults {
		if f.trouble == filling && f.owner == m.cluster && f.active(m.at) {
			growth = (nightQuota - usual) / (f.to - f.from).Seconds()
			return usual + growth*(m.at-f.from).Seconds(), growth
		}
	}
	return usual, 0
}

// revision rises whenever data begins to differ. The member with other data lacks those writes until its repair.
func (m moment) revision(member int) float64 {
	revision := 1000 - 500*oneIf(m.has(member, restored))
	for _, f := range m.faults {
		written := f.trouble == otherData && f.owner == m.cluster && f.from <= m.at
		lacking := f.active(m.at) && slices.Contains(f.hit, member)
		if written && !lacking {
			revision += 1000
		}
	}
	return revision
}

func (m moment) syncSeconds(member int) float64 {
	switch {
	case !m.has(member, slowSyncs):
		return 0.003
	case m.barelySlow:
		return 0.505
	}
	return 0.9
}

func (m moment) readSeconds(member int) float64 {
	if m.has(member, slowReads) {
		return 0.4
	}
	return m.syncSeconds(member)
}

func (m moment) accepts(member int) bool { return m.runs(member) && !m.has(member, refusing) }

// locksClientsOut reports whether only clients that are already connected can work.
func (m moment) locksClientsOut() bool { return m.howMany(m.runs) > 0 && m.howMany(m.accepts) == 0 }

func (m moment) exporterRuns(i int) bool {
	return i < m.exporters && !m.hits(m.ownerOfExporters(m.cluster), i, exporterDead, nodesLost)
}

func (m moment) exporterConnects(i int) bool {
	return m.exporterRuns(i) && !m.has(i, exporterCut) && m.howMany(m.runs) > 0
}

func (m moment) exporterSees(i int) bool {
	return m.exporterConnects(i) && !m.has(i, lockedOut) && !m.removed()
}

// scraped reports whether Prometheus gets the member's own metrics, which need no login.
func (m moment) scraped(member int) bool {
	hidden := m.has(member, unscraped) || m.proxied && !m.exporterConnects(0)
	return m.runs(member) && !hidden && !m.removed()
}

func (m moment) seenByExporter() bool { return m.exporterRules && m.howMany(m.exporterSees) > 0 }

// seenServing reports whether the native rules get the metrics of a member that serves.
func (m moment) seenServing(member int) bool {
	return m.nativeRules && m.scraped(member) && m.serves(member)
}

// observed reports whether any loaded rules get word from a member.
func (m moment) observed() bool {
	return m.seenByExporter() || m.nativeRules && m.howMany(m.scraped) > 0
}

func (s setup) howMany(is func(int) bool) (n int) {
	for i := range s.voters() {
		if is(i) {
			n++
		}
	}
	return n
}
