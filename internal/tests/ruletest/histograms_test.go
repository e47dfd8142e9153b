package ruletest

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// storage is a way in which Prometheus stores histograms.
type storage struct {
	name    string
	classic bool // it keeps the series _bucket and _count
	custom  bool // it converts them, as with convert_classic_histograms_to_nhcb
	own     bool // it takes the exponential histogram of the probes, as with scrape_native_histograms
}

var (
	asClassic     = storage{name: "classic", classic: true}
	asConverted   = storage{name: "converted", custom: true}
	asExponential = storage{name: "exponential", custom: true, own: true}
	asBoth        = storage{name: "both", classic: true, custom: true, own: true}
)

const probeHistogram = "etcd_monitor_probe_duration_seconds"

// counters has the counter that a real target exports next to a histogram, and that grows with
// its samples. Tests that are written for classic buckets have no reason to list it.
var counters = map[string]string{
	probeHistogram: "etcd_monitor_probes_answered_total",
	"etcd_monitor_member_wal_fsync_duration_seconds":      "etcd_monitor_member_proposals_committed",
	"etcd_monitor_member_backend_commit_duration_seconds": "etcd_monitor_member_proposals_committed",
	"etcd_disk_wal_fsync_duration_seconds":                "etcd_server_proposals_committed_total",
	"etcd_disk_backend_commit_duration_seconds":           "etcd_server_proposals_committed_total",
	"grpc_server_handling_seconds":                        "grpc_server_handled_total",
	"etcd_server_request_duration_seconds":                "grpc_server_handled_total",
}

var (
	inputSeries = regexp.MustCompile(`^      - \{series: '([\w:]+)(?:\{(.*)\})?', values: '([^']*)'\}`)
	upperBound  = regexp.MustCompile(`,le="([^"]+)"|^le="([^"]+)",?`)
	// gRPC's labels for those of etcd_server_request_duration_seconds.
	asMethod = strings.NewReplacer(`,type="`, `,grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="`, "ReadonlyTxn", "Txn", `success="`, `grpc_code="`)
)

// input returns the line of a series in a test.
func input(name, labels, values string) string {
	return fmt.Sprintf("      - {series: '%s{%s}', values: '%s'}\n", name, labels, values)
}

// histogram has the classic series of one histogram.
type histogram struct {
	name, labels string
	buckets      map[float64][]float64 // by upper bound
	count        []float64
}

// store returns a test file whose histograms are stored in this way, and how many there are.
func (s storage) store(text string) (out string, changed int) {
	if !s.custom {
		return text, 0
	}

	tests := strings.Split(text, nextTest)
	if strings.Contains(text, "- name: 'nothing but normal days'") {
		tests = append(tests[:1], byJob(tests[1])...)
	}
	for i, test := range tests {
		rest, all := histogramsOf(test)
		if s.classic {
			rest = test
		}

		var added string
		for _, h := range all {
			changed++
			added += input(h.name, h.labels, h.native(s.own && h.name == probeHistogram))

			counter, labels := counters[h.name], asMethod.Replace(h.labels)
			if counter != "" && !strings.Contains(rest+added, "'"+counter+"{"+labels+"}'") {
				added += input(counter, labels, without(h.count, nil, false))
			}
		}
		tests[i] = strings.Replace(rest, "    input_series:\n", "    input_series:\n"+added, 1)
	}
	return strings.Join(tests, nextTest), changed
}

var jobLabel = regexp.MustCompile(`\bjob="[^"]*"`)

// byJob makes a test of each job in one that expects nothing. promtool allows a query 10 000
// samples, and a native histogram counts as several.
func byJob(test string) []string {
	var tests []string
	for _, job := range slices.Compact(slices.Sorted(slices.Values(jobLabel.FindAllString(test, -1)))) {
		lines := slices.DeleteFunc(slices.Collect(strings.Lines(test)), func(line string) bool {
			return inputSeries.MatchString(line) && !strings.Contains(line, job)
		})
		tests = append(tests, strings.Join(lines, ""))
	}
	return tests
}

