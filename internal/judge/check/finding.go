package check

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Finding is a problem or remark that a check derived from the evidence. Its texts contain untrusted remote input.
type Finding struct {
	ID       ID               `json:"id"`
	Severity cluster.Severity `json:"severity"`
	Source   Source           `json:"source"`
	// Member is the label of the affected member. It is empty if the finding is about the whole cluster or
	// the evidence does not identify the member.
	Member  string   `json:"member,omitempty"`
	Members []string `json:"members,omitempty"` // replaces Member if several members are affected
	Text    string   `json:"text"`
	Figures []string `json:"figures"`        // supporting measurements, errors or log lines
	Link    string   `json:"link,omitempty"` // URL of an external reference
	// Claim is what the text asserts about the member beyond the ID, such as CannotStart. Most findings have none.
	Claim string `json:"claim,omitempty"`

	// Since is when the problem began or, if that is unknown, when it was first seen.
	Since time.Time `json:"since,omitzero"`
	// Ended is when the problem was last seen. It is zero while the problem is ongoing.
	Ended time.Time `json:"ended,omitzero"`

	// The next two fields are set by Conclude.
	ExplainedBy ID   `json:"explained_by,omitempty"` // the ID of this finding's cause; empty for a root cause
	Remark      bool `json:"remark"`                 // true if the finding is unrelated to any ongoing fault

	// Advise sets Steps and Runbook, but keeps a Runbook that the detector has set. Steps may be empty, so use
	// NextStep to show only one.
	Steps   []display.Step `json:"steps"`
	Runbook string         `json:"runbook,omitempty"` // the URL of the runbook

	// Detail is extra information that the check's steps need, such as the type of an alarm.
	Detail string `json:"-"`
	// LastLogged is the time of the latest line about a finding from a log. It is zero without timestamps.
	LastLogged time.Time `json:"-"`
	// Peers lists the peers to which connections are still failing at the end of a log. It maps each peer ID
	// to the address or host name in the error, or to "" if the error contains neither.
	Peers map[string]string `json:"-"`

	// alertTexts are short statements for alerts, most specific first. They contain neither measurements nor the
	// member's name, so that one statement can apply to several members.
	alertTexts []string

	// Detectors leave these notes for the later stages.
	forConclude
	forCondense
	forHealth
	forAdvise
	aboutCertificate
}

// forConclude holds what [Conclude] needs to link causes and effects more exactly than Check.Explains does.
type forConclude struct {
	// These fields rule out links.
	notRunning      bool // no process is listening, and only the member's log can show why
	hostUnreachable bool // we cannot connect to the member's host, so no TLS handshake takes place
	learner         bool // the member is a learner
	dueToOutage     bool // the members that are down are enough to explain the finding

	// These fields add links for failed connections in a log, if the live evidence agrees.
	partitionsMembers bool     // the failed connections separate members that are running
	unreachablePeers  []string // the labels of the peers that we cannot reach either
}

// forCondense holds what [Condense] needs to recognise and merge findings that restate each other.
type forCondense struct {
	measurement    string // the part of Text that is kept as a figure if the finding is merged into another
	symptom        string // for an unknown cause, the opening sentence of Text, which states the symptom
	fromLeaderLoss bool   // the network is blamed only because a member has lost its leader
	diskStall      bool   // the finding is about a stall that the member's disk caused
	mergedIDs      []ID
	folded         []Finding // the same finding about other members
}

// forHealth holds what qualifies the health state and the failure tolerance.
type forHealth struct {
	mayBeHarmless bool // nothing shows that a client or a member is affected, now or after a restart
	needsCaution  bool // the finding is only a remark, but "healthy" would be misleading without it
	mayBeRunning  bool // the process exists, so the member may be voting even though it does not respond to us
}

// forAdvise holds what [Advise], the checks' steps and [Plan] need beyond the [Situation].
type forAdvise struct {
	fixSteps  []display.Step // host-specific steps that replace the check's steps
	advisedAs ID             // the check that the steps and runbook belong to, if it is not ID
	site      platform.Site  // how the member is installed, if it is on this host
	caveat    string         // a note about the platform, if the steps depend on it

	awaitedQuorum        bool         // requests have waited for a quorum, so the steps and the runbook about load are of no use
	slowBeyondThrottling []string     // the members whose slow probes our own throttling does not explain
	mayCause             []ID         // the findings that a known defect can cause
	stoppedCandidate     *host.Member // a stopped member of another cluster, which the user may have meant
}

