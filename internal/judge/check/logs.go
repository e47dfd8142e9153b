package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Logs holds the results of analysing the members' logs. Package logs produces it.
type Logs struct {
	Findings []Finding // Finding.Member is a label from Members, or a peer's ID
	Members  []LoggedMember
	Voters   cluster.Opt[int] // the number of voting members
	Notes    []string         // notes about input that could not be read
	Paths    []string         // log and data paths, which may reveal the platform
	Repeated []string         // errors repeated at the end of a log that match no finding
	Fatal    []string         // the last fatal line of each program that runs etcd, such as k3s

	// MissesPeers is true if a running member on this host keeps logging that it cannot reach a peer or a quorum.
	MissesPeers bool
}

// LoggedMember describes the member that wrote a log.
type LoggedMember struct {
	Label                        string
	ID, Name, ClusterID, Version string // each is empty unless it appears in the log
	PeerURLs                     string // separated by commas; empty unless the log includes a start
	onThisHost                   bool   // the member is on this host, so Label is its name

	LastLine    time.Time // the time of the last line, or zero without timestamps
	Signal      string    // the signal, such as SIGTERM, if the log ends with a shutdown caused by one
	SignalledAt time.Time // when the signal arrived, or zero if unknown
}

// mayBeSameAs reports whether two logs could come from the same member. Names take precedence over IDs, because a
// replaced member gets a new ID.
func (w LoggedMember) mayBeSameAs(other LoggedMember) bool {
	if w.Name != "" && other.Name != "" {
		return w.Name == other.Name
	}
	return w.ID == "" || other.ID == "" || w.ID == other.ID
}

// LatestWriter returns the last identity in one member's log, or the zero value. A restore changes the member ID.
func LatestWriter(own Logs) LoggedMember {
	if len(own.Members) == 0 {
		return LoggedMember{}
	}
	return own.Members[len(own.Members)-1]
}

// WithContainerLog is like [Logs.WithOwn] for a container. Its label may be the container's name, which
// commands must not use for the member.
func WithContainerLog(l, own Logs, label string) Logs {
	l = l.WithOwn(own, label)
	l.Members[len(l.Members)-1].Name = LatestWriter(own).Name
	return l
}

// WithOwn returns l combined with the log of the named member on this host.
func (l Logs) WithOwn(own Logs, name string) Logs {
	writer := LatestWriter(own)
	writer.Label, writer.Name, writer.onThisHost = name, name, true

	findings := slices.Clone(own.Findings)
	for i, f := range findings {
		if f.Member == "" && f.ID.Has(StopsMember) || slices.ContainsFunc(own.Members, func(w LoggedMember) bool { return w.Label == f.Member }) {
			findings[i].Member = name
		}
	}

	repeated := slices.Clone(l.Repeated)
	for _, figure := range own.Repeated {
		repeated = append(repeated, name+": "+figure)
	}

	return Logs{
		Findings: slices.Concat(l.Findings, findings), Members: append(slices.Clip(l.Members), writer),
		Voters: cmp.Or(l.Voters, own.Voters), Notes: slices.Concat(l.Notes, own.Notes), Paths: l.Paths, Repeated: repeated,
		Fatal: slices.Concat(l.Fatal, own.Fatal), MissesPeers: l.MissesPeers || own.MissesPeers,
	}
}

// ShowWhyItStopped reports whether the logs contain a specific reason why the member stopped.
func (l Logs) ShowWhyItStopped(member string) bool {
	return slices.ContainsFunc(l.Findings, func(f Finding) bool {
		return f.Member == member && f.showsWhyItStopped() && f.ID != Crashed && f.ID != Killed
	})
}

// MemberThatIsDown returns the label of the first listed member that wrote one of the logs and is not known
// to be running, or "" if there is none.
func (l Logs) MemberThatIsDown(v *cluster.Verdict) string {
	for _, w := range l.Members {
		if m := l.liveMember(v, w.Label); m != nil && !isUp(m) {
			return m.Label
		}
	}
	return ""
}

