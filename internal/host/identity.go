package host

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Standing says how a member on this host relates to the cluster's member list.
type Standing int

// These are the standings. etcd takes a member's ID from its data, and uses the settings only if there is no data.
const (
	// StandingUnknown means that there is no member list, or that the evidence does not decide.
	StandingUnknown Standing = iota
	// Same is a listed member. It may have lost its data.
	Same
	// Moved is a listed member that has data, and whose settings have other peer URLs than its entry.
	Moved
	// Removed has the data of a member that the cluster has dropped.
	Removed
	// AddedAgain has a new entry at its peer URL, but the data of an earlier member or of another cluster.
	AddedAgain
	// NeverJoined has no data of this cluster yet. It has an entry if it was added.
	NeverJoined
	// Copy is stopped, and has the data or the name of a member that is running on another host.
	Copy
)

// Identity says which listed member a member on this host is.
type Identity struct {
	Standing Standing
	// Entry is the member's place in List, or the zero value. It may be known although the standing is not.
	Entry cluster.ListedMember
	// List is the cluster's member list. If that says nothing about the member, it is the list in the member's data.
	List []cluster.ListedMember
	// Live is what was observed of Entry. It is nil unless the cluster knows the member by its ID or its name.
	Live *cluster.Member
	// Corroborated is true if Live also has the member's peer URL. Names such as "default" prove little alone.
	Corroborated bool
	// Original is the running member of which this one is a Copy.
	Original cluster.ListedMember
	// Clashes is true if another listed member has this one's name or peer URL, so that it cannot join with them.
	Clashes bool
}

// MustJoin reports whether the member can only serve the cluster by joining it without data.
func (id Identity) MustJoin() bool {
	return slices.Contains([]Standing{Removed, AddedAgain, NeverJoined, Copy}, id.Standing)
}

// AwaitsStart reports whether the member was added, and has yet to take that place.
func (id Identity) AwaitsStart() bool { return id.MustJoin() && isUnstarted(id.Entry) }

// Identify finds a member of this host in the member list.
func (h *Host) Identify(m *Member, v *cluster.Verdict) Identity {
	id := h.place(m, v)
	id.Clashes = slices.ContainsFunc(v.List, func(l cluster.ListedMember) bool {
		return l.ID != id.Entry.ID && (m.hasNameOf(l) || m.hasPeerURLOf(l))
	})
	return id
}

// place weighs the evidence in this order: the IDs in the data, the peer URL, the name.
func (h *Host) place(m *Member, v *cluster.Verdict) Identity {
	stored := m.Data.Stored.Or(Stored{})
	ofData := cluster.FindMember(v.List, stored.ID)
	vacancy := m.vacancyIn(v)
	entry := firstEntry(ofData, vacancy, m.namesakeIn(v.List))

	// A member without a quorum may return a list from before this member was added.
	isCurrent := len(v.List) > 0 && cluster.IsFalse(v.MembershipStale)
	isOfCluster := slices.Contains(v.ClusterIDs, stored.ClusterID)
	isOfOtherCluster := stored.ClusterID != 0 && len(v.ClusterIDs) > 0 && !isOfCluster
	isRemoved := stored.Removed || isCurrent && isOfCluster && stored.ID != 0 && ofData.ID == 0

	// etcd resolves names, so an entry that has not started may be this member's under another spelling of its URL.
	isAbsent := entry.ID == 0 && isCurrent && !slices.ContainsFunc(v.List, isUnstarted)

	switch {
	case isRemoved && vacancy.ID != 0 && vacancy.ID != stored.ID, isOfOtherCluster && isUnstarted(vacancy):
		return m.listedAs(AddedAgain, vacancy, v)
	case isRemoved:
		return Identity{Standing: Removed, List: stored.Members}
	case isAbsent && m.hasNoData() && m.hasPeerIn(v.List):
		return Identity{Standing: NeverJoined}
	case entry.ID == 0:
		own := cluster.FindMember(stored.Members, stored.ID)
		return Identity{Standing: m.standingAt(own), Entry: own, List: stored.Members}
	case isOfOtherCluster, stored.ID != 0 && ofData.ID == 0:
		return m.listedAs(StandingUnknown, entry, v)
	case isUp(v, entry) && !h.mayRun(m, entry):
		copied := Identity{Standing: Copy, List: v.List, Original: entry}
		if isUnstarted(vacancy) {
			copied.Entry = vacancy
		}
		return copied
	case isUnstarted(entry) && ofData.ID == 0:
		return m.listedAs(NeverJoined, entry, v)
	}
	return m.listedAs(m.standingAt(entry), entry, v)
}

