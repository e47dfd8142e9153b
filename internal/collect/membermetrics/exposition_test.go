package membermetrics

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// example has lines of every kind.
const example = `# HELP etcd_server_proposals_pending x
etcd_server_id{server_id="8e9e05c52164694d"} 1
etcd_server_proposals_pending 3
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} 5
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 2
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 7
etcd_disk_wal_fsync_duration_seconds_sum 0.5
etcd_disk_wal_fsync_duration_seconds_count 7
etcd_network_peer_round_trip_time_seconds_bucket{To="a1",le="0.1"} 4
etcd_network_peer_round_trip_time_seconds_count{To="a1"} 4
grpc_server_handled_total{grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} 11
grpc_server_handled_total{grpc_code="Aborted",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} 0
grpc_server_handled_total{grpc_code="Canceled",grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"} 2
grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"} 5
grpc_server_started_total{grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} 99
etcd_mvcc_range_total 5000
process_max_fds NaN
unknown_metric{a="\"}"} 1
`

func TestMemberMetricsAreParsedIntoDigest(t *testing.T) {
	e, err := parse(strings.NewReader(example))
	if err != nil || e.member != 0x8e9e05c52164694d || e.quota.OK {
		t.Fatalf("member %v, quota %v, err %v", e.member, e.quota, err)
	}
	d := e.digest
	want := []cluster.DigestValue{
		{Name: "active_snapshots"},
		{Name: "active_streams", Value: 3},
		{Name: "grpc_requests_total", Labels: []string{"etcdserverpb.KV", "Range", "OK"}, Value: 11},
		{Name: "grpc_requests_total", Labels: []string{"etcdserverpb.Watch", "Watch", "Canceled"}, Value: 2},
		{Name: "proposals_pending", Value: 3},
		{Name: "ranges_total", Value: 99},
	}
	if !slices.EqualFunc(d.Values, want, func(a, b cluster.DigestValue) bool {
		return a.Name == b.Name && slices.Equal(a.Labels, b.Labels) && a.Value == b.Value
	}) {
		t.Errorf("values %+v", d.Values)
	}
	if len(d.Histograms) != 2 || d.Histograms[1].Name != "wal_fsync_duration_seconds" {
		t.Fatalf("histograms %+v", d.Histograms)
	}
	wal := d.Histograms[1]
	if wal.Count != 7 || wal.Sum != 0.5 || !slices.Equal(wal.Buckets, []cluster.DigestBucket{{Upper: 0.001, Count: 2}, {Upper: 0.002, Count: 5}}) {
		t.Errorf("wal fsync %+v", wal)
	}
	if rtt := d.Histograms[0]; !slices.Equal(rtt.Labels, []string{"a1"}) || rtt.Count != 4 {
		t.Errorf("round trip %+v", rtt)
	}
	if _, err := parse(strings.NewReader("go_goroutines 1\n")); err == nil {
		t.Error("metrics of another program gave a digest")
	}
}

// TestParserSkipsOnlyRepeatedZeroSamples: only further zeros of the same metric are skipped.
func TestParserSkipsOnlyRepeatedZeroSamples(t *testing.T) {
	const zero = `grpc_server_handled_total{grpc_code="Aborted"} 0` + "\n"
	for line, want := range map[string]cluster.DigestValue{
		`grpc_server_handled_total{grpc_code="OK"} 10`: {Name: "grpc_requests_total", Value: 10},
		`process_network_receive_bytes_total{a="b"} 0`: {Name: "network_receive_bytes_total"},
		"process_open_fds 0\r":                         {Name: "open_fds"},
	} {
		e, err := parse(strings.NewReader(zero + zero + "\r\n{\nab\r\n" + zero + line))
		if !slices.ContainsFunc(e.digest.Values, func(v cluster.DigestValue) bool { return v.Name == want.Name && v.Value == want.Value }) {
			t.Errorf("%s: %+v, err %v", line, e.digest.Values, err)
		}
	}
}

