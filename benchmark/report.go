package benchmark

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// Schema identifies the JSON format of reports. Its version number is incremented whenever the
// format changes incompatibly.
const Schema = "etcd-monitor.benchmark/1"

// Report is the result of a run. Times are in seconds. Values that could not be
// measured are null.
type Report struct {
	Identity

	Schema   string    `json:"schema"`
	Cluster  string    `json:"cluster"`
	Type     string    `json:"type"`
	Engine   string    `json:"engine"`
	Note     string    `json:"note,omitempty"` // a note about the engine
	Started  time.Time `json:"started"`
	Duration float64   `json:"duration_seconds"` // excludes preparation, warm-up and cleanup
	Settings Settings  `json:"settings"`
	// Preparation describes the keys written before the measurement. It is zero if the workload needs no
	// existing keys. A stored report may lack it too.
	Preparation Preparation `json:"preparation,omitzero"`

	Outcome Outcome `json:"outcome,omitempty"` // a stored report may lack it
	Reason  string  `json:"reason,omitempty"`  // why the run did not pass

	Interrupted bool   `json:"interrupted"`
	Stopped     string `json:"stopped,omitempty"` // why the run ended early
	Leftover    string `json:"leftover,omitempty"`
	// Growth is how much more data the database held after the cleanup than before the run.
	Growth *int64 `json:"history_bytes"`
	// Warnings says what the run could not protect or do as asked, as far as that was known at its start.
	Warnings []string `json:"warnings,omitempty"`

	Operations Operations `json:"operations"`
	Throughput float64    `json:"throughput_ops_per_second"` // counts only successful operations
	Schedule   *Schedule  `json:"schedule"`                  // null in a closed loop
	// Latency covers successful operations only. It is measured from each operation's scheduled start.
	Latency Distribution `json:"latency"`
	// Service is the latency measured from when each operation actually started, rather than when it
	// was due. It is null in a closed loop, where the two are the same.
	Service   *Distribution    `json:"service_time"`
	Kinds     []KindReport     `json:"kinds"`
	Endpoints []EndpointReport `json:"endpoints"`
	Errors    []ErrorReport    `json:"errors"`
	Conflicts *int64           `json:"cas_conflicts,omitempty"`
	// Deliveries counts the events received by watchers. If it is set, Latency describes event delivery
	// rather than writes.
	Deliveries *Deliveries `json:"deliveries,omitempty"`
	Series     []Point     `json:"series"`
	// Tenths is like Series, but has one data point per 100 ms and covers only the first ten seconds.
	Tenths []Point `json:"series_tenths"`

	Server     ServerReport `json:"server"`
	Bottleneck Bottleneck   `json:"bottleneck"`
	SLOs       []SLOResult  `json:"slos"`
	MaxErrors  float64      `json:"max_error_rate"`
	Search     []SearchStep `json:"search,omitempty"`
}

// ReadReport reads a report from JSON.
func ReadReport(from io.Reader) (Report, error) {
	var r Report
	decoder := json.NewDecoder(skipMessages(from))
	if err := decoder.Decode(&r); err != nil {
		return r, fmt.Errorf("not a JSON benchmark report: %w", err)
	}

	// Reject a second report, but tolerate other trailing text: standard error may have been redirected
	// to the same file.
	var second Report
	if decoder.Decode(&second) == nil && second.Schema != "" {
		return r, errors.New("found more than one report; save each in a separate file")
	}
	if r.Schema != Schema {
		return r, fmt.Errorf("unsupported report: its schema is %q, not %q", r.Schema, Schema)
	}
	return r, nil
}

// skipMessages skips the lines that the command prints before its report, such as the announcement of
// a long preparation. They are in the file if standard error was redirected to it.
func skipMessages(from io.Reader) io.Reader {
	const prefix = "etcd-monitor: "

	buffered := bufio.NewReader(from)
	for {
		// Peek returns fewer bytes after a read error, which the decoder then meets too.
		if start, _ := buffered.Peek(len(prefix)); string(start) != prefix {
			return buffered
		}
		_, _ = buffered.ReadString('\n')
	}
}

