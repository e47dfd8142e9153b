package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// BlindSpot describes something that etcd-monitor could not check, and why. Blind spots are
// informational and do not change the cluster's health. If the health cannot be determined without
// the missing information, that is reported separately.
type BlindSpot struct {
	Subject Subject
	// Member is the label of the affected member. It is empty if no specific member is known.
	Member string
	// Where is the URL, file or key prefix that was tried, if any. It is untrusted input.
	Where  string
	Reason Reason // one of Reasons or of BlindSpotReasons
	// Err is the original error text, if any. It is untrusted input.
	Err string
}

// Subject names the thing that could not be checked. Subjects are used as metric label values, so
// the set is fixed.
type Subject string

// The subjects of blind spots.
const (
	SubjectEndpoints       Subject = "endpoints"
	SubjectMembers         Subject = "members"
	SubjectStatus          Subject = "status"
	SubjectRead            Subject = "read"
	SubjectLogin           Subject = "login"
	SubjectMemberMetrics   Subject = "member_metrics"
	SubjectHash            Subject = "hash"
	SubjectPeerCertificate Subject = "peer_certificate"
	SubjectWriteProbe      Subject = "write_probe"
	SubjectWatch           Subject = "watch"
	SubjectKubernetes      Subject = "kubernetes"
	SubjectLeases          Subject = "leases"
)

// Subjects lists every Subject, in the order in which blind spots are reported.
var Subjects = []Subject{
	SubjectEndpoints, SubjectMembers, SubjectStatus, SubjectRead, SubjectLogin, SubjectMemberMetrics,
	SubjectHash, SubjectPeerCertificate, SubjectWriteProbe, SubjectWatch, SubjectKubernetes, SubjectLeases,
}

// Causes of blind spots other than a failed request.
const (
	ReasonProxy           Reason = "proxy"
	ReasonNotEtcd         Reason = "not_etcd"
	ReasonAuthDisabled    Reason = "auth_disabled"
	ReasonAuthNotRequired Reason = "auth_not_required"
	ReasonNoURLForMember  Reason = "not_configured"
	ReasonTruncated       Reason = "truncated"
)

// BlindSpotReasons lists the reasons that apply only to blind spots, not to failed requests.
var BlindSpotReasons = []Reason{ReasonProxy, ReasonNotEtcd, ReasonAuthDisabled, ReasonAuthNotRequired, ReasonNoURLForMember, ReasonTruncated}

// blindSpotText holds the user-facing description of a blind spot.
type blindSpotText struct {
	text   string // what is unknown
	advice string // what the operator of etcd-monitor can do about it
	// summary is listed under "Not fully checked" in the summary of a healthy cluster. It is empty if
	// the blind spot cannot hide a problem, or if it is expected in many setups, such as a firewalled
	// peer port.
	summary string
}

const disableMetricsAdvice = "If the members cannot expose their metrics, set member_metrics: false (--no-member-metrics)."

var subjectTexts = map[Subject]blindSpotText{
	SubjectEndpoints: {
		"The endpoints cannot be discovered, so changes to them go unnoticed.",
		"Check the SRV records for dns_srv, or the endpoints file.", "endpoint changes",
	},
	SubjectMembers: {
		"The members are not known because the server is not returning the member list.",
		"Check the member's log and the user's permissions.", "",
	},
	SubjectStatus: {
		"A member is serving reads but not returning its status, so its alarms, database and version are not checked.",
		"Check the member's log and the user's permissions.", "alarms and databases",
	},
	SubjectRead: {
		"A linearizable read is failing in a way that does not show whether there is a quorum.",
		"Check the member's log and the credentials.", "",
	},
	SubjectLogin: {"The configured login is not used.", "", ""},
	SubjectMemberMetrics: {
		"A member's own metrics cannot be read, so its disk, requests and watchers are not checked.",
		"Set metrics_urls (--metrics-urls) to the URLs in etcd's --listen-metrics-urls or --listen-client-http-urls, " +
			"including http or https. " + disableMetricsAdvice,
		"disks, requests and watchers",
	},
	SubjectHash: {
		"A member is not returning a hash, so its data cannot be compared.",
		"If authentication is enabled, this requires the root role.", "whether all members have the same data",
	},
	SubjectPeerCertificate: {
		"The certificate that a member presents to its peers cannot be read, so its expiry is not checked.",
		"Allow connections from etcd-monitor to the peer port, or monitor that certificate in another way.", "",
	},
	SubjectWriteProbe: {
		"The write probe is failing, so write latency is not measured.",
		"If authentication is enabled, the user needs permission to write under monitoring.probe.key_prefix.", "writes",
	},
	SubjectWatch: {
		"A prefix cannot be watched, so changes to its keys are not recorded as events.",
		"If authentication is enabled, the user needs permission to read all keys under monitoring.watch.prefixes.", "",
	},
	SubjectKubernetes: {
		"It is not known whether Kubernetes uses the cluster, so its compaction and its API servers are not checked.",
		"If Kubernetes uses the cluster and authentication is enabled, the user needs permission to read that key.", "",
	},
	SubjectLeases: {
		"The leases have not been listed, so those from before the members' last start may not be counted.",
		"If authentication is enabled, the user needs permission to read every key that has a lease. Restart etcd-monitor after granting it.", "",
	},
}

