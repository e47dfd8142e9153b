package page

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// clusterPage is the template data for a cluster's page. Much of it is remote input, which html/template escapes.
type clusterPage struct {
	headline

	Name           string
	Path           string // URL-escaped path of the page, relative to clusters/
	Labels         map[string]string
	State          cluster.HealthState
	NextFailure    string
	Runbook        string // name of the runbook that the headline links to
	Findings       findingsPart
	BlindSpots     []diagnose.Unchecked
	Facts          []fact
	Topology       topology
	Members        []memberRow
	Failed         []failedEndpoint
	Requests       diagnose.RequestTable
	Clients        []clientRow
	APIServers     string // Kubernetes versions of the API servers among the clients
	Upgrades       []diagnose.Upgrade
	ReleasesAsOf   string
	Alerts         alertsPart
	Remedies       remedies
	Benchmarks     []benchmarkRow
	BenchmarkTypes []string
	Operations     []operationRow
	Outage         bool // defragmentation would block all clients, so the user must confirm it
	MayChange      bool // the user may approve remedies, and start and cancel benchmarks and operations
	Events         []eventRow
	EventsNote     string // why events may be missing; "" if none are
	Availability   availabilityPart
	Window         window // time range of the charts
}

// fact is a labelled value about a cluster or member, with an optional note and usage bar.
type fact struct {
	Name, Value, Note string
	State             cluster.HealthState // "" for no colour
	Used              int                 // fill level of the bar, in percent
	Bar               bool
}

type memberRow struct {
	Name, Path, Role string
	State            cluster.HealthState
	Says             string // "serving", or why the member is not serving requests
	Bad              bool   // the member rejects writes, or is unhealthy and not serving requests
	Down             bool   // the member is known not to respond
	Version          string
	Size, Memory     string
	Used             int // database size as a percentage of the quota
	HasQuota         bool
	Space            cluster.HealthState // colour of the database size; "" for none
	Answer           string              // round-trip time of etcd-monitor's Status request
	Trend            string              // sparkline of the round-trip time, as an SVG path
	Fsync            string
	Lag              string
}

// clientRow summarises the client activity on one member.
type clientRow struct{ Member, Path, Versions, Methods, Watchers, Slow, Pending string }

// failedEndpoint is an endpoint to which a request failed.
type failedEndpoint struct{ Endpoint, Member, Reason, Text string }

func clusterPageOf(view *fleet.View, points []store.Point, events []store.Event, now time.Time) clusterPage {
	v := &view.Verdict
	voters, counted := v.Voters.Get()
	p := clusterPage{
		Name: v.Cluster, Path: url.PathEscape(v.Cluster), Labels: view.Labels, State: view.Health.State,
		headline:     headlineOf(view.Health, events, now),
		ReleasesAsOf: check.ReleasesAsOf, BenchmarkTypes: benchmark.Types(), Outage: counted && voters <= 2,
	}
	if p.Worst != nil && !p.Worst.AwaitedQuorum() {
		p.Runbook = cmp.Or(p.Worst.Help, runbookOf(p.Worst.ID.Check().Alert))
	}
	if !check.StatesTolerance(view.Health.Findings) {
		p.NextFailure = v.NextFailure()
	}
	p.BlindSpots = diagnose.GroupBlindSpots(diagnose.BlindSpotsOf(view))

	if v.Start.IsZero() {
		return p
	}

	p.Facts = factsOf(view, events, now)
	p.Topology = topologyOf(view)

	trends := sparklinesOf(points)
	evidence := view.Evidence(now)
	for i := range v.Members {
		m := &v.Members[i]
		row := memberRowOf(m, view, evidence.Digests[m.ID])
		row.Trend = trends[m.ID]
		p.Members = append(p.Members, row)
	}
	slices.SortFunc(p.Members, func(a, b memberRow) int { return strings.Compare(a.Name, b.Name) })

	p.Requests = diagnose.RequestTableOf(diagnose.RequestLatenciesOf(view))
	p.APIServers = diagnose.DescribeAPIServers(evidence.APIServers())
	for _, c := range diagnose.ClientsOf(view) {
		p.Clients = append(p.Clients, clientRow{
			Member: c.Member, Path: url.PathEscape(c.Member), Versions: diagnose.FormatRates(c.Versions), Methods: diagnose.FormatRates(c.Methods),
			Watchers: formatOptional(c.Watchers, formatCount), Slow: formatOptional(c.SlowWatchers, formatCount),
			Pending: formatOptional(c.PendingEvents, formatCount),
		})
	}

	p.Upgrades = diagnose.UpgradesOf(evidence)
	for _, f := range v.Failed {
		p.Failed = append(p.Failed, failedEndpoint{
			Endpoint: cluster.SafeEndpoint(f.Endpoint), Member: f.Member,
			Reason: f.Failure.Short(), Text: f.Failure.Text,
		})
	}
	return p
}

