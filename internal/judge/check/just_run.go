package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Many steps suggest running diagnose. This file stops diagnose from suggesting the command that the user has
// just run.

// withoutDiagnoseStep removes the step that queries the members if diagnose has just done so. Client errors keep
// the step, because the client may reach the members by a different route.
func (s *Situation) withoutDiagnoseStep(steps []display.Step, c *Check) []display.Step {
	asks := func(step display.Step) bool { return slices.Contains(step.Commands, diagnoseCommand) }
	if !s.InDiagnose || c.Subject == ClientErrors || !slices.ContainsFunc(steps, asks) {
		return steps
	}

	steps = slices.DeleteFunc(slices.Clone(steps), asks)
	if len(steps) == 0 {
		return singleStep("Follow the runbook:", RunbookCommand(RunbookName(c.Runbook)))
	}
	return steps
}

// allOnThisHost reports whether this host was inspected and all known endpoints and peer URLs point to it.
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
			u, _ = host.ParseURL("http://" + address) // An endpoint may omit the scheme.
		}
		socket, numeric := u.Socket()
		return !u.Unix() && (!numeric || !s.Host.Has(socket.Addr()))
	})
}

// diagnoseOnMemberHost returns a step that runs diagnose on a member's host. If all members are on this host,
// the step contains only the alternative text.
func (s *Situation) diagnoseOnMemberHost(text, instead string) display.Step {
	if s.allOnThisHost() {
		return display.Do(instead)
	}
	return display.Do(text, "sudo etcd-monitor diagnose")
}

// statusCommands returns the commands that show whether a member is running. On an unknown platform, that is
// diagnose. If diagnose has already inspected the only host, the commands list what it would miss: processes
// with other names, and all containers.
func (s *Situation) statusCommands(site platform.Site) []string {
	if site.Known() || !s.allOnThisHost() {
		return site.Status()
	}
	return []string{"pgrep -af etcd", "# If it has a container, find that, and read its log. With Docker:", "docker ps -a"}
}
