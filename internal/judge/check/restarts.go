package check

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// MemberRestarting is the ID of the check for a crash loop.
const MemberRestarting ID = "member_restarting"

var memberRestarting = Check{
	ID: MemberRestarting, Meaning: "A member keeps restarting.", Needs: []Source{MemberMetrics, ClientAPI},
	Traits: Remembered, Alert: "EtcdMemberRestarting",
	Limits: fmt.Sprintf("It takes %d restarts within an hour, which only a running exporter can count, "+
		"or one more if all members take turns. "+
		"Outages count too, unless the member's metrics show that its process survived them.", cause.CrashLoopRestarts),
	Steps: func(s *Situation, f Finding) []display.Step {
		return s.readLog(onHostPhrase(f.Member) + ", read the log. If it shows no reason, the process was probably killed:")
	},
}

// Restarts counts the signs that a member has restarted in the last hour.
type Restarts struct {
	InMetrics int  // resets of its counters, which show even the briefest restart
	Outages   int  // these show a member whose metrics cannot be read, or that does not live until they are
	Rolling   bool // they were rolling restarts of all members
}

// findCrashLoop reports only a warning, because the cluster serves between two crashes.
func findCrashLoop(s *detectorRun, m *cluster.Member) {
	r := s.Restarts[m.ID]
	if r.Rolling {
		return
	}

	switch {
	case r.InMetrics >= cause.CrashLoopRestarts:
		s.add(MemberRestarting, cluster.Warning, m.Label, "Member %s keeps restarting: at least %d times in the last hour.", m.Label, r.InMetrics)
	case r.Outages >= cause.CrashLoopRestarts:
		f := s.add(MemberRestarting, cluster.Warning, m.Label,
			"Member %s went down at least %d times in the last hour. Only its log shows whether it crashed.", m.Label, r.Outages)
		f.Source = ClientAPI
	}
}
