package observe

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// onlyAt limits discovery to these hosts, as --local does with a password.
func onlyAt(hosts ...string) func(*Options) {
	return func(o *Options) { o.Cluster.DiscoverMembers, o.Cluster.PeerHosts = false, hosts }
}

func TestPasswordGoesOnlyToHostsInSettingsAndList(t *testing.T) {
	o := &Observer{opts: options(nil, onlyAt("b.test", "gone.test", "2001:db8::2"))}
	for name, c := range map[string]struct{ peer, client, want string }{
		"in both":               {"http://b.test:2380", "http://B.test:12379", "http://b.test:12379"},
		"only in the list":      {"http://c.test:2380", "http://c.test:2379", ""},
		"another client host":   {"http://b.test:2380", "https://c.test:2379", "https://b.test:2379"},
		"an IPv6 peer network":  {"http://[2001:db8::2]:2380", "http://c.test:2379", "http://[2001:db8::2]:2379"},
		"a longer name":         {"http://b.test.c.test:2380", "http://b.test.c.test:2379", ""},
		"it has never started":  {"http://b.test:2380", "", ""},
		"the name is user info": {"http://b.test@c.test:2380", "http://b.test@c.test:2379", ""},
	} {
		got := o.candidateURLs(cluster.ListedMember{PeerURLs: []string{c.peer}, ClientURLs: []string{c.client}}, nil)
		if !slices.Equal(got, slices.DeleteFunc([]string{c.want}, func(u string) bool { return u == "" })) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestPeerHostsGetPasswordWithoutTLS(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Auth: users})

	c := newObserver(t, e.Endpoints()[:1], as("root", password), onlyAt("127.0.0.1"))
	etcdtest.Eventually(t, time.Minute, "all members serve reads", func() bool {
		return judge(t, c).VotersConfirmed == cluster.Known(3)
	})

	c = newObserver(t, e.Endpoints()[:1], as("root", password), onlyAt("127.0.0.2"))
	if v := judge(t, c); len(discoveredEndpoints(c)) > 0 {
		t.Errorf("a host that only the member list names was asked: %s", summary(v))
	}
}

func TestPeerHostsAreNotTakenFromUnconfirmedList(t *testing.T) {
	o := &Observer{opts: options(nil, onlyAt("b.test"))}
	stale := []cluster.ListedMember{{ID: 2, Name: "b", ClientURLs: []string{"http://b.test:2379"}}}
	if found := o.discover(cluster.Membership{List: stale}); len(found) > 0 {
		t.Errorf("%s was asked", found[0].URL)
	}
}
