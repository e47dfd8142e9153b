package observe

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// wantOthersUnaffected checks that the first member's behaviour did not affect the verdict on
// the cluster or on the two healthy members, and that the round waited for no timeout.
func wantOthersUnaffected(t *testing.T, f *fake.Cluster, v cluster.Verdict) {
	t.Helper()
	othersComplete(t, f, v)
	if v.Took > 10*trip {
		t.Errorf("the round took %v, more than ten round trips", v.Took)
	}
}

func othersComplete(t *testing.T, f *fake.Cluster, v cluster.Verdict) {
	t.Helper()
	if v.HasQuorum != cluster.Known(true) || v.SplitBrain.Leaders == cluster.Known(true) && v.Leader.Leader == 0 {
		t.Errorf("the cluster: %s", summary(v))
	}
	for _, s := range f.Servers()[1:] {
		m := memberOf(v, s.ID)
		if !strings.HasPrefix(m.Label, s.Name) || m.Up != cluster.Known(true) || m.Confirmed != cluster.Known(true) ||
			m.Status == nil || !m.Status.DBSize.OK || !m.Lag.OK || m.Alarms == nil {
			t.Errorf("member %s is not complete: %+v\n%s", s.Name, m, summary(v))
		}
	}
}

func memberOf(v cluster.Verdict, id uint64) cluster.Member {
	i := slices.IndexFunc(v.Members, func(m cluster.Member) bool { return uint64(m.ID) == id })
	if i < 0 {
		return cluster.Member{}
	}
	return v.Members[i]
}

// wantBoundedHeap checks that f leaves less than 32 MiB on the heap.
func wantBoundedHeap(t *testing.T, f func()) {
	t.Helper()
	before := heap()
	f()
	if grown := heap() - before; grown > 32<<20 {
		t.Errorf("the heap grew by %d MiB", grown>>20)
	}
}

// A member may send any content in well-formed messages.
func TestBogusResponsesDoNotAffectOtherMembers(t *testing.T) {
	type verdict = cluster.Verdict
	isUp := func(want cluster.Opt[bool]) func(*testing.T, verdict, cluster.Member) {
		return func(t *testing.T, _ verdict, liar cluster.Member) {
			if liar.Up != want {
				t.Errorf("up is %v, want %v", liar.Up, want)
			}
		}
	}
	up, down := isUp(cluster.Known(true)), isUp(cluster.Known(false))
	for name, test := range map[string]struct {
		lie  fake.Script
		then func(*testing.T, verdict, cluster.Member)
	}{
		"no header": {fake.Script{
			Status: func(r *pb.StatusResponse) { r.Header = nil },
			Range:  func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header = nil },
			List:   func(r *pb.MemberListResponse) { r.Header = nil },
		}, down},
		"numbers beyond all bounds": {fake.Script{Status: func(r *pb.StatusResponse) {
			r.DbSize, r.DbSizeInUse, r.DbSizeQuota = -5, 1<<62, math.MaxInt64
			r.RaftIndex, r.RaftAppliedIndex, r.Header.Revision = math.MaxUint64, math.MaxUint64, -1
		}}, func(t *testing.T, _ verdict, liar cluster.Member) {
			if len(liar.Status.Rejected) != 6 || liar.Lag.OK {
				t.Errorf("%+v, lag %v", liar.Status, liar.Lag)
			}
		}},
		"ten thousand errors": {fake.Script{Status: func(r *pb.StatusResponse) {
			r.Errors = slices.Repeat([]string{"memberID:1 alarm:NOSPACE " + strings.Repeat("x", 100)}, 10_000)
		}}, func(t *testing.T, v verdict, _ cluster.Member) {
			if want := []cluster.Alarm{{Member: 1, Type: "NOSPACE"}}; !slices.Equal(v.StrayAlarms, want) {
				t.Errorf("alarms %v", v.StrayAlarms)
			}
		}},
		"no version": {fake.Script{Status: func(r *pb.StatusResponse) { r.Version = "" }}, up},
		"an invalid version": {fake.Script{Status: func(r *pb.StatusResponse) {
			r.Version = "\"} 9\n\x00" + strings.Repeat("9.", 1<<19)
		}}, func(t *testing.T, _ verdict, liar cluster.Member) {
			if version := liar.Status.Version; len(version) > 64 || strings.ContainsAny(version, "\n\x00") || liar.Status.Quota.OK {
				t.Errorf("version %q, quota %v", version, liar.Status.Quota)
			}
		}},
		// All members name the same leader, whatever term it reports.
		"leader of an enormous term": {fake.Script{Status: func(r *pb.StatusResponse) {
			r.Leader, r.RaftTerm = r.Header.MemberId, 1<<61
		}}, func(t *testing.T, v verdict, _ cluster.Member) {
			if v.SplitBrain.Leaders != cluster.Known(false) {
				t.Errorf("split brain %+v", v.SplitBrain)
			}
		}},
		"another cluster": {fake.Script{
			Status: func(r *pb.StatusResponse) { r.Header.ClusterId++ },
			Range:  func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header.ClusterId++ },
			List:   func(r *pb.MemberListResponse) { r.Header.ClusterId++ },
		}, func(t *testing.T, v verdict, _ cluster.Member) {
			if v.SplitBrain.ClusterID != cluster.Known(true) || v.MainCluster != fake.ClusterID || v.Voters != cluster.Known(3) {
				t.Errorf("split brain %+v, main cluster %v, voters %v", v.SplitBrain, v.MainCluster, v.Voters)
			}
		}},
		"another member's ID": {
			fake.Script{Status: func(r *pb.StatusResponse) { r.Header.MemberId = 0xbeef }},
			func(t *testing.T, _ verdict, liar cluster.Member) {
				if liar.Confirmed == cluster.Known(true) && liar.Status != nil {
					t.Errorf("%+v", liar)
				}
			},
		},
	} {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			f.Server(0).SetScript(test.lie)
			c := newObserver(t, f.Endpoints())
			wantBoundedHeap(t, func() {
				for range 3 {
					v := judge(t, c)
					wantOthersUnaffected(t, f, v)
					test.then(t, v, memberOf(v, f.Server(0).ID))
				}
			})
		})
	}
}

