package drill

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// serviceDrills are about slow and failing requests, and about the exporter itself.
var serviceDrills = []Drill{{
	Name:         "the disk of the leader is slow",
	Follows:      []string{"EtcdWALFsyncSlow#diagnosis", "EtcdWALFsyncSlow#mitigation"},
	Options:      etcdtest.Options{Fsync: true, ElectionTimeout: 3 * time.Second},
	OnlyReleases: []string{"3.7"}, // only the etcd that is linked into the test can slow down its disk
	Run: func(s *Site) {
		const delay = 600 * time.Millisecond
		m1, m3 := s.Machine(1), s.Machine(3)
		m3.MakeLeader()
		etcdtest.OK(s.T, m3.SlowDisk(delay))
		if took, err := timedWrite(s.T.Context(), m3); err != nil || took < delay {
			s.T.Fatalf("a write took %v: %v", took, err)
		}
		m3.Inspect("EtcdWALFsyncSlow#diagnosis", "w_await", "aqu-sz", "%util", m3.ClientURL()+" etcd_server_is_leader 1", "syncs in", "verdict: ")
		s.RequireOutput(m3.RunExpectingFailure("etcd-monitor benchmark disk /var/lib/etcd"), "a running etcd member uses the disk")
		s.RequireOutput(m3.Run("ls /var/lib/etcd | wc -l"), "1")

		s.Set("LEADER", m3.ClientURL())
		s.Set("MEMBER_ID", m1.HexID())
		m1.Follow("EtcdWALFsyncSlow#mitigation")
		leads(m1)
		s.Eventually("writes are fast again", func(ctx context.Context) error {
			took, err := timedWrite(ctx, m1)
			if err == nil && took >= delay {
				err = fmt.Errorf("a write took %v", took)
			}
			return err
		})
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the leader stalls",
	Follows: []string{"EtcdMemberStalling#diagnosis", "EtcdMemberStalling#mitigation"},
	Options: etcdtest.Options{ElectionTimeout: 5 * time.Second},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m3.MakeLeader()
		exporter := s.StartExporter()

		// A wait counts as a stall only between two answers.
		probed := regexp.MustCompile(`probes_answered_total\{.*"m3".*"read_serializable".* [1-9]`)
		exporter.Await("m3 has answered a probe", "/metrics", probed.MatchString)
		etcdtest.OK(s.T, m3.Freeze())
		<-time.After(3 * time.Second) // the fault itself
		etcdtest.OK(s.T, m3.Thaw())
		exporter.Await("the stall is an event", "/api/v1/events", regexp.MustCompile(`member_stalled`).MatchString)
		m3.Inspect("EtcdMemberStalling#diagnosis", "member_stalled", `bucket{le="1.024"}`, "duration_seconds_count")

		m3.MakeLeader()
		s.Set("LEADER", m3.ClientURL())
		s.Set("MEMBER_ID", m1.HexID())
		m1.Follow("EtcdMemberStalling#mitigation")
		leads(m1)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "most probes fail",
	Follows: []string{"EtcdLatencySLOBurn#diagnosis", "EtcdQuorumLost#mitigation"},
	Run: func(s *Site) {
		exporter := s.StartExporter()
		s.Machine(2).Crash()
		s.Machine(3).Crash()
		exporter.Await("probes fail", "/metrics", regexp.MustCompile(`probe_errors_total\{.*"(timeout|no_leader)".* [1-9]`).MatchString)
		s.Machine(1).Inspect("EtcdLatencySLOBurn#diagnosis", "probe_errors_total", `"refused"`)

		blocks := s.Blocks("EtcdQuorumLost#mitigation")
		s.Machine(2).Run(blocks[0]...)
		s.Machine(3).Run(blocks[0]...)
		s.Machine(1).Repeat(blocks[1][0])
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the requests to one member fail",
	Follows: []string{"EtcdGRPCErrorBudgetBurn#diagnosis", "EtcdGRPCErrorBudgetBurn#mitigation"},
	Options: etcdtest.Options{Proxied: true},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.MakeLeader()
		s.StartPrometheus()
		etcdtest.OK(s.T, s.Cluster.Isolate(m3.Index(), etcdtest.Cut))
		failing := s.Cluster.Client(s.T, m3.ClientURL())
		s.Eventually("the query shows the errors of m3", func(ctx context.Context) error {
			if _, err := failing.Put(ctx, "key", "value"); err == nil {
				return fmt.Errorf("%s accepts writes", m3.Name())
			}
			return has(m1.Follow("EtcdGRPCErrorBudgetBurn#diagnosis"), `grpc_method="Put", instance="`+m3.Endpoint())
		})

		m3.Follow("EtcdGRPCErrorBudgetBurn#mitigation")
		clients := s.Cluster.Client(s.T)
		for range 20 {
			_, err := clients.Put(clientv3.WithRequireLeader(s.T.Context()), "key", "value")
			etcdtest.OK(s.T, err)
		}
	},
}, {
	Name:    "the exporter is down after a mistake in its configuration",
	Follows: []string{"EtcdMonitorDown#diagnosis", "EtcdMonitorDown#mitigation"},
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		const file, config = "/etc/etcd-monitor/etcd-monitor.yml", "etcd:\n  endpoints: [\"https://10.0.0.1:2379\"]\n"
		m1 := s.Machine(1)
		exporter := s.StartExporter("--config.file=" + s.WriteFile(file, config))
		s.WriteFile(file, strings.Replace(config, "endpoints", "endpoint", 1))
		exporter.Kill()
		m1.Inspect("EtcdMonitorDown#diagnosis", "Failed to connect", "inactive")

		s.RequireOutput(m1.RunExpectingFailure(s.Commands("EtcdMonitorDown#mitigation")[0]), "etcd-monitor.yml:2")
		s.WriteFile(file, config)
		m1.Follow("EtcdMonitorDown#mitigation")
		exporter.Await("the cluster is monitored", "/metrics", regexp.MustCompile(`has_quorum\{.* 1\n`).MatchString)
	},
}, {
	Name:    "the exporter has no login",
	Follows: []string{"EtcdMonitorScrapeErrors#diagnosis"},
	Options: twoLogins,
	Run: func(s *Site) {
		const file, config = "/etc/etcd-monitor/etcd-monitor.yml", "etcd:\n  endpoints: [\"https://10.0.0.1:2379\"]\n"
		s.StartExporter("--config.file=" + s.WriteFile(file, config))
		s.Machine(1).Inspect("EtcdMonitorScrapeErrors#diagnosis", "etcd_monitor_cluster_quorum_unknown{", `reason="auth"`)
	},
}}

// timedWrite returns how long a write through the member takes.
func timedWrite(ctx context.Context, m *Machine) (time.Duration, error) {
	client, err := m.site.Cluster.Dial(ctx, m.ClientURL())
	if err != nil {
		return 0, err
	}
	defer client.Close()

	began := time.Now()
	_, err = client.Put(ctx, "key", "value")
	return time.Since(began), err
}

// leads fails the drill unless the member is the leader.
func leads(m *Machine) {
	t := m.site.T
	t.Helper()
	leader, err := m.site.Cluster.WaitLeader(t.Context())
	if err != nil || leader != m.Index() {
		t.Fatalf("m%d leads, and not %s: %v", leader+1, m.Name(), err)
	}
}
