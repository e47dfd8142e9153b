package cluster

import "time"

// MinReadWait is how long a linearizable read must have been waiting before a missing
// answer counts as evidence against a quorum: two of etcd's default election timeouts.
// With less, every election and every slow network would look like a lost quorum.
const MinReadWait = 2 * time.Second

// Observation holds the results of one round. It is immutable.
type Observation struct {
	Cluster string    // the configured name
	Start   time.Time // when the first request was sent
	End     time.Time // when the last request was answered or timed out
	Answers []Answer  // one per endpoint queried, in a stable order: configured, then discovered
	// Second holds the answers of the second pass, which queries the endpoints named by
	// EndpointsToRecheck again after the first pass has ended. Nil if none was needed.
	Second []Answer
	Lists  []MemberList // the member lists fetched in this round
	// Remembered is the last member list of a confirmed member, from an earlier round.
	// It is only used for the names of members that no longer answer.
	Remembered []ListedMember
	// Rivals are clusters that answered at the same time in an earlier round. If their
	// endpoints do not answer now, they still belong to the same cluster as before.
	Rivals  []ID
	Vantage Vantage
}

// Answer is the result for one endpoint in one look. If Status and StatusFailure are
// both nil, the endpoint was not queried.
type Answer struct {
	Endpoint   string // the URL as configured or advertised
	Configured bool   // false: discovered in a member list
	// Wanted is the member that advertises this URL, for a discovered endpoint; 0 for a
	// configured one.
	Wanted ID
	// Last is the member that last answered at this endpoint; 0 if none did or if it
	// keeps changing.
	Last Identity
	// Former is the cluster that answered here before Last.Cluster; 0 if it was always
	// the same one.
	Former ID
	// Reached: the Wanted member has answered before, here or at another URL that it
	// advertises.
	Reached bool
	// Balanced: different members answer here, as behind a load balancer.
	Balanced bool
	// Scattered: calls on one connection are answered by different members, as behind a
	// proxy that balances individual calls.
	Scattered bool

	Status        *Status
	StatusFailure *Failure
	// Alive: Status is late, but the member has answered another request meanwhile, so it is slow
	// and not down.
	Alive bool
	Read  Read
	// ListFailure is why the member list could not be fetched from this endpoint; nil if
	// that succeeded or was not tried.
	ListFailure *Failure
}

// Identity returns the member that answered; zero if none did. If Status is forbidden,
// it comes from the header of a successful read.
func (a Answer) Identity() Identity {
	if a.Status == nil {
		return a.Read.From
	}
	return Identity{a.Status.ClusterID, a.Status.MemberID}
}

// Answered reports whether etcd answered at all, even if only to reject the request.
func (a Answer) Answered() bool {
	if a.Status != nil || a.Alive || a.Read.Confirmed() || a.Read.Outcome == ReadNotApplicable {
		return true
	}
	return a.StatusFailure != nil && a.StatusFailure.Reason.refusal()
}

// minStatusWait is the least time that a member gets for its Status before its silence
// means anything. A healthy one takes milliseconds.
const minStatusWait = 250 * time.Millisecond

// deadlineTooShort reports whether the member had too little time to return its Status.
func (a Answer) deadlineTooShort() bool {
	f := a.StatusFailure
	return f != nil && f.Reason == ReasonTimeout && (f.After < minStatusWait || a.Alive)
}

// uninformative reports that a missing answer is no evidence about the member: the
// address comes from a member list, and the member never answered there. The address
// may be behind a NAT or in another network.
func (a Answer) uninformative() bool {
	return !a.Configured && !a.Reached && !a.Answered() && a.Identity().Member == 0 &&
		(a.StatusFailure == nil || a.StatusFailure.Reason != ReasonWrongMember)
}

// confirmed reports whether the read proves that the member that sent this Status has
// a quorum. Behind a proxy that balances individual calls, Status may come from one
// member and the read from another, better connected one.
func (a Answer) confirmed() bool {
	return a.Read.Confirmed() && (a.Read.From == Identity{} || a.Read.From == a.Identity())
}

// Claim is the leadership that the answer confirms: the member's own view of the
// leader, backed by a linearizable read.
func (a Answer) Claim() (Claim, bool) {
	if a.Status == nil || !a.confirmed() || a.Status.Leader == 0 {
		return Claim{}, false
	}
	return Claim{a.Status.Leader, a.Status.Term}, true
}

// Failure is why a call failed.
type Failure struct {
	Reason Reason
	Text   string        // for logs and people; remote input
	After  time.Duration // how long the call had taken until then
	// Login is set if etcd has rejected the call without having checked our password.
	Login MissingLogin
}

// MissingLogin says why a call had no token, although a password is configured.
type MissingLogin int

// Why a login is missing. For the zero value, etcd has judged whatever we have.
const (
	LoginUnanswered MissingLogin = iota + 1 // it is still running, or has failed for another reason than the password
	LoginWithheld                           // the password must not be sent to that address
)

// Status is a member's answer to Maintenance.Status. Impossible numbers, such as a
// negative size, are treated as unknown, and their fields are listed in Rejected.
type Status struct {
	ClusterID, MemberID ID
	Version             string
	StorageVersion      string // 3.6 and later, else empty
	Leader              ID     // the member's view; 0 for none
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
	DowngradeEnabled Opt[bool] // 3.6 and later
	DowngradeTarget  string    // such as 3.5.0; empty if no downgrade is enabled
	Rejected         []string  // fields with an impossible value
	Took             time.Duration
}

// ReadOutcome is how a linearizable read ended.
type ReadOutcome int

// How a linearizable read ends.
const (
	ReadNotSent       ReadOutcome = iota
	ReadServed                    // answered, which proves a quorum
	ReadDenied                    // PermissionDenied, which etcd checks after ReadIndex, so it proves a quorum too
	ReadNotApplicable             // rejected by a learner
	ReadFailed
)

// Read is the outcome of a linearizable Range of one key.
type Read struct {
	Outcome  ReadOutcome
	Failure  Failure    // if Outcome is ReadFailed
	From     Identity   // header.cluster_id and member_id, zero if the answer had no header
	Term     uint64     // header.raft_term, 0 if the answer had no header
	Revision Opt[int64] // header.revision
	// LoginUnused: a login is configured, but the read was served without it.
	LoginUnused bool
	Took        time.Duration
}

// Confirmed reports whether the read proves a quorum.
func (r Read) Confirmed() bool { return r.Outcome == ReadServed || r.Outcome == ReadDenied }

// lost reports whether the read is evidence against a quorum.
func (r Read) lost() bool {
	return r.Outcome == ReadFailed && r.Failure.Reason.lost() && !r.deadlineTooShort()
}

// deadlineTooShort reports whether the read timed out too early to prove anything.
func (r Read) deadlineTooShort() bool {
	return r.Outcome == ReadFailed && r.Failure.Reason == ReasonTimeout && r.Failure.After < MinReadWait
}

// StatusFields are the fields of a Status that may be listed in Rejected, by their
// names in etcd's API.
var StatusFields = []string{"dbSize", "dbSizeInUse", "dbSizeQuota", "raftAppliedIndex", "raftIndex", "revision"}
