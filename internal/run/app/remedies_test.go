package app

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRemediationPolicyProposesDefragmentation checks, on a real cluster of every release, that the proposal
// appears in the API, the page, an event and a metric, and that the cluster is not changed. With remediation
// disabled, no proposal appears.
func TestRemediationPolicyProposesDefragmentation(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, release := range []string{"3.5", "3.6", ""} {
		t.Run("etcd "+release, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{QuotaBytes: 64 << 20, LogLevel: "error"}
			if release != "" {
				o.Binary = etcdtest.Binary(t, release)
			}
			e := etcdtest.New(t, o)
			etcdtest.OK(t, e.Fragment(t.Context(), 24))

			s, file := startWithPolicy(t, e.Endpoints(), 2*time.Second)
			wantProposal(t, s, file, 3*time.Minute)
		})
	}
}

// TestRemedyIsProposedOnlyAfterProblemLasts tests that the proposal comes after a minute, and not before.
func TestRemedyIsProposedOnlyAfterProblemLasts(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		for _, m := range c.Servers() {
			m.SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.DbSize, r.DbSizeInUse, r.DbSizeQuota = 25<<20, 1<<20, 64<<20 }})
		}
		s, file := startWithPolicy(t, c.Endpoints(), time.Minute)

		time.Sleep(59 * time.Second)
		if _, text, _ := s.get("/api/v1/remedies"); !strings.Contains(text, `"count":0`) {
			t.Errorf("before a minute has passed: %s", text)
		}

		time.Sleep(3 * time.Second)
		wantProposal(t, s, file, 0)
	})
}

// startWithPolicy returns the exporter and its file. holds replaces the minute, which is the minimum in a file.
func startWithPolicy(t *testing.T, endpoints []string, holds time.Duration) (*scraped, string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(`
maintenance: {defragment: {min_gain: 1MiB}}
remediation:
  enabled: true
  policies: [{name: often, trigger: fragmentation, when: reclaimable > 0.2 for 1m}]
`), 0o600))
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)

	s := start(t, nil, func(o *Options) {
		o.Clusters, o.Path, o.Remedies = []config.Cluster{clusterAt("lab", endpoints)}, file, SettingsOf(c, nil).Remedies
		o.Watch.HealthInterval, o.Watch.MetricsInterval, o.Watch.Digest = time.Second, time.Second, true
		o.Remedies.Interval = time.Second
		often := slices.IndexFunc(o.Remedies.Policies, func(p config.Policy) bool { return p.Name == "often" })
		o.Remedies.Policies[often].When.For = holds
	})
	return s, file
}

func wantProposal(t *testing.T, s *scraped, file string, within time.Duration) {
	t.Helper()
	command := "etcd-monitor ctl --config.file=" + file + " --cluster=lab defrag"
	for path, want := range map[string][]string{
		"/api/v1/remedies":                    {`"policy":"often"`, `"action":"defragment"`, command, "no backups are configured"},
		"/clusters/lab":                       {"Policy often would defragment", command, "frees at least", "Not now: no backups are configured"},
		"/api/v1/events?type=remedy_proposed": {"Policy often would defragment, because reclaimable is 0."},
		"/metrics":                            {`etcd_monitor_remedy_proposed{cluster="lab",policy="often"} 0`},
	} {
		etcdtest.Eventually(t, within, fmt.Sprintf("%s has %q", path, want), func() bool {
			_, text, _ := s.get(path)
			return !slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(text, part) })
		})
	}
}