// factsOf returns the key figures of a cluster. It omits certificates and backups if there are none to report.
func factsOf(view *fleet.View, events []store.Event, now time.Time) []fact {
	return slices.DeleteFunc([]fact{
		quorumFact(view), leaderFact(view, events, now), readFact(view), databaseFact(view, now), certificateFact(view, now), backupFact(view, now),
	}, func(f fact) bool { return f.Value == "" })
}

// backupFact describes the newest backup. It has no value if no backups are configured.
func backupFact(view *fleet.View, now time.Time) fact {
	f, b := fact{Name: "Last backup"}, view.Backups
	switch {
	case b == nil:
		return f
	case !b.OK:
		f.Value, f.Note = unknown, "backups cannot be read: "+b.Failure
		return f
	case len(b.List) == 0:
		f.Value, f.Note = "none", "no backup found"+backupRemarks(b)
		return f
	}
	last := b.List[0]
	f.Value, f.Note = display.Duration(now.Sub(last.Time))+" ago", display.Bytes(float64(last.Size))
	if !last.Proven.IsZero() {
		f.Note += ", tested by a restore"
	} else if b.Proof && b.ProofKnown() {
		f.Note += ", not tested"
	}
	f.Note += backupRemarks(b)
	return f
}

// backupRemarks describes risks to the backups, and files that could not be read or do not count as backups.
// It ignores the logs and checksum files that usually sit next to backups.
func backupRemarks(b *fleet.Backups) string {
	var text strings.Builder
	for _, g := range backup.Groups(b.Unread) {
		fmt.Fprintf(&text, "; %d not read (%s)", g.Count, g.First.Reason)
	}
	for _, g := range backup.Groups(b.LeftOut) {
		if b.Count == 0 || g.First.Reason.Misleading() {
			fmt.Fprintf(&text, "; %d left out (%s)", g.Count, g.First.Reason)
		}
	}
	for _, h := range b.Hazards {
		fmt.Fprintf(&text, "; %s", h.Text)
	}
	return text.String()
}

func quorumFact(view *fleet.View) fact {
	v := &view.Verdict
	f := fact{Name: "Voting members", Value: unknown}
	if v.Voters.OK && v.VotersConfirmed.OK {
		f.Value = formatNumber(v.VotersConfirmed) + " of " + formatNumber(v.Voters)
		state := serving
		if hasAlarm(v) && cluster.IsTrue(v.HasQuorum) {
			state = "rejecting writes"
		}
		f.Note = state + "; the quorum is " + formatNumber(v.QuorumSize)
	}
	if cluster.IsFalse(v.HasQuorum) {
		f.State = cluster.Unhealthy
	}
	return f
}

func leaderFact(view *fleet.View, events []store.Event, now time.Time) fact {
	v := &view.Verdict
	leaders := lists.Map(v.SplitBrainSides(), func(half cluster.SplitBrainSide) string { return half.Leader })
	if len(leaders) > 1 {
		return fact{Name: "Leaders", Value: display.List(leaders), Note: "split brain", State: cluster.Unhealthy}
	}

	f := fact{Name: "Leader", Value: unknown}
	if m := v.Member(v.Leader.Leader); m != nil && m.ID != 0 {
		f.Value = m.Label
	}
	since, changed := view.Track.LeaderSince.Get()
	for i := range slices.Backward(events) { // if this process has seen no election, take its time from stored events
		if e := &events[i]; !changed && e.Type == store.LeaderChanged && v.Term == cluster.Known(e.Number("term")) {
			since, changed = e.Time, true
		}
	}
	switch {
	case v.Leader.Leader == 0:
		f.Note = "no confirmed leader"
	case changed:
		f.Note = "for " + display.Duration(now.Sub(since)) + ", term " + formatNumber(v.Term)
	default:
		f.Note = "no change since etcd-monitor started, term " + formatNumber(v.Term)
	}
	return f
}

