package api

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// sharedLimit is a cluster that just reaches one value of a threshold, and just misses another.
type sharedLimit struct {
	id              check.ID
	severity        cluster.Severity
	cluster         Cluster
	threshold       string
	reached, missed float64
}

func sharedLimits() []sharedLimit {
	const day = 24 * 3600
	half, fsyncs := Of(Healthy, WithDBSize(GiB/2), Healthy), SlowSyncs(cluster.DigestWALFsync)
	week, oneOfFive := CertExpiresIn(7*24*time.Hour), Of(Healthy, Healthy, Healthy, Healthy, Killed)

	return []sharedLimit{
		{check.TooFewMembers, cluster.Warning, oneOfFive, config.ThresholdMinAvailableNodes, 5, 4},
		{check.DatabaseTooLarge, cluster.Warning, half, config.ThresholdMaxDBSize, GiB/2 - 1, GiB / 2},
		{check.DatabaseNearQuota, cluster.Warning, half, config.ThresholdDBQuotaRatioWarning, 0.499, 0.5},
		{check.DatabaseNearQuota, cluster.Warning, half, config.ThresholdMinFreeQuotaRatio, 0.501, 0.5},
		{check.DatabaseNearQuota, cluster.Critical, half, config.ThresholdDBQuotaRatioCritical, 0.499, 0.5},
		{check.WALFsyncSlow, cluster.Warning, fsyncs, config.ThresholdWALFsyncWarning, SlowP99 - 0.001, SlowP99 + 0.001},
		{check.WALFsyncSlow, cluster.Critical, fsyncs, config.ThresholdWALFsyncCritical, SlowP99 - 0.001, SlowP99 + 0.001},
		{check.BackendCommitSlow, cluster.Warning, SlowSyncs(cluster.DigestBackendCommit), config.ThresholdBackendCommit, SlowP99 - 0.001, SlowP99 + 0.001},
		{check.CertificateExpiring, cluster.Warning, week, config.ThresholdCertificateWarning, 7*day + 1, 7 * day},
		{check.CertificateExpiring, cluster.Critical, week, config.ThresholdCertificateCritical, 7*day + 1, 7 * day},
		{check.MemoryHigh, cluster.Warning, half.Metrics(1, map[string]float64{cluster.DigestResidentMemory: GiB}), config.ThresholdMemory, GiB - 1, GiB},
		{check.LeaseExplosion, cluster.Warning, half.WithLeases(150), config.ThresholdLeases, 149, 150},
		{check.SnapshotTooOld, cluster.Warning, BackedUp(BackupWithAge(10 * time.Minute)), config.ThresholdSnapshotMaxAge, 599, 600},
	}
}

func TestEveryAlertThresholdIsCoveredByATest(t *testing.T) {
	limits := sharedLimits()
	for _, c := range check.All() {
		for _, name := range c.Thresholds {
			compared := slices.ContainsFunc(limits, func(l sharedLimit) bool { return l.id == c.ID && l.threshold == name })
			if c.Alert != "" && c.AlertDiffers == "" && !compared {
				t.Errorf("%s needs a row in sharedLimits for %s, or must say how its alert differs", c.ID, name)
			}
		}
	}
}

// Each cluster goes through our metrics into Prometheus' own engine, with the bundled rules.
func TestFindingAndAlertTriggerAtSameThreshold(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	var views []View
	var expectations []map[string]any
	for i, l := range sharedLimits() {
		for value, want := range map[float64]bool{l.reached: true, l.missed: false} {
			c := l.cluster.WithThreshold(l.threshold, value)
			c.Verdict.Cluster = fmt.Sprintf("%s-%d-%t", l.id, i, want)
			view := c.CheckedView()
			found := slices.ContainsFunc(view.Health.Findings, func(f check.Finding) bool { return f.ID == l.id && f.Severity == l.severity })
			if found != want {
				t.Errorf("%s with %s at %v: found is %t", l.id, l.threshold, value, found)
			}

			samples := []any{}
			if want {
				samples = append(samples, map[string]any{"labels": "{}", "value": 1})
			}
			query := fmt.Sprintf(`group(ALERTS{alertname=%q,cluster=%q,severity=%q})`, l.id.Check().Alert, c.Verdict.Cluster, l.severity)
			views = append(views, view)
			expectations = append(expectations, map[string]any{"expr": query, "eval_time": fmt.Sprintf("%ds", Now.Unix()), "exp_samples": samples})
		}
	}

	rules, err := filepath.Abs("../../../rules/etcd-monitor.rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	_, metrics, _ := get(serve(t, &stub{views: views}), "/metrics")
	file, test := filepath.Join(t.TempDir(), "test.yml"), map[string]any{"interval": "1m", "input_series": steady(metrics), "promql_expr_test": expectations}
	text := asJSON(t, map[string]any{"rule_files": []string{rules}, "group_eval_order": groupsOf(t, rules), "tests": []any{test}})
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	if out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// steady returns the series of a cluster whose state stays the same, and whose histograms grow evenly.
func steady(metrics string) (series []map[string]string) {
	for _, m := range regexp.MustCompile(`(?m)^(\w+)\{(cluster=.*)\} (\S+)$`).FindAllStringSubmatch(metrics, -1) {
		values := m[3] + "x30"
		if strings.HasSuffix(m[1], "_bucket") || strings.HasSuffix(m[1], "_count") {
			values = "0+" + values
		}
		series = append(series, map[string]string{"series": m[1] + `{job="etcd-monitor",instance="a",` + m[2] + "}", "values": values})
	}
	return series
}

func groupsOf(t *testing.T, file string) (names []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	for _, m := range regexp.MustCompile(`(?m)^  - name: (\S+)`).FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	return names
}
