package faulttest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// inventedFault begins at the epoch. In each burst, a share of all requests, probes, proposals and syncs
// fails or is slow.
type inventedFault struct {
	share      float64
	burst, gap time.Duration
	bursts     int
	noQuorum   bool // for the first 30 seconds of each burst, which is too short to page
}

func (f inventedFault) String() string {
	return fmt.Sprintf("%v%% %dx%v gap=%v noQuorum=%v", 100*f.share, f.bursts, f.burst, f.gap, f.noQuorum)
}

func (f inventedFault) repaired() time.Duration {
	return time.Duration(f.bursts)*(f.burst+f.gap) - f.gap
}

// faultySeconds returns how much of the time until at was spent in bursts.
func (f inventedFault) faultySeconds(at time.Duration) float64 {
	at = min(max(at, 0), f.repaired())
	period := f.burst + f.gap
	whole := float64(int64(at/period)) * f.burst.Seconds()
	return whole + min(at%period, f.burst).Seconds()
}

// samples returns what the exporter, a member and an API server report at a time since the epoch.
func (f inventedFault) samples(at time.Duration) map[string]float64 {
	const (
		exporter  = `{job="etcd-monitor",instance="x",cluster="c"`
		member    = exporter + `,member="a"`
		probe     = member + `,op="read_linearizable"`
		request   = member + `,service="etcdserverpb.KV",method="Range"`
		native    = `{job="etcd",instance="a"`
		handled   = native + `,grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Range"`
		apiserver = `{job="apiserver",instance="k",operation="update"`
		oldServer = `{job="apiserver-1.27",instance="k",verb="PUT",resource="pods"`
	)
	all := 40 * (at + 2*pagesPast).Seconds()
	faulty := 40 * f.share * f.faultySeconds(at)
	// A few requests fail even in a healthy cluster.
	failed := faulty + (all-faulty)/2000
	burstBegins := 0 <= at && at < f.repaired() && at%(f.burst+f.gap) < 30*time.Second

	samples := map[string]float64{
		"up" + exporter + "}":                                                        1,
		"etcd_monitor_build_info" + exporter + "}":                                   1,
		"etcd_monitor_cluster_up" + exporter + "}":                                   1,
		"etcd_monitor_cluster_has_quorum" + exporter + "}":                           oneIf(!f.noQuorum || !burstBegins),
		"etcd_monitor_member_grpc_requests_total" + request + `,code="OK"}`:          all - failed,
		"etcd_monitor_member_grpc_requests_total" + request + `,code="Unavailable"}`: failed,
		"etcd_monitor_member_proposals_failed_total" + member + "}":                  faulty,
		"etcd_monitor_probes_answered_total" + probe + "}":                           all,
		"etcd_monitor_member_wal_fsync_duration_seconds_count" + member + "}":        all,
		"up" + native + "}":                                                 1,
		"etcd_server_has_leader" + native + "}":                             1,
		"etcd_server_is_leader" + native + "}":                              1,
		"etcd_server_id" + native + `,server_id="a1"}`:                      1,
		"etcd_server_proposals_failed_total" + native + "}":                 faulty,
		"etcd_server_heartbeat_send_failures_total" + native + "}":          faulty,
		"etcd_server_slow_read_indexes_total" + native + "}":                faulty,
		"etcd_disk_wal_fsync_duration_seconds_count" + native + "}":         all,
		"grpc_server_handled_total" + handled + `,grpc_code="OK"}`:          all - failed,
		"grpc_server_handled_total" + handled + `,grpc_code="Unavailable"}`: failed,
		"etcd_requests_total" + apiserver + "}":                             all,
		"etcd_request_errors_total" + apiserver + "}":                       failed,
		"apiserver_request_total" + oldServer + `,code="200"}`:              all - failed,
		"apiserver_request_total" + oldServer + `,code="500"}`:              failed,
	}
	for histogram, bounds := range map[string][]string{
		"etcd_monitor_probe_duration_seconds_bucket" + probe:             {"0.05", "0.1", "1"},
		"etcd_monitor_member_wal_fsync_duration_seconds_bucket" + member: {"0.008", "0.512", "1.024"},
		"etcd_disk_wal_fsync_duration_seconds_bucket" + native:           {"0.008", "0.512", "1.024"},
	} {
		samples[histogram+`,le="`+bounds[0]+`"}`] = all - faulty
		samples[histogram+`,le="`+bounds[1]+`"}`] = all - faulty
		samples[histogram+`,le="`+bounds[2]+`"}`] = all
		samples[histogram+`,le="+Inf"}`] = all
	}
	return samples
}

