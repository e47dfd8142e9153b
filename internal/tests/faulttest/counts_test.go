package faulttest

import (
	"cmp"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Simulations and most recordings have only what an exporter measures. This file adds what it derives from that.

const ofMember = "etcd_monitor_member_"

// derivedMetrics are added by withCounts and addFloors, from sourceMetrics and others that the rules read.
var (
	derivedMetrics = []string{
		ofMember + "down", ofMember + "requests_total", ofMember + "request_errors_total", "etcd_monitor_probes_slow_total",
		ofMember + "peer_round_trip_p25_floor_seconds",
	}
	sourceMetrics = []string{
		ofMember + "wal_fsync_duration_seconds_sum", ofMember + "backend_commit_duration_seconds_sum",
		ofMember + "backend_commit_duration_seconds_bucket", ofMember + "peer_round_trip_duration_seconds_bucket",
	}
)

var labelPair = regexp.MustCompile(`(\w+)="([^"]*)"`)

// labelOf returns the value of a label in the name of a series.
func labelOf(series, label string) string {
	for _, pair := range labelPair.FindAllStringSubmatch(series, -1) {
		if pair[1] == label {
			return pair[2]
		}
	}
	return ""
}

// renamed returns the name of a series with another metric, and without some labels.
func renamed(series, metric string, without ...string) string {
	pairs := slices.DeleteFunc(labelPair.FindAllString(series, -1), func(pair string) bool {
		label, _, _ := strings.Cut(pair, "=")
		return slices.Contains(without, label)
	})
	return metric + "{" + strings.Join(pairs, ",") + "}"
}

// withCounts adds the series that an exporter with a chosen name and the default limits would have, unless they exist.
func withCounts(series map[string][]float64) map[string][]float64 {
	added := map[string][]float64{}
	add := func(name string, values []float64, convert func(float64) float64) {
		if added[name] == nil {
			added[name] = slices.Repeat([]float64{math.NaN()}, len(values))
		}
		for i, v := range values {
			if !math.IsNaN(v) {
				added[name][i] = convert(v) + zeroIfAbsent(added[name][i])
			}
		}
	}

	for name, values := range series {
		switch metric, _, _ := strings.Cut(name, "{"); metric {
		case "etcd_monitor_cluster_up":
			withLabel := func(metric, pair string) string { return strings.Replace(renamed(name, metric), "}", ","+pair+"}", 1) }
			add(withLabel("etcd_monitor_cluster_identity", `subject="name"`), values, func(float64) float64 { return 1 })
			for _, limit := range config.Thresholds(nil).Effective(0, false) {
				add(withLabel("etcd_monitor_threshold", `name="`+limit.Name+`"`), values, func(float64) float64 { return limit.Value })
			}
		case ofMember + "up":
			add(renamed(name, ofMember+"down"), values, func(up float64) float64 { return 1 - up })
		case ofMember + "grpc_requests_total":
			labels := []string{labelOf(name, "service"), labelOf(name, "method"), labelOf(name, "code")}
			if (cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: labels}).CountsUnaryRequests() {
				isError := oneIf(cluster.IsServerError(labels[2]))
				add(renamed(name, ofMember+"requests_total", "service", "method", "code"), values, func(n float64) float64 { return n })
				add(renamed(name, ofMember+"request_errors_total", "service", "method", "code"), values, func(n float64) float64 { return n * isError })
			}
		case "etcd_monitor_probes_answered_total":
			added[renamed(name, "etcd_monitor_probes_slow_total")] = slowProbes(series, name)
		}
	}

	for name := range series {
		metric, _, _ := strings.Cut(name, "{")
		maps.DeleteFunc(added, func(other string, _ []float64) bool { return strings.HasPrefix(other, metric+"{") })
	}
	maps.Copy(series, added)
	return series
}

func zeroIfAbsent(v float64) float64 {
	if math.IsNaN(v) {
		return 0
	}
	return v
}

