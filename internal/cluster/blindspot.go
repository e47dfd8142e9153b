package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// BlindSpot is something that could not be checked, with the cause. It is a remark beside the
// health: the cluster is not worse for it. If the health depends on it, that is unknown for a
// reason of its own.
type BlindSpot struct {
	Subject Subject
	Member  string // label of the member concerned; "" if there is none, or if it is not known
	Where   string // the URL, file or key prefix that was tried; may be empty; remote input
	Reason  Reason // one of Reasons or of BlindReasons
	Err     string // the error as it occurred; may be empty; remote input
}

// Subject is what could not be checked. The set is fixed because these are label values.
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
)

// Subjects lists every Subject, in the order in which blind spots are reported.
var Subjects = []Subject{
	SubjectEndpoints, SubjectMembers, SubjectStatus, SubjectRead, SubjectLogin, SubjectMemberMetrics,
	SubjectHash, SubjectPeerCertificate, SubjectWriteProbe, SubjectWatch, SubjectKubernetes,
}

// Causes of blind spots other than a failed request.
const (
	ReasonProxy          Reason = "proxy"
	ReasonNotEtcd        Reason = "not_etcd"
	ReasonAuthDisabled   Reason = "auth_disabled"
	ReasonAuthNotAsked   Reason = "auth_not_required"
	ReasonNoURLForMember Reason = "not_configured"
	ReasonTruncated      Reason = "truncated"
)

// BlindReasons lists the causes that only blind spots have.
var BlindReasons = []Reason{ReasonProxy, ReasonNotEtcd, ReasonAuthDisabled, ReasonAuthNotAsked, ReasonNoURLForMember, ReasonTruncated}

// wording is how a blind spot is described.
type wording struct {
	text   string // what is unknown
	advice string // for the operator of etcd-monitor
	// summary names what a healthy cluster could have hidden. It is empty if that is nothing, or
	// if the blind spot is usual, as with a firewall between clients and peer ports.
	summary string
}

const metricsOff = "If the members cannot expose their metrics, set member_metrics: false (--no-member-metrics)."

var subjectWording = map[Subject]wording{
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
			"including http or https. " + metricsOff,
		"disks, requests and watchers",
	},
	SubjectHash: {
		"A member is not returning a hash, so its data is not compared with the other members' data.",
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
}

// reasonWording overrides the wording of the subject.
var reasonWording = map[Reason]wording{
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
	ReasonAuthNotAsked: {
		text:   "A login is configured, but etcd does not ask for it: authentication is off, or etcd takes the user from the client certificate.",
		advice: "If authentication is meant to be off, or the certificate names the right user, remove the login from the configuration.",
	},
	ReasonTruncated: {
		text:   "A member exposes more series than etcd-monitor keeps, so some of its requests or peers are not checked.",
		advice: "Restarting the member clears its unused series. To get all series, let Prometheus scrape the member's own metrics.",
	},
	ReasonNoURLForMember: {
		text:   "No configured URL serves a member's own metrics, so its disk, requests and watchers are not checked.",
		advice: "List one URL for each member in metrics_urls (--metrics-urls). " + metricsOff,
	},
}

// Help explains in one sentence what is unknown.
func (s Subject) Help() string { return subjectWording[s].text }

func (b BlindSpot) wording() wording {
	if w, ok := reasonWording[b.Reason]; ok {
		return w
	}
	return subjectWording[b.Subject]
}

// Text says in a sentence what is not checked. It suits every reader.
func (b BlindSpot) Text() string { return b.wording().text }

// Advice says how to get rid of the blind spot. It is for those who can configure etcd-monitor,
// which a caller of the API cannot.
func (b BlindSpot) Advice() string {
	// The other subjects have addresses of their own, at which a timeout is usually a firewall.
	onOpenConnection := !slices.Contains([]Subject{SubjectEndpoints, SubjectMemberMetrics, SubjectPeerCertificate}, b.Subject)
	if b.Reason == ReasonTimeout && onOpenConnection {
		return "The response did not arrive in time. Check the member's log, disk and load."
	}
	return b.wording().advice
}