// reasonTexts describes blind spots by their reason. An entry here overrides the more general
// description in subjectTexts.
var reasonTexts = map[Reason]blindSpotText{
	ReasonProxy: {
		text:   "A proxy is responding, such as etcd's grpc-proxy or a load balancer, so members behind it can fail unnoticed.",
		advice: "Set endpoints (--endpoints) to the client URLs of the members themselves.",
	},
	ReasonNoSpace: {
		text:    "A database is too full for the write probe, so write latency is not measured.",
		advice:  "Free up space: `etcd-monitor diagnose` shows how.",
		summary: "writes",
	},
	ReasonNotEtcd: {
		text:   "The server only emulates etcd, as kine does, so there is no quorum, member or alarm to check.",
		advice: "Monitor the database behind that server instead.",
	},
	ReasonAuthDisabled: {
		text:   "A login is configured, but authentication is off: etcd serves every client that can connect, and the password is not checked.",
		advice: "Enable authentication in etcd, or remove the login from the configuration.",
	},
	ReasonAuthNotRequired: {
		text:   "A login is configured, but etcd does not ask for it: authentication is off, or etcd takes the user from the client certificate.",
		advice: "If authentication is meant to be off, or the certificate names the right user, remove the login from the configuration.",
	},
	ReasonTruncated: {
		text:   "A member exposes more series than etcd-monitor keeps, so some of its requests or peers are not checked.",
		advice: "Restarting the member clears its unused series. To get all series, let Prometheus scrape the member's own metrics.",
	},
	ReasonNoURLForMember: {
		text:   "No configured URL serves a member's own metrics, so its disk, requests and watchers are not checked.",
		advice: "List one URL for each member in metrics_urls (--metrics-urls). " + disableMetricsAdvice,
	},
}

// Help returns one sentence describing what etcd-monitor could not check.
func (s Subject) Help() string { return subjectTexts[s].text }

func (b BlindSpot) description() blindSpotText {
	if w, ok := reasonTexts[b.Reason]; ok {
		return w
	}
	return subjectTexts[b.Subject]
}

// Text returns one sentence describing what could not be checked. Unlike Advice, it is suitable for API
// clients as well as operators.
func (b BlindSpot) Text() string { return b.description().text }

// Advice explains how to remove the blind spot. It is meant for operators who can configure
// etcd-monitor, not for API clients.
func (b BlindSpot) Advice() string {
	// These three subjects use separate connections, on which a timeout usually points to a firewall
	// rather than a slow member.
	onOpenConnection := !slices.Contains([]Subject{SubjectEndpoints, SubjectMemberMetrics, SubjectPeerCertificate}, b.Subject)
	if b.Reason == ReasonTimeout && onOpenConnection {
		return "The response did not arrive in time. Check the member's log, disk and load."
	}
	return b.description().advice
}

// Detail formats the member, location, reason and error as one line.
func (b BlindSpot) Detail() string {
	parts := []string{b.Member, b.Where, string(b.Reason), b.Err}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ": ")
}

// Failed returns the blind spot caused by a failed request.
func (s Subject) Failed(member, where string, f Failure) BlindSpot {
	return BlindSpot{Subject: s, Member: member, Where: where, Reason: f.Reason, Err: f.Text}
}

// SortedBlindSpots returns a sanitised copy of the blind spots, deduplicated and sorted in the
// order of Subjects.
func SortedBlindSpots(spots []BlindSpot) []BlindSpot {
	spots = slices.Clone(spots)
	for i := range spots {
		spots[i].Where, spots[i].Err = SafeEndpoint(spots[i].Where), SafeEndpoint(spots[i].Err)
	}

	slices.SortFunc(spots, func(a, b BlindSpot) int {
		return cmp.Or(slices.Index(Subjects, a.Subject)-slices.Index(Subjects, b.Subject),
			cmp.Compare(a.Text(), b.Text()), cmp.Compare(a.Detail(), b.Detail()))
	})
	return slices.Compact(spots)
}

