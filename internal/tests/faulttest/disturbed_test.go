package faulttest

import (
	"math"
	"regexp"
	"slices"
	"strings"
)

// disturbed reports whether the machine was too busy while recording: on average, a probe or heartbeat per
// scrape was late although nothing was wrong. Stretched, that would be a second fault that never ends.
func (r recording) disturbed() bool {
	slow := 0.0
	for name, late := range r.series {
		if strings.HasPrefix(name, "etcd_monitor_probe_duration_seconds_bucket") && strings.HasSuffix(name, `le="0.1"}`) {
			late = minus(r.answered(name), late)
		} else if !strings.HasPrefix(name, "etcd_server_heartbeat_send_failures_total") {
			continue
		}
		for _, end := range []int{r.healthy, r.rounds - 1} {
			if n := late[end] - late[max(end-steady, 0)]; n > 0 {
				slow += n
			}
		}
	}
	return slow >= 2*steady
}

// answered returns the count of a bucket's histogram, without the probes that timed out.
func (r recording) answered(bucket string) []float64 {
	labels, ofProbes := strings.CutPrefix(bucket, "etcd_monitor_probe_duration_seconds_bucket")
	if !ofProbes {
		return r.series[lastBucket(bucket)]
	}
	return r.series["etcd_monitor_probes_answered_total"+labels[:strings.LastIndex(labels, `,le="`)]+"}"]
}

var slowness = regexp.MustCompile(`^\w+(probes_slow|slow_appl|slow_read_indexes|heartbeat_send_failures|stalls)\w*_total\{`)

// calm makes everything that was answered count as fast, except during a fault that is about latency.
// Errors and timeouts stay.
func (r recording) calm(s *scenario) {
	aboutLatency := slices.ContainsFunc(s.must, func(name string) bool {
		return strings.Contains(name, "Slow/") || strings.Contains(name, "Latency")
	})
	onlyFault := func(name string, counter []float64) {
		// A slow disk does not delay the probes between members.
		affected := aboutLatency && (!s.cluster.Fsync || !strings.Contains(name, "round_trip"))
		var sum, last float64
		for i, v := range counter {
			if math.IsNaN(v) {
				continue
			}
			if affected && r.healthy < i && i <= r.faulty {
				sum += max(v-last, 0)
			}
			counter[i], last = sum, v
		}
	}

	for name, values := range r.series {
		if slowness.MatchString(name) {
			onlyFault(name, values)
		}
		if strings.Contains(name, "_bucket{") && name != lastBucket(name) {
			all := r.answered(name)
			above := minus(all, values)
			onlyFault(name, above)
			r.series[name] = minus(all, above)
		}
	}
}