// WriteJSON writes the report as JSON.
func (r Report) WriteJSON(to io.Writer) error {
	e := json.NewEncoder(to)
	e.SetIndent("", "  ")
	return e.Encode(r)
}

// Settings are the parts of the configuration that affect the results.
type Settings struct {
	Connections  int     `json:"connections"`
	Clients      int     `json:"clients_per_connection"`
	KeySize      int     `json:"key_size_bytes"`
	ValueSize    int     `json:"value_size_bytes"`
	KeySpace     int64   `json:"key_space"`
	Distribution string  `json:"key_distribution"`
	Ops          int64   `json:"ops,omitempty"`
	Duration     float64 `json:"duration_seconds,omitempty"`
	Rate         float64 `json:"rate,omitempty"`
	Warmup       float64 `json:"warmup_seconds,omitempty"`
	Ramp         float64 `json:"ramp_seconds,omitempty"`
	ReadRatio    float64 `json:"read_ratio,omitempty"`
	Serializable bool    `json:"serializable,omitempty"`
	RangeSize    int64   `json:"range_size,omitempty"`
	CountOnly    bool    `json:"count_only,omitempty"`
	TxnOps       int     `json:"txn_ops,omitempty"`
	Watchers     int     `json:"watchers,omitempty"`
	EndpointMode string  `json:"endpoint_mode"`
	Timeout      float64 `json:"timeout_seconds"`
}

func (c Config) settings() Settings {
	s := Settings{
		Connections: c.Connections, Clients: c.Clients, KeySize: c.KeySize, ValueSize: c.ValueSize,
		KeySpace: c.keyCount(), Distribution: c.distribution(), Ops: c.Ops, Duration: c.Duration.Seconds(),
		Rate: c.Rate, Warmup: c.Warmup.Seconds(), Ramp: c.Ramp.Seconds(),
		EndpointMode: c.EndpointMode, Timeout: c.Timeout.Seconds(),
	}
	switch c.Type {
	case Mixed:
		s.ReadRatio, s.Serializable = c.ReadRatio, c.Serializable
	case Read, CAS:
		s.Serializable = c.Serializable
	case Ranges:
		s.RangeSize, s.Serializable, s.CountOnly = c.RangeSize, c.Serializable, c.CountOnly
	case Txns:
		s.TxnOps = c.TxnOps
	case Watch:
		s.Watchers = c.Watchers
	}
	return s
}

// Operations counts operations by result.
type Operations struct {
	Succeeded int64 `json:"succeeded"`
	Failed    int64 `json:"failed"`
	// Unfinished counts the operations that were in flight when the run was cut short.
	Unfinished int64 `json:"unfinished"`
	// NeverSent counts the operations that were due but had not started when the run ended, because all clients
	// were still waiting for etcd.
	NeverSent int64 `json:"never_sent"`
}

// Total returns the number of finished operations, whether they succeeded or failed.
func (o Operations) Total() int64 { return o.Succeeded + o.Failed }

// ErrorRate returns the fraction of operations that failed or were never sent. It returns 0 if there
// were no operations.
func (o Operations) ErrorRate() float64 {
	unsuccessfulOps := o.Failed + o.NeverSent
	if unsuccessfulOps == 0 {
		return 0
	}
	return float64(unsuccessfulOps) / float64(unsuccessfulOps+o.Succeeded)
}

// Schedule describes how well etcd kept up with the offered rate.
type Schedule struct {
	Offered  float64      `json:"offered_ops_per_second"`
	Achieved float64      `json:"achieved_ops_per_second"` // finished operations, including failures
	Slip     Distribution `json:"slip"`                    // how late operations started
}

// Distribution summarises a set of durations, such as request latencies.
type Distribution struct {
	Count   int64    `json:"count"`
	Min     *float64 `json:"min_seconds"`
	Mean    *float64 `json:"mean_seconds"`
	P50     *float64 `json:"p50_seconds"`
	P95     *float64 `json:"p95_seconds"`
	P99     *float64 `json:"p99_seconds"`
	P999    *float64 `json:"p999_seconds"`
	Max     *float64 `json:"max_seconds"`
	Buckets []Bucket `json:"buckets,omitempty"`
}

