package cluster

import "time"

// MinReadWait is how long a linearizable read must wait before its timeout counts as evidence of
// quorum loss. It is twice etcd's default election timeout. With a shorter wait, every election or
// slow network would look like a lost quorum.
const MinReadWait = 2 * time.Second

// Observation holds the raw results of one round of requests to all endpoints. It is immutable.
type Observation struct {
	Cluster string    // the configured name
	Start   time.Time // when the first request was sent
	End     time.Time // when the last request was answered or timed out
	// Answers has one entry per endpoint. Configured endpoints come before discovered ones, and the
	// order is stable.
	Answers []Answer
	// Second holds the responses from a second pass over the endpoints that EndpointsToRecheck
	// returned. It is nil unless the first pass suggested a split brain.
	Second []Answer
	Lists  []MemberList // the member lists fetched in this round
	// PartLists holds the member lists of endpoints that may belong to another part of a split cluster.
	// They supply only names, so that the membership does not jump between the parts from round to round.
	PartLists []MemberList
	// Dropped holds the latest failures at the last addresses of members that have lost their endpoint.
	// Each has the member in Wanted and Last.
	Dropped []Answer
	// Unheard lists the members from which the leader receives nothing, according to its metrics.
	Unheard []ID
	// Remembered is the last confirmed member list from an earlier round. It identifies and names members
	// that have stopped responding.
	Remembered []ListedMember
	// Rivals holds the conflicting cluster IDs from an earlier round in which several clusters responded. If
	// an endpoint of one of these clusters stops responding, we assume that it still belongs to that cluster.
	Rivals  []ID
	Vantage Vantage
	// Disconnected lists the members that a peer has lost, according to that peer's metrics.
	Disconnected []ID
	// Connected lists the members that a peer has not lost. See ConnectedPeers.
	Connected []ID
}

// Answer holds one endpoint's responses in one pass of a round.
type Answer struct {
	Endpoint   string // the URL as configured or advertised
	Configured bool   // false if the endpoint was discovered in a member list
	// Wanted is the member expected at a discovered endpoint, that is, the member that advertises the
	// URL. It is 0 for a configured endpoint.
	Wanted ID
	// Last is the member that last responded at this endpoint. It is zero if no member has responded
	// yet or the endpoint is load-balanced.
	Last Identity
	// Former is the ID of the cluster that responded at this endpoint before Last.Cluster did. It is
	// 0 if the cluster has never changed.
	Former ID
	// Reached is true if the Wanted member has responded before, at any of its advertised URLs.
	Reached bool
	// presumption is set if Judge treats the member as reached although it has never responded.
	presumption Presumption
	// Balanced is true if different members respond at this endpoint, which indicates a load
	// balancer.
	Balanced bool
	// Scattered is true if different members respond on a single connection, which indicates a proxy
	// that balances each request.
	Scattered bool

	Status        *Status
	StatusFailure *Failure
	// StatusAt is a time at which Status or StatusFailure certainly held: when the result arrived, or when the request
	// was sent if it timed out. It is zero if this round has sent no request.
	StatusAt time.Time
	// Alive is true if Status is overdue but the member has responded to another request, so it is
	// slow rather than down.
	Alive bool
	// NotServing is true if etcd responded at a member's last address, but did not serve the read. Such an
	// answer has neither a Status nor a StatusFailure.
	NotServing bool
	// Leaderless is true if etcd refuses to return its Status, but has said that it has no leader.
	Leaderless bool
	Read       Read
	// ListFailure is the error from the MemberList RPC. It is nil if the RPC succeeded or was not
	// sent to this endpoint.
	ListFailure *Failure
}

// AwaitsQuorumWithoutLogin reports whether etcd has refused Status for lack of a login, but left the read unanswered.
func (a Answer) AwaitsQuorumWithoutLogin() bool {
	return a.StatusFailure != nil && a.StatusFailure.Reason.isAuthError() && a.Read.Outcome == ReadFailed && a.Read.Failure.Unanswered()
}

// Identity returns the member that responded, or the zero value if none did. If there is no Status
// response, the identity is taken from the read's response header.
func (a Answer) Identity() Identity {
	if a.Status == nil {
		return a.Read.From
	}
	return Identity{a.Status.ClusterID, a.Status.MemberID}
}

// Answered reports whether etcd responded at all, even if only to reject the request.
func (a Answer) Answered() bool {
	if a.Status != nil || a.Alive || a.NotServing || a.Read.Confirmed() || a.Read.Outcome == ReadNotApplicable {
		return true
	}
	return a.StatusFailure != nil && a.StatusFailure.Reason.isAuthError()
}

// minStatusWait is how long a Status RPC must have been pending before its timeout is taken to mean
// that the member is down. A healthy member responds in milliseconds.
const minStatusWait = 250 * time.Millisecond

// deadlineTooShort reports whether the member had too little time to return its Status.
func (a Answer) deadlineTooShort() bool {
	f := a.StatusFailure
	return f != nil && f.Reason == ReasonTimeout && (f.After < minStatusWait || a.Alive)
}