// aboutCertificate says where a finding's certificate is used. That limits its effects and decides how it is renewed.
type aboutCertificate struct {
	certMember      string // the member that presents the certificate, if known
	isServerCert    bool   // the certificate was seen at a client URL, which peers do not use
	isPeerCert      bool   // the certificate was seen at a peer URL, which clients do not use
	peersUnaffected bool   // peer connections use a different certificate
	isAutoTLS       bool   // etcd made the certificate itself
}

// healthSeverity returns what the finding means for the cluster's health, which is Info if it means nothing.
func (f Finding) healthSeverity() cluster.Severity {
	isPast := f.hasEnded() || f.Source == Log
	isConjecture := f.ID.Has(Cause) && (f.Source != Host || f.Severity == cluster.SeverityUnknown)
	if isPast || isConjecture || f.mayBeHarmless || f.ID.Has(Advisory) {
		return cluster.Info
	}

	// Scripts hold back reboots while a cluster is unhealthy, which these risks alone must not cause. If one
	// takes effect, there is a finding about the outage too.
	if f.Severity == cluster.Critical && f.isRisk() {
		return cluster.Warning
	}
	return f.Severity
}

// isRisk reports whether the finding is about harm that may come, in a cluster that may work well now.
func (f Finding) isRisk() bool {
	isHostFlaw := f.Source == Host && f.ID != MemberStopped && f.ID != OutOfDiskSpace
	return isHostFlaw || f.ID.Check().Subject == Versions
}

// decidesHealth reports whether the finding keeps the cluster from being healthy.
func (f Finding) decidesHealth() bool { return f.healthSeverity() != cluster.Info }

func (f Finding) hasEnded() bool { return !f.Ended.IsZero() }

// showsWhyItStopped reports whether the finding comes from a log or the host and explains why its member is
// not running. Slowness does not count as an explanation.
func (f Finding) showsWhyItStopped() bool {
	if f.Source == Host {
		return f.ID == MemberStopped || f.Severity == cluster.Critical
	}
	return f.Source == Log && !f.hasEnded() && (f.ID.Has(StopsMember) || f.Severity == cluster.Critical && !f.ID.Has(Cause))
}

// logShowsHarm reports whether a log shows a problem that affects clients, now or after the next restart.
func (f Finding) logShowsHarm() bool {
	subject := f.ID.Check().Subject
	if f.Source != Log || f.hasEnded() || f.Severity == cluster.Info || subject == Versions {
		return false
	}
	return f.Severity == cluster.Critical || f.Detail == OfClients || subject == Certificates || f.ID == ErrorSurvived
}

// canAffect reports whether the finding can affect the given member. An empty member means the whole cluster.
func (f Finding) canAffect(member string) bool {
	own := f.Member
	if f.isServerCert {
		own = f.certMember
	}
	return own == "" || member == "" || own == member
}

// AwaitedQuorum reports whether the finding is about requests that waited for a quorum or a leader. Its runbook,
// which is about load, is then of no use.
func (f Finding) AwaitedQuorum() bool { return f.awaitedQuorum }

// About reports whether the finding names the given member.
func (f Finding) About(member string) bool {
	return f.Member == member || slices.Contains(f.Members, member)
}

// Sentence formats the finding's text for a list of findings. It adds the members if there are several, "As a
// result" if the finding is a symptom, and the age if the finding has ended.
func (f Finding) Sentence(now time.Time) string {
	text := f.Text
	if len(f.Members) > 0 {
		text = strings.Join(f.Members, ", ") + ": " + text
	}
	if f.ExplainedBy != "" {
		text = "As a result: " + text
	}
	if f.hasEnded() {
		text = "Last seen " + display.Duration(now.Sub(f.Ended)) + " ago: " + text
	}
	return text
}

// withFigures returns a copy of the findings in which the first one that matches has more figures.
func withFigures(findings []Finding, matches func(Finding) bool, figures []string) []Finding {
	findings = slices.Clone(findings)
	if i := slices.IndexFunc(findings, matches); i >= 0 {
		findings[i].Figures = slices.Concat(findings[i].Figures, figures)
	}
	return findings
}