// histogramsOf takes the classic histograms out of a test.
func histogramsOf(test string) (rest string, all []*histogram) {
	var kept strings.Builder
	for line := range strings.Lines(test) {
		m := inputSeries.FindStringSubmatch(line)
		if m == nil || !partOf.MatchString(m[1]) || strings.Contains(m[1], ":") {
			kept.WriteString(line)
			continue
		}

		name, labels := partOf.ReplaceAllString(m[1], ""), upperBound.ReplaceAllString(m[2], "")
		at := slices.IndexFunc(all, func(h *histogram) bool { return h.name == name && h.labels == labels })
		if at < 0 {
			at = len(all)
			all = append(all, &histogram{name: name, labels: labels, buckets: map[float64][]float64{}})
		}

		if le := upperBound.FindStringSubmatch(m[2]); le != nil {
			bound, err := strconv.ParseFloat(le[1]+le[2], 64)
			if err != nil {
				panic("rules/tests: " + err.Error())
			}
			all[at].buckets[bound] = expand(m[3])
		} else if strings.HasSuffix(m[1], "_count") {
			all[at].count = expand(m[3])
		}
	}

	for _, h := range all {
		if h.name == probeHistogram {
			h.count = probesIn(test, h.labels)
		}
		h.complete()
	}
	return kept.String(), all
}

// probesIn returns the count of a histogram of probes, from the counters in a test.
func probesIn(test, labels string) []float64 {
	values := map[string][]float64{}
	for line := range strings.Lines(test) {
		m := inputSeries.FindStringSubmatch(line)
		if m != nil && !strings.Contains(m[3], "{{") && strings.Replace(m[2], `,reason="timeout"`, "", 1) == labels {
			values[m[1]] = expand(m[3])
		}
	}
	return withTimeouts(values["etcd_monitor_probes_answered_total"], values["etcd_monitor_probe_errors_total"])
}

// withTimeouts adds the timeouts to the answers, where both have a sample.
func withTimeouts(answers, timeouts []float64) []float64 {
	for i := range min(len(answers), len(timeouts)) {
		if !math.IsInf(timeouts[i], 0) {
			answers[i] += timeouts[i]
		}
	}
	return answers
}

// complete adds the series that a test has left out because it does not need them.
func (h *histogram) complete() {
	if len(h.buckets) == 0 {
		h.buckets[0.001] = h.count
	}
	if h.count == nil {
		h.count = h.buckets[slices.Max(slices.Collect(maps.Keys(h.buckets)))]
	}
	if h.buckets[math.Inf(1)] == nil {
		h.buckets[math.Inf(1)] = h.count
	}
}

// native returns the values of the native histogram, in promtool's notation.
func (h *histogram) native(exponential bool) string {
	bounds := slices.Sorted(maps.Keys(h.buckets))

	var values []string
	for k, total := range h.buckets[math.Inf(1)] {
		if total == gone || total == nothing {
			values = append(values, without([]float64{total}, nil, false))
			continue
		}

		counts, below := make([]float64, len(bounds)), 0.0
		for i, bound := range bounds {
			if b := h.buckets[bound]; k < len(b) && b[k] > below {
				// Rounding errors must not look like a reset of the counter.
				counts[i], below = math.Round((b[k]-below)*1e6)/1e6, b[k]
			}
		}

		layout := fmt.Sprintf("schema:-53 custom_values:%v", bounds[:len(bounds)-1])
		if exponential {
			layout, counts = spread(bounds, counts)
		}
		values = append(values, fmt.Sprintf("{{%s count:%f buckets:%f}}", layout, below, counts))
	}
	return strings.Join(values, " ")
}

// spread puts the samples of each classic bucket into the last exponential one that ends within it.
// Bucket i ends at 2^(i/4), as in the exporter.
func spread(bounds, counts []float64) (layout string, buckets []float64) {
	index := func(bound float64) int { return int(math.Floor(4 * math.Log2(min(bound, 32)))) }

	lowest := index(bounds[0])
	buckets = make([]float64, index(math.Inf(1))-lowest+1)
	for i, bound := range bounds {
		buckets[index(bound)-lowest] += counts[i]
	}
	return fmt.Sprintf("schema:2 offset:%d", lowest), buckets
}
