package host

import (
	"net/netip"
	"strconv"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// identityScene is host 1 with the stopped member m1, whose peers m2 and m3 have a quorum.
type identityScene struct {
	Member

	here    Host
	verdict cluster.Verdict
}

func peerURLOfHost(n int) string { return "http://192.0.2." + strconv.Itoa(n) + ":2380" }

func newIdentityScene() *identityScene {
	s := &identityScene{here: Host{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}}
	s.verdict = cluster.Verdict{ClusterIDs: []cluster.ID{0xc1}, MembershipStale: cluster.Known(false)}
	for n := 1; n <= 3; n++ {
		s.list(cluster.ID(n), "m"+strconv.Itoa(n), n, n != 1)
	}

	s.Data = Data{OnHost: "/data", HasLog: true, Stored: cluster.Known(Stored{ID: 1, ClusterID: 0xc1, Members: s.verdict.List})}
	s.configure("m1", 1)
	return s
}

func (s *identityScene) list(id cluster.ID, name string, host int, up bool) {
	s.verdict.List = append(s.verdict.List, cluster.ListedMember{ID: id, Name: name, PeerURLs: []string{peerURLOfHost(host)}})
	s.verdict.Members = append(s.verdict.Members, cluster.Member{ID: id, Up: cluster.Known(up)})
}

func (s *identityScene) configure(name string, host int) {
	s.Settings = NewSettings([]Word{
		{Text: "--name=" + name}, {Text: "--initial-advertise-peer-urls=" + peerURLOfHost(host)}, {Text: "--initial-cluster=m2=" + peerURLOfHost(2)},
	}, nil)
}

func (s *identityScene) remove() {
	s.verdict.List, s.verdict.Members = s.verdict.List[1:], s.verdict.Members[1:]
}
func (s *identityScene) addAgain()     { s.remove(); s.list(9, "", 1, false) }
func (s *identityScene) wipe()         { s.Data = Data{Path: s.Data.Path} }
func (s *identityScene) cloneM2()      { s.remove(); s.Data.Stored.V.ID = 2 }
func (s *identityScene) otherCluster() { s.Data.Stored.V.ClusterID = 0xc2 }

func TestIdentifyFindsStandingAndEntry(t *testing.T) {
	type scene = identityScene
	for name, c := range map[string]struct {
		given    func(*scene)
		standing Standing
		entry    cluster.ID
	}{
		"stopped":                 {given: func(*scene) {}, standing: Same, entry: 1},
		"renamed":                 {given: func(s *scene) { s.configure("new", 1) }, standing: Same, entry: 1},
		"with the name of a peer": {given: func(s *scene) { s.configure("m3", 1) }, standing: Same, entry: 1},
		"without its data":        {given: (*scene).wipe, standing: Same, entry: 1},
		"no member responds":      {given: func(s *scene) { s.verdict = cluster.Verdict{} }, standing: Same, entry: 1},
		"its process is hidden":   {given: func(s *scene) { s.verdict.Members[0].Up.V = true }, standing: Same, entry: 1},
		"hidden behind NAT": {standing: Same, entry: 2, given: func(s *scene) {
			s.cloneM2()
			s.configure("m2", 2)
			s.here.Listeners = []Listener{{Address: netip.MustParseAddrPort("0.0.0.0:2380")}}
		}},
		"it stopped while joining": {given: func(s *scene) { s.addAgain(); s.Data.Stored.V.ID = 9 }, standing: Same, entry: 9},

		"a new peer URL":         {given: func(s *scene) { s.configure("m1", 7) }, standing: Moved, entry: 1},
		"a new URL, and no list": {given: func(s *scene) { s.configure("m1", 7); s.verdict = cluster.Verdict{} }, standing: Moved, entry: 1},

		"not in the list":    {given: (*scene).remove, standing: Removed},
		"its data says so":   {given: func(s *scene) { s.Data.Stored.V.Removed = true; s.verdict = cluster.Verdict{} }, standing: Removed},
		"replaced elsewhere": {given: func(s *scene) { s.remove(); s.list(9, "m1", 7, true) }, standing: Removed},

		"added with its old data":       {given: (*scene).addAgain, standing: AddedAgain, entry: 9},
		"added to a restored cluster":   {given: func(s *scene) { s.addAgain(); s.otherCluster() }, standing: AddedAgain, entry: 9},
		"replaced, with older data now": {given: func(s *scene) { s.remove(); s.list(9, "m1", 1, false) }, standing: AddedAgain, entry: 9},

		"added without data": {given: func(s *scene) { s.addAgain(); s.wipe() }, standing: NeverJoined, entry: 9},
		"not added yet":      {given: func(s *scene) { s.remove(); s.wipe() }, standing: NeverJoined},

		"with a peer's data":     {given: (*scene).cloneM2, standing: Copy},
		"with a peer's settings": {given: func(s *scene) { s.remove(); s.wipe(); s.configure("m2", 2) }, standing: Copy},
		"cloned, and then added": {given: func(s *scene) { s.cloneM2(); s.list(9, "", 1, false) }, standing: Copy, entry: 9},

		"neither data nor a list":     {given: func(s *scene) { s.wipe(); s.verdict = cluster.Verdict{} }},
		"the list may be outdated":    {given: func(s *scene) { s.addAgain(); s.verdict.MembershipStale.V = true }, entry: 9},
		"added at another URL":        {given: func(s *scene) { s.remove(); s.wipe(); s.list(9, "", 7, false) }},
		"the data of another cluster": {given: (*scene).otherCluster, entry: 1},
		"we cannot read the data":     {given: func(s *scene) { s.remove(); s.wipe(); s.Data.Unchecked = "denied" }},
	} {
		s := newIdentityScene()
		c.given(s)
		if got := s.here.Identify(&s.Member, &s.verdict); got.Standing != c.standing || got.Entry.ID != c.entry {
			t.Errorf("%s: standing %d and entry %v, want %d and %v", name, got.Standing, got.Entry.ID, c.standing, c.entry)
		}
	}
}
