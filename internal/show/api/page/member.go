package page

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// memberPage is the template data for a member's page.
type memberPage struct {
	Cluster, ClusterPath string
	memberRow
	Summary  string
	Findings []findingRow
	Groups   []factGroup
	Calls    []methodStats // client requests by method, most frequent first
	Told     string        // when the member's metrics were last read, or why they could not be
}

// factGroup is a list of values under one heading.
type factGroup struct {
	Name  string
	Facts []fact
}

// methodStats holds the statistics of one gRPC method: the request counts since the member started, and the recent
// request rate of clients other than etcd-monitor.
type methodStats struct{ Method, Rate, Answered, Failed string }

// maxShownMethods is the maximum number of gRPC methods that the page lists.
const maxShownMethods = 10

func memberPageOf(view *fleet.View, m *cluster.Member, now time.Time) memberPage {
	d, told := ownMetricsOf(view, m, now)
	p := memberPage{
		Cluster: view.Verdict.Cluster, ClusterPath: url.PathEscape(view.Verdict.Cluster), memberRow: memberRowOf(m, view, view.Evidence(now).Digests[m.ID]),
		Told: told,
	}
	p.Summary = memberSummary(&p.memberRow)

	its := check.Condense(slices.DeleteFunc(slices.Clone(view.Health.Findings), func(f check.Finding) bool { return f.Member != m.Label }))
	for i := range its {
		its[i].ExplainedBy = "" // The cause may be on another member's page.
	}
	p.Findings = findingRows(its, nil, now)

	p.Groups = slices.DeleteFunc([]factGroup{
		identityGroup(view, m, d, now), databaseGroup(view, m, now), raftGroup(m, d), diskGroup(view, m, d),
		processGroup(d), clientGroup(d, view.Usage[m.ID].Versions),
		stallGroup(view, m, now), certificateGroup(view, m, now),
	}, func(g factGroup) bool { return len(g.Facts) == 0 })
	p.Calls = methodStatsOf(d, view.Usage[m.ID].Methods)
	return p
}

// ownMetricsOf returns the member's own metrics, and a sentence that gives their age or says why there are none.
func ownMetricsOf(view *fleet.View, m *cluster.Member, now time.Time) (d cluster.Digest, told string) {
	told = "etcd-monitor does not read this member's own metrics."
	for i := range view.Digests {
		switch last := &view.Digests[i]; {
		case last.Member != m.Label:
		case last.Failure != "":
			told = "The member's own metrics cannot be read: " + last.Failure.Short() + "."
		case cluster.IsFalse(m.Up):
			told = "The member's own metrics are not shown while it does not respond."
		case last.At.IsZero():
			told = "The member's own metrics have not been read recently."
		default:
			return last.Digest, "The member's own metrics were read " + display.Duration(now.Sub(last.At)) + " ago."
		}
	}
	return d, told
}

func memberSummary(r *memberRow) string {
	switch {
	case r.Role == "leader" && r.State == cluster.Healthy && r.Says == serving:
		return "Leads the cluster and serves requests."
	case r.State == cluster.Healthy:
		return strings.ToUpper(r.Role[:1]) + r.Role[1:] + ", " + r.Says + "."
	}
	return strings.ToUpper(r.Says[:1]) + r.Says[1:] + "."
}

func identityGroup(view *fleet.View, m *cluster.Member, d cluster.Digest, now time.Time) factGroup {
	g := factGroup{Name: "Identity", Facts: []fact{{Name: "Member ID", Value: m.ID.String()}, {Name: "Cluster ID", Value: m.ClusterID.String()}}}
	if st := m.Status; st != nil {
		g.add("Version", cluster.SafeLabel(st.Version), "")
		if st.StorageVersion != "" {
			g.add("Storage version", cluster.SafeLabel(st.StorageVersion), "")
		}
		if cluster.IsTrue(st.DowngradeEnabled) {
			g.add("Downgrade", "allowed", "the cluster is prepared for a downgrade")
		}
	}

	if start, known := d.Value(cluster.DigestStartTime).Get(); known {
		at := time.Unix(int64(start), 0)
		g.add("Running for", display.Duration(now.Sub(at)), "since "+formatTime(at, now))
	}

	for _, a := range view.Advertised {
		if a.Member == m.Label {
			note := ""
			switch { // the reachability check may be minutes old
			case !a.Reachable:
				note = "not reachable from etcd-monitor"
			case cluster.IsTrue(m.Up):
				note = "reachable"
			}
			g.add("Advertised", cluster.SafeEndpoint(a.URL), note)
		}
	}
	return g
}

func (g *factGroup) add(name, value, note string) {
	g.Facts = append(g.Facts, fact{Name: name, Value: value, Note: note})
}

func databaseGroup(view *fleet.View, m *cluster.Member, now time.Time) factGroup {
	g := factGroup{Name: "Database"}
	size, known := m.DBSize().Get()
	if !known {
		return g
	}
	g.add("Size", display.Bytes(float64(size)), "")
	if used, ok := m.Status.DBInUse.Get(); ok {
		g.add("In use", display.Bytes(float64(used)), "defragmentation would free "+display.Bytes(float64(max(size-used, 0))))
	}
	switch q, ok := view.Quotas[m.ID]; {
	case !ok:
	case math.IsInf(q.Bytes, 1):
		g.add("Quota", "none", "")
	default:
		g.add("Quota", display.Bytes(q.Bytes), quotaForecast(size, q.Bytes, view.Growth, m, now))
	}
	if rev := m.Status.Revision; rev.OK {
		g.add("Revision", formatNumber(rev), "")
	}
	return g
}

