package app

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// Queries rely on the type of a metric: rate() takes every decrease for a restart, and
// histogram_quantile() needs buckets that add up.
func TestCountersAndHistogramsStayValidDuringFaults(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		r := startContractRun(t)
		members, follower := r.members, r.members.Server(2)
		misbehave := func(when string, length time.Duration, script fake.Script) {
			follower.SetScript(script)
			r.watch(when, length)
			follower.SetScript(fake.Script{})
		}

		misbehave("with a slow member", 3*time.Minute, fake.Script{Delay: 340 * time.Millisecond})
		r.watch("while slow samples expire", 18*time.Minute)

		for _, fault := range fake.Faults {
			misbehave("with the fault "+fault.Name, time.Minute, fake.Script{Fault: func(string) *fake.Fault { return &fault }})
		}
		misbehave("with an invalid status", time.Minute, fake.Script{Status: func(r *pb.StatusResponse) { r.DbSize = -1 }})

		follower.Freeze()
		r.watch("in a stall", 30*time.Second)
		follower.Thaw()
		members.Elect(1)
		members.List(&pb.Member{ID: 0x99, Name: "new", IsLearner: true})
		members.SetNoSpace(true)
		r.notify()
		r.watch("with a new leader, a learner and no space", 2*time.Minute)
		members.SetNoSpace(false)

		follower.Kill()
		r.watch("while all samples of a member expire", 32*time.Minute)
		members.Server(1).Kill()
		r.watch("without a quorum", 2*time.Minute)
		r.restartMembers()
		r.watch("after a restart", 2*time.Minute)

		for _, reload := range []struct {
			monitoring string
			endpoints  int
			rejected   bool
		}{
			{monitoring: "{metrics_interval: 5s, history: {max_points: 10, leader_changes: 1}}", endpoints: 3},
			{monitoring: "{probe: {enabled: false}}", endpoints: 3},
			{monitoring: "{no_such_key: 1}", endpoints: 3, rejected: true},
			{monitoring: sparseProbes, endpoints: 1},
			{monitoring: sparseProbes, endpoints: 3},
		} {
			r.configure(reload.monitoring, reload.endpoints)
			if status, text := r.reload(); (status != http.StatusOK) != reload.rejected {
				t.Fatalf("reload %+v: %d %s", reload, status, text)
			}
			r.watch(fmt.Sprintf("after the reload %+v", reload), time.Minute)
		}

		r.wantAllDocumented()
	})
}

const sparseProbes = "{metrics_interval: 20s, probe: {samples: 2, write: true}}"

// contractRun is an exporter with every feature that has a counter, and what it has exported so far.
type contractRun struct {
	*scraped

	members *fake.Cluster
	started time.Time // of the members' processes
	dir     string

	when    string
	totals  map[string]total // by series and part; a series that pauses must resume where it was
	checked map[string]bool  // by metric
	broken  map[string]bool  // by metric, so that each is reported once
}

// total is a value that never decreases in the life of the process that counts it.
type total struct{ value, processStart float64 }

func startContractRun(t *testing.T) *contractRun {
	r := &contractRun{
		scraped: &scraped{t: t}, members: fake.New(t, 3), started: time.Now(), dir: t.TempDir(),
		totals: map[string]total{}, checked: map[string]bool{}, broken: map[string]bool{},
	}
	r.exposeMembers()
	r.configure(sparseProbes, 3)

	first, err := r.load()
	etcdtest.OK(t, err)
	r.scraped = start(t, nil, func(o *Options) {
		o.Configuration, o.Load, o.API, o.Storage = first, r.load, first.File.API(), first.File.Storage()
		o.LogLevel = new(slog.LevelVar)
		o.LostLogLines = logging.NewQueue(io.Discard).Lost
	})
	return r
}

func (r *contractRun) configure(monitoring string, endpoints int) {
	write(r.t, filepath.Join(r.dir, "config.yml"), fmt.Sprintf(`
etcd: {name: test, endpoints: [%s], operations: {enabled: true}}
monitoring: %s
storage: {path: %q}
remediation: {enabled: true, dry_run: false, policies: [{name: tidy, trigger: fragmentation, mode: act}]}
`, strings.Join(r.members.Endpoints()[:endpoints], ", "), monitoring, filepath.Join(r.dir, "history.db")))
}

func (r *contractRun) load() (Configuration, error) {
	file, _, err := config.Load(filepath.Join(r.dir, "config.yml"), config.Overrides{})
	if err != nil {
		return Configuration{}, err
	}
	return Configuration{Settings: SettingsOf(file, map[string]bool{"digest": true}), File: file}, nil
}

