package logs

import (
	"net/netip"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Process describes a local member that is running while its log is read. The log is up to date and uses our
// clock, so an error that has stopped repeating can be treated as resolved.
type Process struct {
	Name    string
	Started time.Time
	Watched time.Time // when our own probes of the member began

	Serves    bool
	Healthy   bool // its cluster has just been measured as healthy
	RejectsUs bool // our own TLS handshakes fail
	OnHost    func(netip.Addr) bool
}

const (
	// recentWindow is how long a resolved error is still reported.
	recentWindow = 10 * time.Minute
	// maxRetryInterval is the longest expected interval between retries. It exceeds gRPC's maximum reconnect
	// backoff of two minutes.
	maxRetryInterval = 150 * time.Second
	// proberInterval is the interval at which etcd logs an unreachable peer (statusErrorInterval in rafthttp).
	proberInterval = 5 * time.Second
)

// recurrence tracks when a line was last logged and how often it repeats.
type recurrence struct {
	last     time.Time
	interval time.Duration // the latest interval between attempts; 0 after a single attempt
}

// observe records the time of a line. Lines up to a second apart count as one attempt, because an attempt often
// logs several.
func (r *recurrence) observe(at time.Time) {
	if gap := at.Sub(r.last); gap > maxRetryInterval {
		r.interval = 0
	} else if gap > time.Second {
		r.interval = gap
	}
	r.last = laterTime(r.last, at)
}

// isRecent reports whether a timestamp is recent and falls within the lifetime of the Process. A timestamp
// in the future is rejected, because it means that the clock has since been set back.
func (a *Analysis) isRecent(at time.Time) bool {
	const slack = 200 * time.Millisecond // The kernel records process start times in clock ticks.
	return at.After(laterTime(a.Process.Started.Add(-slack), a.now.Add(-recentWindow))) && at.Before(a.now.Add(time.Minute))
}

// isOngoing reports whether a repeating line is ongoing: either it was logged after our probes began, or its next
// repetition is not overdue yet.
func (a *Analysis) isOngoing(r recurrence) bool {
	return a.isRecent(r.last) && (r.last.After(a.Process.Watched) || a.now.Sub(r.last) < r.interval*3/2)
}

// discardStaleEvidence discards symptoms and warnings that came from entries which are not recent. It also
// interprets timestamps without a zone as local time.
func (a *Analysis) discardStaleEvidence(e *etcdlog.Entry) {
	if e.NoZone && !e.Time.IsZero() {
		_, offset := a.now.Zone()
		e.Time = e.Time.Add(-time.Duration(offset) * time.Second)
	}

	if a.lastEntryStale {
		a.clearSymptoms()
	}
	a.lastEntryStale = !a.isRecent(e.Time)
}

func (a *Analysis) clearSymptoms() {
	clear(a.periods.all)
	clear(a.warnings)
	for _, m := range a.members.all {
		m.pendingRequests.len = 0
	}
}

// callerOf returns the source address of a rejected connection, or an invalid address if the entry has none.
func callerOf(e *etcdlog.Entry) netip.Addr {
	caller, _ := netip.ParseAddrPort(string(e.Text("remote-addr")))
	return caller.Addr().Unmap().WithZone("")
}

// mayBeUs reports whether the caller could be this command, an earlier run of it, or an exporter on the same host.
func (p *Process) mayBeUs(caller netip.Addr) bool { return !caller.IsValid() || p.OnHost(caller) }

// isOurHandshake reports whether a failed handshake may be our own. If our handshakes succeed, any
// certificate that etcd examined and rejected must belong to another program.
func (a *Analysis) isOurHandshake(t *problemType, m *member, e *etcdlog.Entry, text []byte) bool {
	if a.Process == nil || !t.handshake || e.Level == etcdlog.Fatal || betweenPeers(m, e, text) {
		return false
	}
	return a.Process.mayBeUs(callerOf(e)) && (t.namesNoCause || a.Process.RejectsUs)
}

// isOurWarning reports whether our own probes may have caused a warning. A warning about a peer port may be
// ours whatever its source address, because etcd-monitor probes those ports from any host without a
// certificate.
func (a *Analysis) isOurWarning(m *messageRule, e *etcdlog.Entry) bool {
	if a.Process == nil || m == nil || !m.id.FollowsProbes() || containsAny(e.Message, "prober", "peer URL") {
		return false
	}
	return a.Process.mayBeUs(callerOf(e)) || !containsAny(e.Message, "client endpoint")
}

// hasRecoveredFrom reports whether the current process has got past the point at which an earlier process hit this
// problem. It is false during a crash loop.
func (a *Analysis) hasRecoveredFrom(p *problem) bool {
	age := a.now.Sub(a.Process.Started)
	return p.last.at.Before(a.Process.Started) && (a.Process.Serves || age > min(2*p.uptime+3*time.Second, time.Minute))
}

// liveProblemFinding returns the finding for a problem, given the current state of the Process. shown is false if the
// problem is not worth reporting.
func (a *Analysis) liveProblemFinding(p *problem, all []*problem) (f check.Finding, shown bool) {
	ends, ofClients := p.fatal || p.typ.effect == effectStops, p.typ.handshake && p.peerLines == 0 && !p.fatal
	ours := ofClients && a.Process.mayBeUs(p.caller)
	if ours {
		p.recurrence.interval = 0 // Do not expect a repeat: an earlier run of this command may have caused it.
	}

	p.survived = p.survived || (a.Process.Serves && !p.typ.exits && a.isRecent(p.last.at))
	f = p.finding(all)
	if p.caller.IsValid() {
		f.Text += " The last such connection came from " + p.caller.String() + "."
	}
	if ofClients {
		f.Severity, f.Detail = cluster.Warning, check.OfClients
	}

	stillStops := func(other *problem) bool { return p.preventsJoin(other) && !other.startedSince() }
	switch {
	case f.ID == check.DataInconsistent, slices.ContainsFunc(all, stillStops):
		return f, true
	case ends && f.ID != check.ErrorSurvived && !p.startedSince():
		return f, true
	case p.typ.handshake && (p.typ.namesNoCause || p.typ.peersOnly) && p.count <= maxStrayRejections:
		return f, false
	case f.Ended.IsZero() && a.isOngoing(p.recurrence):
		return f, true
	}

	f.Severity, f.Ended = cluster.Info, p.last.at
	switch {
	case ends && f.ID != check.ErrorSurvived:
		return f, (p.fatal || p.typ.exits) && a.now.Sub(p.last.at) < recentWindow
	case ofClients && f.ID != check.CertificateExpired && (ours || p.typ.namesNoCause):
		return f, false
	}
	return f, a.isRecent(p.last.at)
}

// liveCauses marks the causes that have ended. It drops unknown causes, because live measurements decide
// whether the cluster is slow. It also drops a down peer that has come back, because that was only a restart.
func (a *Analysis) liveCauses(named []check.Finding) (now []check.Finding) {
	for _, f := range named {
		over := a.Process.Healthy || !a.isOngoing(recurrence{last: f.LastLogged, interval: proberInterval})
		if over {
			f.Severity, f.Ended = cluster.Info, f.LastLogged
		}
		if f.ID != check.CauseUnknown && (f.ID != check.PeerDown || !over) {
			now = append(now, f)
		}
	}
	return now
}

// liveFindings returns the findings for the log of a running Process.
func (a *Analysis) liveFindings() []check.Finding {
	urgent, minor := a.reportProblems()
	named, _ := a.reportCauses()
	if a.Process.Serves { // Skip other programs' lines, which lack timestamps, and forced starts, which the settings checks cover.
		return slices.Concat(urgent, a.liveCauses(named), minor)
	}

	forced, forcedEarlier := a.reportForcedStarts()
	return slices.Concat(urgent, forced, a.liveCauses(named), minor, forcedEarlier, a.reportClientErrors())
}

// repeatedErrors quotes the most frequent warnings and errors that belong to no finding and were still
// occurring at the end of the log. Without a Process, that end may be long ago, and the errors may have stopped
// well before the member did, so the quotes are dated.
func (a *Analysis) repeatedErrors() (figures []string) {
	const shown, often = 3, 2
	for _, r := range sortByImportance(a.warnings) {
		current := a.to.Sub(r.last) < time.Minute && (r.rule == nil || !r.rule.id.FollowsProbes())
		if a.Process != nil {
			current = a.isOngoing(r.recurrence)
		}
		current = current && !a.stopping

		harmless := r.rule != nil && r.rule.harmless
		if current && !harmless && r.count >= often && r.quote != othersLabel && len(figures) < shown {
			figures = append(figures, a.quoteRepeated(r))
		}
	}
	return figures
}

func (a *Analysis) quoteRepeated(r *repeatedLine) string {
	lines := display.Count(r.count, "line")
	if a.Process == nil && !r.last.IsZero() {
		lines += ", until " + r.last.Format(time.DateTime) + ","
	}
	return lines + " like: " + printable(r.quote)
}
