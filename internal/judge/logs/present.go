package logs

import (
	"net/netip"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Process is a member of this host that runs while its log is read. That log reaches to the present and has our
// clock, so an error that it no longer repeats has ended.
type Process struct {
	Name    string
	Started time.Time
	Watched time.Time // when our own requests began

	Serves    bool
	Healthy   bool // its cluster, as we have just measured it
	RejectsUs bool // our own TLS handshakes fail
	OnHost    func(netip.Addr) bool
}

const (
	// recentPast is how long an error that has ended is still worth a remark.
	recentPast = 10 * time.Minute
	// longestPause is above the two minutes that gRPC waits at most before it connects again.
	longestPause = 150 * time.Second
	// proberPause is the time between two lines about a peer that cannot be reached (statusErrorInterval in rafthttp).
	proberPause = 5 * time.Second
)

// rhythm follows how often a line is repeated.
type rhythm struct {
	last  time.Time
	pause time.Duration // the latest one between two attempts; 0 if there was only one
}

// beat takes the time of a line. One attempt often has several.
func (r *rhythm) beat(at time.Time) {
	if gap := at.Sub(r.last); gap > longestPause {
		r.pause = 0
	} else if gap > time.Second {
		r.pause = gap
	}
	r.last = latest(r.last, at)
}

// isPresent reports whether the process has logged a line of that time lately. A later time is of a clock that was set back.
func (a *Analysis) isPresent(at time.Time) bool {
	const slack = 200 * time.Millisecond // The kernel counts the start of a process in ticks.
	return at.After(latest(a.Process.Started.Add(-slack), a.now.Add(-recentPast))) && at.Before(a.now.Add(time.Minute))
}

// lasts reports whether a line came while we watched, or is not overdue yet.
func (a *Analysis) lasts(r rhythm) bool {
	return a.isPresent(r.last) && (r.last.After(a.Process.Watched) || a.now.Sub(r.last) < r.pause*3/2)
}

// followPresent forgets the signs and warnings of the past when the log has come to the present.
func (a *Analysis) followPresent(e *etcdlog.Entry) {
	if e.NoZone && !e.Time.IsZero() {
		_, offset := a.now.Zone()
		e.Time = e.Time.Add(-time.Duration(offset) * time.Second)
	}

	if a.inPast {
		a.forgetSigns()
	}
	a.inPast = !a.isPresent(e.Time)
}

func (a *Analysis) forgetSigns() {
	clear(a.periods.all)
	clear(a.warnings)
	for _, m := range a.members.all {
		m.recent.len = 0
	}
}

// callerOf returns the address from which a rejected connection came; it is invalid if the line has none.
func callerOf(e *etcdlog.Entry) netip.Addr {
	caller, _ := netip.ParseAddrPort(string(e.Text("remote-addr")))
	return caller.Addr().Unmap().WithZone("")
}

// mayBeUs reports whether a client at that address may be this command, an earlier one, or an exporter beside it.
func (p *Process) mayBeUs(caller netip.Addr) bool { return !caller.IsValid() || p.OnHost(caller) }

// isOurHandshake reports whether a failed handshake may be our own. If ours succeed, a certificate that etcd has
// examined and rejected is that of another program.
func (a *Analysis) isOurHandshake(t *problemType, m *member, e *etcdlog.Entry, text []byte) bool {
	if a.Process == nil || !t.handshake || e.Level == etcdlog.Fatal || betweenPeers(m, e, text) {
		return false
	}
	return a.Process.mayBeUs(callerOf(e)) && (t.vague || a.Process.RejectsUs)
}

// isOurWarning is isOurHandshake for the other warnings. We present no certificate at peer ports, from any host.
func (a *Analysis) isOurWarning(m *meaning, e *etcdlog.Entry) bool {
	if a.Process == nil || m == nil || !m.id.FollowsProbes() || containsAny(e.Message, "prober", "peer URL") {
		return false
	}
	return a.Process.mayBeUs(callerOf(e)) || !containsAny(e.Message, "client endpoint")
}

// outlives reports whether the process has come further than the earlier one that had this problem. One that
// keeps crashing has not.
func (a *Analysis) outlives(p *problem) bool {
	age := a.now.Sub(a.Process.Started)
	return p.last.at.Before(a.Process.Started) && (a.Process.Serves || age > min(2*p.lived+3*time.Second, time.Minute))
}

// problemNow returns the finding for a problem as it stands now; shown is false if it is not worth a remark.
func (a *Analysis) problemNow(p *problem, all []*problem) (f Finding, shown bool) {
	ends, ofClients := p.fatal || p.typ.effect == stops, p.typ.handshake && p.ofPeers == 0 && !p.fatal
	ours := ofClients && a.Process.mayBeUs(p.caller)
	if ours {
		p.rhythm.pause = 0 // What came before we watched may have been an earlier run of this command.
	}

	p.survived = p.survived || (a.Process.Serves && !p.typ.exits && a.isPresent(p.last.at))
	f = p.finding(all)
	if p.caller.IsValid() {
		f.Text += " The last such connection came from " + p.caller.String() + "."
	}
	if ofClients {
		f.Severity, f.Detail = cluster.Warning, check.OfClients
	}

	stillStops := func(other *problem) bool { return p.keepsFromJoining(other) && !other.startedSince() }
	switch {
	case f.ID == check.DataInconsistent, slices.ContainsFunc(all, stillStops):
		return f, true
	case ends && f.ID != check.ErrorSurvived && !p.startedSince():
		return f, true
	case p.typ.handshake && (p.typ.vague || p.typ.ofPeersOnly) && p.count <= fewRejections:
		return f, false
	case f.Ended.IsZero() && a.lasts(p.rhythm):
		return f, true
	}

	f.Severity, f.Ended = cluster.Info, p.last.at
	switch {
	case ends && f.ID != check.ErrorSurvived:
		return f, (p.fatal || p.typ.exits) && a.now.Sub(p.last.at) < recentPast
	case ofClients && f.ID != check.CertificateExpired && (ours || p.typ.vague):
		return f, false
	}
	return f, a.isPresent(p.last.at)
}

// causesNow marks the causes that have ended. Whether a cluster is slow without one is for our measurements to say,
// and a peer that is back has only been restarted.
func (a *Analysis) causesNow(named []Finding) (now []Finding) {
	for _, f := range named {
		over := a.Process.Healthy || !a.lasts(rhythm{last: f.To, pause: proberPause})
		if over {
			f.Severity, f.Ended = cluster.Info, f.To
		}
		if f.ID != check.CauseUnknown && (f.ID != check.PeerDown || !over) {
			now = append(now, f)
		}
	}
	return now
}

// presentFindings is findings for the log of a Process.
func (a *Analysis) presentFindings() []Finding {
	urgent, minor := a.reportProblems()
	named, _ := a.reportCauses()
	if a.Process.Serves { // The lines of other programs have no time, and a forced start is judged with the settings.
		return slices.Concat(urgent, a.causesNow(named), minor)
	}

	forced, forcedEarlier := a.reportForcedStarts()
	return slices.Concat(urgent, forced, a.causesNow(named), minor, forcedEarlier, a.reportClientErrors())
}

// repeatedErrors quotes the most frequent warnings and errors that belong to no finding, and that the log ends with.
func (a *Analysis) repeatedErrors() (figures []string) {
	const shown, often = 3, 2
	for _, r := range mostFirst(a.warnings) {
		current := a.to.Sub(r.last) < time.Minute && (r.meaning == nil || !r.meaning.id.FollowsProbes())
		if a.Process != nil {
			current = a.lasts(r.rhythm)
		}
		current = current && !a.stopping

		harmless := r.meaning != nil && r.meaning.harmless
		if current && !harmless && r.count >= often && r.quote != others && len(figures) < shown {
			figures = append(figures, r.figures()...)
		}
	}
	return figures
}
