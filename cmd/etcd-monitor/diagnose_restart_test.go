package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestDiagnoseTellsRestartFromOutageAndCrashLoop(t *testing.T) {
	for name, test := range map[string]struct {
		outages                int
		length                 time.Duration
		sameProcess, noMetrics bool
		exitCode               int
		want, unwanted         string
	}{
		"between two rounds":                {outages: 1, length: time.Second, want: "[member_restarted]", unwanted: "cause_unknown"},
		"a reboot":                          {outages: 1, length: 3 * time.Minute, want: "is up again after a restart", unwanted: "cause_unknown"},
		"a crash loop":                      {outages: 3, length: time.Second, exitCode: exitDegraded, want: "fake-0 keeps restarting", unwanted: "member_restarted"},
		"a crash loop without metrics":      {outages: 3, length: time.Minute, noMetrics: true, exitCode: exitDegraded, want: "fake-0 went down at least 3 times", unwanted: "keeps"},
		"outages that the process survives": {outages: 3, length: time.Minute, sameProcess: true, want: "is up again", unwanted: "restart"},
		"no restart":                        {outages: 1, length: time.Minute, sameProcess: true, want: "is up again.", unwanted: "restart"},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				members := fake.New(t, 1)
				setProcess := func(started time.Time, cpuSeconds int) {
					metrics := strings.Replace(new(fake.Activity).Metrics(), "9e8", fmt.Sprintf("%d.0", started.Unix()), 1)
					members.SetMetricsText(metrics + fmt.Sprintln("process_cpu_seconds_total", cpuSeconds))
					if test.noMetrics {
						members.SetMetricsText("")
					}
				}
				setProcess(time.Now().Add(-time.Hour), 100)
				args := exportOnSimulatedNetwork(t, members, "")

				for i := range test.outages {
					members.Server(0).Kill()
					time.Sleep(test.length)
					if !test.sameProcess {
						setProcess(time.Now(), 1+i) // Each process lives to use more CPU time than the last.
					}
					members.Server(0).Restart()
					members.Elect(0)
					time.Sleep(30 * time.Second)
				}

				report, _, _ := strings.Cut(diagnosis(t, test.exitCode, args, test.want), "MEMBERS")
				if strings.Contains(report, test.unwanted) {
					t.Errorf("the report contains %q", test.unwanted)
				}
			})
		})
	}
}
