package cluster

import "time"

// Verdict is the conclusion drawn from one Observation. It is immutable and independent
// of earlier rounds.
type Verdict struct {
	Cluster string
	Start   time.Time // when the round began
	Took    time.Duration

	// Up is true if any member responded, even if only to reject the request.
	Up bool
	// HasQuorum is whether the cluster has a quorum. If it is unknown, QuorumUnknown gives the
	// reason.
	HasQuorum      Opt[bool]
	QuorumUnknown  Unknown
	quorumInferred bool      // see QuorumIsInferred
	leaderless     bool      // members respond, and each that tells says that it has no leader
	refusesRead    bool      // a member has rejected the read for lack of a login
	confirmedAt    time.Time // see Moment
	HasLeader      Opt[bool] // same as HasQuorum, because a linearizable read needs a leader
	// Leader is the leader and term confirmed by a linearizable read. If there are several, the
	// highest term wins. It is zero if there is no leader or no Status response names one.
	Leader Claim
	Term   Opt[uint64] // the highest term that a confirmed member reports

	lockedOutByExpiry bool // see isLockedOutByExpiry

	Voters, VotersUp, VotersConfirmed Opt[int]
	Learners, Unstarted               Opt[int]
	QuorumSize, FailureTolerance      Opt[int]
	// MembershipStale is true if the member list may be outdated, because it came from a member that
	// did not serve a linearizable read.
	MembershipStale Opt[bool]

	LeaderClaims Opt[int] // members that claim to be the leader
	// ClusterIDs lists the endpoints' distinct cluster IDs in ascending order. It may include
	// clusters from Observation.Rivals that have stopped responding.
	ClusterIDs  []ID
	MainCluster ID // the cluster that the other fields describe
	SplitBrain  SplitBrain

	Members []Member // ordered by ID
	// StrayAlarms lists the alarms that match no entry in Members. Such an alarm has no member ID or
	// an unknown one, for example that of a removed member.
	StrayAlarms []Alarm
	alarmsRead  bool // a member has returned its alarms, perhaps through a proxy
	Failed      []EndpointFailure
	// BlindSpots lists what this round could not check.
	BlindSpots []BlindSpot
	// LoginUnused is true if credentials are configured but a member served a read without them.
	LoginUnused bool
	// List is the member list that was used, ordered by ID. It is confirmed if
	// MembershipStale is known and false.
	List []ListedMember
	// Truncated is true if the member list exceeds the size limit, so some members have no time
	// series.
	Truncated bool

	responders []Responder
	proxied    []Member // see ProxiedMembers
}

// SplitBrain has one value for each kind of split brain.
type SplitBrain struct {
	ClusterID Opt[bool] // endpoints of one logical cluster belong to different clusters
	Leaders   Opt[bool] // one cluster ID has two working leaders or forked data
}

// Member is the verdict on one member of the main cluster.
type Member struct {
	Label     string // unique in the cluster, safe as a label value
	ID        ID
	ClusterID ID
	// Listed is true if the member is in the member list. A member that responds without being listed
	// was removed or does not belong to this cluster.
	Listed     bool
	Started    bool
	Learner    bool
	Configured bool // a configured endpoint leads directly to this member
	covered    bool // at least one such endpoint is not down
	// Unreached is true if the member has no direct configured endpoint and has never responded at an
	// advertised one. Failed requests then do not mean that it is down.
	Unreached   bool
	presumption Presumption // see PresumedDown

	// In a split brain, these are the names in this member's own list. They are untrusted input.
	ownName, leaderName string

	Up Opt[bool]
	// Confirmed is true if the member served a linearizable read. It is unknown for learners.
	Confirmed Opt[bool]
	// HasLeader is true if the member reports a leader. It is unknown for learners, which never
	// notice that their leader is gone.
	HasLeader Opt[bool]
	IsLeader  Opt[bool] // the member reports that it is the leader
	// Partition is true if the member appears to be cut off from its peers. It is known only for
	// voters that respond.
	Partition Opt[bool]

	Status *Status // nil if the member did not return its status
	// Failure is the error from the Status RPC. It is nil if the RPC succeeded or was not sent.
	Failure  *Failure
	StatusAt time.Time // see Answer.StatusAt
	Read     Read
	// Lag is the highest raft index in the cluster minus this member's applied index.
	Lag         Opt[uint64]
	Permissions []Permission
	// Alarms records whether each type of alarm is active. It is nil if no member returned its
	// status.
	Alarms map[string]bool
}

// Permission says whether etcd allows us to make a call.
type Permission struct {
	RPC     string // Status, Range, MemberList
	Allowed bool
}

// EndpointFailure is an endpoint whose Status call failed.
type EndpointFailure struct {
	// Member is the label of the member behind the endpoint, or "" if the member is unknown.
	Member   string
	Endpoint string
	Failure  Failure
	At       time.Time // see Answer.StatusAt
}

// DBSize returns the bytes that the member's database has allocated. It is unknown if the
// member did not respond.
func (m *Member) DBSize() Opt[int64] {
	if m.Status == nil {
		return Opt[int64]{}
	}
	return m.Status.DBSize
}

// RoundTrip returns the duration of the member's Status call. For a timeout it returns the time
// that we waited, because otherwise the stored percentiles would miss every long stall.
func (m *Member) RoundTrip() Opt[time.Duration] {
	switch {
	case m.Status != nil:
		return Known(m.Status.Took)
	case IsFalse(m.Up) && m.Failure != nil && m.Failure.Reason == ReasonTimeout:
		return Known(m.Failure.After)
	}
	return Opt[time.Duration]{}
}

// Troubled reports whether the member is known to be unstarted, down, partitioned or unable to
// serve linearizable reads.
func (m *Member) Troubled() bool {
	return !m.Started || IsFalse(m.Up) || IsTrue(m.Partition) || IsFalse(m.Confirmed)
}

// ShutsUsOut reports whether our read failed with a TLS, authentication or permission error.
func (m *Member) ShutsUsOut() bool {
	return m.Read.Outcome == ReadFailed && (m.Read.Failure.Reason.isAuthError() || m.Read.Failure.Reason.TLS())
}
