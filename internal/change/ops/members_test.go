package ops

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// release sets the version of all members that answer.
func release(version string) change {
	return func(f *Facts) {
		for i := range f.Members {
			if st := f.Members[i].Status; st != nil {
				st.Version = version
			}
		}
	}
}

// unstarted makes a member one that was added as c and has never started.
func unstarted(id cluster.ID) change {
	return func(f *Facts) {
		m, l := f.Member(id), &f.List[id-1]
		m.Label, m.Started, m.Up, m.Confirmed, m.Status = id.String(), false, cluster.Opt[bool]{}, cluster.Opt[bool]{}, nil
		l.Name, l.ClientURLs = "", nil
		f.AddedNames = map[cluster.ID]string{id: "c"}
		f.Unstarted.V++
	}
}

// at sets the peer URL of a member.
func at(id cluster.ID, url string) change {
	return func(f *Facts) { f.List[id-1].PeerURLs = []string{url} }
}

// TestMembershipPlansRefuseWhatEtcdWouldReject: what etcd would reject is refused before anything is changed,
// with the member that is in the way and the command that helps.
func TestMembershipPlansRefuseWhatEtcdWouldReject(t *testing.T) {
	added := AddToCluster{Member: "new", PeerURLs: []string{"http://new:2380"}}
	resumed := AddToCluster{Member: "c", PeerURLs: []string{"http://m4:2380"}, Promote: true}
	moved := UpdatePeerURLs{"m4", []string{"http://10.0.0.4:2380"}}
	const replaced = "remove_member m4, add_learner new, await_member new, promote_member new"
	for _, c := range []struct {
		name  string
		do    Operation
		facts Facts
		want  string // the whole plan, or parts of the refusal, separated by |
	}{
		{"one of five is dead", Replace{"m4", added}, healthy(5, down(4), release("3.4.23")), replaced},
		{"two of five are dead", Replace{"m4", added}, healthy(5, down(4), down(5)), replaced},
		{"two of five, from 3.6.11 on", Replace{"m4", added}, healthy(5, down(4), down(5), release("3.6.11")), replaced},
		{"two of five, from 3.5.30 on", Replace{"m4", added}, healthy(5, down(4), down(5), release("3.5.30")), replaced},
		{"two of five, before 3.6.11", Replace{"m4", added}, healthy(5, down(4), down(5), release("3.6.10")), "refused: m4 cannot be replaced|4 of 4|m5: it is not responding|`etcd-monitor ctl member remove m5`"},
		{"two of five, before 3.5.30", Replace{"m4", added}, healthy(5, down(4), down(5), release("3.5.29")), "refused: m4 cannot be replaced|`etcd-monitor ctl member remove m5`"},
		{"two of five, 3.4", Replace{"m4", added}, healthy(5, down(4), down(5), release("3.4.45")), "refused: m4 cannot be replaced|`etcd-monitor ctl member remove m5`"},
		{"a member of an old release is left", Replace{"m4", added}, healthy(5, down(4), down(5), func(f *Facts) { f.Members[1].Status.Version = "3.5.9" }), "refused: m4 cannot be replaced|etcd 3.5.9"},
		{"a dead voter, and a learner", Replace{"m4", added}, healthy(5, down(4), learner(5)), "refused: m4 cannot be replaced|m5: it is a learner|`etcd-monitor ctl member promote m5`|`etcd-monitor ctl member remove m5`"},
		{"a dead voter, and a learner that never started", Replace{"m4", added}, healthy(5, down(4), learner(5), unstarted(5)), "refused: m4 cannot be replaced|5 (c, http://m5:2380)|`etcd-monitor ctl member remove 5`"},
		{"a dead learner is replaced", Replace{"m4", added}, healthy(4, learner(4), down(4), release("3.5.9")), replaced},
		{"one of two dead learners is replaced", Replace{"m4", added}, healthy(5, learner(4), learner(5), down(4)), replaced},
		{"a healthy voter, and a learner", Replace{"m2", added}, healthy(4, learner(4)), "add_learner new, await_member new, promote_member new, remove_member m2"},
		{"a healthy voter, and a learner, 3.5", Replace{"m2", added}, healthy(4, learner(4), release("3.5.35")), "refused: m2 cannot be replaced|m4: it is a learner"},
		{"a single member is replaced", Replace{"m1", added}, healthy(1), "add_learner new, await_member new, promote_member new, move_leader m1, remove_member m1"},

		{"one of three is dead", added, healthy(3, down(3)), "refused: |3 of 3|m3: it is not responding|`etcd-monitor ctl member remove m3`"},
		{"one of five is dead", added, healthy(5, down(3)), "add_learner new"},
		{"one of five is dead, 3.4", added, healthy(5, down(3), release("3.4.23")), "refused: |5 of 5|`etcd-monitor ctl member remove m3`"},
		{"a second learner, 3.4", added, healthy(4, learner(4), release("3.4.23")), "refused: |m4: it is a learner|`etcd-monitor ctl member promote m4`"},
		{"a second learner, 3.6", added, healthy(4, learner(4), release("3.6.0")), "add_learner new"},
		{"a voter has never started", added, healthy(4, unstarted(4)), "refused: 4 (c, http://m4:2380): it was added but has never started; start it, or|`etcd-monitor ctl member remove 4`"},
		{"an interrupted addition", resumed, healthy(4, learner(4), unstarted(4), release("3.4.23")), "await_member c, promote_member c"},
		{"it has started since", AddToCluster{"m4", resumed.PeerURLs, true}, healthy(4, learner(4)), "await_member m4, promote_member m4"},
		{"another learner has its address", resumed, healthy(4, learner(4)), "refused: http://m4:2380 already belongs to member m4"},
		{"it has its vote", AddToCluster{"m4", resumed.PeerURLs, true}, healthy(4), "refused: http://m4:2380 already belongs to member m4"},
		{"the same one again", AddToCluster{Member: "c", PeerURLs: []string{"http://new:2380"}}, healthy(4, learner(4), unstarted(4)), "refused: there is already a member 4 (c, http://m4:2380)"},

		{"the only member has its peers on localhost", AddToCluster{"new", []string{"http://new:2380"}, true}, healthy(1, at(1, "http://localhost:2380")), "refused: |m1 has the peer URL http://localhost:2380|`etcd-monitor ctl member update m1 --peer-urls=http://ADDRESS:2380`"},
		{"the update", UpdatePeerURLs{"m1", []string{"http://10.0.0.1:2380"}}, healthy(1, at(1, "http://localhost:2380")), "update_member m1"},
		{"a learner moves", moved, healthy(4, learner(4)), "update_member m4"},
		{"a learner moves, from 3.5.31 on", moved, healthy(4, learner(4), release("3.5.31")), "update_member m4"},
		{"a learner moves, from 3.6.12 on", moved, healthy(4, learner(4), release("3.6.12")), "update_member m4"},
		{"a learner moves, before 3.5.31", moved, healthy(4, learner(4), release("3.5.30")), "refused: |etcd 3.5.30|`etcd-monitor ctl member remove m4`|`etcd-monitor ctl member add m4 --peer-urls=http://10.0.0.4:2380`"},
		{"a learner moves, before 3.6.12", moved, healthy(4, learner(4), release("3.6.11")), "refused: |etcd 3.6.11"},
		{"a learner moves, 3.4", moved, healthy(4, learner(4), release("3.4.45")), "refused: |etcd 3.4.45"},
		{"a learner moves, and one member is old", moved, healthy(4, learner(4), func(f *Facts) { f.Members[2].Status.Version = "3.6.5" }), "refused: |m3 runs etcd 3.6.5"},
		{"a learner that never started moves", UpdatePeerURLs{"c", moved.PeerURLs}, healthy(4, learner(4), unstarted(4), release("3.4.23")), "refused: |`etcd-monitor ctl member remove 4`|`etcd-monitor ctl member add c --peer-urls=http://10.0.0.4:2380`"},
		{"a learner stays, 3.4", UpdatePeerURLs{"m4", []string{"http://m4:2380"}}, healthy(4, learner(4), release("3.4.23")), ""},
		{"a voter moves, 3.4", moved, healthy(4, release("3.4.23")), "update_member m4"},
		{"nothing to update", UpdatePeerURLs{"m1", []string{"http://m1:2380"}}, healthy(3), ""},
		{"an update that risks the quorum", UpdatePeerURLs{"m1", []string{"http://10.0.0.1:2380"}}, healthy(3, down(3)), "refused: the quorum would be lost|m3: it is not responding"},
		{"a dead member comes back elsewhere", UpdatePeerURLs{"m3", []string{"http://10.0.0.1:2380"}}, healthy(3, down(3)), "update_member m3"},
		{"another member's peer URL", UpdatePeerURLs{"m3", []string{"http://M2:2380"}}, healthy(3), "refused: http://M2:2380 already belongs to member m2"},
		{"a client URL", AddToCluster{Member: "new", PeerURLs: []string{"http://m2:2379"}}, healthy(3), "refused: http://m2:2379 is a client URL of m2"},
		{"localhost", AddToCluster{Member: "new", PeerURLs: []string{"http://127.0.0.1:2380"}}, healthy(3), "refused: http://127.0.0.1:2380 is a loopback address"},
	} {
		p := c.do.Plan(c.facts)
		got := in(p)
		if !strings.HasPrefix(c.want, "refused: ") && got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		for part := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(got, part) {
				t.Errorf("%s: %q lacks %q", c.name, got, part)
			}
		}
		if len(p.Refusals) > 0 && len(p.Steps) > 0 {
			t.Errorf("%s: a refused plan has steps", c.name)
		}
	}
}