// exposeMembers gives the members counters and histograms that have grown since their start.
func (r *contractRun) exposeMembers() {
	n := 1 + int(time.Since(r.started).Seconds())
	var b strings.Builder
	fmt.Fprintf(&b, "# TYPE etcd_server_id gauge\netcd_server_id{server_id=\"0\"} 1\nprocess_start_time_seconds %d\n", r.started.Unix())

	for series := range strings.FieldsSeq(`
		etcd_server_proposals_failed_total etcd_server_slow_apply_total etcd_server_slow_read_indexes_total
		etcd_server_heartbeat_send_failures_total etcd_server_client_requests_total{client_api_version="3.6"}
		process_cpu_seconds_total process_network_receive_bytes_total process_network_transmit_bytes_total
		etcd_debugging_lease_granted_total etcd_debugging_lease_revoked_total etcd_debugging_server_lease_expired_total
		etcd_network_client_grpc_sent_bytes_total etcd_network_client_grpc_received_bytes_total
		etcd_network_peer_sent_bytes_total{To="99"} etcd_network_peer_received_bytes_total{From="99"}
		grpc_server_handled_total{grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}`) {
		fmt.Fprintln(&b, series, n)
	}

	peer := fmt.Sprintf(`To="%x"`, r.members.Server(0).ID)
	for name := range strings.FieldsSeq(`
		etcd_disk_wal_fsync_duration_seconds etcd_disk_backend_commit_duration_seconds
		etcd_server_apply_duration_seconds etcd_server_range_duration_seconds etcd_network_peer_round_trip_time_seconds`) {
		for i, bound := range []string{"0.001", "0.002", "+Inf"} {
			fmt.Fprintf(&b, "%s_bucket{%s,le=%q} %d\n", name, peer, bound, (i+1)*n)
		}
		fmt.Fprintf(&b, "%[1]s_sum{%[2]s} %[3]g\n%[1]s_count{%[2]s} %[4]d\n", name, peer, 0.005*float64(n), 3*n)
	}
	r.members.SetMetricsText(b.String())
}

func (r *contractRun) restartMembers() {
	for _, m := range r.members.Servers() {
		m.Kill()
	}
	r.watch("without any member", time.Minute)

	r.started = time.Now()
	r.exposeMembers()
	for _, m := range r.members.Servers() {
		m.Restart()
	}
}

// notify sends an alert as Alertmanager does.
func (r *contractRun) notify() {
	alert := strings.NewReader(fmt.Sprintf(oneAlert, "firing"))
	response, err := simulated.Client(r.t).Post(r.url+"/api/v1/alerts/webhook", "application/json", alert)
	etcdtest.OK(r.t, err)
	etcdtest.OK(r.t, response.Body.Close())
}

// watch checks every scrape for a while.
func (r *contractRun) watch(when string, length time.Duration) {
	r.when = when
	for began := time.Now(); time.Since(began) < length; time.Sleep(30 * time.Second) {
		r.exposeMembers()
		families := r.families()
		for _, f := range families {
			for _, m := range f.GetMetric() {
				r.checkSeries(f, m, processStartOf(families, f.GetName(), m))
			}
		}
		r.checkProbeTotals(families)
	}
}

// families scrapes in the only format that has native histograms.
func (r *contractRun) families() map[string]*dto.MetricFamily {
	format := expfmt.NewFormat(expfmt.TypeProtoDelim)
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, r.url+"/metrics", nil)
	etcdtest.OK(r.t, err)
	request.Header.Set("Accept", string(format))
	response, err := send(r.t, request)
	etcdtest.OK(r.t, err)
	defer response.Body.Close()

	families, decoder := map[string]*dto.MetricFamily{}, expfmt.NewDecoder(response.Body, format)
	for {
		f := new(dto.MetricFamily)
		err := decoder.Decode(f)
		if errors.Is(err, io.EOF) {
			return families
		}
		etcdtest.OK(r.t, err)
		families[f.GetName()] = f
	}
}

// processStartOf returns the start time of the member that counts a series, or 0 if the exporter counts it.
func processStartOf(families map[string]*dto.MetricFamily, name string, m *dto.Metric) float64 {
	if !strings.HasPrefix(name, "etcd_monitor_member_") || name == "etcd_monitor_member_stalls_total" {
		return 0
	}

	const member = 1 // The first label is the cluster.
	for _, started := range families["etcd_monitor_member_start_time_seconds"].GetMetric() {
		if started.GetLabel()[member].GetValue() == m.GetLabel()[member].GetValue() {
			return started.GetGauge().GetValue()
		}
	}
	return 0
}

