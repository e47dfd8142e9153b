package main

import (
	"regexp"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// The quota is 2048 MiB.
func TestDiagnoseReportsFastDatabaseGrowth(t *testing.T) {
	for name, test := range map[string]struct {
		size, rate float64 // MiB, and MiB per second
		seconds    float64 // for which it grows
		code       int
		finding    string
	}{
		"full in minutes":       {size: 1000, rate: 5, seconds: 60, code: exitDegraded, finding: "database_filling_up"},
		"full in an hour":       {size: 1000, rate: 0.3, seconds: 60, finding: "database_growing"},
		"flood of a small file": {size: 10, rate: 5, seconds: 60, finding: "database_growing"},
		"one burst":             {size: 1000, rate: 50, seconds: 1},
		"full in a day":         {size: 1000, rate: 0.01, seconds: 60},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				member, began := fake.New(t, 1).Server(0), time.Now()
				member.SetScript(fake.Script{Status: func(r *pb.StatusResponse) {
					grown := test.rate * min(time.Since(began).Seconds(), test.seconds)
					r.DbSize = int64((test.size + grown) * (1 << 20))
					r.DbSizeInUse = r.GetDbSize()
				}})

				out := diagnosis(t, test.code, "--duration=5s --endpoints="+member.URL)
				if got := regexp.MustCompile(`database_\w+`).FindString(out); got != test.finding {
					t.Errorf("the finding is %q, want %q:\n%s", got, test.finding, out)
				}
			})
		})
	}
}