// TestDigestSizeIsBounded: a member with an unlimited number of label combinations takes no more
// memory than the limit.
func TestDigestSizeIsBounded(t *testing.T) {
	var b strings.Builder
	b.WriteString(example)
	for i := range 10_000 {
		b.WriteString(`grpc_server_handled_total{grpc_code="` + strings.Repeat("x", i%50) + strings.Repeat("y", i/50) + `"} 1` + "\n")
	}
	e, err := parse(strings.NewReader(b.String()))
	d := e.digest
	if err != nil || !d.Truncated || len(d.Values) > maxGroupSeries+strings.Count(example, "\n") {
		t.Errorf("%d values, truncated %v, err %v", len(d.Values), d.Truncated, err)
	}
}

// TestTruncationKeepsHistogramsWhole: with more peers than there is room for, each histogram is whole or
// missing. Without its upper buckets, every quantile would be too low.
func TestTruncationKeepsHistogramsWhole(t *testing.T) {
	const buckets = 16
	var b strings.Builder
	b.WriteString(example)
	for peer := range 20 {
		for i := range buckets {
			fmt.Fprintf(&b, "etcd_network_peer_round_trip_time_seconds_bucket{To=\"b%d\",le=\"%g\"} %d\n", peer, 0.0001*math.Pow(2, float64(i)), i)
		}
		fmt.Fprintf(&b, "etcd_network_peer_round_trip_time_seconds_sum{To=\"b%d\"} 1\n", peer)
		fmt.Fprintf(&b, "etcd_network_peer_round_trip_time_seconds_count{To=\"b%d\"} %d\n", peer, buckets)
	}
	e, err := parse(strings.NewReader(b.String()))
	etcdtest.OK(t, err)
	whole := 0
	for _, h := range e.digest.Histograms {
		if len(h.Labels) == 0 || h.Labels[0] == "a1" {
			continue
		}
		whole++
		if len(h.Buckets) != buckets || h.Count != buckets {
			t.Errorf("the histogram of peer %s has %d of %d buckets", h.Labels[0], len(h.Buckets), buckets)
		}
	}
	if whole < 10 || whole == 20 || !e.digest.Truncated {
		t.Errorf("%d histograms of 20, truncated %v", whole, e.digest.Truncated)
	}
}

// The result does not depend on how the text is split, or on how its last line ends.
func TestParseIgnoresChunkingAndLineEndings(t *testing.T) {
	text := example + quotaMetric + " 1e+09"
	whole, err := parse(strings.NewReader(text))
	etcdtest.OK(t, err)
	if whole.quota != cluster.Known(1e9) {
		t.Errorf("the quota on the last line is %v", whole.quota)
	}
	for name, r := range map[string]io.Reader{
		"bytes":         iotest.OneByteReader(strings.NewReader(text)),
		"halves":        iotest.HalfReader(strings.NewReader(text)),
		"Windows lines": strings.NewReader(strings.ReplaceAll(text, "\n", "\r\n")),
	} {
		if e, err := parse(r); err != nil || !reflect.DeepEqual(e, whole) {
			t.Errorf("%s: %+v, err %v, want %+v", name, e, err, whole)
		}
	}
	for _, r := range []io.Reader{strings.NewReader(text + strings.Repeat("x", maxLine)), iotest.TimeoutReader(iotest.OneByteReader(strings.NewReader(text)))} {
		if e, err := parse(r); err == nil {
			t.Errorf("a partial exposition gives %+v", e)
		}
	}
}

func TestParseInterpretsQuotaMetric(t *testing.T) {
	for _, test := range []struct {
		text string
		want cluster.Opt[float64]
	}{
		{"1.6777216e+07", cluster.Known[float64](16 << 20)},
		{"0", cluster.Known[float64](2 << 30)},
		{"-1", cluster.Known(math.Inf(1))},
		{"1e300", cluster.Opt[float64]{}},
		{"+Inf", cluster.Opt[float64]{}},
		{"NaN", cluster.Opt[float64]{}},
		{"much", cluster.Opt[float64]{}},
	} {
		e, err := parse(strings.NewReader(example + quotaMetric + " " + test.text + "\n"))
		if err != nil || e.quota != test.want {
			t.Errorf("%s: quota %v, err %v, want %v", test.text, e.quota, err, test.want)
		}
	}
}

