package diagnose

import (
	"cmp"
	"net/url"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// Cause is a probable cause of a cluster that is slow, stalls or loses its leader.
type Cause struct {
	Kind    cause.Kind `json:"kind"`
	Member  string     `json:"member"` // "" for the whole cluster
	Text    string     `json:"text"`
	Symptom string     `json:"symptom"` // what it explains
	Time    time.Time  `json:"time"`    // when it was last seen
	Figures []string   `json:"figures"`
	Next    Step       `json:"next"`
}

// These read the log of a member that systemd runs: that of the last minutes, and the end of it.
const (
	explainLog       = "journalctl -u etcd --since=-30min | etcd-monitor explain"
	explainLastLines = "journalctl -u etcd -n 1000 | etcd-monitor explain"
)

// CausesOf returns the probable causes, the most probable first. It is empty, not nil, if the cluster
// was not slow. ctl returns the start of a command line of ctl for a cluster.
func CausesOf(v *fleet.View, ctl func(cluster string) string) []Cause {
	all := []Cause{}
	if v.Cause == nil {
		return all
	}

	for _, f := range v.Cause.Findings {
		all = append(all, Cause{
			Kind: f.Kind, Member: f.Member, Text: f.Text, Symptom: v.Cause.Symptom, Time: v.Cause.At.UTC().Truncate(time.Second),
			Figures: append([]string{}, f.Figures...), Next: stepAfter(f, &v.Verdict, ctl(v.Verdict.Cluster)),
		})
	}
	return all
}

// stepAfter returns the command that shows who or what is behind a cause.
func stepAfter(f cause.Finding, v *cluster.Verdict, ctl string) Step {
	onHost := "On the host of " + cmp.Or(f.Member, "each member")
	switch f.Kind {
	case cause.Disk:
		return Step{onHost + ", see whether other programs keep the disk busy, or whether it is slow by itself:", []string{"iostat -x 1 5"}}
	case cause.CPU:
		return Step{onHost + ", see whether other programs (us, sy) or other virtual machines (st) take the CPU. If none does, raise the CPU limit of etcd's container:", []string{"vmstat 1 5"}}
	case cause.Network:
		return pingPeers(f, v)
	case cause.LargeReads:
		return Step{onHost + ", find out which keys are read, and by which client:", []string{explainLog}}
	case cause.Writes:
		return Step{"Find out which keys are written, and by which program:", []string{ctl + " census --live=30s"}}
	case cause.Maintenance:
		return Step{onHost + ", see when and how often that happens, then move it to a quiet hour or make it rarer:", []string{explainLog}}
	}
	return Step{onHost + ", read the log:", []string{explainLog}}
}

// pingPeers suggests to measure the way to the member, or to the leader if all are concerned.
func pingPeers(f cause.Finding, v *cluster.Verdict) Step {
	step := Step{"From the host of another member, measure delay and loss on the way to " + cmp.Or(f.Member, "the leader") + ":", []string{}}
	if f.FromMonitor {
		step.Text = "From the host of etcd-monitor, measure delay and loss on the way to " + f.Member + ":"
	}

	for i := range v.Members {
		m := &v.Members[i]
		if m.Label != f.Member && (f.Member != "" || m.ID != v.Leader.Leader) {
			continue
		}
		listed := cluster.Listed(v.List, m.ID)
		urls := listed.PeerURLs
		if f.FromMonitor {
			urls = listed.ClientURLs
		}
		for _, peer := range urls {
			// The name comes from the cluster, so it must not be taken for an option.
			if u, err := url.Parse(peer); err == nil && u.Port() != "" {
				step.Commands = append(step.Commands, "ping -c 10 -- "+config.ShellQuote(cluster.SafeEndpoint(u.Hostname())))
			}
		}
	}

	if len(step.Commands) == 0 {
		return Step{"On the host of each member, see which peers it cannot reach:", []string{explainLog}}
	}
	return step
}

func causeSection(r Report) section {
	s := section{title: "Probable cause"}
	for i, c := range r.Causes {
		text, details := "Also: "+c.Text, c.Figures
		if i == 0 {
			text, details = c.Text, append([]string{c.Symptom}, c.Figures...)
		}
		s.items = append(s.items, item{text: text, details: append([]string{}, details...)}, item{text: c.Next.Text, commands: c.Next.Commands})
	}
	return s
}