// BlindSpotSummary returns a sentence listing what was not checked, to be appended to the summary of a
// healthy cluster. It returns "" if there is nothing to list.
func BlindSpotSummary(spots []BlindSpot) string {
	var names []string
	for _, b := range spots {
		if name := subjectTexts[b.Subject].summary; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " Not fully checked: " + strings.Join(names, "; ") + "."
}

// NoIdentity is the Failure.Text used when a response has no cluster ID or member ID.
const NoIdentity = "the response has no cluster or member ID"

// emulatesEtcd reports whether the server implements etcd's API without being etcd, as kine does.
// Such a server either omits the cluster and member IDs, or serves reads but does not implement
// Status.
func (a Answer) emulatesEtcd() bool {
	f := a.StatusFailure
	if f == nil || a.Last.Member != 0 {
		return false
	}
	anonymousRead := a.Read.Outcome == ReadFailed && a.Read.Failure.Text == NoIdentity
	if f.Reason == ReasonUnimplemented {
		return anonymousRead || a.Read.Outcome == ReadServed
	}
	return f.Text == NoIdentity && a.Read.From.Member == 0
}

// findBlindSpots records what the round failed to check. It must be the last step of Judge.
func (v *Verdict) findBlindSpots(o Observation, list chosenList) {
	membersUnknown := !list.ok || slices.ContainsFunc(v.Members, func(m Member) bool { return m.Started && !m.Up.OK })
	for _, a := range o.Answers {
		answered := a.Status != nil
		switch {
		case a.emulatesEtcd():
			v.addBlindSpot(SubjectMembers, "", a, Failure{Reason: ReasonNotEtcd, Text: withSyntheticName(o, a.Endpoint, a.StatusFailure.Text)})
		case answered && membersUnknown && a.unattributable(list):
			v.addBlindSpot(SubjectMembers, "", a, Failure{Reason: ReasonProxy, Text: withSyntheticName(o, a.Endpoint,
				"the responses do not come from one known member")})
		case answered && !list.ok && a.ListFailure != nil && !a.Status.IsLearner:
			v.addBlindSpot(SubjectMembers, v.LabelOf(a.Status.MemberID), a, *a.ListFailure)
		}

		if f := a.StatusFailure; f != nil && a.Read.Confirmed() && (f.Reason != ReasonTimeout || f.After >= minStatusWait) {
			v.addBlindSpot(SubjectStatus, v.memberAt(a.Endpoint), a, *f)
		}
		if answered && a.Read.Outcome == ReadFailed && !a.Read.Failure.Reason.suggestsQuorumLoss() {
			v.addBlindSpot(SubjectRead, v.LabelOf(a.Status.MemberID), a, a.Read.Failure)
		}
		// Ignore proxies, which may authenticate with their own client certificate.
		v.LoginUnused = v.LoginUnused || a.Read.LoginUnused && !a.unattributable(list)
	}
}

func (v *Verdict) addBlindSpot(s Subject, member string, a Answer, f Failure) {
	v.BlindSpots = append(v.BlindSpots, s.Failed(member, a.Endpoint, f))
}

// memberAt returns the label of the member behind a failed endpoint, or "" if the member is
// unknown.
func (v *Verdict) memberAt(endpoint string) string {
	return lists.First(v.Failed, func(f EndpointFailure) bool { return f.Endpoint == endpoint }).Member
}

// withSyntheticName appends the member name to text if the endpoint returned a synthetic member
// list. The name helps to identify the server: kine reports "kine", and etcd's grpc-proxy reports
// its host name.
func withSyntheticName(o Observation, endpoint, text string) string {
	for _, l := range o.Lists {
		if l.Endpoint == endpoint && l.From == 0 && len(l.Members) > 0 {
			return fmt.Sprintf("%s, and the member list is synthetic: it lists %q", text, SafeLabel(l.Members[0].Name))
		}
	}
	return text
}

// Imitated reports whether at least one endpoint failed and every failed endpoint is an etcd emulator, such
// as kine.
func (v *Verdict) Imitated() bool {
	emulators := lists.Count(v.BlindSpots, func(b BlindSpot) bool { return b.Reason == ReasonNotEtcd })
	return emulators > 0 && emulators == len(v.Failed)
}
