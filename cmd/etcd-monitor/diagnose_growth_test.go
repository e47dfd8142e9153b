package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// The quota is 2048 MiB.
func TestDiagnoseReportsFastDatabaseGrowth(t *testing.T) {
	for name, test := range map[string]struct {
		size, rate float64 // MiB, and MiB per second
		seconds    float64 // for which it grows
		step       float64 // MiB by which the file grows when it runs out of free pages
		caution    bool
		code       int
		finding    string
	}{
		"full in minutes":       {size: 1000, rate: 5, seconds: 60, code: exitDegraded, finding: "database_filling_up"},
		"full in an hour":       {size: 1000, rate: 0.3, seconds: 60, finding: "database_growing"},
		"flood of a small file": {size: 10, rate: 5, seconds: 60, finding: "database_growing"},
		"one burst":             {size: 1000, rate: 50, seconds: 1},
		"full in a day":         {size: 1000, rate: 0.01, seconds: 60},

		"free pages fill first":     {size: 1010, rate: 5, seconds: 60, step: 100, finding: "database_growing", caution: true},
		"the file grows once":       {size: 995, rate: 5, seconds: 60, step: 100, finding: "database_growing", caution: true},
		"one burst into free pages": {size: 1010, rate: 50, seconds: 1, step: 100},
		"between two compactions":   {size: 1010, rate: 0.5, seconds: 60, step: 100},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				member, began := fake.New(t, 1).Server(0), time.Now()
				member.SetScript(fake.Script{Status: func(r *pb.StatusResponse) {
					grown := test.rate * min(time.Since(began).Seconds(), test.seconds)
					r.DbSize = int64((test.size + grown) * (1 << 20))
					r.DbSizeInUse = r.GetDbSize()
					if test.step > 0 {
						r.DbSize = int64(math.Ceil((test.size+grown)/test.step) * test.step * (1 << 20))
					}
				}})

				out := diagnosis(t, test.code, "--duration=5s --endpoints="+member.URL)
				if got := regexp.MustCompile(`database_\w+`).FindString(out); got != test.finding {
					t.Errorf("the finding is %q, want %q:\n%s", got, test.finding, out)
				}
				if got := strings.Contains(out, "Caution"); got != test.caution {
					t.Errorf("caution: %t, want %t", got, test.caution)
				}
			})
		})
	}
}

// These shapes follow those of etcd 3.7 during a steady stream of large puts. There is one size per second.
func TestDiagnoseSeesGrowthThatFreedPagesHide(t *testing.T) {
	for name, mebibytes := range map[string][]int64{
		"no net rise": {867, 852, 858, 885, 870, 897},
		"a plateau":   {828, 834, 852, 846, 852, 870},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				member, began := fake.New(t, 1).Server(0), time.Now()
				member.SetScript(fake.Script{Status: func(r *pb.StatusResponse) {
					second := min(int(time.Since(began).Seconds()), len(mebibytes)-1)
					r.DbSize, r.DbSizeInUse = 904<<20, mebibytes[second]<<20
				}})

				diagnosis(t, cli.ExitOK, "--duration=5s --endpoints="+member.URL, "Caution", "database_growing")
			})
		})
	}
}

// With this duration, the staggered starts of the clusters cover a whole polling interval.
func TestDiagnoseSeesGrowthInClustersThatStartLate(t *testing.T) {
	const clusters = 27
	simulated.Run(t, func(t *testing.T) {
		member, began := fake.New(t, 1).Server(0), time.Now()
		member.SetScript(fake.Script{Status: func(r *pb.StatusResponse) {
			r.DbSize = int64((1000 + 20*time.Since(began).Seconds()) * (1 << 20))
			r.DbSizeInUse = r.GetDbSize()
		}})

		text := []byte("clusters:\n")
		for i := range clusters {
			text = fmt.Appendf(text, "  - {name: c%d, endpoints: ['%s']}\n", i, member.URL)
		}
		path := filepath.Join(t.TempDir(), "monitor.yml")
		etcdtest.OK(t, os.WriteFile(path, text, 0o600))

		out := diagnosis(t, exitDegraded, "--duration=2s --config.file="+path)
		if got := strings.Count(out, "[database_filling_up]"); got != clusters {
			t.Errorf("%d of %d clusters are filling up", got, clusters)
		}
	})
}
