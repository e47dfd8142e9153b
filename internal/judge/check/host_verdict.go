package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// effect says what a flaw does to its member.
type effect int

const (
	stopsStart  effect = iota // for certain
	mayStop                   // so it is a cause only after those that are certain, and those in the log
	stopsClient               // at once, because etcd reads certificates for each connection
	stopsPeers                // likewise
	stopsPeersAtRestart
	stopsNothing
)

// inspection collects the flaws of one member.
type inspection struct {
	*host.Member

	here  *host.Host
	now   time.Time
	live  *cluster.Member // nil if it is not in the member list
	list  []cluster.ListedMember
	flaws []flaw
}

type flaw struct {
	id     ID
	effect effect
	clause string
	mend   []display.Step // nil for the steps of the entry
}

func (in *inspection) add(id ID, does effect, mend []display.Step, format string, args ...any) {
	if in.Outdated && does == stopsStart && id.Check().Subject == Settings {
		does, format = mayStop, "at its last start, "+format
	}
	in.flaws = append(in.flaws, flaw{id: id, effect: does, clause: fmt.Sprintf(format, args...), mend: mend})
}

// inspect runs the detectors in the order in which etcd would meet the flaws.
func inspect(here *host.Host, m *host.Member, e *Evidence) *inspection {
	in := &inspection{Member: m, here: here, now: e.Now, list: e.Verdict.List}
	stored, read := m.Data.Stored.Get()
	for _, listed := range e.Verdict.List {
		if listed.Name == m.InUse().Value("name") && listed.Name != "" || read && listed.ID == stored.ID {
			in.live = e.Verdict.Member(listed.ID)
		}
	}

	in.checkDefinition()
	if m.Quotable() && in.checkSettings() {
		in.checkFiles()
		in.checkWALDir()
		in.checkAddresses()
		in.checkAdvertisedElsewhere(e.Verdict.Failed)
		in.checkData(&e.Verdict)
		in.checkChanges()
	}
	return in
}

// runs also takes an answer as proof, because a process can be hidden from us.
func (in *inspection) runs() bool {
	socket, _ := in.endpoint().Socket()
	return in.Process != nil || runs(in.live) && in.here.MemberAt(socket) == nil
}

func (in *inspection) endpoint() host.URL {
	u, _ := host.ParseURL(in.Connection.Endpoint) // The empty one leads nowhere.
	return u
}

// StopsOnHost returns what certainly keeps a member of this host from starting; "" if it runs, or if nothing does.
func StopsOnHost(here *host.Host, m *host.Member, now time.Time) ID {
	for _, f := range inspect(here, m, &Evidence{Now: now}).flaws {
		if m.Process == nil && (f.effect == stopsStart || f.effect != mayStop && f.id.Has(Stops)) {
			return f.id
		}
	}
	return ""
}

// OnHost returns the verdict with what this host shows, and with the findings of logs. voters is what these have.
func (h Health) OnHost(here *host.Host, e *Evidence, logged []Finding, voters cluster.Opt[int]) Health {
	var first, last []Finding
	var blind *Finding
	var inspected []*inspection
	for _, m := range here.Members {
		in := inspect(here, m, e)
		inspected = append(inspected, in)
		size := in.clusterSize(voters)
		certain, rest := in.findings(e, size)
		rest, logged = in.withSignal(rest, logged)
		certain, rest, logged = in.besideLog(certain, rest, logged)
		if len(certain) == 0 {
			rest = append(rest, in.waitsForPeers(e, size)...)
		}

		first, last = append(first, certain...), slices.Concat(last, rest, in.stopBeforeUnforcing(in.leftovers(), logged))
		if len(certain) == 0 {
			blind = cmp.Or(blind, in.whyNotAsked(e))
		}
	}
	for _, m := range here.Others {
		in := inspect(here, m, e)
		if in.listed() {
			last = append(last, in.leftovers()...)
		}

		// A container is behind the port that it publishes.
		if m.Process == nil || !m.OwnNetwork || in.live == nil {
			last = append(last, otherMember(here, m, e.Now))
		}
	}

	switch {
	case len(here.Members) > 0:
	case len(here.Denied) > 0:
		blind = denied(here.Denied[0])
	case here.NoEtcd != "":
		blind = &Finding{ID: NoEtcdHere, Severity: cluster.SeverityUnknown, Source: Host, Text: here.NoEtcd}
	}

	// That no endpoint answers then says nothing about a cluster.
	if blind != nil && e.noMemberResponded() {
		h.Findings = []Finding{*blind}
	}
	if blind == nil {
		last = append(last, endedContainers(here)...)
	}
	h.Findings = slices.Concat(first, logged, last, h.Findings)
	for _, in := range inspected {
		if !has(h.Findings, ClientURLLocal) {
			h.Findings = append(h.Findings, in.localClientURLs(e)...)
		}
		h.Findings = in.withSettings(h.Findings)
	}

	hintAtForcedStart(h.Findings, &e.Verdict)
	for i, f := range h.Findings { // From the host of a member, we see the peer ports as it does.
		h.Findings[i].harms = f.harms || (f.ID == PeerPortClosed && len(here.Members) > 0 && len(e.Verdict.List) > 1 && !here.Members[0].OwnNetwork)
	}
	return h.With(doubts(here, e, h.With().State)...)
}