// Values of Finding.Detail for findings from logs.
const (
	OfClients      = "clients"         // the connections are known not to be between members
	NotConnected   = "not connected"   // connections to a peer time out, or have no route
	NameUnresolved = "name unresolved" // the host name of a peer does not resolve
	BetweenLogs    = "between logs"    // the logs differ from each other in their cluster IDs
)

// FollowsProbes reports whether etcd-monitor's own requests can make etcd log the message that this check
// matches, so that the message may be harmless.
func (id ID) FollowsProbes() bool {
	return slices.Contains([]ID{
		PortChecked, HandshakeEnded, NoClientCertificate, ClosedBeforeRequest, TLSOnOneSide, ConnectionClosed, StreamEnded,
		ClientLoginFailed, ClientPermissionDenied, TokenExpired, AuthNotEnabled, ClientUsesLearner,
		ClientCanceled, ClientDeadline, RequestCanceled, RequestTimedOut, NoLeader, LeaderChanged,
	}, id)
}

// quoteEvidence adds what the logs show, as figures, to the first ongoing findings that have no known cause.
func (l Logs) quoteEvidence(concluded []Finding) []Finding {
	hasStopped := func(f Finding) bool {
		stopped := slices.Contains([]ID{Crashed, Killed, MemberStopped, ContainerEnds, MemberWaitsForPeers, Unreachable}, f.ID)
		return stopped && !f.hasEnded() && f.ExplainedBy == ""
	}
	isSymptom := func(f Finding) bool {
		symptom := f.ID.Has(Connection|Slowness) || slices.Contains([]ID{CauseUnknown, MemberWaitsForPeers, MemberStopped, ContainerEnds}, f.ID)
		return symptom && !f.hasEnded() && (f.ExplainedBy == "" || f.ID == CauseUnknown)
	}

	quoted := withFigures(concluded, hasStopped, l.lastErrors(concluded))
	return withFigures(quoted, isSymptom, lists.Map(l.Repeated, func(line string) string { return "Repeated in the log: " + line }))
}

// lastErrors quotes the fatal lines and other programs' errors. They are not reported as findings, because they may
// be outdated or mere consequences.
func (l Logs) lastErrors(concluded []Finding) []string {
	const enough = 4

	quotes := lists.Map(l.Fatal, func(line string) string { return "Last fatal line in the log: " + line })
	for _, f := range l.Findings {
		leftOut := f.ID.Check().Subject == ClientErrors && !has(concluded, f.ID)
		if leftOut && f.Severity != cluster.Info && len(quotes) < enough {
			quotes = append(quotes, fmt.Sprintf("In the log: %s [%s]", f.Text, f.ID))
			quotes = append(quotes, f.Figures[:min(len(f.Figures), 1)]...)
		}
	}
	return quotes
}

var inLog = []Source{Log}

// maxLogAge is how long a logged problem counts as ongoing, unless the live evidence shows otherwise.
// Yesterday's slow disk must not explain today's outage.
const maxLogAge = 10 * time.Minute