func BenchmarkParse(b *testing.B) {
	e := etcdtest.New(b, etcdtest.Options{Members: 1})
	r := New(Options{})
	b.Cleanup(r.Close)
	body, err := r.open(b.Context(), r.newSource(Target{URL: e.Endpoints()[0]}))
	etcdtest.OK(b, err)
	text, err := io.ReadAll(body)
	etcdtest.OK(b, err)
	etcdtest.OK(b, body.Close())
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	for b.Loop() {
		_, err := parse(bytes.NewReader(text))
		etcdtest.OK(b, err)
	}
}

// FuzzParse: for any input, the digest is bounded, sorted and without duplicate series.
func FuzzParse(f *testing.F) {
	f.Add(example)
	f.Add(`etcd_server_id{server_id="`)
	f.Add("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"x\"} -1\nprocess_open_fds 1e400\n")
	f.Add("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"1\"} 1\netcd_disk_wal_fsync_duration_seconds_bucket{le=\"1.0\"} 2\n")
	f.Add("etcd_disk_wal_fsync_duration_seconds_sum NaN\nprocess_open_fds\t7 1700000000000\n")
	f.Add("etcd_network_peer_round_trip_time_seconds_count{To=\"a\\\\\\n\\\"\xff\",} 4\n")
	f.Add("grpc_server_handled_total{grpc_code=\"OK\",grpc_code=\"OK\"} 1 # {} 1\n")
	f.Fuzz(func(t *testing.T, text string) {
		e, err := parse(strings.NewReader(text))
		if err != nil {
			return
		}
		d := e.digest
		series := map[string]int{}
		for _, v := range d.Values {
			series[v.Name]++
		}
		for _, h := range d.Histograms {
			series[h.Name] += 1 + len(h.Buckets)
			wantLabels(t, h.Labels)
			if !slices.IsSortedFunc(h.Buckets, func(a, b cluster.DigestBucket) int { return cmp.Or(cmp.Compare(a.Upper, b.Upper), -1) }) {
				t.Errorf("buckets %v", h.Buckets)
			}
			if math.IsNaN(h.Sum) {
				t.Errorf("the sum of %s is not a number", h.Name)
			}
		}
		for name, n := range series {
			if n > 2*maxGroupSeries { // Requests form two groups.
				t.Errorf("%d series of %s", n, name)
			}
		}
		seen := map[string]bool{}
		for _, v := range d.Values {
			wantLabels(t, v.Labels)
			key := v.Name + "\x00" + strings.Join(v.Labels, "\x00")
			if seen[key] || math.IsNaN(v.Value) {
				t.Errorf("%+v", v)
			}
			seen[key] = true
		}
	})
}

func wantLabels(t *testing.T, values []string) {
	t.Helper()
	for _, l := range values {
		if l != cluster.SafeLabel(l) {
			t.Errorf("label value %q", l)
		}
	}
}

// FuzzQuota: a quota is a positive number of bytes, or unknown.
func FuzzQuota(f *testing.F) {
	for _, seed := range []string{"2.147483648e+09", "0", "-1", "NaN", "+Inf", "1e300", "x", "5 1700000000000", ""} {
		f.Add("# TYPE " + quotaMetric + " gauge\n" + quotaMetric + " " + seed + "\n")
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := parse(strings.NewReader("process_open_fds 7\n" + text))
		if v := e.quota.V; err == nil && e.quota.OK && !(v > 0 && (v <= cluster.MaxBytes || math.IsInf(v, 1))) {
			t.Errorf("%q gives a quota of %v", text, v)
		}
	})
}
