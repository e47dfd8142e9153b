package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// relaxedThresholds keeps a busy machine, on which members are really slow, from changing the verdict.
// TestDiagnoseReportsSlownessOnlyForSlowMembers has the default thresholds.
const relaxedThresholds = " --max-latency-ms=60000 --threshold.backend-commit-p99-seconds=1m" +
	" --threshold.wal-fsync-p99-seconds-warning=30s --threshold.wal-fsync-p99-seconds-critical=1m"

// diagnosis runs diagnose, and checks its exit code and report.
func diagnosis(t *testing.T, code int, args string, want ...string) string {
	t.Helper()
	var out, errs bytes.Buffer
	if !strings.Contains(args, "--duration") {
		args += " --duration=2s"
	}
	if simulated.Network(t) == nil {
		args += relaxedThresholds
	}

	got := runContext(onNetwork(t), append([]string{"diagnose"}, strings.Fields(args)...), &out, &errs)
	t.Logf("exit %d\n%s%s", got, &errs, &out)
	if got != code {
		t.Errorf("exit %d, want %d", got, code)
	}
	for _, s := range want {
		if !strings.Contains(out.String(), s) {
			t.Errorf("the report does not contain %q", s)
		}
	}
	return out.String()
}

// TestDiagnoseReportsFaultsOfRealCluster breaks a real cluster step by step.
func TestDiagnoseReportsFaultsOfRealCluster(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 16 << 20, LogLevel: "error"})
	at := "--endpoints=" + strings.Join(c.Endpoints(), ",")
	diagnosis(t, cli.ExitOK, at+" --hash", "default is healthy", "The cluster can survive one more failure.", "have the same data", "leader")

	etcdtest.OK(t, c.Member(2).Kill())
	diagnosis(t, exitDegraded, at+" --format=markdown", "# default is degraded", "cannot afford to lose another member",
		"Member "+c.Member(2).Name()+" is not responding", "etcd-monitor render runbook EtcdMemberDown")
	etcdtest.OK(t, c.Member(2).Restart(t.Context()))

	etcdtest.OK(t, c.RaiseNoSpace(t.Context()))
	report := diagnosis(t, exitUnhealthy, at, "NOSPACE", "etcd-monitor ctl "+at+" repair nospace\n")
	if strings.Contains(report, "alarm disarm") || strings.Contains(report, "compact --physical") {
		t.Error("the report has a second plan, without the checks of the repair")
	}

	etcdtest.OK(t, c.Member(1).Kill())
	etcdtest.OK(t, c.Member(2).Kill())
	var reports struct{ Clusters []diagnose.Report }
	if err := json.Unmarshal([]byte(diagnosis(t, exitUnhealthy, at+" --format=json")), &reports); err != nil {
		t.Fatal(err)
	}
	if r := reports.Clusters[0]; r.Reasons[0].Code != "quorum_lost" || !strings.Contains(r.NextFailure, "until one more voting member is back") || len(r.Unreachable) != 2 {
		t.Errorf("%+v", r)
	}
}

// TestDiagnoseReportsSlownessOnlyForSlowMembers: with the default thresholds, there is a finding about speed only if the members are slow.
func TestDiagnoseReportsSlownessOnlyForSlowMembers(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		delay, fsync, commit time.Duration
		code                 int
		findings             []string
	}{
		"fast":     {fsync: ms, commit: ms},
		"ordinary": {delay: 20 * ms, fsync: 8 * ms, commit: 16 * ms},

		"slow network": {delay: 150 * ms, fsync: ms, commit: ms, findings: []string{"slow_network"}},
		"slow reads":   {delay: 300 * ms, fsync: ms, commit: ms, code: exitDegraded, findings: []string{"reads_slow", "slow_network"}},
		"slow syncs":   {fsync: 600 * ms, commit: ms, code: exitUnhealthy, findings: []string{"slow_disk", "wal_fsync_slow"}},
		"slow commits": {fsync: ms, commit: 400 * ms, code: exitDegraded, findings: []string{"backend_commit_slow", "slow_disk"}},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				for _, s := range c.Servers() {
					s.SetScript(fake.Script{Delay: test.delay})
				}
				go exposeDisk(t.Context(), c, test.fsync, test.commit)

				var reports struct{ Clusters []diagnose.Report }
				out := diagnosis(t, test.code, "--format=json --duration=5s --endpoints="+strings.Join(c.Endpoints(), ","))
				etcdtest.OK(t, json.Unmarshal([]byte(out), &reports))

				r := reports.Clusters[0]
				var got []string
				for _, f := range r.Findings {
					got = append(got, string(f.ID))
				}
				slices.Sort(got)
				if got = slices.Compact(got); !slices.Equal(got, test.findings) {
					t.Errorf("findings %q, want %q", got, test.findings)
				}
				if test.findings == nil && len(r.Reasons)+len(r.Causes)+len(r.BlindSpots) > 0 {
					t.Errorf("reasons %+v, causes %+v, blind spots %+v", r.Reasons, r.Causes, r.BlindSpots)
				}
			})
		})
	}
}