// TestAddMemberWarnsAboutUnusualPeerURL: what works, but is probably a mistake, is mentioned. A member without
// peer URLs does no harm.
func TestAddMemberWarnsAboutUnusualPeerURL(t *testing.T) {
	for url, want := range map[string]string{
		"http://new:2380": "", "https://new:2380": "peer URLs like http://m3:2380", "http://new:2379": "standard client port",
	} {
		f := healthy(3, func(f *Facts) { f.List[0].PeerURLs = nil })
		p := AddToCluster{Member: "new", PeerURLs: []string{url}}.Plan(f)
		if text := strings.Join(p.Advice[:len(p.Advice)-2], " "); !p.Allowed() || (text == "") != (want == "") || !strings.Contains(text, want) {
			t.Errorf("%s: advice %q, want %q; refused: %q", url, text, want, p.Refusals)
		}
	}
}

func TestCheckPeerURLs(t *testing.T) {
	for url, want := range map[string]string{ // part of the error; empty for none
		"https://10.0.0.4:2380": "", "http://m4.example:2380": "", "http://[fd00::4]:2380": "",
		"m4:2380": "http:// or https://", "http://m4": "port is missing", "http://m4:2380/": "only a host and a port", "http://:2380": "host is missing",
		"http://m4:99999": "between 1 and 65535", "unix://m4:2380": "scheme", "http://a:1,b:2": "only a host and a port", "": "http:// or https://",
		"http://0.0.0.0:2380": "cannot reach", "http://[::]:2380": "cannot reach", "http://fd00::4:2380": "brackets", "http://a b:2380": "only a host", "http://user:pw@m4:2380": "only a host",
	} {
		if err := CheckPeerURLs([]string{url}); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", url, err, want)
		}
	}
	if err := CheckPeerURLs([]string{"http://m4:2380", "http://M4:2380"}); err == nil {
		t.Error("the same URL twice is accepted")
	}
}