func raftGroup(m *cluster.Member, d cluster.Digest) factGroup {
	g := factGroup{Name: "Raft"}
	if m.Status != nil {
		g.add("Term", formatCount(float64(m.Status.Term)), "")
		g.add("Applied index", formatNumber(m.Status.Applied), "")
		g.add("Raft lag", formatNumber(m.Lag), "entries")
	}
	g.addDigestValue(d, "Proposals pending", cluster.DigestProposalsPending, "")
	g.addDigestValue(d, "Proposals failed", cluster.DigestProposalsFailed, "since it started")
	g.addDigestValue(d, "Slow applies", cluster.DigestSlowApplies, "since it started")
	g.addDigestValue(d, "Heartbeats sent late", cluster.DigestHeartbeatSendFailures, "since it started")
	return g
}

// addDigestValue adds a metric from the member's digest to the group, if the member reports it.
func (g *factGroup) addDigestValue(d cluster.Digest, name, metric, note string) {
	if v, known := d.Value(metric).Get(); known {
		g.add(name, formatCount(v), note)
	}
}

func diskGroup(view *fleet.View, m *cluster.Member, d cluster.Digest) factGroup {
	g := factGroup{Name: "Disk"}
	if disk := view.Disks[m.ID]; disk.WALFsync.OK || disk.BackendCommit.OK {
		g.add("WAL fsync", formatSeconds(disk.WALFsync), "p99 over the last minutes")
		g.add("Backend commit", formatSeconds(disk.BackendCommit), "p99 over the last minutes")
	}
	if v, known := d.Value(cluster.DigestDefragInflight).Get(); known && v > 0 {
		g.add("Defragmentation", "running", "blocks the member until it is done")
	}
	return g
}

func processGroup(d cluster.Digest) factGroup {
	g := factGroup{Name: "Process"}
	if v, known := d.Value(cluster.DigestResidentMemory).Get(); known {
		g.add("Memory", display.Bytes(v), "resident")
	}
	if v, known := d.Value(cluster.DigestCPU).Get(); known {
		g.add("CPU time", display.Duration(time.Duration(v*float64(time.Second))), "since it started")
	}
	open, openKnown := d.Value(cluster.DigestOpenFDs).Get()
	if limit, known := d.Value(cluster.DigestMaxFDs).Get(); known && openKnown {
		g.add("File descriptors", formatCount(open), "of "+formatCount(limit))
	}
	return g
}

func clientGroup(d cluster.Digest, versions []cluster.Rate) factGroup {
	g := factGroup{Name: "Clients"}
	for _, v := range versions {
		g.add("Client version "+v.Name, diagnose.FormatRate(v.PerSecond)+"/s", "requests")
	}
	g.addDigestValue(d, "Watchers", cluster.DigestWatchers, "")
	g.addDigestValue(d, "Watch streams", cluster.DigestWatchStreams, "")
	g.addDigestValue(d, "Slow watchers", cluster.DigestSlowWatchers, "")
	g.addDigestValue(d, "Pending events", cluster.DigestPendingEvents, "")
	g.addDigestValue(d, "Keys", cluster.DigestKeys, "")

	notes := []string{"since it started"}
	if n, known := d.Value(cluster.DigestLeasesRevoked).Get(); known {
		notes = append(notes, formatCount(n)+" revoked")
	}
	if n, known := d.Value(cluster.DigestLeasesExpired).Get(); known {
		notes = append(notes, formatCount(n)+" expired")
	}
	g.addDigestValue(d, "Leases granted", cluster.DigestLeasesGranted, strings.Join(notes, ", "))
	return g
}

// certificateGroup lists the certificates that the member's endpoints present.
func certificateGroup(view *fleet.View, m *cluster.Member, now time.Time) factGroup {
	g := factGroup{Name: "Certificates"}
	urls := append(view.ClientURLsOf(m), cluster.FindMember(view.Verdict.List, m.ID).PeerURLs...)
	for i := range view.Digests {
		if view.Digests[i].Member == m.Label {
			urls = append(urls, view.Digests[i].Endpoint)
		}
	}

	for _, c := range view.Certificates {
		if !slices.ContainsFunc(urls, func(u string) bool { return cluster.SameEndpoint(u, c.Endpoint) }) {
			continue
		}
		left, end := validityOf(c, now)
		g.add(c.Subject, left, end+", "+c.Kind)
	}
	return g
}

// methodStatsOf adds up the requests by method.
func methodStatsOf(d cluster.Digest, recent []cluster.Rate) []methodStats {
	all, failed := map[string]float64{}, map[string]float64{}
	for _, v := range d.Values {
		if v.Name != cluster.DigestGRPCRequests || len(v.Labels) != 3 {
			continue
		}
		method := v.Labels[0][strings.LastIndexByte(v.Labels[0], '.')+1:] + "/" + v.Labels[1]
		all[method] += v.Value
		if v.Labels[2] != "OK" {
			failed[method] += v.Value
		}
	}

	methods := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(all[b], all[a]), strings.Compare(a, b))
	})
	var calls []methodStats
	for _, m := range methods[:min(len(methods), maxShownMethods)] {
		c := methodStats{Method: m, Answered: formatCount(all[m]), Failed: formatCount(failed[m])}
		if i := slices.IndexFunc(recent, func(r cluster.Rate) bool { return r.Name == m }); i >= 0 {
			c.Rate = diagnose.FormatRate(recent[i].PerSecond)
		}
		calls = append(calls, c)
	}
	return calls
}
