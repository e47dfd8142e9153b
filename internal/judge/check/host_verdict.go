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

// effect describes how a flaw affects its member.
type effect int

const (
	preventsStart   effect = iota // the member certainly cannot start
	mayPreventStart               // the member may fail to start; ranked after certain causes and causes from the log
	breaksClients                 // clients fail immediately, because etcd reads certificates for each connection
	breaksPeers                   // peer connections fail immediately, without waiting for a restart
	breaksPeersAtRestart
	noOutage
)

// inspection collects the flaws of one member.
type inspection struct {
	*host.Member

	identity  host.Identity
	label     string
	localHost *host.Host
	localCtl  string // the beginning of a ctl command that finds the member even after its addresses have changed
	now       time.Time
	flaws     []flaw
	shortages []shortage
}

type flaw struct {
	id       ID
	effect   effect
	clause   string
	fixSteps []display.Step // nil to use the check's default steps

	losesData bool // the next start will not find the data that the member has now
}

// addFlaw records a flaw and returns a pointer for setting further fields. The pointer is valid until the next call.
func (in *inspection) addFlaw(id ID, does effect, mend []display.Step, format string, args ...any) *flaw {
	if in.Outdated && does == preventsStart && id.Check().Subject == Settings {
		does, format = mayPreventStart, "at its last start, "+format
	}
	in.flaws = append(in.flaws, flaw{id: id, effect: does, clause: fmt.Sprintf(format, args...), fixSteps: mend})
	return &in.flaws[len(in.flaws)-1]
}

// inspect checks a member for flaws, in the order in which etcd would encounter them.
func inspect(here *host.Host, m *host.Member, e *Evidence) *inspection {
	in := identify(here, m, e)
	in.checkDefinition()
	if m.Quotable() && in.checkSettings() {
		in.checkFiles()
		in.checkWALDir()
		in.checkAddresses()
		in.checkStaleClientURL(e.Verdict.Failed)
		in.checkData()
		in.checkChanges()
	}
	return in
}

// isRunning reports whether the member is running. A response also counts as proof, because the process may be
// hidden from us.
func (in *inspection) isRunning() bool {
	endpoint, _ := host.ParseURL(in.Connection.Endpoint) // On error, the empty URL matches no socket.
	socket, _ := endpoint.Socket()
	return in.Process != nil || isUp(in.identity.Live) && in.localHost.MemberAt(socket) == nil
}

// StartBlocker returns the ID of the first problem that certainly prevents a member on this host from
// starting. It returns "" if the member is running or there is no such problem.
func StartBlocker(here *host.Host, m *host.Member, now time.Time) ID {
	for _, f := range inspect(here, m, &Evidence{Now: now}).flaws {
		if m.Process == nil && (f.effect == preventsStart || f.effect != mayPreventStart && f.id.Has(StopsMember)) {
			return f.id
		}
	}
	return ""
}

// OnHost returns the health re-evaluated with the findings from this host and from the logs. voters is the
// number of voting members according to the logs.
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
		certain, rest, logged = in.mergeLogFindings(certain, rest, logged)
		if len(certain) == 0 {
			rest = append(rest, in.waitingFindings(e, size)...)
		}

		first = slices.Concat(first, certain, in.shortageFindings(e, size))
		last = slices.Concat(last, rest, in.stopBeforeRemovingFlag(in.leftovers(), logged))
		if len(certain) == 0 {
			blind = cmp.Or(blind, in.whyCannotQuery(e))
		}
	}
	for _, m := range here.Others {
		in := inspect(here, m, e)
		if in.identity.Corroborated {
			last = append(last, in.leftovers()...)
		}

		// Skip a container that is really the listed member, reached through a published port.
		if m.Process == nil || !m.OwnNetwork || in.identity.Live == nil {
			last = append(last, otherMemberFinding(here, m, e.Now))
		}
	}

	switch {
	case len(here.Members) > 0:
	case len(here.Denied) > 0:
		blind = hostDeniedFinding(here.Denied[0])
	case here.NoEtcd != "":
		blind = &Finding{ID: NoEtcdHere, Severity: cluster.SeverityUnknown, Source: Host, Text: here.NoEtcd}
	}

	// If we were unable to query any member, the lack of responses is not evidence about the cluster.
	if blind != nil && e.noMemberResponded() {
		h.Findings = []Finding{*blind}
	}
	if blind == nil {
		last = append(last, exitedContainers(here)...)
	}
	h.Findings = slices.Concat(first, logged, last, h.Findings)
	for _, in := range inspected {
		if !has(h.Findings, ClientURLLocal) {
			h.Findings = append(h.Findings, in.localClientURLs(e)...)
		}
		h.Findings = in.withSettings(h.Findings)
		in.nameUnstarted(h.Findings, &e.Verdict)
	}

	hintAtForcedStart(h.Findings, &e.Verdict)
	seesPeersAsMember := len(here.Members) > 0 && len(e.Verdict.List) > 1 && !here.Members[0].OwnNetwork
	for i, f := range h.Findings {
		if f.ID == PeerPortClosed && seesPeersAsMember {
			h.Findings[i].mayBeHarmless = false
		}
	}
	return h.With(clusterChoiceFindings(here, e, h.With())...)
}