func (r *contractRun) checkSeries(f *dto.MetricFamily, m *dto.Metric, processStart float64) {
	name := f.GetName()
	if isCounter := f.GetType() == dto.MetricType_COUNTER; isCounter != strings.HasSuffix(name, "_total") {
		r.violation(name, m, "is a %v", f.GetType())
	}
	if strings.HasPrefix(name, "process_network_") {
		return // They decrease if one of the machine's interfaces is removed.
	}

	for part, value := range cumulativeParts(m) {
		key := name + labelsOf(m) + part
		least := 0.0
		if before := r.totals[key]; before.processStart == processStart {
			least = before.value
		}

		if value < least || math.IsNaN(value) || math.IsInf(value, 0) {
			r.violation(name, m, "has a %s of %v, want at least %v", part, value, least)
		}
		r.totals[key], r.checked[name] = total{value: value, processStart: processStart}, true
	}

	lower := 0.0
	for _, q := range m.GetSummary().GetQuantile() {
		if q.GetValue() < lower || math.IsNaN(q.GetValue()) {
			r.violation(name, m, "has the quantiles %v", m.GetSummary().GetQuantile())
		}
		lower = q.GetValue()
	}

	if h := m.GetHistogram(); h != nil && h.Schema != nil {
		counted := float64(h.GetZeroCount())
		for _, n := range nativeBuckets(h) {
			counted += n
		}
		if counted != float64(h.GetSampleCount()) {
			r.violation(name, m, "has %v of %d observations in its native buckets", counted, h.GetSampleCount())
		}
	}
}

// cumulativeParts returns the values of a series that may neither be negative nor decrease. A classic
// bucket counts without the ones below it, which also shows that the buckets are cumulative.
func cumulativeParts(m *dto.Metric) map[string]float64 {
	switch {
	case m.GetCounter() != nil:
		return map[string]float64{"value": m.GetCounter().GetValue()}
	case m.GetSummary() != nil:
		return map[string]float64{"count": float64(m.GetSummary().GetSampleCount()), "sum": m.GetSummary().GetSampleSum()}
	case m.GetHistogram() == nil:
		return nil
	}

	h := m.GetHistogram()
	parts := nativeBuckets(h)
	parts["count"], parts["sum"] = float64(h.GetSampleCount()), h.GetSampleSum()

	below := 0.0
	for _, b := range h.GetBucket() {
		parts[fmt.Sprint("bucket up to ", b.GetUpperBound())] = float64(b.GetCumulativeCount()) - below
		below = float64(b.GetCumulativeCount())
	}
	parts["last bucket"] = parts["count"] - below
	return parts
}

func nativeBuckets(h *dto.Histogram) map[string]float64 {
	buckets, deltas := map[string]float64{}, h.GetPositiveDelta()
	var index int32
	var count int64
	for _, span := range h.GetPositiveSpan() {
		index += span.GetOffset()
		for range span.GetLength() {
			count += deltas[0]
			buckets[fmt.Sprint("native bucket ", index)] = float64(count)
			index, deltas = index+1, deltas[1:]
		}
	}
	return buckets
}

// checkProbeTotals checks that the summary gives the same mean as the histogram of the same probes, also
// while they fail.
func (r *contractRun) checkProbeTotals(families map[string]*dto.MetricFamily) {
	const name = "etcd_monitor_probe_latency_seconds"
	summaries := map[string]*dto.Summary{}
	for _, m := range families[name].GetMetric() {
		summaries[labelsOf(m)] = m.GetSummary()
	}

	for _, m := range families["etcd_monitor_probe_duration_seconds"].GetMetric() {
		s, h := summaries[labelsOf(m)], m.GetHistogram()
		if s.GetSampleCount() != h.GetSampleCount() || math.Abs(s.GetSampleSum()-h.GetSampleSum()) > 1e-3 {
			r.violation(name, m, "is {%v}, but %d probes took %v s", s, h.GetSampleCount(), h.GetSampleSum())
		}
	}
}

func (r *contractRun) violation(name string, m *dto.Metric, format string, args ...any) {
	if !r.broken[name] {
		r.t.Errorf("%s, %s%s %s", r.when, name, labelsOf(m), fmt.Sprintf(format, args...))
	}
	r.broken[name] = true
}

// wantAllDocumented fails if the run has not produced every counter, histogram and summary of the reference.
func (r *contractRun) wantAllDocumented() {
	reference, err := os.ReadFile("../../../docs/metrics.md")
	etcdtest.OK(r.t, err)

	rows := regexp.MustCompile("`(\\w+)` \\| (?:counter|histogram|summary) ").FindAllStringSubmatch(string(reference), -1)
	if len(rows) == 0 {
		r.t.Error("the reference lists no counters")
	}
	for _, row := range rows {
		if !r.checked[row[1]] {
			r.t.Errorf("%s never appeared, so its contract was not checked", row[1])
		}
	}
}