// exposeDisk adds 50 syncs and commits per second to the members' metrics, in etcd's buckets, until ctx ends.
func exposeDisk(ctx context.Context, c *fake.Cluster, fsync, commit time.Duration) {
	for count := 0; ctx.Err() == nil; count += 5 {
		var text strings.Builder
		text.WriteString("# TYPE etcd_server_id gauge\netcd_server_id{server_id=\"0\"} 1\n")
		for what, took := range map[string]time.Duration{"wal_fsync": fsync, "backend_commit": commit} {
			name, within := "etcd_disk_"+what+"_duration_seconds", 0
			fmt.Fprintf(&text, "# TYPE %s histogram\n", name)
			for bound := time.Millisecond; bound < 10*time.Second; bound *= 2 {
				if took <= bound {
					within = count
				}
				fmt.Fprintf(&text, "%s_bucket{le=\"%g\"} %d\n", name, bound.Seconds(), within)
			}
			fmt.Fprintf(&text, "%[1]s_bucket{le=\"+Inf\"} %[2]d\n%[1]s_count %[2]d\n", name, count)
			fmt.Fprintf(&text, "%s_sum %g\n", name, float64(count)*took.Seconds())
		}

		c.SetMetricsText(text.String())
		background.Sleep(ctx, 100*time.Millisecond)
	}
}

// The report says which clients request what from which member.
func TestDiagnoseReportsClientTrafficPerMember(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	old, err := grpc.NewClient(strings.TrimPrefix(c.Member(0).ClientURL(), "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	etcdtest.OK(t, err)
	defer func() { _ = old.Close() }()
	reads, writes := pb.NewKVClient(old), c.Client(t, c.Member(1).ClientURL())
	ctx, stop := context.WithCancel(metadata.AppendToOutgoingContext(t.Context(), "client-api-version", "3.5"))
	var load sync.WaitGroup
	load.Go(func() {
		for ctx.Err() == nil {
			_, _ = reads.Range(ctx, &pb.RangeRequest{Key: []byte("a")})
			_, _ = writes.Put(ctx, "a", "1")
			time.Sleep(5 * time.Millisecond)
		}
	})
	out := diagnosis(t, cli.ExitOK, "--format=json --duration=5s --endpoints="+strings.Join(c.Endpoints(), ","))
	stop()
	load.Wait()
	var reports struct{ Clusters []diagnose.Report }
	etcdtest.OK(t, json.Unmarshal([]byte(out), &reports))
	got := map[string]string{}
	for _, m := range reports.Clusters[0].Clients {
		if len(m.Versions) > 0 && len(m.Methods) > 0 && m.Methods[0].PerSecond > 10 {
			got[m.Member] = m.Versions[0].Name + " " + m.Methods[0].Name
		}
	}
	if want := map[string]string{c.Member(0).Name(): "3.5 KV/Range", c.Member(1).Name(): "3.7 KV/Put"}; !maps.Equal(got, want) {
		t.Errorf("%v, want %v, in %+v", got, want, reports.Clusters[0].Clients)
	}
}

// An expired certificate prevents the connection, but the report names it.
func TestDiagnoseReportsExpiredCertificate(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error", TLS: etcdtest.TLS{Client: true, ServerNotAfter: time.Now().Add(-time.Hour)}})
	diagnosis(t, exitUnhealthy, "--endpoints="+c.Member(0).ClientURL()+" --cacert="+c.CA().File, "expired", "tls_expired", "openssl s_client -connect 127.0.0.1:")
}

// There is a report even if no endpoint responds.
func TestDiagnoseReportsThatNoEndpointResponds(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		diagnosis(t, exitUnhealthy, "--endpoints=127.0.0.1:1", "No endpoint is responding", "nothing is listening on that port")
	})
}

// The second member of a cluster was added and never started, which costs the quorum.
func TestDiagnoseListsRootCauseFirst(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	_, err := c.Client(t).MemberAdd(t.Context(), []string{"http://" + freeport.For(t)})
	etcdtest.OK(t, err)

	report := diagnosis(t, exitUnhealthy, "--endpoints="+c.Endpoints()[0])
	why := regexp.MustCompile(`(?s)^[^\n]*\n\nWHY\n[^\n]*nothing is listening at its peer URL.*\[member_unstarted\].*\[quorum_lost\].*NEXT STEPS.*\nMEMBERS`)
	if !why.MatchString(report) || strings.Contains(report, "stopped responding") || strings.Contains(report, "cause is unknown") {
		t.Error("the report does not lead from the peer port to the quorum")
	}
}
