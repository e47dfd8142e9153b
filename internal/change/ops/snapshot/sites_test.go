package snapshot

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// optionsFor returns the default options for a cluster without a password.
func optionsFor(endpoints ...string) Options {
	return Options{Cluster: config.Cluster{Name: "east", Endpoints: endpoints, DialTimeout: 5 * time.Second, DiscoverMembers: true}}
}

// TestBackupOfHealthySiteCounts also checks that it comes from a configured endpoint, and that nothing is hashed.
func TestBackupOfHealthySiteCounts(t *testing.T) {
	suite.Integration(t)
	through := func(proxy func(*etcdtest.Cluster, context.Context) (string, error)) func(*testing.T, *etcdtest.Cluster) Options {
		return func(t *testing.T, c *etcdtest.Cluster) Options {
			address, err := proxy(c, t.Context())
			etcdtest.OK(t, err)
			return optionsFor("http://" + address)
		}
	}
	first := func(_ *testing.T, c *etcdtest.Cluster) Options { return optionsFor(c.Member(0).ClientURL()) }

	for name, site := range map[string]struct {
		cluster etcdtest.Options
		options func(*testing.T, *etcdtest.Cluster) Options
	}{
		"one member":      {cluster: etcdtest.Options{Members: 1}, options: first},
		"etcd 3.4":        {cluster: etcdtest.Options{Binary: etcdtest.Binary(t, "3.4")}, options: first},
		"a load balancer": {options: through((*etcdtest.Cluster).Gateway)},
		"the gRPC proxy":  {options: through((*etcdtest.Cluster).GRPCProxy)},
		"the leader, under load": {options: func(t *testing.T, c *etcdtest.Cluster) Options {
			stop := c.StartWriters(t, 4, 100)
			t.Cleanup(func() { stop() })
			leader, err := c.WaitLeader(t.Context())
			etcdtest.OK(t, err)
			return optionsFor(c.Member(leader).ClientURL())
		}},
		"the others behind a firewall": {cluster: etcdtest.Options{ClientProxied: true}, options: func(t *testing.T, c *etcdtest.Cluster) Options {
			etcdtest.OK(t, c.BlackholeClient(1))
			etcdtest.OK(t, c.BlackholeClient(2))
			return first(t, c)
		}},
		"a password": {cluster: etcdtest.Options{Auth: etcdtest.Auth{RootPassword: "secret"}}, options: func(t *testing.T, c *etcdtest.Cluster) Options {
			o := first(t, c)
			o.Cluster.Auth = config.Auth{Username: "root", Password: "secret"}
			return o
		}},
		"the leader has just died": {cluster: etcdtest.Options{ElectionTimeout: 4 * time.Second}, options: func(t *testing.T, c *etcdtest.Cluster) Options {
			leader, err := c.WaitLeader(t.Context())
			etcdtest.OK(t, err)
			etcdtest.OK(t, c.Member(leader).Kill())
			return optionsFor(c.Endpoints()...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := etcdtest.New(t, site.cluster)
			etcdtest.OK(t, c.Put(t.Context(), 5, 10))
			o := site.options(t, c)

			saved, err := Save(t.Context(), o, filepath.Join(t.TempDir(), "a.db"))
			if err != nil || saved.Doubt != "" || saved.Keys < 5 || !slices.Contains(o.Cluster.Endpoints, saved.Endpoint) {
				t.Errorf("%+v, %v", saved, err)
			}
			if hashed := c.HandledCalls(t, "HashKV"); hashed > 0 {
				t.Errorf("%v members were hashed", hashed)
			}
		})
	}
}

// TestPasswordForBackupGoesOnlyToTheEndpoints uses TLS, without which a discovered address never gets a password.
func TestPasswordForBackupGoesOnlyToTheEndpoints(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{TLS: etcdtest.TLS{Client: true}, Auth: etcdtest.Auth{RootPassword: "secret"}})
	loginsElsewhere := func() float64 {
		n, err := c.Member(1).Metric(t.Context(), "grpc_server_handled_total", map[string]string{"grpc_method": "Authenticate"})
		etcdtest.OK(t, err)
		return n
	}

	o := optionsFor(c.Member(0).ClientURL())
	o.Cluster.TLS, o.Cluster.Auth = config.TLS{Enabled: true, CAFile: c.CA().File}, config.Auth{Username: "root", Password: "secret"}
	for _, chosen := range []bool{false, true} {
		o.Cluster.DiscoveryChosen = chosen
		before := loginsElsewhere()
		_, err := Stream(t.Context(), o, io.Discard)
		if sent := loginsElsewhere() > before; err != nil || sent != chosen {
			t.Errorf("discovery chosen: %t, password sent: %t, %v", chosen, sent, err)
		}
	}
}

func TestLearnerQualifiesOnceItHasReachedAConfirmedRevision(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Learners: 1, Proxied: true})
	etcdtest.OK(t, c.Put(t.Context(), 5, 10))
	voter, learner := c.Member(0).ClientURL(), c.Member(1).ClientURL()

	learnersDoubt := func(endpoints ...string) string {
		looker, err := look.Open(observe.Options{Cluster: optionsFor(endpoints...).Cluster})
		etcdtest.OK(t, err)
		defer looker.Close()

		found, err := findSources(t.Context(), looker, nil)
		etcdtest.OK(t, err)
		return found[slices.IndexFunc(found, func(s source) bool { return s.status.IsLearner })].doubt
	}

	etcdtest.Eventually(t, time.Minute, "the learner qualifies", func() bool { return learnersDoubt(learner, voter) == "" })

	etcdtest.OK(t, c.Isolate(1, etcdtest.Cut))
	_, err := c.Client(t, c.Member(0).Endpoint()).Put(t.Context(), "latest", "write")
	etcdtest.OK(t, err)
	for _, endpoints := range [][]string{{learner, voter}, {learner}} {
		if doubt := learnersDoubt(endpoints...); !strings.Contains(doubt, "it is a learner") {
			t.Errorf("at %v, the doubt about a learner that is behind is %q", endpoints, doubt)
		}
	}
}

func TestDoubtfulBackupReplacesNoGoodOne(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, other := etcdtest.New(t, etcdtest.Options{Members: 1}), etcdtest.New(t, etcdtest.Options{Members: 1})
	bucket, _ := backup.Of(filepath.Join(t.TempDir(), "any"))

	for name, save := range map[string]func(Options) (Saved, error){
		"on disk":  func(o Options) (Saved, error) { return Save(t.Context(), o, bucket.Path("local.db")) },
		"uploaded": func(o Options) (Saved, error) { return Upload(t.Context(), o, bucket, "remote.db") },
	} {
		good, err := save(optionsFor(c.Member(0).ClientURL()))
		etcdtest.OK(t, err)
		doubtful, err := save(optionsFor(c.Member(0).ClientURL(), other.Member(0).ClientURL()))
		etcdtest.OK(t, err)

		kept, err := backup.DescribeCurrent(t.Context(), good.File)
		etcdtest.OK(t, err)
		_, err = os.Stat(doubtful.File)
		if kept.Doubt != "" || kept.SHA256 != good.SHA256 || !strings.Contains(doubtful.Doubt, "different clusters") || err != nil {
			t.Errorf("%s: kept %+v, beside %+v: %v", name, kept, doubtful, err)
		}
	}
}