// Beside reconciles the log findings with live evidence from the cluster. It returns the updated findings,
// and notes for the user.
func (l Logs) Beside(e *Evidence) (findings []Finding, notes []string) {
	v := &e.Verdict
	for _, f := range l.Findings {
		if f.ID == AlarmActive && alarmIsActive(v, f.Detail) {
			continue // The live findings already include this alarm.
		}
		if f.Detail == BetweenLogs && v.Up {
			continue // The notes say which logs are not from the running cluster.
		}
		if f.Severity == cluster.Info && f.ID.FollowsProbes() && !v.Start.IsZero() {
			continue
		}

		last := e.Now
		if !f.LastLogged.IsZero() && f.LastLogged.Before(last) {
			last = f.LastLogged
		}
		m, foreign := l.liveMember(v, f.Member), l.loggedMember(f.Member).foreignTo(v) && f.ID != ClusterIDMismatch
		if !f.hasEnded() && (foreign || e.showsResolved(f, m, last)) {
			f.Ended = last
		}

		if f.ID == MemberRemoved && !f.hasEnded() && l.stillListed(v, f.Member) {
			f.Text = "Member " + m.Label + " has logged that it was removed, but its ID is in the member list."
			f.fixSteps = singleStep("Keep its data. Unless it has since been added again, " + proxyForbiddenText + " Then start the member.")
		}

		if m != nil {
			if f.Member == m.ID.String() { // A log knows its peers only by their IDs.
				f.Text = replaceWord(f.Text, f.Member, m.Label)
			}
			f.Member = m.Label
		} else if !l.loggedMember(f.Member).onThisHost {
			f.Member = ""
		}
		if !f.hasEnded() {
			f = e.withLivePeers(f)
		}
		findings = append(findings, f)
	}
	return slices.Concat(findings, l.shutdownSignalFindings(e), l.loggedOnlyReleases(e)), slices.Concat(l.identityNotes(v), l.Notes)
}

// replaceWord replaces the first occurrence of a whole word.
func replaceWord(text, word, with string) string {
	at := regexp.MustCompile(`\b` + regexp.QuoteMeta(word) + `\b`).FindStringIndex(text)
	if at == nil {
		return text
	}
	return text[:at[0]] + with + text[at[1]:]
}

// stillListed reports whether the log's member ID is in a member list that a quorum has confirmed.
func (l Logs) stillListed(v *cluster.Verdict, label string) bool {
	m := l.liveMember(v, label)
	return m != nil && m.ID == parseID(l.loggedMember(label).ID) && cluster.IsFalse(v.MembershipStale) && cluster.FindMember(v.List, m.ID).PeerURLs != nil
}

// showsResolved reports whether a problem from a log has ended, judging by its age and the live evidence. m is
// nil if the finding's member was not identified.
func (e *Evidence) showsResolved(f Finding, m *cluster.Member, last time.Time) bool {
	v := &e.Verdict
	old := e.Now.Sub(last) > maxLogAge
	allRun := len(v.Members) > 0 && !slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return !isUp(&m) })

	switch {
	case f.ID == AlarmActive:
		return slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.Alarms != nil })
	case f.ID == NewClusterForced:
		return len(v.List) > 1 && isUp(m) && !cluster.IsTrue(v.SplitBrain.Leaders)
	case f.ID == DataInconsistent:
		return cluster.IsFalse(e.Diverged) // Inconsistent data does not heal over time.
	case f.aboutPeerConnections() && (len(f.Peers) == 0 || e.disprovesPartition(f)):
		return true
	case f.ID == PeerDown && isUp(m):
		return old || !e.refusesPeers(m)
	case f.ID.Has(StopsMember) && isUp(m):
		return true
	case m == nil && f.dataIsLost() && allRun:
		return true
	case f.Severity != cluster.Critical:
		return old
	}

	// While a member is down, its last log lines still explain why, however old they are.
	return old && (isUp(m) || m == nil && allRun)
}

func isUp(m *cluster.Member) bool { return m != nil && cluster.IsTrue(m.Up) }

func alarmIsActive(v *cluster.Verdict, kind string) bool {
	for alarm := range v.ActiveAlarms {
		if alarm.Type == kind {
			return true
		}
	}
	return false
}

// loggedMember returns the logged member with the given label. Any other label is treated as a peer's ID, and may be empty.
func (l Logs) loggedMember(label string) LoggedMember {
	if w, found := lists.Find(l.Members, func(w LoggedMember) bool { return w.Label == label }); found {
		return w
	}
	return LoggedMember{ID: label}
}

// versionOf returns the etcd version found in a member's log, or "" if there is none.
func (l Logs) versionOf(label string) string {
	if label == "" && len(l.Members) == 1 {
		return l.Members[0].Version
	}
	return l.loggedMember(label).Version
}