// besideLog joins the findings about a member with those of its log.
func (in *inspection) besideLog(certain, rest, logged []Finding) (_, _, _ []Finding) {
	logged = slices.Clone(logged)
	if !in.runs() { // What systemd says about its end, and what it remarked while it ran, would only hide the cause.
		logged = slices.DeleteFunc(logged, func(f Finding) bool { return f.ID.Check().Subject == ClientErrors || f.Severity == cluster.Info })
	}

	for i, l := range logged {
		if l.Member == in.label() && l.ID.Has(LosesData) && in.Data.OnHost != "" {
			logged[i].Figures = append(slices.Clip(l.Figures), "Its data is in "+in.Data.OnHost+".")
		}

		if l.Member == in.label() || l.Member == "" {
			logged[i].Figures = slices.Concat(logged[i].Figures, in.peersIn(l))
		}

		// The log leaves no doubt about what was only possible.
		confirmed := func(f Finding) bool { return f.ID == l.ID && f.Member == l.Member && f.Severity == cluster.Critical }
		if i := slices.IndexFunc(rest, confirmed); i >= 0 && l.showsWhyItStopped() {
			certain, rest = append(certain, rest[i]), slices.Delete(slices.Clone(rest), i, i+1)
		}
	}

	certain, logged = withoutRepeats(certain, logged)
	return certain, rest, logged
}

// clusterSize returns the number of members with which this one must talk, and itself. logged is what the logs have.
func (in *inspection) clusterSize(logged cluster.Opt[int]) int {
	if in.live != nil {
		return len(in.list)
	}
	others, _ := in.initialPeers()
	return cmp.Or(in.Voters(), logged).Or(len(others) + 1)
}

// waits reports whether a member of several accepts connections and answers none. etcd opens its ports at its
// start, but serves only when it has announced itself through raft.
func (in *inspection) waits(e *Evidence, size int) bool {
	return in.Process != nil && !in.Foreign && size > 1 && !e.Verdict.Up && allFailWith(e.Verdict.Failed, cluster.ReasonTimeout)
}

func (in *inspection) waitsForPeers(e *Evidence, size int) []Finding {
	if !in.waits(e, size) {
		return nil
	}

	f := Finding{ID: MemberWaitsForPeers, Severity: cluster.Critical, Source: Host, Member: in.label()}
	f.Text = fmt.Sprintf("Member %s is running but is not responding in time. It is one of %d voting members.", in.label(), size)
	if started := in.Process.Started; !started.IsZero() {
		f.Figures = []string{fmt.Sprintf("Its process %d started %s ago", in.Process.PID, display.Duration(in.now.Sub(started)))}
	}
	if in.State != "" {
		f.Figures = append(f.Figures, in.State)
	}
	return []Finding{f}
}

// endedContainers returns a finding for each container that stands for a member which is missing.
func endedContainers(here *host.Host) (found []Finding) {
	for _, c := range here.Containers {
		if c.Member != "" {
			found = append(found, Finding{
				ID: ContainerEnds, Severity: cluster.Critical, Source: Host, Member: c.Member, Text: "The container " + c.Name + " " + c.State + ".",
				mend: do("Read the end of the container's log:", c.ShowLog),
			})
		}
	}
	return found
}

// noMemberResponded also holds if the members have only rejected our certificate.
func (e *Evidence) noMemberResponded() bool {
	return !e.Verdict.Up || e.Verdict.QuorumUnknown == cluster.UnknownTLS
}

func denied(path string) *Finding {
	return &Finding{ID: HostDenied, Severity: cluster.SeverityUnknown, Source: Host, Text: "This user cannot read " + path + ": use sudo."}
}

// whyNotAsked returns what keeps us from asking a member that may work; nil if nothing does.
func (in *inspection) whyNotAsked(e *Evidence) *Finding {
	denials := slices.DeleteFunc([]string{in.Connection.Denied}, func(path string) bool { return path == "" })
	if file := in.Files["config-file"]; file.Denied {
		denials = append(denials, file.OnHost)
	}
	denials = append(denials, in.here.Denied...)

	rejected := slices.ContainsFunc(e.Verdict.Failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason != cluster.ReasonTimeout })
	switch {
	case in.Process == nil:
	case len(denials) > 0:
		return denied(denials[0])
	case in.Connection.NoCertificate && rejected:
		authority := "its CA"
		if file := in.InUse().Get("trusted-ca-file"); in.Quotable() && file.Value.Present() {
			authority = file.Value.String() + ", its " + file.String()
		}

		return &Finding{
			ID: NoAcceptedCertificate, Severity: cluster.SeverityUnknown, Source: Host, Member: in.label(),
			Text: fmt.Sprintf("Member %s is running, "+
				"but none of the certificates we may use for it is a valid client certificate signed by %s.", in.label(), authority),
		}
	}
	return nil
}

