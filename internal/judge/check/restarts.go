package check

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// MemberRestarting is the ID of the check for a crash loop.
const MemberRestarting ID = "member_restarting"

var memberRestarting = Check{
	ID: MemberRestarting, Meaning: "A member keeps restarting.", Needs: []Source{MemberMetrics}, Alert: "EtcdMemberRestarting",
	Limits: fmt.Sprintf("It takes %d restarts within an hour, which only a running exporter can count.", cause.CrashLoopRestarts),
	Steps: func(s *Situation, f Finding) []display.Step {
		return s.readLog(onHostPhrase(f.Member) + ", read the log. If it shows no reason, the process was probably killed:")
	},
}

// RestartFindings returns a finding for each member that is in a crash loop. restarts holds the times of each
// member's latest restarts, oldest first, by its label.
func RestartFindings(restarts map[string][]time.Time, now time.Time) (found []Finding) {
	for _, member := range slices.Sorted(maps.Keys(restarts)) {
		recent := slices.DeleteFunc(slices.Clone(restarts[member]), func(at time.Time) bool { return now.Sub(at) > time.Hour })
		if len(recent) < cause.CrashLoopRestarts {
			continue
		}

		found = append(found, Finding{
			ID: MemberRestarting, Severity: cluster.Warning, Member: member,
			Text: fmt.Sprintf("Member %s keeps restarting: at least %d times in the last hour.", member, len(recent)),
		})
	}
	return found
}