// liveMember returns the live member that corresponds to a label in the logs, or nil if there is none.
func (l Logs) liveMember(v *cluster.Verdict, label string) *cluster.Member {
	w := l.loggedMember(label)
	if label == "" || w.foreignTo(v) {
		return nil
	}
	if m := v.Member(parseID(w.ID)); m != nil && m.ID != 0 {
		return m
	}

	// etcd may exit before it logs its name. The label is the fallback, because hosts, pods and files are
	// often named after their member.
	name := cmp.Or(w.Name, w.Label)
	for _, listed := range v.List {
		if listed.Name == name && name != "" {
			return v.Member(listed.ID)
		}
	}
	return nil
}

// mayBeVoterThatIsDown reports whether, given the live evidence, the log could come from a voting member that
// is down.
func (l Logs) mayBeVoterThatIsDown(v *cluster.Verdict, label string) bool {
	if m := l.liveMember(v, label); m != nil {
		return !isUp(m) && !m.Learner
	}

	w := l.loggedMember(label)
	notListed := len(v.List) > 0 && (w.ID != "" || w.Name != "")
	return !notListed && !w.foreignTo(v)
}

// foreignTo reports whether the log has the ID of a cluster that no endpoint belongs to.
func (w LoggedMember) foreignTo(v *cluster.Verdict) bool {
	id := parseID(w.ClusterID)
	return id != 0 && len(v.ClusterIDs) > 0 && !slices.Contains(v.ClusterIDs, id)
}

func parseID(hex string) cluster.ID {
	id, err := strconv.ParseUint(hex, 16, 64)
	if err != nil {
		return 0
	}
	return cluster.ID(id)
}

// loggedOnlyReleases returns the version findings for releases that appear in the logs but that no live member
// reports, such as the release of a crashed member.
func (l Logs) loggedOnlyReleases(e *Evidence) []Finding {
	var logged []LoggedMember
	for _, w := range l.Members {
		m := l.liveMember(&e.Verdict, w.Label)
		reported := slices.ContainsFunc(e.Verdict.Members, func(m cluster.Member) bool { return m.Status != nil && m.Status.Version == w.Version })
		if reported || isUp(m) || w.foreignTo(&e.Verdict) {
			continue
		}

		if m != nil {
			w.Label = m.Label
		}
		logged = append(logged, w)
	}
	return LoggedVersionFindings(logged)
}

// LoggedVersionFindings returns the findings about the versions in logs. It reports version skew only between
// members that ran at the same time, because a member whose log ends earlier may have been upgraded since.
func LoggedVersionFindings(writers []LoggedMember) []Finding {
	var all, latest []releaseGroup
	for _, w := range writers {
		all = withMember(all, w.Label, w.Version)

		endsLater := func(other LoggedMember) bool { return other.LastLine.Sub(w.LastLine) > maxLogAge }
		if w.LastLine.IsZero() || !slices.ContainsFunc(writers, endsLater) {
			latest = withMember(latest, w.Label, w.Version)
		}
	}

	found := slices.Concat(skewFindings(latest), unsupportedFindings(all), defectFindings(all))
	for i := range found {
		found[i].Source = Log
	}
	return found
}

// identityNotes returns a note for each log whose label does not directly match a member of the cluster.
func (l Logs) identityNotes(v *cluster.Verdict) (notes []string) {
	for _, w := range l.Members {
		note := ""
		switch m := l.liveMember(v, w.Label); {
		case w.foreignTo(v):
			note = "is from another cluster, with ID " + w.ClusterID + ", so its findings are only listed as past events"
		case w.onThisHost, m != nil && m.Label == w.Label:
			continue
		case m != nil:
			note = "belongs to member " + m.Label
		case len(v.List) == 0:
			note = "cannot be matched to a member because no member has returned the member list"
		case w.ID == "" && w.Name == "":
			note = "contains neither the ID nor the name of its member"
		default:
			note = "is from a member that is not in the member list: it was removed, has not joined, or belongs to another cluster"
		}
		notes = append(notes, fmt.Sprintf("The log of %s %s.", w.Label, note))
	}
	return notes
}