func (in *inspection) label() string {
	if in.live != nil {
		return in.live.Label
	}
	return in.Name()
}

// findings returns the flaws that certainly keep the member from working now, and all else.
func (in *inspection) findings(e *Evidence, size int) (certain, rest []Finding) {
	stopped, answers := !in.runs(), runs(in.live)
	cutOff := answers && len(in.list) > 1 && cluster.IsFalse(in.live.Confirmed)

	// etcd waits for a lock in silence, but a fault of a certificate shows in the handshake.
	silent := allFailWith(e.Verdict.Failed, cluster.ReasonTimeout)

	for _, flaw := range in.flaws {
		f := Finding{ID: flaw.id, Severity: cluster.Warning, Source: Host, Member: in.label(), Text: "Member " + in.label()}
		if !in.Foreign {
			f.mend = flaw.mend
		}

		if flaw.id == PeerURLChanged && flaw.effect == stopsPeers && !stopped {
			f.Detail = notListening
		}

		switch does := flaw.effect; {
		case flaw.id == DataOnWrongDisk: // It is often meant, for tests.
			f.Severity = cluster.Info
		case stopped && does == stopsNothing, does == mayStop && !stopped:
		case stopped && does == mayStop:
			f.Severity, f.Claim = cluster.Critical, MayNotStart
		case stopped:
			if does == stopsStart || flaw.id.Has(Stops) {
				f.Severity, f.Claim = cluster.Critical, CannotStart
			}
		case does == stopsClient && !answers && e.noMemberResponded() && (!silent || flaw.id == DataDirLocked):
			f.Severity, f.Claim = cluster.Critical, CannotServeClients
		case does == stopsPeers && (cutOff || in.waits(e, size)):
			f.Severity, f.Claim = cluster.Critical, CannotReachPeers
		case does == stopsStart, flaw.id.Has(Stops):
			f.Claim, f.harms = WillNotRestart, true
		case does == stopsClient:
			f.Claim, f.harms = MayFailClients, true
		case (does == stopsPeers || does == stopsPeersAtRestart) && size > 1 && flaw.id != PeersThroughProxy:
			f.Claim, f.harms = MayLosePeers, true
		}

		if flaw.id == DataDiskMissing { // etcd starts with whatever is below the mount point.
			f.Claim = MayUseWrongData
		}

		f.Text += claimWords[f.Claim] + ": " + flaw.clause + "."
		if f.Severity == cluster.Critical && flaw.effect != mayStop {
			certain = append(certain, f)
		} else {
			rest = append(rest, f)
		}
	}

	if stopped {
		rest = append(rest, in.stopped(e))
	}
	return certain, rest
}

// stopped leaves the cluster degraded if the others go on without the member, as its being down does.
func (in *inspection) stopped(e *Evidence) Finding {
	f := Finding{ID: MemberStopped, Severity: cluster.Critical, Source: Host, Member: in.label(), site: in.Site}
	f.Text = "Member " + in.label() + " is not running."
	if in.live != nil && cluster.IsTrue(e.Verdict.HasQuorum) {
		f.Severity = cluster.Warning
	}
	if in.State != "" {
		f.Figures = []string{in.State}
	}
	return f
}

// withoutRepeats keeps the host's words for what a log shows, too, because they have the file and the line. What
// etcd has really stopped at comes first. Its other last words are results of these flaws, or older.
func withoutRepeats(certain, logged []Finding) (_, rest []Finding) {
	for _, l := range logged {
		if len(certain) == 0 || l.Member != certain[0].Member || !l.showsWhyItStopped() {
			rest = append(rest, l)
			continue
		}

		if i := slices.IndexFunc(certain, func(f Finding) bool { return f.ID == l.ID }); i >= 0 {
			same := certain[i]
			same.Figures = slices.Concat(same.Figures, l.Figures[:min(len(l.Figures), 1)])
			certain = slices.Insert(slices.Delete(certain, i, i+1), 0, same)
		} else if !slices.ContainsFunc(certain, func(f Finding) bool { return f.ID.Has(Stops) }) {
			rest = append(rest, l)
		}
	}
	return certain, rest
}

func otherMember(here *host.Host, m *host.Member, now time.Time) Finding {
	f := Finding{ID: OtherMemberHere, Severity: cluster.Info, Source: Host, Text: "This host also has member " + m.Describe()}
	switch {
	case m.Process != nil && m.Connection.Endpoint != "":
		f.Text += ", at " + m.Connection.Endpoint + "."
		return f
	case m.Process != nil:
		f.Text += "."
		return f
	}

	everybody := *here
	everybody.Members = slices.Concat(here.Members, here.Others)
	f.Text += ", which is not running."
	for _, flaw := range inspect(&everybody, m, &Evidence{Now: now}).flaws {
		if flaw.effect == stopsStart && m.Wanted {
			f.Severity, f.Text, f.mend = cluster.Warning, strings.TrimSuffix(f.Text, ".")+": "+flaw.clause+".", flaw.mend
			break
		}
	}
	return f
}
