package cluster

import (
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// ID is a member ID or a cluster ID. etcd prints both as lower-case
// hexadecimal without leading zeros, and so do we.
type ID uint64

// String returns the ID as etcdctl prints it.
func (id ID) String() string { return strconv.FormatUint(uint64(id), 16) }

// Identity identifies a member. A member ID alone is unique only within its cluster.
type Identity struct {
	Cluster ID
	Member  ID
}

// Claim names the leader and the raft term that a member reports. Leader is 0 if no leader is
// reported.
type Claim struct {
	Leader ID
	Term   uint64
}

// MaxCaughtUpLag is the maximum lag, in raft entries, at which a member counts as caught up. A busy
// cluster can commit a thousand entries during one round. etcd itself starts rejecting requests
// when more than 5000 entries are waiting to be applied.
const MaxCaughtUpLag = 5000

// PeerPort is the result of our last attempt to connect to a peer URL.
type PeerPort struct {
	Member  ID
	URL     string   // untrusted input
	Failure *Failure // nil if the connection was accepted
}

// ListedMember is an entry in etcd's member list. The name and URLs are untrusted input and may
// contain any bytes.
type ListedMember struct {
	ID         ID
	Name       string
	ClientURLs []string // truncated to 8 URLs
	PeerURLs   []string
	IsLearner  bool
}

// Started reports whether the member has ever joined the cluster. Until a newly added member
// starts, etcd lists it with no name and no client URLs.
func (m ListedMember) Started() bool { return m.Name != "" || len(m.ClientURLs) > 0 }

// Advertises reports whether the endpoint is one of the member's client URLs.
func (m ListedMember) Advertises(endpoint string) bool {
	return slices.ContainsFunc(m.ClientURLs, func(u string) bool { return SameEndpoint(u, endpoint) })
}

// FindMember returns the list entry with the given ID, or the zero value if there is none.
func FindMember(list []ListedMember, id ID) ListedMember {
	return lists.First(list, func(m ListedMember) bool { return m.ID == id })
}

// MemberList is the member list that one endpoint returned to a serializable request.
type MemberList struct {
	Endpoint string // where the request was sent
	Cluster  ID
	From     ID // the member that responded
	Members  []ListedMember
	// These fields count the members that were dropped because the list was too long. Dropped members
	// get no time series, but still count as voters or learners.
	DroppedVoters, DroppedLearners, DroppedUnstarted int
}

// Contains reports whether the list has a member with that ID.
func (l MemberList) Contains(id ID) bool {
	return slices.ContainsFunc(l.Members, func(m ListedMember) bool { return m.ID == id })
}

// UnlistedPeer is a peer that is in the settings of a member on this host, but not in the member list.
type UnlistedPeer struct {
	Answer

	Name     string     // as in the settings
	Loopback bool       // its address may be on this host
	List     MemberList // its own; empty if it returned none
}

// HasQuorum reports whether the peer belongs to a working majority. It is asked without a login, but etcd rejects
// such a read only after a majority has confirmed it.
func (p UnlistedPeer) HasQuorum() bool {
	return p.Read.Confirmed() || p.Read.Outcome == ReadFailed && p.Read.Failure.Reason == ReasonAuth
}