// slowProbes counts the answered probes beyond the bucket of the default limit.
func slowProbes(series map[string][]float64, answered string) []float64 {
	fast := series[strings.Replace(renamed(answered, "etcd_monitor_probe_duration_seconds_bucket"), "}", `,le="0.1"}`, 1)]
	slow := minus(series[answered], series[answered])
	if fast != nil {
		slow = minus(series[answered], fast)
	}
	return slow
}

// floorMetrics maps the histograms of a digest to the gauges of their floors.
var floorMetrics = map[string]string{
	cluster.DigestWALFsync:      ofMember + "wal_fsync_p99_floor_seconds",
	cluster.DigestBackendCommit: ofMember + "backend_commit_p99_floor_seconds",
	cluster.DigestPeerRoundTrip: ofMember + "peer_round_trip_p25_floor_seconds",
}

// addFloors replaces the recorded floors. These look back for longer than a recorded fault lasts, so stretching them
// would preserve a mixture of two phases.
func addFloors(series map[string][]run) {
	for histogram, gauge := range floorMetrics {
		maps.DeleteFunc(series, func(name string, _ []run) bool { return strings.HasPrefix(name, gauge+"{") })

		buckets := map[string][]string{} // by the gauge's series
		for name := range series {
			if strings.HasPrefix(name, ofMember+histogram+"_bucket{") {
				buckets[renamed(name, gauge, "le")] = append(buckets[renamed(name, gauge, "le")], name)
			}
		}
		for name, own := range buckets {
			series[name] = runsOf(floorsOf(digestsOf(series, histogram, own)))
		}
	}
}

// digestsOf returns a digest with one histogram for each scrape. It is empty if the scrape lacked the histogram.
func digestsOf(series map[string][]run, histogram string, buckets []string) []cluster.Digest {
	bound := func(bucket string) float64 {
		upper, _ := strconv.ParseFloat(labelOf(bucket, "le"), 64) // The exporter has written it.
		return upper
	}
	slices.SortFunc(buckets, func(a, b string) int { return cmp.Compare(bound(a), bound(b)) })

	counts := valuesOf(series[buckets[len(buckets)-1]])
	sums := valuesOf(series[renamed(buckets[0], ofMember+histogram+"_sum", "le")])
	digests := make([]cluster.Digest, len(counts))
	for i, count := range counts {
		h := cluster.DigestHistogram{Name: histogram, Labels: []string{"peer"}, Count: uint64(zeroIfAbsent(count))}
		if sums != nil {
			h.Sum = sums[i]
		}
		if !math.IsNaN(count) {
			digests[i] = cluster.Digest{At: epoch.Add(time.Duration(i) * scrapeEvery), Histograms: []cluster.DigestHistogram{h}}
		}
	}

	for _, bucket := range buckets[:len(buckets)-1] {
		upper := bound(bucket)
		for i, count := range valuesOf(series[bucket]) {
			if h := digests[i].Histograms; h != nil {
				h[0].Buckets = append(h[0].Buckets, cluster.DigestBucket{Upper: upper, Count: uint64(count)})
			}
		}
	}
	return digests
}

// floorsOf moves the exporter's window over the digests. Like the exporter, it starts anew when the member has.
func floorsOf(digests []cluster.Digest) []float64 {
	floors := slices.Repeat([]float64{math.NaN()}, len(digests))
	var window fleet.FloorWindow
	var last uint64
	for i, d := range digests {
		if d.Histograms == nil {
			continue
		}
		if d.Histograms[0].Count < last {
			window = nil
		}
		last = d.Histograms[0].Count

		var found cluster.Floors
		window, found = window.Advance(d)
		floors[i] = found.WALFsync.Or(found.BackendCommit.Or(math.NaN()))
		if len(found.RoundTrips) > 0 {
			floors[i] = found.RoundTrips[0].Seconds
		}
	}
	return floors
}

// valuesOf is the opposite of runsOf.
func valuesOf(runs []run) (values []float64) {
	for _, r := range runs {
		for i := range r.Scrapes {
			values = append(values, r.First+float64(i)*r.Step)
		}
	}
	return values
}
