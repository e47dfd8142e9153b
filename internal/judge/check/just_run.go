package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Many steps lead to diagnose. This file keeps diagnose itself from printing the command that was just run.

// withoutJustRun leaves out the step that asks the members, if we just have. A client may have another way to them.
func (s *Situation) withoutJustRun(steps []display.Step, c *Check) []display.Step {
	asks := func(step display.Step) bool { return slices.Contains(step.Commands, askMembers) }
	if !s.InDiagnose || c.Subject == ClientErrors || !slices.ContainsFunc(steps, asks) {
		return steps
	}

	steps = slices.DeleteFunc(slices.Clone(steps), asks)
	if len(steps) == 0 {
		return do("Follow the runbook:", showRunbook+RunbookName(c.Runbook))
	}
	return steps
}

// allOnThisHost reports whether we have looked at the only host that is known to have members.
func (s *Situation) allOnThisHost() bool {
	if s.Host == nil {
		return false
	}

	listed := s.Verdict.List
	for _, m := range s.Host.Members {
		listed = slices.Concat(listed, m.Data.Stored.Or(host.Stored{}).Members)
	}

	addresses := slices.Clone(s.Configured)
	for _, m := range listed {
		addresses = append(addresses, m.PeerURLs...)
	}
	return !slices.ContainsFunc(addresses, func(address string) bool {
		u, err := host.ParseURL(address)
		if err != nil {
			u, _ = host.ParseURL("http://" + address) // An endpoint needs no scheme.
		}
		socket, numeric := u.Socket()
		return !u.Unix() && (!numeric || !s.Host.Has(socket.Addr()))
	})
}

// diagnoseThere returns a step that runs diagnose on the host of a member. If that is this host, it says what to do instead.
func (s *Situation) diagnoseThere(text, instead string) display.Step {
	if s.allOnThisHost() {
		return display.Do(instead)
	}
	return display.Do(text, "sudo etcd-monitor diagnose")
}

// status returns the commands that show whether a member runs. For an unknown platform, that is diagnose,
// or else a look where diagnose does not: at processes of other names, and at all containers.
func (s *Situation) status(site platform.Site) []string {
	if site.Known() || !s.allOnThisHost() {
		return site.Status()
	}
	return []string{"pgrep -af etcd", "# If it has a container, find that, and read its log. With Docker:", "docker ps -a"}
}