// readFact describes the linearizable read latency of the slowest member. Percentiles cannot be merged, and
// pooling all samples would hide a single slow member.
func readFact(view *fleet.View) fact {
	f := fact{Name: "Slowest reads", Value: unknown, Note: "too few samples yet"}
	switch v := &view.Verdict; {
	case !v.Up:
		f.Note = "no member is responding"
	case !cluster.IsTrue(v.HasQuorum):
		f.Note = "linearizable reads are failing"
	}

	slowest, measured := 0.0, map[string]bool{}
	for _, l := range view.Latency {
		q, ok := l.Quantiles[0.95]
		if !ok || l.Op != "read_linearizable" {
			continue
		}
		measured[l.Member] = true
		if q > slowest {
			slowest = q
			f.Value, f.Note = formatSeconds(cluster.Known(q)), "p95 via "+l.Member
		}
	}

	// A member without a percentile, such as one that has died, may be the slowest.
	var unmeasured []string
	for i := range view.Verdict.Members {
		if m := &view.Verdict.Members[i]; !m.Learner && !measured[m.Label] {
			unmeasured = append(unmeasured, m.Label)
		}
	}
	if slowest > 0 && len(unmeasured) > 0 {
		f.Value, f.Note = "≥ "+f.Value, f.Note+", unknown for "+strings.Join(unmeasured, ", ")
	}
	return f
}

// databaseFact describes the member that is closest to its quota.
func databaseFact(view *fleet.View, now time.Time) fact {
	f := fact{Name: "Database", Value: unknown}
	maxUsed, largest := -1.0, int64(-1)
	for i := range view.Verdict.Members {
		m := &view.Verdict.Members[i]
		size, known := m.DBSize().Get()
		if !known {
			continue
		}

		quota, ok := view.Quotas[m.ID]
		if !ok || quota.Bytes <= 0 || math.IsInf(quota.Bytes, 1) {
			if maxUsed < 0 && size > largest {
				largest = size
				f.Value, f.Note = display.Bytes(float64(size)), "quota unknown"
			}
			continue
		}

		used := float64(size) / quota.Bytes
		if used <= maxUsed {
			continue
		}
		maxUsed = used
		f.Bar, f.Used = true, min(int(math.Ceil(100*used)), 100)
		f.Value = percent(used)
		when := quotaForecast(size, quota.Bytes, view.Growth, m, now)
		f.Note = "of " + display.Bytes(quota.Bytes) + ", " + when
		f.State = colourOf(view.Health, check.Space, m.Label)
	}
	return f
}

// colourOf returns the health state that sets the colour of a value on the page. It considers only the
// findings about the given subject and member, and returns "" (no colour) if they are healthy.
func colourOf(h check.Health, subject check.Subject, member string) cluster.HealthState {
	if state := h.StateOf(subject, member); state != cluster.Healthy {
		return state
	}
	return ""
}

// maxForecastHorizon is the furthest that a forecast may reach. Beyond it, extrapolating from a few hours of data is
// meaningless.
const maxForecastHorizon = 5 * 365 * 24 * time.Hour

// quotaForecast describes when a database will reach its quota. The text includes how long the growth was
// observed, because a few minutes of growth may have been only a burst.
func quotaForecast(size int64, quota float64, growth map[cluster.ID]cluster.Growth, m *cluster.Member, now time.Time) string {
	g, ok := growth[m.ID]
	switch left := cluster.SecondsToQuota(size, quota, g); {
	case left <= 0 || m.Alarms["NOSPACE"]:
		return "full"
	case !ok:
		return "growth rate not known yet"
	case left > maxForecastHorizon.Seconds():
		return "not growing"
	default:
		return "full " + formatForecast(now.Add(time.Duration(left)*time.Second), now) + " if it grows as in the last " + display.Duration(g.Over)
	}
}