// Bucket counts the operations in a latency range.
type Bucket struct {
	Name  string `json:"bucket"`
	Count int64  `json:"count"`
}

// latencyBuckets defines the buckets of the report's latency histogram. The last bucket has no upper
// bound.
var latencyBuckets = [...]struct {
	name       string
	upperBound time.Duration
}{
	{name: "<1ms", upperBound: time.Millisecond},
	{name: "1-5ms", upperBound: 5 * time.Millisecond},
	{name: "5-10ms", upperBound: 10 * time.Millisecond},
	{name: "10-50ms", upperBound: 50 * time.Millisecond},
	{name: "50-100ms", upperBound: 100 * time.Millisecond},
	{name: "100-500ms", upperBound: 500 * time.Millisecond},
	{name: ">500ms"},
}

// Distribution summarises a histogram, optionally including its buckets.
func (h *Histogram) Distribution(buckets bool) Distribution {
	d := Distribution{Count: h.Count()}
	if d.Count > 0 {
		d.Min, d.Max, d.Mean = new(h.min.Seconds()), new(h.max.Seconds()), new(h.sum/float64(d.Count))
	}
	d.P50, d.P95, d.P99, d.P999 = h.quantile(0.5), h.quantile(0.95), h.quantile(0.99), h.quantile(0.999)
	if buckets {
		for i, b := range latencyBuckets {
			d.Buckets = append(d.Buckets, Bucket{b.name, h.buckets[i]})
		}
	}
	return d
}

// KindReport describes one kind of operation in the workload.
type KindReport struct {
	Name       string       `json:"name"`
	Read       bool         `json:"read"`
	Aside      bool         `json:"aside,omitempty"` // true for watch deliveries, which do not count as operations
	Succeeded  int64        `json:"succeeded"`
	Failed     int64        `json:"failed"`
	Throughput float64      `json:"throughput_ops_per_second"`
	Latency    Distribution `json:"latency"`
}

// EndpointReport describes the load on one endpoint.
type EndpointReport struct {
	Endpoint   string       `json:"endpoint"`
	Leader     bool         `json:"leader"` // whether it was the leader at the end of the run
	Succeeded  int64        `json:"succeeded"`
	Failed     int64        `json:"failed"`
	Throughput float64      `json:"throughput_ops_per_second"`
	Latency    Distribution `json:"latency"`
}

// ErrorReport summarises the failures that have the same operation kind and error code.
type ErrorReport struct {
	Kind  string `json:"kind"`
	Code  string `json:"code"` // gRPC code, or WrongAnswer
	Count int64  `json:"count"`
	Text  string `json:"text"` // message of the first such failure
}

// Deliveries counts the events that watchers received.
type Deliveries struct {
	Received int64 `json:"received"`
	// Overtaken counts events that arrived too late to measure, because the timestamp of their write
	// had already been discarded.
	Overtaken int64 `json:"overtaken"`
	Missing   int64 `json:"missing"` // events that never arrived
	// InSeries is true if the latencies in Report.Series and Report.Tenths are those of the events. In a
	// stored report without it, they are those of the writes.
	InSeries bool `json:"in_series,omitempty"`
}

// SearchStep is one rate tried in a search.
type SearchStep struct {
	Rate       float64  `json:"rate"`
	Throughput float64  `json:"throughput_ops_per_second"`
	P99        *float64 `json:"p99_seconds"`
	ErrorRate  float64  `json:"error_rate"`
	Met        bool     `json:"met"`
}

// Bottleneck identifies the resource that limited performance. If there are several, the What field names the
// busiest one. The others are listed in Evidence, prefixed with "also" and the resource's name.
type Bottleneck struct {
	What     string   `json:"what"` // disk, network, cpu, client, none or unknown
	Evidence []string `json:"evidence"`
}

// ServerReport describes the members and the connections during the measurement. Member figures are
// calculated from metrics read before and after the measurement.
type ServerReport struct {
	Members       []MemberReport `json:"members"`
	LeaderChanges int            `json:"leader_changes"` // observed during the run
	Reconnects    int            `json:"reconnects"`     // connections lost and reopened
	Moves         int            `json:"moves"`          // connections moved after a leader change
	Client        ClientReport   `json:"client"`
}

