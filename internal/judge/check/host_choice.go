package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// clusterChoiceFindings returns findings which warn that the detected cluster may not be the one that the user meant. They
// are omitted if the detected cluster has problems of its own, because they would only distract.
func clusterChoiceFindings(here *host.Host, e *Evidence, h Health) (found []Finding) {
	for _, d := range here.Doubts() {
		if h.State == cluster.Unhealthy || d.Stopped != nil && (!h.WorksNow() || mayBeHiddenResponder(here, d.Stopped, e)) {
			continue
		}

		found = append(found, Finding{ID: ClusterNotChosen, Severity: cluster.SeverityUnknown, Source: Host, Text: d.Text, stoppedCandidate: d.Stopped})
	}
	return found
}

// mayBeHiddenResponder reports whether an apparently stopped member may in fact be the one responding to us, with
// its process hidden.
func mayBeHiddenResponder(here *host.Host, m *host.Member, e *Evidence) bool {
	in := inspect(here, m, e)
	if len(here.Members) == 0 {
		knownToSystemd := m.Site.Unit != "" && m.State != ""
		return in.isRunning() && m.AtUsualPort() || m.Settings.Partial && !knownToSystemd
	}
	return in.identity.Corroborated && in.isRunning()
}

func chooseCluster(s *Situation, f Finding) []display.Step {
	command := diagnoseCommand
	if len(s.Config.Endpoints) > 0 {
		command = s.at(s.Config.Endpoints[0]).Diagnose()
	}

	other := display.Do("If you meant a different cluster, check whether its container or process has exited.")
	if f.stoppedCandidate != nil {
		other = f.stoppedCandidate.Site.Do("If "+f.stoppedCandidate.Name()+" is no longer needed, remove its unit or manifest. "+
			"Otherwise, find out why it is not running:",
			func(site platform.Site) []string { return slices.Concat(s.statusCommands(site), site.Log()) })
	}
	return []display.Step{display.Do("If you meant the cluster in this report, specify it explicitly:", command), other}
}
