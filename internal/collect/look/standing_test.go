package look

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	m.Run()
}

func TestStandingNeedsNoLoginAndNoQuorum(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	for name, password := range map[string]string{"open": "", "with authentication": "secret"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := etcdtest.New(t, etcdtest.Options{Members: 2, Learners: 1, Auth: etcdtest.Auth{RootPassword: password}})
			expect := func(what string, i int, want Standing) {
				t.Helper()
				want.ID = cluster.ID(c.Member(i).ID())
				etcdtest.Eventually(t, time.Minute, what, func() bool {
					return AskStanding(t.Context(), config.TLS{}, c.Member(i).ClientURL()) == cluster.Known(want)
				})
			}

			expect("a voter has a leader", 0, Standing{HasLeader: true})
			expect("the learner says that it is one", 2, Standing{HasLeader: true, IsLearner: true})

			etcdtest.OK(t, c.Member(1).Kill())
			expect("the survivor has no leader", 0, Standing{})
			if got := AskStanding(t.Context(), config.TLS{}, c.Member(1).ClientURL()); got.OK {
				t.Errorf("a stopped member says %+v", got.V)
			}
		})
	}
}

func TestStandingIsUnknownWithoutWholeMetrics(t *testing.T) {
	const id, noLeader = `etcd_server_id{server_id="a"} 1` + "\n", "etcd_server_has_leader 0\n"
	dialer, err := etcd.NewDialer(etcd.Options{})
	etcdtest.OK(t, err)
	defer dialer.Close()

	for body, want := range map[string]cluster.Opt[Standing]{
		noLeader + id: cluster.Known(Standing{ID: 10}), id: {}, noLeader: {}, "<html>Forbidden": {}, "hang up": {},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if body == "hang up" {
				panic(http.ErrAbortHandler)
			}
			_, _ = io.WriteString(w, body)
		}))
		t.Cleanup(server.Close)

		if got := standingInMetrics(t.Context(), dialer, etcd.Address{URL: server.URL}); got != want {
			t.Errorf("%q: got %+v, want %+v", body, got, want)
		}
	}
}
