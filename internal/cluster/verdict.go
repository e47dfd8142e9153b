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
	// MembershipStale is true if the member list came from an unconfirmed member and so may be
	// outdated.
	MembershipStale Opt[bool]

	LeaderClaims Opt[int] // members that claim to be the leader
	ClusterIDs   []ID     // the endpoints' distinct cluster IDs, sorted; may include unresponsive Observation.Rivals
	MainCluster  ID       // the cluster that the other fields describe
	SplitBrain   SplitBrain

	Members []Member // ordered by ID
	// StrayAlarms are the alarms that belong to none of the Members. They name either no member or an
	// unknown one, such as a removed member.
	StrayAlarms []Alarm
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
	// Listed is true if the member is in the member list. A member that responds without being listed
	// was removed or does not belong to this cluster.
	Listed     bool
	Started    bool
	Learner    bool
	Configured bool // a configured endpoint leads directly to this member
	covered    bool // at least one such endpoint is not down
	// Unreached is true if the member has no direct configured endpoint and has never responded at an
	// advertised one. Failed requests then do not mean that it is down.
	Unreached bool

	Up        Opt[bool]
	Confirmed Opt[bool] // the member served a linearizable read; unknown for learners
	HasLeader Opt[bool] // the member's own view; unknown for a learner, which never notices that its leader is gone
	IsLeader  Opt[bool] // the member's own view
	Partition Opt[bool] // suspected partition; only for voters that respond

	Status      *Status  // nil if it did not respond
	Failure     *Failure // why Status failed; nil if it succeeded or was not requested
	Read        Read
	Lag         Opt[uint64] // entries behind the largest raft index of any member
	Permissions []Permission
	Alarms      map[string]bool // by type; nil if no member responded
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