func certificateFact(view *fleet.View, now time.Time) fact {
	f := fact{Name: "Certificates"}
	if len(view.Certificates) == 0 {
		return f
	}
	first := slices.MinFunc(view.Certificates, func(a, b cluster.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	f.Value, f.Note = validityOf(first, now)
	f.State = colourOf(view.Health, check.Certificates, "")
	return f
}

// validityOf says how long a certificate remains valid, and on which day that ends.
func validityOf(c cluster.Certificate, now time.Time) (left, end string) {
	day := c.NotAfter.UTC().Format("2 January 2006")
	if !c.NotAfter.After(now) {
		return "expired", day
	}
	return display.Duration(c.NotAfter.Sub(now)), "until " + day
}

func memberRowOf(m *cluster.Member, view *fleet.View, current cluster.Digest) memberRow {
	r := memberRow{
		Name: m.Label, Path: url.PathEscape(m.Label), State: view.Health.Members[m.Label], Role: roleOf(m, &view.Verdict),
		Says: servingStatusOf(m, &view.Verdict), Version: unknown, Size: unknown, Answer: unknown, Lag: formatNumber(m.Lag),
		Fsync: formatSeconds(view.Disks[m.ID].WALFsync), Memory: unknown, Down: cluster.IsFalse(m.Up),
	}
	r.Bad = r.Says == rejectsWrites || r.Says != serving && r.State == cluster.Unhealthy
	if m.Status == nil {
		return r
	}
	r.Version, r.Answer = cluster.SafeLabel(m.Status.Version), display.Seconds(m.Status.Took.Seconds())
	r.Memory = cluster.Map(current.Value(cluster.DigestResidentMemory), display.Bytes).Or(unknown)

	allocated, known := m.Status.DBSize.Get()
	if !known {
		return r
	}
	size := float64(allocated)
	r.Size = display.Bytes(size)
	if q, ok := view.Quotas[m.ID]; ok && q.Bytes > 0 && !math.IsInf(q.Bytes, 1) {
		r.Space = colourOf(view.Health, check.Space, m.Label)
		r.HasQuota, r.Used = true, min(int(math.Ceil(100*size/q.Bytes)), 100)
	}
	return r
}

// roleOf returns the role of a member. A member is reported as removed only if a member list is available.
func roleOf(m *cluster.Member, v *cluster.Verdict) string {
	switch {
	case !m.Started:
		return "never started"
	case m.Learner:
		return "learner"
	case v.IsConfirmedLeader(m):
		return "leader"
	case !m.Listed && len(v.List) > 0:
		return "no longer a member"
	case m.Status == nil:
		return "voter"
	}
	return "follower"
}

const serving, rejectsWrites = "serving", "rejects writes"

// hasAlarm reports whether an alarm makes every member reject writes, whichever member has raised it.
func hasAlarm(v *cluster.Verdict) bool {
	for alarm := range v.ActiveAlarms {
		if alarm.Type == cluster.NoSpace || alarm.Type == cluster.Corrupt {
			return true
		}
	}
	return false
}

// servingStatusOf returns "serving", or a short description of why the member is not serving requests.
func servingStatusOf(m *cluster.Member, v *cluster.Verdict) string {
	switch {
	case !m.Started:
		return "never started"
	case cluster.IsTrue(m.Partition):
		return "cut off from its peers"
	case m.Status != nil && m.Learner:
		return "responding"
	case m.Alarms["CORRUPT"]:
		return "data corrupt"
	case m.Status != nil && v.CorruptSomewhere():
		return "data in doubt"
	case cluster.IsTrue(m.Up) && !cluster.IsFalse(m.Confirmed) && hasAlarm(v):
		return rejectsWrites
	case cluster.IsTrue(m.Confirmed):
		return serving
	}

	for _, f := range v.Failed {
		if f.Member == m.Label {
			return f.Failure.Short()
		}
	}

	switch {
	case cluster.IsTrue(m.Up) && m.Confirmed.OK:
		return "responding, but cannot serve"
	case m.Status != nil:
		return "responding"
	case cluster.IsFalse(m.Up):
		return "no answer"
	}
	return "unknown"
}
