package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
)

// lead says how an alert's first command shows the fault or leads on. A row has either runs, or the other fields,
// which describe the states in which diagnose may find the cluster.
type lead struct {
	runs string // the part of another command that shows the fault

	// An amount above a limit does not make a cluster unhealthy, so a remark must point it out.
	amount  string            // the digest value that the alert compares
	limit   string            // the threshold that it is compared with
	finding check.ID          // the fault or its cause, which diagnose may see itself or hear of from the exporter
	events  []store.EventType // what the exporter records each time that the fault comes and goes
}

var (
	memberOutage  = []store.EventType{store.MemberDown, store.MemberUp}
	quorumOutage  = []store.EventType{store.QuorumLost, store.QuorumRestored}
	clusterOutage = []store.EventType{store.ClusterUnreachable, store.ClusterReachable}
	partition     = []store.EventType{store.PartitionDetected, store.PartitionHealed}
)

// leads has a row for each alert of the exporter's set that has a command, by its name and kind.
var leads = map[string]lead{
	"EtcdQuorumLost quorum_lost":                       {finding: check.QuorumLost, events: quorumOutage},
	"EtcdClusterUnreachable cluster_unreachable":       {finding: check.Unreachable, events: clusterOutage},
	"EtcdClusterNoLongerObserved cluster_not_observed": {runs: "diagnose --config.file="}, // It refuses a cluster that the file lacks.
	"EtcdNoFaultTolerance no_fault_tolerance":          {finding: check.NoFaultTolerance},
	"EtcdNetworkPartition network_partition":           {finding: check.PartitionSuspected, events: partition},
	"EtcdNetworkPartition exporters_disagree":          {finding: check.PartitionSuspected},
	"EtcdNewConnectionsFailing clients_locked_out":     {finding: check.ClientsLockedOut},
	"EtcdNewConnectionsFailing connections_failing":    {finding: check.ConnectionsFailing},
	"EtcdSplitBrain split_brain":                       {finding: check.SplitBrain, events: []store.EventType{store.SplitBrainDetected}},
	"EtcdClusterIDMismatch cluster_id_mismatch":        {finding: check.ClusterIDMismatch, events: []store.EventType{store.ClusterReplaced}},
	"EtcdLeaderFlapping leader_flapping":               {finding: check.MemberRestarted, events: []store.EventType{store.LeaderChanged}},

	"EtcdMemberDown member_down":               {finding: check.MemberDown, events: memberOutage},
	"EtcdMemberDown endpoint_down":             {finding: check.EndpointNotMember},
	"EtcdMemberRestarting member_restarting":   {finding: check.MemberRestarting},
	"EtcdMemberUnstarted member_unstarted":     {runs: "member list"},
	"EtcdMembershipChanged membership_changed": {runs: "member list"},
	"EtcdLearnerStuck learner_stuck":           {runs: "endpoint status --cluster"},
	"EtcdVersionSkew version_skew":             {runs: "endpoint status --cluster"},
	"EtcdDowngradeOpen downgrade_open":         {runs: "endpoint status --cluster"},
	"EtcdRevisionLag revision_lag":             {runs: "endpoint status --cluster"},

	"EtcdAlarmActive alarm_active":              {runs: "ctl repair nospace"},
	"EtcdDataInconsistent data_inconsistent":    {runs: "ctl repair corrupt --dry-run"},
	"EtcdRevisionWentBack revision_went_back":   {runs: "type=" + string(store.RevisionWentBack)},
	"EtcdMemberDataDiffers member_data_differs": {finding: check.MemberDataDiffers, events: []store.EventType{store.MemberDataDiffers}},
	"EtcdKeysFell keys_fell":                    {runs: "snapshot save"}, // The history must be saved before it is compacted.

	"EtcdDatabaseNearQuota database_near_quota":         {finding: check.DatabaseNearQuota},
	"EtcdDatabaseNearQuota database_too_large":          {finding: check.DatabaseTooLarge},
	"EtcdDatabaseResourceLarge database_resource_large": {runs: "ctl census"},
	"EtcdDatabaseFragmented database_fragmented":        {runs: "ctl defrag --dry-run"},
	"EtcdDefragOverdue defrag_overdue":                  {runs: "ctl defrag --dry-run"},
	"EtcdCompactionStalled compaction_stalled":          {finding: check.CompactionStopped},
	"EtcdDatabaseFillingUp database_filling_up":         {runs: "ctl census --live"},

	"EtcdDataVolumeFillingUp data_volume_filling_up":                     {runs: "df -h"},
	"EtcdDataVolumeNoRoomToDefragment data_volume_no_room_to_defragment": {runs: "df -h"},

	"EtcdCertificateExpiring certificate_expiring": {finding: check.CertificateExpiring},
	"EtcdSnapshotTooOld snapshot_too_old":          {finding: check.SnapshotTooOld},
	"EtcdSnapshotNeverTaken snapshot_never_taken":  {finding: check.SnapshotNeverTaken},
	"EtcdSnapshotUnproven snapshot_unproven":       {runs: "render runbook EtcdSnapshotUnproven"},

	"EtcdProbeLatencyHigh latency_high":              {finding: check.ReadsSlow},
	"EtcdLatencySLOBurn latency_slo_burn":            {finding: check.CauseUnknown},
	"EtcdWALFsyncSlow wal_fsync_slow":                {finding: check.WALFsyncSlow},
	"EtcdMemberStalling member_stalling":             {finding: check.MemberStallsRepeatedly, events: []store.EventType{store.MemberStalled}},
	"EtcdBackendCommitSlow backend_commit_slow":      {finding: check.BackendCommitSlow},
	"EtcdPeerRoundTripSlow peer_round_trip_slow":     {finding: check.SlowNetwork},
	"EtcdProposalsPending proposals_pending":         {finding: check.WriteFlood},
	"EtcdProposalsFailing proposals_failing":         {finding: check.SlowDisk},
	"EtcdApplyLag apply_lag":                         {finding: check.Maintenance},
	"EtcdSlowApplies slow_applies":                   {finding: check.LargeReads},
	"EtcdGRPCErrorBudgetBurn grpc_error_budget_burn": {finding: check.AlarmActive},
	"EtcdGRPCErrorsSlowBurn grpc_errors_slow_burn":   {finding: check.SlowDisk},
	"EtcdWritesSlow writes_slow":                     {finding: check.WritesSlow},

	"EtcdFileDescriptorsNearLimit file_descriptors_near_limit": {runs: "render runbook EtcdFileDescriptorsNearLimit"},

	"EtcdMemoryHigh memory_high":             {finding: check.MemoryHigh},
	"EtcdCPUHigh cpu_high":                   {finding: check.ShortOfCPU},
	"EtcdSlowWatchers slow_watchers":         {finding: check.WatchersSlow},
	"EtcdWatcherExplosion watcher_explosion": {amount: cluster.DigestWatchers, limit: config.ThresholdWatchers},
	"EtcdWatcherLeak watcher_explosion":      {amount: cluster.DigestWatchers, limit: config.ThresholdWatchers},
	"EtcdLeaseExplosion lease_explosion":     {runs: "lease list"},

	"EtcdBenchmarkSLOViolated benchmark_slo_violated": {runs: "render runbook EtcdBenchmarkSLOViolated"},
	"EtcdBenchmarkFailing benchmark_failing":          {runs: "grep benchmark_last_"},
	"EtcdBenchmarkStale benchmark_stale":              {runs: "kubectl get cronjobs,jobs"},
	"EtcdBenchmarkPushFailing benchmark_push_failing": {runs: "push_(failure_)?time_seconds"},

	"EtcdMonitorDown monitor_down":                     {runs: "journalctl -u etcd-monitor"},
	"EtcdMonitorNeverUp monitor_never_up":              {runs: "check prometheus"},
	"EtcdMonitorLabelsReplaced labels_replaced":        {runs: "check prometheus"},
	"EtcdMetricsMissing metrics_missing":               {runs: "check prometheus"},
	"EtcdMonitorConfigRejected config_rejected":        {runs: "check config"},
	"EtcdMonitorScrapeErrors collector_failed":         {runs: "grep 'collector failed'"},
	"EtcdMonitorScrapeErrors quorum_unknown":           {finding: check.QuorumUnknown},
	"EtcdMonitorScrapeErrors digest_failed":            {runs: "diagnose --config.file="}, // It lists what it could not check, and why.
	"EtcdMonitorScrapeSlow scrape_slow":                {finding: check.MemberDown},
	"EtcdMonitorStorageFailing storage_failing":        {runs: "grep 'history cannot be written'"},
	"EtcdMonitorStorageDropping storage_dropping":      {runs: "grep history"},
	"EtcdMonitorStorageNearlyFull storage_nearly_full": {runs: "df -h"},

	"EtcdRemedyProposed remedy_proposed":   {runs: "type=" + string(store.RemedyProposed)},
	"EtcdRemedyFailed remedy_failed":       {runs: "type=" + string(store.RemedyFailed)},
	"EtcdLockLeftBehind lock_left_behind":  {runs: "ctl unlock --dry-run"},
	"EtcdFindingPersists finding_persists": {finding: check.MemberUnconfirmed},
	"EtcdWarningReturned warning_returned": {finding: check.MemberDown},
}