// ClientReport describes the process that generated the load.
type ClientReport struct {
	CPUSeconds *float64 `json:"cpu_seconds"`
	CPUPerOp   *float64 `json:"cpu_seconds_per_operation"`
	Cores      int      `json:"cores"` // this process's GOMAXPROCS: a container's limit may be lower
	// HostBusy is the fraction of this host's CPU in use, by any process.
	HostBusy *float64 `json:"host_busy_ratio"`
	// HostCores is the number of cores to which HostBusy refers. It is 0 if unknown, as in older reports.
	HostCores int `json:"host_cores,omitempty"`
	// HostRunnable is the mean number of this host's threads that ran or waited for a core. It is nil if unknown.
	HostRunnable *float64 `json:"host_runnable_threads,omitempty"`
	SameHost     bool     `json:"same_host"`
	// Login is true if the client authenticated with a password or a token. It is nil if a stored report
	// does not say.
	Login *bool `json:"login,omitempty"`
}

// MemberReport describes one member during the measurement. Values that the
// member does not report are null.
type MemberReport struct {
	Member    string   `json:"member"`
	Leader    bool     `json:"leader"` // whether it was the leader at the end of the run
	FsyncP99  *float64 `json:"wal_fsync_p99_seconds"`
	FsyncBusy *float64 `json:"wal_fsync_busy_ratio"` // fraction of time spent in WAL fsyncs
	FsyncMean *float64 `json:"wal_fsync_mean_seconds"`
	CommitP99 *float64 `json:"backend_commit_p99_seconds"`
	PeerP99   *float64 `json:"peer_round_trip_p99_seconds"` // round trip to the slowest peer
	// PeerP25 is the 25th percentile of the peer round-trip time. A low percentile is used because some
	// of etcd's probes also include the time to open a connection.
	PeerP25        *float64 `json:"peer_round_trip_p25_seconds"`
	CPUCores       *float64 `json:"cpu_cores"`       // average number of cores in use
	CPULimit       *float64 `json:"cpu_limit_cores"` // its GOMAXPROCS: a container's limit may be lower
	Committed      *float64 `json:"proposals_committed"`
	FailedProposal *float64 `json:"proposals_failed"`
	SlowApplies    *float64 `json:"slow_applies"`
	DBSizeBytes    *int64   `json:"db_size_bytes"` // size at the end of the run
	// LongFsyncs and LongCommits show the slow syncs that are too rare for a percentile.
	LongFsyncs  *LongSyncs `json:"long_wal_fsyncs"`
	LongCommits *LongSyncs `json:"long_backend_commits"`
	// Version is the member's etcd version at the end of the run. It is empty if unknown.
	Version string `json:"version,omitempty"`
}

// totals holds the combined results from all of a phase's recorders.
type totals struct {
	kinds                      []kind
	total, service, startDelay *Histogram
	byKind                     []*Histogram
	byEndpoint                 map[string]*Histogram
	failures                   map[failureKey]*failureCount
	failedByEndpoint           map[string]int64 // number of failed operations per endpoint
	succeeded                  int64
}

func newTotals(kinds []kind, recorders []*recorder) *totals {
	t := &totals{
		kinds: kinds, total: NewHistogram(), service: NewHistogram(), startDelay: newHistogram(coarseDigits),
		byEndpoint: map[string]*Histogram{}, failures: map[failureKey]*failureCount{}, failedByEndpoint: map[string]int64{},
	}
	for range kinds {
		t.byKind = append(t.byKind, NewHistogram())
	}
	for _, r := range recorders {
		t.add(r)
	}
	return t
}

// add merges a recorder's results into t. It locks the recorder, because operations may still be
// finishing if the run was cut short.
func (t *totals) add(r *recorder) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if t.byEndpoint[r.endpoint] == nil {
		t.byEndpoint[r.endpoint] = NewHistogram()
	}

	for i, s := range r.latency {
		t.byKind[i].merge(s)
		if t.kinds[i].derived == r.timesEvents {
			t.total.merge(s)
			t.byEndpoint[r.endpoint].merge(s)
		}
		if !t.kinds[i].derived {
			t.succeeded += s.Count()
		}
	}

	for _, s := range r.service {
		t.service.merge(s)
	}
	if r.startDelay != nil {
		t.startDelay.merge(r.startDelay)
	}

	for key, f := range r.failures {
		if t.failures[key] == nil {
			t.failures[key] = &failureCount{text: f.text}
		}
		t.failures[key].count += f.count
		t.failedByEndpoint[r.endpoint] += f.count
	}
}

