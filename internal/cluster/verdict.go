package cluster

import "time"

// Verdict is the conclusion drawn from one Observation. It is immutable and independent
// of earlier rounds.
type Verdict struct {
	Cluster string
	Start   time.Time // of the round
	Took    time.Duration

	// Up: a member of this cluster answered, even if only to reject the request.
	Up bool
	// HasQuorum: if it is unknown, QuorumUnknown says why.
	HasQuorum     Opt[bool]
	QuorumUnknown Unknown
	HasLeader     Opt[bool] // same as HasQuorum, because a linearizable read needs a leader
	// Leader is the confirmed leadership, with the highest term if there are several. It
	// is zero if there is none, or if Status does not reveal it.
	Leader Claim
	Term   Opt[uint64] // the highest term that a confirmed member reports

	Voters, VotersUp, VotersConfirmed Opt[int]
	Learners, Unstarted               Opt[int]
	QuorumSize, FailureTolerance      Opt[int]
	// MembershipStale: the member list does not come from a member that has a quorum.
	MembershipStale Opt[bool]

	LeaderClaims Opt[int] // members that claim to be the leader
	ClusterIDs   []ID     // distinct cluster IDs of the endpoints, including silent Rivals, ascending
	MainCluster  ID       // the cluster that the other fields describe
	SplitBrain   SplitBrain

	Members []Member // ordered by ID
	// StrayAlarms name no member, or one that is not in Members, such as a removed one.
	StrayAlarms []Alarm
	Failed      []EndpointFailure
	// BlindSpots are what the requests of this round could not show.
	BlindSpots []BlindSpot
	// LoginUnused: a login is configured, but a member served a read without it.
	LoginUnused bool
	// List is the member list that was used, ordered by ID. It is confirmed if
	// MembershipStale is known and false.
	List []ListedMember
	// Truncated: the member list exceeds the limit, so some members have no series.
	Truncated bool

	responders []Responder
}

// SplitBrain has one value for each kind of split brain.
type SplitBrain struct {
	ClusterID Opt[bool] // endpoints of one logical cluster belong to different clusters
	Leaders   Opt[bool] // two leaderships were confirmed in both passes
}

// Member is the verdict on one member of the main cluster.
type Member struct {
	Label     string // unique in the cluster, safe as a label value
	ID        ID
	ClusterID ID
	// Listed: in the member list. A member that answers without being listed was removed,
	// or does not belong to this cluster.
	Listed     bool
	Started    bool
	Learner    bool
	Configured bool // a configured endpoint belongs to this member alone
	covered    bool // and the member can be reached there
	// Unreached: the member never answered at an endpoint of its own, so failed requests
	// do not mean that it is down.
	Unreached bool

	Up        Opt[bool]
	Confirmed Opt[bool] // voters only
	HasLeader Opt[bool] // the member's own view; unknown for a learner, which never notices that its leader is gone
	IsLeader  Opt[bool] // the member's own view
	Partition Opt[bool] // suspected partition; only for voters that answer

	Status      *Status  // nil if it did not answer
	Failure     *Failure // why there is no Status; nil if there is one, or nothing was asked
	Read        Read
	Lag         Opt[uint64] // entries behind the largest raft index of any member
	Permissions []Permission
	Alarms      map[string]bool // by type; nil if no member answered
}

// Permission says whether etcd allows us to make a call.
type Permission struct {
	RPC     string // Status, Range, MemberList
	Allowed bool
}

// EndpointFailure is an endpoint whose Status call failed.
type EndpointFailure struct {
	Member   string // label, empty if it is not known which member the endpoint belongs to
	Endpoint string
	Failure  Failure
}

// DBSize returns the bytes that the member's database has allocated. It is unknown if the
// member did not answer.
func (m *Member) DBSize() Opt[int64] {
	if m.Status == nil {
		return Opt[int64]{}
	}
	return m.Status.DBSize
}

// RoundTrip returns how long the member took to answer Status. A timeout counts with the time that we
// waited, or the percentiles of the history would leave out every long stall.
func (m *Member) RoundTrip() Opt[time.Duration] {
	switch {
	case m.Status != nil:
		return Known(m.Status.Took)
	case IsFalse(m.Up) && m.Failure != nil && m.Failure.Reason == ReasonTimeout:
		return Known(m.Failure.After)
	}
	return Opt[time.Duration]{}
}

// Troubled reports whether the member is known not to do its part.
func (m *Member) Troubled() bool {
	return !m.Started || IsFalse(m.Up) || IsTrue(m.Partition) || IsFalse(m.Confirmed)
}

// ShutsUsOut reports whether our read failed at the handshake or the login.
func (m *Member) ShutsUsOut() bool {
	return m.Read.Outcome == ReadFailed && (m.Read.Failure.Reason.refusal() || m.Read.Failure.Reason.TLS())
}
