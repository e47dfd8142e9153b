package check_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

var (
	destructive = regexp.MustCompile(`\b(rm|mv|del|delete|reset|restore|force-new-cluster|remove-member)\b`)
	// A command of a client counts as destructive unless it is known to only read.
	client    = regexp.MustCompile(`(^|\s)(etcdctl|etcdutl|ctl) `)
	onlyReads = regexp.MustCompile(` (endpoint \w+|(member|alarm|lease|user|role) list|get|census|(auth|snapshot) status|version|defrag --dry-run)\b`)
)

func destroys(command string) bool {
	return destructive.MatchString(command) || (client.MatchString(command) && !onlyReads.MatchString(command))
}

// TestLogOnlyStepsAreNotDestructive goes through all steps that explain can print, on each platform.
func TestLogOnlyStepsAreNotDestructive(t *testing.T) {
	harmless := map[string]bool{} // Most commands recur, and matching them is slow.
	for _, c := range check.All() {
		if !slices.Contains(c.Needs, check.Log) {
			continue
		}

		t.Run(string(c.ID), func(t *testing.T) {
			for _, s := range situationsOfLogs(c.ID) {
				plan := check.Plan(check.Advise(s.Logs.Findings, s))
				for _, step := range plan {
					for _, command := range step.Commands {
						if !harmless[command] && destroys(command) {
							t.Fatalf("on %q: %s", s.Config.Site.Name, step)
						}
						harmless[command] = true
					}
				}

				needsRepair := c.ID.Has(check.LosesData) || c.ID == check.AlarmActive
				if needsRepair && !strings.Contains(fmt.Sprint(plan), "etcd-monitor diagnose") {
					t.Fatalf("on %q, it does not lead to diagnose: %s", s.Config.Site.Name, plan)
				}
			}
		})
	}
}

// situationsOfLogs varies all that the steps for a log depend on.
func situationsOfLogs(id check.ID) (situations []check.Situation) {
	writers := []check.LoggedMember{{ID: "1"}, {ID: "2"}}
	for _, name := range append(platform.Names(), "") {
		for _, detail := range []string{"", cluster.Corrupt, cluster.NoSpace, check.OfClients, check.NotConnected, check.NameUnresolved} {
			for _, size := range []struct{ logs, voters int }{{1, 0}, {1, 1}, {1, 3}, {2, 0}, {2, 3}} {
				s := check.Situation{Logs: logsOf(id, writers[:size.logs]...), LogAlone: true}
				s.Logs.Findings[0].Detail = detail
				s.Logs.Voters = cluster.Opt[int]{V: size.voters, OK: size.voters > 0}
				s.Config.Site.Name = platform.Name(name)
				situations = append(situations, s)
			}
		}
	}
	return situations
}