// A member can be found by its name, its hexadecimal or decimal ID, or its peer URL.
func TestFindMemberByNameIDOrPeerURL(t *testing.T) {
	f := healthy(17, learner(17), unstarted(17))
	f.AddedNames[17] = "spare"
	for name, want := range map[string]cluster.ID{
		"m3": 3, "f": 15, "0f": 15, "15": 15, "http://m3:2380": 3, "m3:2380": 3, "spare": 17, "http://m11:2380": 17,
		"": 0, "m99": 0, "10": 0, // 16 in hexadecimal and 10 in decimal
	} {
		m, err := f.findMember(name)
		if want == 0 {
			if err == nil {
				t.Errorf("%q is %s", name, m.Label)
			}
		} else if err != nil || m.ID != want {
			t.Errorf("%q: %v, %v", name, m, err)
		}
	}
	if _, err := f.findMember("m99"); !strings.Contains(err.Error(), "11 (spare, http://m11:2380)") {
		t.Errorf("the members are not listed: %v", err)
	}
}

func (s *scripted) removeMember(_ context.Context, id cluster.ID) error {
	s.facts.List = slices.DeleteFunc(slices.Clone(s.facts.List), func(l cluster.ListedMember) bool { return l.ID == id })
	s.facts.Members = slices.DeleteFunc(slices.Clone(s.facts.Members), func(m cluster.Member) bool { return m.ID == id })
	s.facts.Voters.V--
	return s.act("remove " + id.String())
}