// uninformative reports whether the request failed at a discovered address where the member has
// never responded. Such a failure does not show that the member is down, because the address may be
// behind NAT or in another network.
func (a Answer) uninformative() bool {
	return !a.Configured && !a.Reached && !a.Answered() && a.Identity().Member == 0 &&
		(a.StatusFailure == nil || a.StatusFailure.Reason != ReasonWrongMember)
}

// confirmed reports whether the linearizable read succeeded on the same member that returned the
// Status. Behind a proxy that balances individual calls, the two may come from different members.
func (a Answer) confirmed() bool {
	return a.Read.Confirmed() && (a.Read.From == Identity{} || a.Read.From == a.Identity())
}

// Claim returns the leader and term that the member reported. It returns false unless the member
// has a leader and also served a linearizable read.
func (a Answer) Claim() (Claim, bool) {
	if a.Status == nil || !a.confirmed() || a.Status.Leader == 0 {
		return Claim{}, false
	}
	return Claim{a.Status.Leader, a.Status.Term}, true
}

// Failure describes why a request failed.
type Failure struct {
	Reason Reason
	// Text is the error message. It is untrusted input.
	Text  string
	After time.Duration // how long the call ran before it failed
	// Login is set if etcd has rejected the call without having checked our password.
	Login MissingLogin
}

// Unanswered reports whether the request, or the login that it needed, was still waiting when we gave up.
func (f Failure) Unanswered() bool { return f.Reason == ReasonTimeout || f.Login == LoginUnanswered }

// MissingLogin is the reason why an RPC was sent without an auth token even though a password is
// configured.
type MissingLogin int

// The reasons for a missing login. The zero value means that etcd checked our credentials, if we
// have any.
const (
	LoginUnanswered MissingLogin = iota + 1 // the login is still running, or failed for a reason unrelated to the password
	LoginWithheld                           // the password must not be sent to that address
)

// Status is a member's answer to Maintenance.Status. Impossible numbers, such as a
// negative size, are treated as unknown, and their fields are listed in Rejected.
type Status struct {
	ClusterID, MemberID ID
	Version             string
	StorageVersion      string // empty before etcd 3.6
	// Leader is the leader according to this member, or 0 if it has no leader.
	Leader ID
	// Term is the term of the last applied entry, not the term of the raft
	// node: a new leader reports the old one until it has applied an entry.
	Term             uint64
	RaftIndex        Opt[uint64]
	Applied          Opt[uint64]
	Revision         Opt[int64]
	DBSize           Opt[int64] // bytes allocated
	DBInUse          Opt[int64] // bytes in use
	Quota            Opt[float64]
	Alarms           []Alarm
	IsLearner        bool
	DowngradeEnabled Opt[bool] // unknown before etcd 3.6
	// DowngradeTarget is a version such as 3.5.0. It is empty unless a downgrade is enabled.
	DowngradeTarget string
	Rejected        []string // fields with an impossible value
	Took            time.Duration
}

// ReadOutcome is how a linearizable read ended.
type ReadOutcome int

// The possible outcomes of a linearizable read.
const (
	ReadNotSent ReadOutcome = iota
	ReadServed              // answered, which proves a quorum
	// ReadDenied means that etcd returned PermissionDenied. This also proves a quorum, because etcd
	// checks permissions only after ReadIndex has succeeded.
	ReadDenied
	ReadNotApplicable // rejected by a learner
	ReadFailed
)

// Read is the outcome of a linearizable Range of one key.
type Read struct {
	Outcome ReadOutcome
	Failure Failure // set only if Outcome is ReadFailed
	// From and Term are taken from the response header. They are zero if there was no header.
	From     Identity
	Term     uint64     // header.raft_term
	Revision Opt[int64] // header.revision
	// LoginUnused is true if credentials are configured but the read was served without them.
	LoginUnused bool
	Took        time.Duration
	Ended       time.Time // set only by rounds
}

// Confirmed reports whether the read proves a quorum.
func (r Read) Confirmed() bool { return r.Outcome == ReadServed || r.Outcome == ReadDenied }

// SuggestsQuorumLoss reports whether the read failed in a way that suggests the quorum is lost.
func (r Read) SuggestsQuorumLoss() bool {
	return r.Outcome == ReadFailed && r.Failure.Reason.suggestsQuorumLoss() && !r.deadlineTooShort()
}

// deadlineTooShort reports whether the read timed out too early to prove anything.
func (r Read) deadlineTooShort() bool {
	return r.Outcome == ReadFailed && r.Failure.Reason == ReasonTimeout && r.Failure.After < MinReadWait
}

// StatusFields lists the values that can appear in Status.Rejected. They are field names from
// etcd's API.
var StatusFields = []string{"dbSize", "dbSizeInUse", "dbSizeQuota", "raftAppliedIndex", "raftIndex", "revision"}