func (f inventedFault) input(scrape, evaluate time.Duration) evaluation {
	// The scrapes do not coincide with the evaluations, as in a real server.
	first, end := -20*time.Minute-time.Second, f.repaired()+watchedAfterRepair
	in := evaluation{
		First: epoch.Add(first), From: epoch.Add(-4 * evaluate), Until: epoch.Add(end), Limit: epoch.Add(end),
		Scrape: scrape, Evaluation: evaluate, Past: pagesPast, Series: map[string][]run{},
	}
	series := map[string][]float64{}
	for at := first; at <= end; at += scrape {
		for name, v := range f.samples(at) {
			series[name] = append(series[name], v)
		}
	}
	for name, values := range withCounts(series) {
		in.Series[name] = runsOf(values)
	}
	return in
}

func apiserverRules() string { return filepath.Join(*rulesDir, "etcd-apiserver.rules.yml") }

// TestNoPageStartsLongAfterInventedFault covers the pages and the lengths that the recordings lack.
func TestNoPageStartsLongAfterInventedFault(t *testing.T) {
	suite.Rules(t)
	files := []string{promptRules(t, readRuleGroups(t, append(ruleFiles(), apiserverRules())...))}

	faults := []inventedFault{{share: 1, burst: 2 * time.Minute, bursts: 1, noQuorum: true}}
	for _, share := range []float64{0.25, 1} {
		for _, burst := range []time.Duration{30 * time.Second, 2 * time.Minute, 4 * time.Minute, 310 * time.Second} {
			faults = append(faults, inventedFault{share: share, burst: burst, bursts: 1})
		}
	}

	for _, f := range faults {
		t.Run(f.String(), func(t *testing.T) {
			t.Parallel()
			checkNoneStartsLate(t, f.input(scrapeEvery, recommendedEvaluation).firing(t, files), f.repaired())
		})
	}
}

// TestIgnoringEndedFaultsDelaysNoPage shows that ignoring a fault that is over costs no other page.
// A fault that recurs lasts until its last burst, so its page may start between two of them.
func TestIgnoringEndedFaultsDelaysNoPage(t *testing.T) {
	suite.Rules(t)
	present := []string{promptRules(t, readRuleGroups(t, append(ruleFiles(), apiserverRules())...))}

	// Without the records of whether a fault goes on, the rules page for any fault in their window.
	groups := readRuleGroups(t, append(ruleFiles(), apiserverRules())...)
	for i, g := range groups {
		groups[i].Rules = slices.DeleteFunc(g.Rules, func(rule map[string]any) bool {
			record, _ := rule["record"].(string)
			return strings.HasSuffix(record, ":ongoing")
		})
	}
	earlier := []string{promptRules(t, groups)}

	const gap = 3 * time.Minute
	for _, f := range []inventedFault{
		{share: 1, burst: 9 * time.Minute, bursts: 1},
		{share: 0.1, burst: 15 * time.Minute, bursts: 1},
		{share: 1, burst: 15 * time.Second, gap: gap, bursts: 7},
		{share: 1, burst: 30 * time.Second, gap: gap - 30*time.Second, bursts: 5},
		{share: 1, burst: 30 * time.Second, gap: gap, bursts: 5, noQuorum: true},
		{share: 0.25, burst: time.Minute, gap: gap, bursts: 6},
		{share: 1, burst: time.Minute, gap: gap, bursts: 4},
	} {
		for _, every := range [][2]time.Duration{{scrapeEvery, recommendedEvaluation}, {time.Minute, time.Minute}, {2 * time.Minute, time.Minute}} {
			t.Run(fmt.Sprintf("%v scrape=%v", f, every[0]), func(t *testing.T) {
				t.Parallel()
				in := f.input(every[0], every[1])
				checkNoneIsLost(t, in.firing(t, earlier), in.firing(t, present), f.repaired())
			})
		}
	}
}

// checkNoneIsLost requires each earlier alert that started before the repair to fire at least as long now.
func checkNoneIsLost(t *testing.T, earlier, present firings, repaired time.Duration) {
	t.Helper()
	pages := 0
	for key, spans := range earlier {
		for _, was := range spans {
			if was.From > repaired {
				continue
			}
			if strings.Contains(key, "/critical ") {
				pages++
			}
			covers := func(is span) bool { return is.From <= was.From && is.To >= was.To }
			if !slices.ContainsFunc(present[key], covers) {
				t.Errorf("%s fired %v, and now fires %v", key, was, present[key])
			}
		}
	}
	if pages == 0 {
		t.Error("the earlier rules did not page, so nothing was compared")
	}
}
