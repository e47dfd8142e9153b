package cluster

import (
	"slices"
	"strconv"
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

// Claim is a claim to leadership: the leader and its term. If Leader is 0, there is
// no claim.
type Claim struct {
	Leader ID
	Term   uint64
}

// CaughtUp is by how many raft entries a member may be behind, and still count as caught up. A busy
// cluster commits a thousand during one round. With more that are not applied, etcd rejects requests.
const CaughtUp = 5000

// PeerPort is how our last connection to a peer URL ended.
type PeerPort struct {
	Member  ID
	URL     string   // remote input
	Failure *Failure // nil if it was accepted
}

// ListedMember is an entry of etcd's member list. Name and URLs are untrusted remote
// input: any bytes, any length.
type ListedMember struct {
	ID         ID
	Name       string
	ClientURLs []string // at most 8 of them are kept
	PeerURLs   []string
	IsLearner  bool
}

// Started reports whether the member has ever joined: etcd lists a member that
// was added but not yet started without a name and without client URLs.
func (m ListedMember) Started() bool { return m.Name != "" || len(m.ClientURLs) > 0 }

// Advertises reports whether the endpoint is one of the member's client URLs.
func (m ListedMember) Advertises(endpoint string) bool {
	return slices.ContainsFunc(m.ClientURLs, func(u string) bool { return SameEndpoint(u, endpoint) })
}

// Listed returns the entry of a member; it is empty if there is none.
func Listed(list []ListedMember, id ID) ListedMember {
	for _, m := range list {
		if m.ID == id {
			return m
		}
	}
	return ListedMember{}
}

// MemberList is the member list that one endpoint returned to a serializable request.
type MemberList struct {
	Endpoint string // where the request was sent
	Cluster  ID
	From     ID // the member that answered
	Members  []ListedMember
	// Dropped counts the entries beyond the limit. They get no series of their own,
	// but still count as voters or learners.
	DroppedVoters, DroppedLearners, DroppedUnstarted int
}

// Contains reports whether the list has a member with that ID.
func (l MemberList) Contains(id ID) bool {
	return slices.ContainsFunc(l.Members, func(m ListedMember) bool { return m.ID == id })
}