// clusterSize returns the number of members in the cluster, including this one. logged is the size according
// to the logs.
func (in *inspection) clusterSize(logged cluster.Opt[int]) int {
	if in.identity.Live != nil {
		return len(in.identity.List)
	}
	others, _ := in.initialPeers()
	return cmp.Or(in.Voters(), logged).Or(len(others) + 1)
}

// isWaitingForPeers reports whether a member of a multi-member cluster accepts connections but does not respond. etcd
// opens its ports at start-up, but serves requests only after it has published itself through Raft.
func (in *inspection) isWaitingForPeers(e *Evidence, size int) bool {
	return in.Process != nil && !in.Foreign && size > 1 && !e.Verdict.Up && allFailWith(e.Verdict.Failed, cluster.ReasonTimeout)
}

func (in *inspection) waitingFindings(e *Evidence, size int) []Finding {
	if !in.isWaitingForPeers(e, size) {
		return nil
	}

	f := in.finding(MemberWaitsForPeers, cluster.Critical,
		fmt.Sprintf("Member %s is running but is not responding in time. It is one of %d voting members.", in.label, size))
	if started := in.Process.Started; !started.IsZero() {
		f.Figures = []string{fmt.Sprintf("Its process %d started %s ago", in.Process.PID, display.Duration(in.now.Sub(started)))}
	}
	if in.State != "" {
		f.Figures = append(f.Figures, in.State)
	}
	return []Finding{f}
}

// exitedContainers returns a finding for each exited or restarting container that belongs to a missing member.
func exitedContainers(here *host.Host) (found []Finding) {
	for _, c := range here.Containers {
		if c.Member != "" {
			f := Finding{
				ID: ContainerEnds, Severity: cluster.Critical, Source: Host, Member: c.Member,
				Text:     "The container " + c.Name + " " + c.State + ".",
				fixSteps: singleStep("Read the end of the container's log:", c.ShowLog),
			}
			found = append(found, f)
		}
	}
	return found
}

// noMemberResponded reports whether no member responded, or the members only rejected our certificate.
func (e *Evidence) noMemberResponded() bool {
	return !e.Verdict.Up || e.Verdict.QuorumUnknown == cluster.UnknownTLS
}

func hostDeniedFinding(path string) *Finding {
	return &Finding{ID: HostDenied, Severity: cluster.SeverityUnknown, Source: Host, Text: "This user cannot read " + path + ": use sudo."}
}

// whyCannotQuery returns a finding that explains why we cannot query a member that may be healthy, or nil if
// nothing prevents that.
func (in *inspection) whyCannotQuery(e *Evidence) *Finding {
	denials := slices.DeleteFunc([]string{in.Connection.Denied}, func(path string) bool { return path == "" })
	if file := in.Files["config-file"]; file.Denied {
		denials = append(denials, file.OnHost)
	}
	denials = append(denials, in.localHost.Denied...)

	rejected := slices.ContainsFunc(e.Verdict.Failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason != cluster.ReasonTimeout })
	switch {
	case in.Process == nil:
	case len(denials) > 0:
		return hostDeniedFinding(denials[0])
	case in.Connection.NoCertificate && rejected:
		authority := "its CA"
		if file := in.InUse().Get("trusted-ca-file"); in.Quotable() && file.Value.Present() {
			authority = file.Value.String() + ", its " + file.String()
		}

		return new(in.finding(NoAcceptedCertificate, cluster.SeverityUnknown, fmt.Sprintf("Member %s is running, "+
			"but none of the certificates we may use for it is a valid client certificate signed by %s.", in.label, authority)))
	}
	return nil
}