// The member that is asked for the list may name any members at any addresses. We
// dial only this host's, as long as the configured endpoints are on this host.
func TestBogusMemberListIsHandledSafely(t *testing.T) {
	urls := slices.Repeat([]string{"http://169.254.169.254:80"}, 500)
	urls = append(urls, "http://127.0.0.1:1")
	strangers := map[string][]*pb.Member{
		"ten thousand members": func() (many []*pb.Member) {
			for i := range uint64(10_000) {
				many = append(many, &pb.Member{ID: i + 1, Name: "m", ClientURLs: []string{"http://10.0.0.1"}})
			}
			return many
		}(),
		"addresses that are not dialled": {
			{ID: 1, Name: "none"},
			{ID: 2, Name: "unix", ClientURLs: []string{"unix:///run/etcd.sock", "unixs://x:1", "localhost:2379", "://", "http://"}},
			{ID: 3, Name: "metadata", ClientURLs: []string{"http://169.254.169.254:80", "http://[fd00:ec2::254]:80", "http://[::ffff:169.254.169.254]:80"}},
			{ID: 4, Name: "other-spellings", ClientURLs: []string{"http://0xa9fea9fe:80", "http://2852039166:80", "http://0251.0376.0251.0376:80"}},
			{ID: 5, Name: "everywhere", ClientURLs: []string{"http://0.0.0.0:2379", "http://[::]:2379", "http://224.0.0.1:2379", "http://[fe80::1%25lo]:2379"}},
			{ID: 6, Name: "userinfo", ClientURLs: []string{"http://root:secret@127.0.0.1:1"}},
			{ID: 7, Name: "long", ClientURLs: []string{"http://" + strings.Repeat("a.", 1<<19) + ":1"}},
			{ID: 8, Name: "five-hundred", ClientURLs: urls},
		},
		"names": {
			{ID: 1, Name: "fake-1"}, {ID: 2, Name: "a\nb\"} x"}, {ID: 3, Name: strings.Repeat("n", 1<<20)}, {ID: 4}, {Name: "zero"},
		},
	}
	for name, entries := range strangers {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			f.Server(0).SetScript(fake.Script{List: func(r *pb.MemberListResponse) { r.Members = append(r.Members, entries...) }})
			var d dialled
			c := newObserver(t, f.Endpoints(), func(o *Options) { o.control, o.resolver = d.control, emptyResolver() })
			wantBoundedHeap(t, func() {
				for range 4 {
					v := judge(t, c)
					wantOthersUnaffected(t, f, v)
					wantSafeLabels(t, v)
				}
			})
			d.mu.Lock()
			defer d.mu.Unlock()
			if len(d.elsewhere) > 0 {
				t.Errorf("connections to other hosts: %q", d.elsewhere)
			}
		})
	}
}

func wantSafeLabels(t *testing.T, v cluster.Verdict) {
	t.Helper()
	labels := map[string]bool{}
	for _, m := range v.Members {
		if labels[m.Label] || m.Label == "" || m.Label != cluster.SafeLabel(m.Label) {
			t.Errorf("label %q", m.Label)
		}
		labels[m.Label] = true
	}
	if len(v.Members) > maxMembers+3 {
		t.Errorf("%d members have a series", len(v.Members))
	}
}

// The cost of a list grows with its length, not with its square, because the
// observer is locked meanwhile. Parsing a URL takes an allocation or two.
func TestFindingSharedClientURLsTakesLinearTime(t *testing.T) {
	var list []cluster.ListedMember
	for id := range maxMembers {
		m := cluster.ListedMember{ID: cluster.ID(id + 1), Name: "m"}
		for host := range 8 {
			m.ClientURLs = append(m.ClientURLs, fmt.Sprintf("http://10.0.0.%d:2379", host+1))
		}
		list = append(list, m)
	}
	c := &Observer{}
	cost := testing.AllocsPerRun(1, func() {
		names := sharedAddresses(list)
		for _, m := range list {
			if urls := c.candidateURLs(m, names); len(urls) > 0 {
				t.Fatalf("%v count as URLs of one member, although all members advertise them", urls)
			}
		}
	})
	if most := 40.0 * maxMembers * 8; cost > most {
		t.Errorf("%.0f allocations, want %.0f at most", cost, most)
	}
}

// If a list cannot be decoded, other members are asked, no matter how many have
// the same problem.
func TestUndecodableMemberListIsFetchedElsewhere(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		for _, s := range f.Servers()[:2] {
			s.SetScript(fake.Script{RewriteBytes: func(method string, answer []byte) []byte {
				if method != "Cluster/MemberList" {
					return answer
				}
				return []byte(strings.Replace(string(answer), "fake-2", "fake-\xff", 1))
			}})
		}
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 3)
		before := f.Calls()
		wantHealthy(t, c, 3)
		if n := cost(f, before)["Cluster/MemberList"]; n != 1 {
			t.Errorf("the second round requested %d member lists, want only the one that can be decoded", n)
		}
	})
}
