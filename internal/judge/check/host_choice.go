package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// doubts returns findings which warn that the detected cluster may not be the one that the user meant. They
// are omitted if the detected cluster has problems of its own, because they would only distract.
func doubts(here *host.Host, e *Evidence, state cluster.HealthState) (found []Finding) {
	for _, d := range here.Doubts() {
		if state == cluster.Unhealthy || d.Stopped != nil && (state != cluster.Healthy || mayBeWhatAnswers(here, d.Stopped, e)) {
			continue
		}
		found = append(found, Finding{ID: ClusterNotChosen, Severity: cluster.SeverityUnknown, Source: Host, Text: d.Text, missed: d.Stopped})
	}
	return found
}

// mayBeWhatAnswers reports whether an apparently stopped member may in fact be the one responding to us, with
// its process hidden.
func mayBeWhatAnswers(here *host.Host, m *host.Member, e *Evidence) bool {
	in := inspect(here, m, e)
	if len(here.Members) == 0 {
		knownToSystemd := m.Site.Unit != "" && m.State != ""
		return in.runs() && m.AtUsualPort() || m.Settings.Partial && !knownToSystemd
	}
	return in.listed() && in.runs()
}

func chooseCluster(s *Situation, f Finding) []display.Step {
	command := askMembers
	if len(s.Config.Endpoints) > 0 {
		command = "etcd-monitor diagnose --endpoints=" + display.ShellQuote(cluster.SafeEndpoint(s.Config.Endpoints[0]))
	}
	for _, file := range [][2]string{{"cacert", s.Config.TLS.CAFile}, {"cert", s.Config.TLS.CertFile}, {"key", s.Config.TLS.KeyFile}} {
		if file[1] != "" {
			command += " --" + file[0] + "=" + display.ShellQuote(file[1])
		}
	}

	other := display.Do("If you meant a different cluster, check whether its container or process has exited.")
	if f.missed != nil {
		other = f.missed.Site.Do("If "+f.missed.Name()+" is no longer needed, remove its unit or manifest. "+
			"Otherwise, find out why it is not running:",
			func(site platform.Site) []string { return slices.Concat(s.status(site), site.Log()) })
	}
	return []display.Step{display.Do("If you meant the cluster in this report, specify it explicitly:", command), other}
}