// report creates a report from the outcome of the measurement.
func (r *run) report(result phaseResult) Report {
	c := r.c
	rep := Report{
		Schema: Schema, Cluster: c.Cluster.Name, Type: c.Type, Engine: r.engine.Name(), Note: r.engineNote,
		Started: result.startTime.UTC(), Duration: result.duration.Seconds(), Settings: c.settings(), MaxErrors: c.MaxErrorRate,
		Errors: []ErrorReport{}, SLOs: []SLOResult{}, Series: result.points, Tenths: result.tenths,
	}

	t := newTotals(r.work.kinds(), result.recorders)
	rep.Latency = t.total.Distribution(true)
	rep.Operations = Operations{
		Succeeded: t.succeeded, Unfinished: max(0, result.started-result.ended), NeverSent: result.neverSent,
	}
	rep.addErrors(t.kinds, t.failures)

	seconds := rep.Duration
	if c.Rate > 0 {
		// The run ends with the last response, which may come before that operation's share of the schedule is over.
		seconds = max(seconds, float64(result.ended)/c.Rate)
		rep.Schedule = &Schedule{Offered: c.Rate, Achieved: perSecond(result.ended, seconds), Slip: t.startDelay.Distribution(false)}
		rep.Service = new(t.service.Distribution(false))
	}

	rep.Throughput = perSecond(t.succeeded, seconds)
	rep.addKinds(t.kinds, t.byKind, seconds)
	rep.addEndpoints(t.byEndpoint, t.failedByEndpoint, r.observer, seconds)

	switch w := r.work.(type) {
	case *cas:
		rep.Conflicts = new(w.conflicts.Load())
	case *watchedWrites:
		rep.Deliveries = &Deliveries{
			Received: w.receivedEvents.Load(), Overtaken: w.lateEvents.Load(), Missing: result.undeliveredEvents, InSeries: true,
		}
	}
	return rep
}

func perSecond(n int64, seconds float64) float64 {
	if seconds <= 0 {
		return 0
	}
	return float64(n) / seconds
}

func (r *Report) addErrors(kinds []kind, failures map[failureKey]*failureCount) {
	for key, f := range failures {
		r.Operations.Failed += f.count
		r.Errors = append(r.Errors, ErrorReport{
			Kind: kinds[key.kind].name, Code: key.code, Count: f.count, Text: etcd.Plain(rpc.Put.Path(), f.text),
		})
	}
	slices.SortFunc(r.Errors, func(a, b ErrorReport) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Code, b.Code))
	})
}

func (r *Report) addKinds(kinds []kind, samples []*Histogram, seconds float64) {
	for i, k := range kinds {
		kr := KindReport{
			Name: k.name, Read: k.read, Aside: k.derived, Succeeded: samples[i].Count(),
			Throughput: perSecond(samples[i].Count(), seconds), Latency: samples[i].Distribution(false),
		}
		for _, e := range r.Errors {
			if e.Kind == k.name {
				kr.Failed += e.Count
			}
		}
		r.Kinds = append(r.Kinds, kr)
	}
}

func (r *Report) addEndpoints(samples map[string]*Histogram, failed map[string]int64, o *observer, seconds float64) {
	leaders := o.endpoints(LeaderOnly)
	for endpoint, sample := range samples {
		r.Endpoints = append(r.Endpoints, EndpointReport{
			Endpoint: endpoint, Leader: slices.Contains(leaders, endpoint), Succeeded: sample.Count(), Failed: failed[endpoint],
			Throughput: perSecond(sample.Count(), seconds), Latency: sample.Distribution(false),
		})
	}
	slices.SortFunc(r.Endpoints, func(a, b EndpointReport) int { return cmp.Compare(a.Endpoint, b.Endpoint) })
}