func TestCommandsOfAlertsShowFaultOrLeadOn(t *testing.T) {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert               string
				Labels, Annotations map[string]string
			}
		}
	}
	settings := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(settings, []byte(`etcd: {data_volume: '{job="node"}'}`), 0o600))
	_, rendered, _ := runCommand(t, "render", "rules", "--config.file="+settings)
	etcdtest.OK(t, yaml.Unmarshal([]byte(rendered), &file))

	used := map[string]bool{}
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			if r.Alert == "" || r.Labels["severity"] == "none" {
				continue
			}

			name, command := r.Alert+" "+r.Labels["kind"], r.Annotations["command"]
			row, listed := leads[name]
			used[name] = true
			switch {
			case !listed:
				t.Errorf("%s needs a row in leads", name)
			case row.runs == "" && strings.HasPrefix(command, "etcd-monitor diagnose "):
				t.Run(name, func(t *testing.T) { row.checkDiagnose(t, r.Alert) })
			case row.runs == "" || !strings.Contains(command, row.runs):
				t.Errorf("%s has the command %s, but the row %+v", name, command, row)
			}
		}
	}

	for name := range leads {
		if !used[name] {
			t.Errorf("%s is no alert", name)
		}
	}
}

// checkDiagnose runs diagnose while the fault lasts, when only the exporter knows of it, and when nobody does.
func (l lead) checkDiagnose(t *testing.T, alert string) {
	expect := func(state string, c checktest.Cluster, seen diagnose.Exporter, wanted ...string) {
		report := reporttest.Of(c)
		report.AddExporter(seen)
		var out strings.Builder
		etcdtest.OK(t, diagnose.Write(&out, "text", false, report))

		for _, want := range wanted {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s, the report lacks %q:\n%s", state, want, &out)
			}
		}
	}

	expect("without an exporter", checktest.ThreeHealthy(), diagnose.Exporter{Failure: "It is down."}, check.RunbookCommand("ALERT"))
	if l.events != nil {
		expect("after it has ended", checktest.ThreeHealthy(), diagnose.Exporter{Events: l.threeTimes()}, check.RunbookCommand(alert))
	}
	if l.amount != "" {
		l.checkRemark(t, alert)
		return
	}

	example := checktest.Examples[slices.IndexFunc(checktest.Examples, func(e checktest.Example) bool { return e.ID == l.finding })].Cluster
	findings := example.Findings()
	found := findings[slices.IndexFunc(findings, func(f check.Finding) bool { return f.ID == l.finding })]

	expect("while it lasts", example, diagnose.Exporter{}, string(l.finding), strings.TrimRight(found.Steps[0].Text, ".:"))

	told := diagnose.Exporter{Findings: []diagnose.ExporterFinding{{ID: found.ID, Severity: found.Severity, Member: found.Member, Text: found.Text}}}
	expect("if only the exporter finds it", checktest.ThreeHealthy(), told, found.Text, "read the runbook:")
}

