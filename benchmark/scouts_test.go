package benchmark

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// startBalancer returns the URL of a load balancer that passes its connections to the members in turn.
func startBalancer(t *testing.T, members ...*fake.Server) string {
	t.Helper()
	var turn atomic.Int64
	return fake.StartTCPServer(t, func(in net.Conn) {
		member := members[int(turn.Add(1))%len(members)]
		out, err := simulated.Dial(t, strings.TrimPrefix(member.URL, "http://"))
		if err != nil {
			return
		}
		defer out.Close()

		go func() {
			_, _ = io.Copy(out, in)
			_ = out.Close()
		}()
		_, _ = io.Copy(in, out)
	})
}

// captureLog returns the log of the runs with this configuration.
func captureLog(cfg *Config) *bytes.Buffer {
	var log bytes.Buffer
	cfg.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	return &log
}

// TestFuseProtectsMembersBehindRealProxies: with a password, members are not contacted at the URLs they advertise.
// Before etcd 3.6.6, only their metrics have the quota.
func TestFuseProtectsMembersBehindRealProxies(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"", "3.5", "3.4"} {
		t.Run("etcd "+release, func(t *testing.T) {
			o := etcdtest.Options{QuotaBytes: 8 << 20, Auth: etcdtest.Auth{RootPassword: "root"}, LogLevel: "error"}
			if release != "" {
				o.Binary = etcdtest.Binary(t, release)
			}
			c := etcdtest.New(t, o)

			gateway, err := c.Gateway(t.Context())
			etcdtest.OK(t, err)
			proxy, err := c.GRPCProxy(t.Context())
			etcdtest.OK(t, err)

			for name, address := range map[string]string{"gateway": gateway, "gRPC proxy": proxy} {
				cfg := configFor(t, c)
				cfg.Cluster.Endpoints, cfg.Cluster.Auth = []string{"http://" + address}, config.Auth{Username: "root", Password: "root"}
				cfg.Type, cfg.ValueSize, cfg.Connections, cfg.Clients = Write, 64<<10, 3, 1

				_, err := Run(t.Context(), cfg)
				if err == nil || !strings.Contains(err.Error(), "of its quota") {
					t.Errorf("%s: %v", name, err)
				}
			}

			_, err = c.Client(t).Put(t.Context(), "another", "key")
			etcdtest.OK(t, err)
		})
	}
}

// TestFuseWatchesEachMemberBehindBalancer: it does not matter which member fills up, or where the first connection leads.
func TestFuseWatchesEachMemberBehindBalancer(t *testing.T) {
	nearlyFull := fake.Script{Status: func(r *pb.StatusResponse) { r.DbSize = r.DbSizeQuota / 10 * 9 }}
	for full := range 3 {
		for _, direct := range []int{0, 1} {
			onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
				cfg.Cluster.Endpoints = append(cfg.Cluster.Endpoints[:direct], startBalancer(t, c.Servers()...))
				log := captureLog(&cfg)
				r := mustComplete(t, cfg, Operations{Succeeded: 300})

				measured := slices.DeleteFunc(r.Server.Members, func(m MemberReport) bool { return m.DBSizeBytes == nil })
				if len(measured) != direct || log.Len() > 0 {
					t.Errorf("the report has the sizes of %d members, and the run warned of %q", len(measured), log)
				}

				says := "member " + c.Server(full).Name + " has used 90 %"
				cfg.Ready = after(time.Second, func() { c.Server(full).SetScript(nearlyFull) })
				for _, when := range []string{"stopped", "refusing to start"} {
					if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), when) {
						t.Errorf("%d direct endpoints: %v, want %q and %q", direct, err, when, says)
					}
				}
			})
		}
	}
}

// TestAlarmStopsRunBehindBalancer: every member reports the alarms of the whole cluster.
func TestAlarmStopsRunBehindBalancer(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
		cfg.Cluster.Endpoints = []string{startBalancer(t, c.Servers()...)}
		cfg.Ready = after(time.Second, func() { c.SetNoSpace(true) })
		if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "alarm NOSPACE is active") {
			t.Error(err)
		}
	})
}