func (s *scripted) addLearner(_ context.Context, name string, _ []string) (cluster.ID, error) {
	return 0, s.act("add " + name)
}

// TestFailedReplaceListsRemainingCommands: if a replacement ends halfway, the error says what was done and which
// commands complete it.
func TestFailedReplaceListsRemainingCommands(t *testing.T) {
	s := &scripted{facts: healthy(3, down(3)), before: func(what string) error {
		if strings.HasPrefix(what, "add") {
			return errors.New("connection lost")
		}
		return nil
	}}
	o := Replace{"m3", AddToCluster{Member: "m3", PeerURLs: []string{"http://m3:2380"}}}
	r := runner{client: s, timeouts: Timeouts{Check: 20 * time.Millisecond, Settle: 20 * time.Millisecond}}
	result, err := r.run(t.Context(), o, o.Plan(s.facts))
	const want = "connection lost. So far, m3 was removed. To continue: `etcd-monitor ctl member add m3 --peer-urls=http://m3:2380`, then start m3, then `etcd-monitor ctl member promote m3`"
	if err == nil || !strings.HasSuffix(err.Error(), want) || result.Error != err.Error() {
		t.Errorf("%v\nwant %s", err, want)
	}
}

// TestReplaceMemberSucceedsOrChangesNothing replaces dead members of real clusters, whose checks have etcd's
// defaults. Either that succeeds, or nothing is changed.
func TestReplaceMemberSucceedsOrChangesNothing(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{Members: 5}
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			c := etcdtest.New(t, o)
			ours := open(t, c, "alice")
			etcdtest.OK(t, c.Member(3).Kill())
			etcdtest.OK(t, c.Member(4).Kill())
			if release == "3.4" {
				unchanged(t, c, ours, "m3", "`etcd-monitor ctl member remove m4`")
				remove := RemoveFromCluster{"m4"}
				done(t, ours, remove, planned(t, ours, remove))
				replace(t, c, ours, "m3")
			} else {
				replace(t, c, ours, "m3")
				replace(t, c, ours, c.Member(4).PeerURL())
			}

			ghost := AddToCluster{Member: "ghost", PeerURLs: []string{"http://127.0.0.1:1"}}
			done(t, ours, ghost, planned(t, ours, ghost))
			etcdtest.OK(t, c.Member(2).Kill())
			unchanged(t, c, ours, "m2", "ghost, http://127.0.0.1:1")
			remove := RemoveFromCluster{"ghost"}
			done(t, open(t, c, "bob"), remove, planned(t, open(t, c, "bob"), remove))
			replace(t, c, ours, "m2")
		})
	}
}

// TestLearnerUpdateIsRefusedWhereEtcdBreaksIt lets each release show whether an update keeps a learner a learner.
func TestLearnerUpdateIsRefusedWhereEtcdBreaksIt(t *testing.T) {
	suite.Integration(t)
	onEveryRelease(t, etcdtest.Options{Members: 1}, func(t *testing.T, c *etcdtest.Cluster) {
		ours, client := open(t, c, "alice"), c.Client(t)
		added, err := client.MemberAddAsLearner(t.Context(), []string{"http://127.0.0.1:1"})
		etcdtest.OK(t, err)

		id := cluster.ID(added.Member.ID)
		update := UpdatePeerURLs{id.String(), []string{"http://127.0.0.1:2"}}
		refusals := planned(t, ours, update).Refusals

		_, err = client.MemberUpdate(t.Context(), added.Member.ID, update.PeerURLs)
		etcdtest.OK(t, err)
		list, err := client.MemberList(t.Context())
		etcdtest.OK(t, err)
		for _, m := range list.Members {
			if cluster.ID(m.ID) == id && m.IsLearner != (len(refusals) == 0) {
				t.Errorf("after the update, learner is %t, but the refusals were %q", m.IsLearner, refusals)
			}
		}
	})
}

