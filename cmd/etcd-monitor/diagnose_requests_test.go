package main

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestDiagnoseReportsSlowWritesSeenWhileRunning(t *testing.T) {
	const histogram = `etcd_server_request_duration_seconds_bucket{success="true",type="Put",le="1.024"} 0
etcd_server_request_duration_seconds_bucket{success="true",type="Put",le="2.048"} %[1]d
etcd_server_request_duration_seconds_sum{success="true",type="Put"} %[2]g
etcd_server_request_duration_seconds_count{success="true",type="Put"} %[1]d
`
	simulated.Run(t, func(t *testing.T) {
		members, idle := fake.New(t, 1), new(fake.Activity).Metrics()
		members.SetMetricsText(idle)
		for writes := 1; writes <= 2; writes++ {
			time.AfterFunc(time.Duration(writes)*1800*time.Millisecond, func() {
				members.SetMetricsText(idle + fmt.Sprintf(histogram, writes, 1.8*float64(writes)))
			})
		}

		out := diagnosis(t, exitDegraded, "--duration=5s --endpoints="+members.Server(0).URL, "[writes_slow]", "REQUEST LATENCY")
		if !regexp.MustCompile(`fake-0 +write +2 +1\.5\d* s .* 2\n`).MatchString(out) {
			t.Error("the table lacks the two writes")
		}
	})
}