// TestAlarmNamesMemberBehindProxy: without a member list, an alarm names its member by the plain ID.
func TestAlarmNamesMemberBehindProxy(t *testing.T) {
	const member cluster.ID = 0xfe781f05421115c
	v := cluster.Verdict{StrayAlarms: []cluster.Alarm{{Member: member, Type: cluster.NoSpace}}}
	addStatus(&v, &cluster.Status{MemberID: member})

	if err := (Fuse{Alarm: true}).check(v, nil); err == nil || !strings.Contains(err.Error(), "member "+member.String()+":") {
		t.Error(err)
	}
}

// TestRunWarnsOfMembersItCannotProtect: the run goes ahead, because the members that it sees get the same writes.
func TestRunWarnsOfMembersItCannotProtect(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
		warns := func(says string, endpoints ...string) {
			t.Helper()
			cfg.Cluster.Endpoints = endpoints
			log := captureLog(&cfg)
			mustComplete(t, cfg, Operations{Succeeded: 300})
			if !strings.Contains(log.String(), says) || strings.Count(log.String(), "\n") != 1 {
				t.Errorf("warned of %q, want %q", log, says)
			}
		}

		unseen := "members=" + c.Server(2).Name + "\n"
		warns(unseen, startBalancer(t, c.Server(0), c.Server(1)))
		warns(unseen, c.Server(0).URL, c.Server(1).URL)

		for _, s := range c.Servers() {
			s.SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.Version = "3.5.21" }})
		}
		warns("--db-quota-bytes", startBalancer(t, c.Servers()...))

		for _, s := range c.Servers() {
			s.SetScript(fake.Script{List: func(r *pb.MemberListResponse) { r.Reset() }})
		}
		warns("the member list is not available", startBalancer(t, c.Servers()...))
	})
}

// TestUnknownQuotaIsTakenForTheDefault: etcd 3.5 reports its quota only as a metric, which a proxy may not pass on.
func TestUnknownQuotaIsTakenForTheDefault(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
		cfg.Cluster.Endpoints = []string{startBalancer(t, c.Servers()...)}
		setSize := func(bytes int64) {
			for _, s := range c.Servers() {
				s.SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.Version, r.DbSize = "3.5.21", bytes }})
			}
		}

		setSize(1 << 20)
		cfg.Ready = after(time.Second, func() { setSize(cluster.DefaultQuota / 10 * 9) })
		for _, when := range []string{"stopped", "refusing to start"} {
			if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "--db-quota-bytes") || !strings.Contains(err.Error(), when) {
				t.Errorf("%v, want %q and the flag that lifts the limit", err, when)
			}
		}

		cfg.Ready, cfg.Cluster.QuotaBytes = nil, 8<<30
		mustComplete(t, cfg, Operations{Succeeded: 300})
	})
}

// TestEndpointModeNeverChoosesBalancer: no connection through a load balancer is sure to reach the leader or a follower.
func TestEndpointModeNeverChoosesBalancer(t *testing.T) {
	for mode, member := range map[string]int{LeaderOnly: 0, Followers: 1} {
		onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
			c.Elect(0)
			balancer, direct := startBalancer(t, c.Servers()...), c.Server(member).URL
			cfg.EndpointMode = mode

			for range c.Servers() { // The first connection of each run may lead to another member.
				cfg.Cluster.Endpoints = []string{balancer, direct}
				r := mustComplete(t, cfg, Operations{Succeeded: 300})
				if len(r.Endpoints) != 1 || r.Endpoints[0].Endpoint != direct {
					t.Errorf("%s with a direct endpoint: %+v", mode, r.Endpoints)
				}

				cfg.Cluster.Endpoints = []string{balancer}
				log := captureLog(&cfg)
				r = mustComplete(t, cfg, Operations{Succeeded: 300})
				if r.Settings.EndpointMode != AllEndpoints || r.Endpoints[0].Leader || !strings.Contains(log.String(), "mode="+mode) {
					t.Errorf("%s: the report has mode %s and %+v, and the run warned of %q", mode, r.Settings.EndpointMode, r.Endpoints, log)
				}
			}
		})
	}
}