// checkRemark puts a member at the alert's limit, and then above it. The report must point out only the latter.
// A number in a table is not enough, because every report has that table.
func (l lead) checkRemark(t *testing.T, alert string) {
	const limit = 12_000
	for amount, want := range map[float64]bool{limit: false, limit + 1: true} {
		c := checktest.ThreeHealthy().Metrics(2, map[string]float64{l.amount: amount}).WithThreshold(l.limit, limit)
		report := reporttest.Of(c)
		var out strings.Builder
		etcdtest.OK(t, diagnose.Write(&out, "text", false, report))

		shown := slices.ContainsFunc(c.Findings(), func(f check.Finding) bool {
			return f.Member == "m2" && slices.Contains(f.ID.Check().Thresholds, l.limit) && strings.Contains(out.String(), f.Text)
		})
		if shown != want || report.Health != cluster.Healthy {
			t.Errorf("%s at %.0f: want a healthy report, with a remark: %t\n%s", alert, amount, want, &out)
		}
	}
}

// threeTimes returns the events of a fault that came and went three times, newest first.
func (l lead) threeTimes() (events []diagnose.ExporterEvent) {
	for i, kind := range slices.Repeat(l.events, 3) {
		e := diagnose.ExporterEvent{Time: checktest.Now.Add(time.Duration(i-10) * time.Minute), Type: kind, Severity: cluster.Info, Member: "m3"}
		if kind == l.events[0] && kind != store.LeaderChanged {
			e.Severity = cluster.Warning
		}
		events = slices.Insert(events, 0, e)
	}
	return events
}