// Detail names the member, the place, the reason and the error in one line.
func (b BlindSpot) Detail() string {
	parts := []string{b.Member, b.Where, string(b.Reason), b.Err}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ": ")
}

// Failed returns the blind spot that a failed request leaves.
func (s Subject) Failed(member, where string, f Failure) BlindSpot {
	return BlindSpot{Subject: s, Member: member, Where: where, Reason: f.Reason, Err: f.Text}
}

// SortedBlindSpots returns the blind spots in the order of Subjects, without duplicates, and with
// remote input made safe.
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

// Unchecked returns a sentence to append to the summary of a healthy cluster, or "".
func Unchecked(spots []BlindSpot) string {
	var names []string
	for _, b := range spots {
		if name := subjectWording[b.Subject].summary; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " Not fully checked: " + strings.Join(names, "; ") + "."
}

// NoIdentity is the text of the Failure for a response that names no cluster or member.
const NoIdentity = "the response has no cluster or member ID"

// imitation reports whether the server speaks etcd's protocol, but is not etcd: it answers
// without the IDs that every etcd has, or it serves reads and has no Status.
func (a Answer) imitation() bool {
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

// blindSpots finds what the requests of a round could not show. It runs last in Judge.
func (v *Verdict) blindSpots(o Observation, list trustedList) {
	hidden := !list.ok || slices.ContainsFunc(v.Members, func(m Member) bool { return m.Started && !m.Up.OK })
	for _, a := range o.Answers {
		answered := a.Status != nil
		switch {
		case a.imitation():
			v.addBlindSpot(SubjectMembers, "", a, Failure{Reason: ReasonNotEtcd, Text: withSyntheticName(o, a.Endpoint, a.StatusFailure.Text)})
		case answered && hidden && a.unattributable(list):
			v.addBlindSpot(SubjectMembers, "", a, Failure{Reason: ReasonProxy, Text: withSyntheticName(o, a.Endpoint,
				"the responses do not come from one known member")})
		case answered && !list.ok && a.ListFailure != nil && !a.Status.IsLearner:
			v.addBlindSpot(SubjectMembers, v.LabelOf(a.Status.MemberID), a, *a.ListFailure)
		}

		if f := a.StatusFailure; f != nil && a.Read.Confirmed() && (f.Reason != ReasonTimeout || f.After >= minStatusWait) {
			v.addBlindSpot(SubjectStatus, v.memberAt(a.Endpoint), a, *f)
		}
		if answered && a.Read.Outcome == ReadFailed && !a.Read.Failure.Reason.lost() {
			v.addBlindSpot(SubjectRead, v.LabelOf(a.Status.MemberID), a, a.Read.Failure)
		}
		// A proxy may log in with a certificate of its own.
		v.LoginUnused = v.LoginUnused || a.Read.LoginUnused && !a.unattributable(list)
	}
}

func (v *Verdict) addBlindSpot(s Subject, member string, a Answer, f Failure) {
	v.BlindSpots = append(v.BlindSpots, s.Failed(member, a.Endpoint, f))
}

// memberAt returns the label of the member at an endpoint that failed, "" if it is not known.
func (v *Verdict) memberAt(endpoint string) string {
	for _, f := range v.Failed {
		if f.Endpoint == endpoint {
			return f.Member
		}
	}
	return ""
}

// withSyntheticName adds to a text the name in a member list that the server has made up. It is "kine" for
// kine, and the name of the host for etcd's grpc-proxy.
func withSyntheticName(o Observation, endpoint, text string) string {
	for _, l := range o.Lists {
		if l.Endpoint == endpoint && l.From == 0 && len(l.Members) > 0 {
			return fmt.Sprintf("%s, and the member list is synthetic: it lists %q", text, SafeLabel(l.Members[0].Name))
		}
	}
	return text
}

// Imitated reports whether only imitations of etcd answer at the endpoints that failed.
func (v *Verdict) Imitated() bool {
	imitations := 0
	for _, b := range v.BlindSpots {
		if b.Reason == ReasonNotEtcd {
			imitations++
		}
	}
	return imitations > 0 && imitations == len(v.Failed)
}