// findings converts the flaws to findings, and separates those that certainly prevent the member from working
// now from the rest.
func (in *inspection) findings(e *Evidence, size int) (certain, rest []Finding) {
	if f, found := in.wrongIdentity(e); found { // The steps for its flaws would help it to start.
		return nil, []Finding{f}
	}

	stopped, answers := !in.isRunning(), isUp(in.identity.Live)
	cutOff := answers && len(in.identity.List) > 1 && cluster.IsFalse(in.identity.Live.Confirmed)

	// Note whether every request timed out. A locked database causes timeouts, whereas a bad certificate
	// causes handshake errors.
	silent := allFailWith(e.Verdict.Failed, cluster.ReasonTimeout)

	for _, flaw := range in.flaws {
		f := in.finding(flaw.id, cluster.Warning, "Member "+in.label)
		if !in.Foreign {
			f.fixSteps = flaw.fixSteps
		}

		if flaw.id == PeerURLChanged && flaw.effect == breaksPeers && !stopped {
			f.Detail = detailNotListening
		}

		switch does := flaw.effect; {
		case flaw.id == DataOnWrongDisk: // This is often intentional in test setups.
			f.Severity = cluster.Info
		case flaw.losesData && !stopped:
			f.Claim = MayUseWrongData
		case stopped && does == noOutage, does == mayPreventStart && !stopped:
		case stopped && does == mayPreventStart:
			f.Severity, f.Claim = cluster.Critical, MayNotStart
		case stopped:
			if does == preventsStart || flaw.id.Has(StopsMember) {
				f.Severity, f.Claim = cluster.Critical, CannotStart
			}
		case does == breaksClients && !answers && e.noMemberResponded() && (!silent || flaw.id == DataDirLocked):
			f.Severity, f.Claim = cluster.Critical, CannotServeClients
		case does == breaksPeers && (cutOff || in.isWaitingForPeers(e, size)):
			f.Severity, f.Claim = cluster.Critical, CannotReachPeers
		case does == preventsStart, flaw.id.Has(StopsMember):
			f.Claim = WillNotRestart
		case does == breaksClients:
			f.Claim = MayFailClients
		case (does == breaksPeers || does == breaksPeersAtRestart) && size > 1 && flaw.id != PeersThroughProxy:
			f.Claim = MayLosePeers
		}

		if flaw.id == DataDiskMissing { // etcd starts with whatever data is in the unmounted directory.
			f.Claim = MayUseWrongData
		}

		f.mayBeHarmless = f.Claim == ""
		f.Text += claimPhrases[f.Claim] + ": " + flaw.clause + "."
		if f.Severity == cluster.Critical && flaw.effect != mayPreventStart {
			certain = append(certain, f)
		} else {
			rest = append(rest, f)
		}
	}

	if stopped {
		rest = append(rest, in.stoppedFinding(e))
	}
	return certain, rest
}

// stoppedFinding returns the MemberStopped finding. Like MemberDown, it is only a warning if the other members still
// have a quorum.
func (in *inspection) stoppedFinding(e *Evidence) Finding {
	f := in.finding(MemberStopped, cluster.Critical, "Member "+in.label+" is not running.")
	f.site = in.Site

	isOfThisCluster := in.identity.Live != nil || in.identity.MustJoin()
	if isOfThisCluster && cluster.IsTrue(e.Verdict.HasQuorum) {
		f.Severity = cluster.Warning
	}
	if in.State != "" {
		f.Figures = []string{in.State}
	}
	return f
}

func otherMemberFinding(here *host.Host, m *host.Member, now time.Time) Finding {
	f := Finding{ID: OtherMemberHere, Severity: cluster.Info, Source: Host, Text: "This host also has member " + m.Describe()}
	if m.Process != nil {
		if m.Connection.Endpoint != "" {
			f.Text += ", at " + m.Connection.Endpoint
		}
		f.Text += "."
		return f
	}

	everybody := *here
	everybody.Members = slices.Concat(here.Members, here.Others)
	f.Text += ", which is not running."
	for _, flaw := range inspect(&everybody, m, &Evidence{Now: now}).flaws {
		if flaw.effect == preventsStart && m.Wanted {
			f.Severity, f.Text, f.fixSteps = cluster.Warning, strings.TrimSuffix(f.Text, ".")+": "+flaw.clause+".", flaw.fixSteps
			break
		}
	}
	return f
}