// replace replaces a member, and starts the new one with the flags that the plan prints.
func replace(t *testing.T, c *etcdtest.Cluster, ours *Cluster, old string) {
	t.Helper()
	m, err := c.NewLearner()
	etcdtest.OK(t, err)
	o := Replace{old, AddToCluster{Member: m.Name(), PeerURLs: []string{m.PeerURL()}}}
	p := planned(t, ours, o)
	if !p.Allowed() {
		t.Fatalf("refused: %q", p.Refusals)
	}
	_, flags, _ := strings.Cut(p.Advice[len(p.Advice)-1], "usual flags: ")
	joined := make(chan error, 1)
	asked := false
	_, err = ours.Run(t.Context(), o, p, func(r Result) {
		if n := len(r.Steps); !asked && n > 0 && r.Steps[n-1].Action == AwaitMember {
			asked = true
			go func() { joined <- m.Join(t.Context(), strings.Fields(flags)...) }()
		}
	})
	etcdtest.OK(t, err)
	etcdtest.OK(t, <-joined)
}

// unchanged returns if the replacement of a member is refused for the given reason. The
// member must still be in the list.
func unchanged(t *testing.T, c *etcdtest.Cluster, ours *Cluster, old, why string) {
	t.Helper()
	before, err := c.Client(t).MemberList(t.Context())
	etcdtest.OK(t, err)
	o := Replace{old, AddToCluster{Member: "new", PeerURLs: []string{"http://127.0.0.1:2"}}}
	p := planned(t, ours, o)
	if _, err := ours.Run(t.Context(), o, p, nil); err == nil || !strings.Contains(err.Error(), why) {
		t.Errorf("replacing %s: %v, want %q", old, err, why)
	}
	after, err := c.Client(t).MemberList(t.Context())
	etcdtest.OK(t, err)
	if len(after.Members) != len(before.Members) {
		t.Errorf("there are %d members, before %d", len(after.Members), len(before.Members))
	}
}

// TestRequestParsesEveryOperation: every operation of the API can be requested.
func TestRequestParsesEveryOperation(t *testing.T) {
	for _, operation := range Requests {
		r := Request{Operation: operation, Members: []string{"m1"}, Name: "new", PeerURLs: []string{"http://new:2380"}}
		o, err := r.Parse(config.Defragment{})
		if err != nil {
			t.Errorf("%s: %v", operation, err)
		} else if p := o.Plan(healthy(3)); len(p.Refusals) > 0 && operation != "promote_member" {
			t.Errorf("%s is refused: %q", operation, p.Refusals)
		} else if r.Membership() != p.Membership() && len(p.Steps) > 0 {
			t.Errorf("%s: the plan changes the membership: %t", operation, p.Membership())
		}
	}
}

// etcd gives a member that is added again within the same second the ID of the removed one.
func TestAddLearnerImmediatelyAfterRemoval(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := open(t, etcdtest.New(t, etcdtest.Options{Members: 1}), "alice")
	_, err := c.Observe(t.Context())
	etcdtest.OK(t, err)

	for range 3 {
		id, err := c.addLearner(t.Context(), "again", []string{"http://127.0.0.1:1"})
		etcdtest.OK(t, err)
		etcdtest.OK(t, c.removeMember(t.Context(), id))
	}
}

// The member is still added, but later commands can refer to it only by its ID.
func TestAddMemberWarnsIfNameCannotBeStored(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := open(t, etcdtest.New(t, etcdtest.Options{Members: 1}), "alice")
	o := AddToCluster{Member: "new", PeerURLs: []string{"http://127.0.0.1:1"}}
	p := planned(t, c, o)
	p.Steps[0].Member = strings.Repeat("n", 1600<<10) // etcd rejects a request of this size.

	r, err := c.Run(t.Context(), o, p, nil)
	etcdtest.OK(t, err)
	if s := r.Steps[0]; s.State != Done || !strings.Contains(s.Warning, "too large") || !strings.Contains(s.Warning, s.ID) {
		t.Errorf("%s, warning %q", s.State, s.Warning)
	}
}

// During a rolling upgrade from 3.5 to 3.6, one release may be stricter about voters and the other about learners.
func TestMixedVersionsUseStrictestLearnerLimits(t *testing.T) {
	want := learnerLimits{needsAllVoters: true, maxLearners: 1}
	for _, versions := range [][]string{{"3.5.30", "3.6.10", "3.6.10"}, {"3.6.10", "3.5.30", "3.5.30"}, {"3.6.11", "3.6.10", "3.5.30"}} {
		f := healthy(3)
		for i, version := range versions {
			f.Members[i].Status.Version = version
		}

		if got, version := f.learnerLimits(); got != want || version != "3.6.10" {
			t.Errorf("%v: %+v of %s, want %+v of 3.6.10", versions, got, version, want)
		}
	}
}
