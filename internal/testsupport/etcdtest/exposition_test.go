package etcdtest

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const snapshotCount = 500 // entries between snapshots

// ofEtcd matches the metrics that alerts may use. The others come from the Go
// runtime and change with the compiler.
var ofEtcd = regexp.MustCompile(`^(etcd|grpc|os|process)_|^go_sched_gomaxprocs_threads$`)

// byAccident lists the metrics that appear only if a connection happens to break in the middle of a message.
var byAccident = []string{"etcd_network_peer_received_failures_total", "etcd_network_snapshot_receive_failures"}

// afterEvents lists the metrics that etcd creates in the background, some time after the event that causes them.
var afterEvents = []string{
	"etcd_cluster_version",
	"etcd_network_disconnected_peers_total",
	"etcd_network_peer_round_trip_time_seconds",
	"etcd_network_peer_sent_failures_total",
	"etcd_network_snapshot_receive_inflights_total",
	"etcd_network_snapshot_receive_success",
	"etcd_network_snapshot_receive_total_duration_seconds",
	"etcd_network_snapshot_send_failures",
	"etcd_network_snapshot_send_inflights_total",
	"etcd_network_snapshot_send_success",
	"etcd_network_snapshot_send_total_duration_seconds",
}

// TestSoakEtcdMetricsMatchGoldenFiles compares the metric names, types and label names that each etcd release
// exports with the files in internal/tests/ruletest/testdata/exposition.
func TestSoakEtcdMetricsMatchGoldenFiles(t *testing.T) {
	if !golden.Updating() {
		suite.Soak(t, "takes minutes")
	}
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join("../../../internal/tests/ruletest/testdata/exposition", "etcd-"+release+".txt")
			got := eventful(t, release)
			if golden.Updating() {
				golden.Check(t, file, strings.Join(got, "\n")+"\n")
			}
			text, err := os.ReadFile(file)
			OK(t, err)
			want := strings.Split(strings.TrimSpace(string(text)), "\n")
			if runtime.GOOS != "linux" { // other systems have fewer process metrics
				got, want = portable(got), portable(want)
			}
			for _, line := range want {
				if !slices.Contains(got, line) {
					t.Errorf("%s: no longer exported: %s; run make golden", file, line)
				}
			}
			for _, line := range got {
				if !slices.Contains(want, line) {
					t.Errorf("%s: exported, but not in the file: %s; run make golden", file, line)
				}
			}
		})
	}
}

func portable(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		return strings.HasPrefix(line, "process_") || strings.HasPrefix(line, "os_")
	})
}

// eventful triggers the events after which some series first appear, and
// returns everything that the running members exported.
func eventful(t *testing.T, release string) []string {
	t.Helper()
	o := Options{
		Proxied: true, QuotaBytes: 64 << 20,
		ExtraFlags: []string{"--metrics=extensive", fmt.Sprintf("--snapshot-count=%d", snapshotCount)},
	}
	if release != "3.7" {
		o.Binary = Binary(t, release)
	}
	c := New(t, o)
	status, err := c.Member(0).Status(t.Context())
	OK(t, err)
	seen := map[string]bool{"# etcd " + status.Version: true}

	_, follower := leaderAndFollower(t, c)
	failSnapshot(t, c, follower)
	Eventually(t, limit, "the follower is back", func() bool { return follows(t.Context(), c.Member(follower)) })
	for _, name := range afterEvents {
		Eventually(t, limit, name+" is exported", func() bool { return anyExports(t, c, name) })
	}
	note(t, c, seen)

	// A member that has just installed a snapshot may reject writes as "too many requests".
	OK(t, c.Member(follower).Kill())
	_, err = c.WaitLeader(t.Context())
	OK(t, err)
	OK(t, c.RaiseNoSpace(t.Context()))
	note(t, c, seen)
	return slices.Sorted(maps.Keys(seen))
}

// failSnapshot makes a follower need a snapshot, and keeps its peer port closed until sending one has failed.
// The follower still reaches the leader, which thus learns how far behind it is.
func failSnapshot(t *testing.T, c *Cluster, follower int) {
	t.Helper()
	m := c.Member(follower)
	failed := func() bool { return anyExports(t, c, "etcd_network_snapshot_send_failures") }

	// etcd shortens its log in the background, so the follower may catch up without a snapshot.
	for range 3 {
		OK(t, c.Isolate(follower, Cut))
		OK(t, m.peerLink.shut())
		outrun(t, c, (follower+1)%len(c.Members()))
		c.Heal()
		Eventually(t, limit, "a snapshot fails, or is not needed", func() bool { return failed() || follows(t.Context(), m) })
		OK(t, m.peerLink.reopen())
		if failed() {
			return
		}
	}
	t.Fatal("the follower never needed a snapshot")
}

// outrun writes more entries through a member than a leader keeps for followers that are behind.
func outrun(t *testing.T, c *Cluster, member int) {
	t.Helper()
	const kept, writers = 5000 + snapshotCount, 50
	cl := c.Client(t, c.Member(member).Endpoint())
	ctx, cancel := contextFor(t, 3*limit)
	defer cancel()

	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for left := (kept + snapshotCount) / writers; left > 0; {
				// A busy machine can cause an election, which fails the pending writes.
				switch _, err := cl.Put(ctx, "entry", ""); {
				case err == nil:
					left--
				case ctx.Err() != nil:
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
}

// anyExports reports whether a member exports the metric. It asks all of them because the leader may change: on
// etcd 3.4, a member that returns from isolation forces an election.
func anyExports(t *testing.T, c *Cluster, name string) bool {
	return slices.ContainsFunc(c.Members(), func(m *Member) bool {
		families, err := m.metrics(t.Context(), name)
		return err == nil && len(families) > 0
	})
}

// note adds the metrics that the running members export.
func note(t *testing.T, c *Cluster, seen map[string]bool) {
	t.Helper()
	for _, m := range c.Members() {
		if !m.Running() {
			continue
		}
		families, err := m.metrics(context.WithoutCancel(t.Context()), "")
		OK(t, err)
		for name, f := range families {
			if ofEtcd.MatchString(name) && !slices.Contains(byAccident, name) {
				seen[line(f)] = true
			}
		}
	}
}

// line returns the name, type and label names of a family.
func line(f *dto.MetricFamily) string {
	labels := map[string]bool{}
	for _, m := range f.GetMetric() {
		for _, l := range m.GetLabel() {
			labels[l.GetName()] = true
		}
	}
	words := []string{f.GetName(), strings.ToLower(f.GetType().String())}
	return strings.Join(append(words, slices.Sorted(maps.Keys(labels))...), " ")
}
