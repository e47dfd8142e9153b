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

// Finding is one thing that the evidence shows. Its texts contain untrusted remote input.
type Finding struct {
	ID       ID               `json:"id"`
	Severity cluster.Severity `json:"severity"`
	Source   Source           `json:"source"`
	// Member is a label. It is empty for the whole cluster, and if the evidence does not identify the member.
	Member  string   `json:"member,omitempty"`
	Members []string `json:"members,omitempty"` // in place of Member, if it is about several
	Text    string   `json:"text"`
	Figures []string `json:"figures"`        // the measurements, errors or lines that show it
	Link    string   `json:"link,omitempty"` // to what others have written about it
	// Claim is what the text asserts about the member beyond the ID, such as CannotStart. Most findings have none.
	Claim string `json:"claim,omitempty"`

	// Since is when it began or, if that is not known, when it was first seen.
	Since time.Time `json:"since,omitzero"`
	// Ended is when it was last seen. It is zero while it lasts.
	Ended time.Time `json:"ended,omitzero"`

	// Conclude sets these two.
	ExplainedBy ID   `json:"explained_by,omitempty"` // empty for a deepest cause
	Remark      bool `json:"remark"`                 // it bears on no present fault

	// Advise sets these two, except for a Runbook that the detector has set.
	Steps   []display.Step `json:"steps"`
	Runbook string         `json:"runbook,omitempty"` // a URL

	// Detail is what the steps of the entry need to know, such as the type of an alarm.
	Detail string `json:"-"`
	// Peers has the peers to which connections still fail at the end of a log, by their IDs. A value is the address
	// or the host name in the error; "" if that has neither.
	Peers map[string]string `json:"-"`

	// briefs are short statements for alerts, the most specific first. They have no measurements, and
	// do not name the member, so that one of them can stand for several members.
	briefs []string

	// These rule out links that the catalogue allows.
	notRunning bool // no process listens, and only its log can say why
	runs       bool // its process exists, so it may vote although it does not answer us
	silent     bool // no connection to its host comes about, and so no handshake
	learner    bool // its member has no vote
	byOutage   bool // the members that are down account for it

	// These add links for failed connections in a log, if the live evidence agrees.
	cutsOff     bool     // they keep running members apart
	silentPeers []string // the labels of the peers that we cannot reach either

	// Condense uses these to recognise and merge findings that restate each other.
	measurement string // the part of the text that remains as a figure after a merge
	symptom     string // the sentence with which the text of an unknown cause begins
	cutOff      bool   // the network is blamed only because a member has lost its leader
	diskStall   bool   // the finding is about a stall that the member's disk caused
	mergedIDs   []ID

	harms bool // its member works, and may not after the next restart or connection

	slowAnyway []string // the members whose slow probes our own throttling does not explain

	presenter   string // the member that presents the certificate, if that is known
	forClients  bool   // it does so at a client URL, which other members do not use
	sparesPeers bool   // the members use other certificates between them
	onlyPeers   bool   // it was seen at a peer URL, which clients do not use

	mayCause []ID           // for a known defect
	mend     []display.Step // in place of the steps of the entry, with the paths of this host
	site     platform.Site  // of a member on this host
	missed   *host.Member   // of another cluster, which the user may mean
	caveat   string         // on the platform, if its steps depend on that
}

// decidesHealth reports whether the finding is a reason for the state of the cluster. A log shows
// what has been, so it never is.
func (f Finding) decidesHealth() bool { return f.ID.Has(DecidesHealth) && f.Source != Log }

// over reports whether the finding has ended.
func (f Finding) over() bool { return !f.Ended.IsZero() }

// showsWhyItStopped reports whether a log or the host has shown what keeps its member from running. Slowness does not.
func (f Finding) showsWhyItStopped() bool {
	if f.Source == Host {
		return f.ID == MemberStopped || f.Severity == cluster.Critical
	}
	return f.Source == Log && !f.over() && (f.ID.Has(Stops) || f.Severity == cluster.Critical && !f.ID.Has(Cause))
}

// hurtsClients reports whether clients suffer from it, now or after the next restart, although it does not decide the health.
func (f Finding) hurtsClients() bool {
	switch subject := f.ID.Check().Subject; {
	case f.over(), f.decidesHealth(), f.Severity == cluster.Info, f.Severity == cluster.SeverityUnknown, subject == Versions:
		return false
	case f.Source == Host:
		return f.harms || f.Severity == cluster.Critical || f.ID == RootCertificateSet
	case f.Source == Log:
		return f.Severity == cluster.Critical || f.Detail == OfClients || subject == Certificates || f.ID == ErrorSurvived
	}
	return f.harms
}

// canReach reports whether the finding can have an effect on that member, or on the cluster for "".
func (f Finding) canReach(member string) bool {
	own := f.Member
	if f.forClients {
		own = f.presenter
	}
	return own == "" || member == "" || own == member
}

// About reports whether the finding names that member.
func (f Finding) About(member string) bool {
	return f.Member == member || slices.Contains(f.Members, member)
}

// Sentence returns the text as it stands in a list of findings: with its members if it is about
// several, marked if it is a symptom, and with its age if it has ended.
func (f Finding) Sentence(now time.Time) string {
	text := f.Text
	if len(f.Members) > 0 {
		text = strings.Join(f.Members, ", ") + ": " + text
	}
	if f.ExplainedBy != "" {
		text = "As a result: " + text
	}
	if f.over() {
		text = "Last seen " + display.Duration(now.Sub(f.Ended)) + " ago: " + text
	}
	return text
}