// listedAs returns the identity of a member that has an entry in the cluster's list.
func (m *Member) listedAs(standing Standing, entry cluster.ListedMember, v *cluster.Verdict) Identity {
	id := Identity{Standing: standing, Entry: entry, List: v.List}
	if m.hasNameOf(entry) || entry.ID == m.Data.Stored.Or(Stored{}).ID {
		id.Live = v.Member(entry.ID)
	}
	id.Corroborated = id.Live != nil && m.hasPeerURLOf(entry)
	return id
}

// standingAt compares the peer URLs of the member's next start with those of its entry.
func (m *Member) standingAt(entry cluster.ListedMember) Standing {
	chosen, listed := ChosenPeerURLs(m.Settings), slices.Sorted(slices.Values(entry.PeerURLs))
	switch {
	case entry.ID == 0:
		return StandingUnknown
	case m.Data.HasLog && len(chosen) > 0 && len(listed) > 0 && !slices.Equal(chosen, listed):
		return Moved
	}
	return Same
}

const advertisePeerURLsFlag = "initial-advertise-peer-urls"

// ChosenPeerURLs returns the advertised peer URLs in order. It returns nil if they are unknown, or left to etcd.
func ChosenPeerURLs(s Settings) []string {
	if _, set := s.Lookup(advertisePeerURLsFlag); !set || MayReplaceDefaultURL(s, advertisePeerURLsFlag) {
		return nil
	}
	return URLStrings(s.URLs(advertisePeerURLsFlag))
}

// vacancyIn returns the entry at the member's peer URL, unless that member is responding: the settings may have been
// copied from it.
func (m *Member) vacancyIn(v *cluster.Verdict) cluster.ListedMember {
	return lists.First(v.List, func(l cluster.ListedMember) bool { return m.hasPeerURLOf(l) && !isUp(v, l) })
}

// namesakeIn returns the entry with the member's name. etcd lets members share a name, but not a peer URL.
func (m *Member) namesakeIn(list []cluster.ListedMember) cluster.ListedMember {
	exact := lists.First(list, func(l cluster.ListedMember) bool { return m.hasNameOf(l) && m.hasPeerURLOf(l) })
	return firstEntry(exact, lists.First(list, m.hasNameOf))
}

func (m *Member) hasNameOf(l cluster.ListedMember) bool {
	return l.Name != "" && l.Name == m.InUse().Value("name")
}

func (m *Member) hasPeerURLOf(l cluster.ListedMember) bool {
	own := URLStrings(m.InUse().URLs(advertisePeerURLsFlag))
	return slices.ContainsFunc(own, func(url string) bool { return slices.Contains(l.PeerURLs, url) })
}

// hasNoData reports whether the member is stopped and known to have no write-ahead log.
func (m *Member) hasNoData() bool {
	return m.Process == nil && !m.Data.HasLog && m.Data.OnHost != "" && m.Data.Unchecked == ""
}

// hasPeerIn reports whether --initial-cluster has a listed peer URL. Without data, nothing else shows the member's cluster.
func (m *Member) hasPeerIn(list []cluster.ListedMember) bool {
	for _, urls := range m.Settings.InitialCluster() {
		if slices.ContainsFunc(list, func(l cluster.ListedMember) bool { return slices.Contains(l.PeerURLs, urls[0]) }) {
			return true
		}
	}
	return false
}

// mayRun reports whether the listed member may be running here as m. Its process may be hidden from us, and its peer
// URL may be that of a NAT gateway, but it would have to listen on this host.
func (h *Host) mayRun(m *Member, entry cluster.ListedMember) bool {
	if m.Process != nil || m.Active || m.Data.LockedBy != 0 || m.OwnNetwork || len(h.Addresses) == 0 {
		return true
	}

	listen := URLStrings(m.Settings.URLs("listen-peer-urls"))
	if len(listen) == 0 {
		return true
	}
	return slices.ContainsFunc(entry.PeerURLs, h.hasAddressOf) || slices.ContainsFunc(slices.Concat(entry.PeerURLs, listen), h.usesPortOf)
}

func (h *Host) hasAddressOf(url string) bool {
	u, _ := ParseURL(url) // An invalid URL has no socket.
	socket, numeric := u.Socket()
	return u.Unix() || numeric && h.Has(socket.Addr())
}

func (h *Host) usesPortOf(url string) bool {
	u, _ := ParseURL(url) // An invalid URL has no port.
	return slices.ContainsFunc(h.Listeners, func(l Listener) bool { return int(l.Address.Port()) == u.portNumber() })
}

func isUp(v *cluster.Verdict, l cluster.ListedMember) bool {
	live := v.Member(l.ID)
	return live != nil && cluster.IsTrue(live.Up)
}

func isUnstarted(l cluster.ListedMember) bool { return l.ID != 0 && !l.Started() }

func firstEntry(entries ...cluster.ListedMember) cluster.ListedMember {
	return lists.First(entries, func(l cluster.ListedMember) bool { return l.ID != 0 })
}
