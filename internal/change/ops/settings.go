package ops

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// This file generates advice about etcd's own settings, which no operation can change.

func (f *Facts) settingsStyle() host.Style { return host.StyleOf(f.Local, f.Connection.SiteOf()) }

// reloadHint returns a sentence with a leading space, or "" if systemd is known not to start the members.
func (f *Facts) reloadHint() string {
	if site := f.Connection.SiteOf(); site.Known() && site.Reload() == nil {
		return ""
	}
	return " " + platform.ReloadHint
}

// adviseStart adds instructions for starting the new member to the plan.
func (f *Facts) adviseStart(p *Plan, a AddToCluster, initialCluster []string) {
	style := f.settingsStyle()

	var flags, lines []string
	for _, s := range []struct{ flag, value string }{
		{flag: "name", value: a.Member},
		{flag: "initial-advertise-peer-urls", value: strings.Join(a.PeerURLs, ",")},
		{flag: "initial-cluster-state", value: "existing"},
		{flag: "initial-cluster", value: strings.Join(initialCluster, ",")},
	} {
		form := host.Variable
		if style.Known() {
			form = style.FormOf(s.flag)
		}
		flags = append(flags, host.Flag.Write(s.flag, s.value))
		lines = append(lines, form.Write(s.flag, s.value))
	}
	if !slices.Equal(lines, flags) {
		p.Settings = lines
	}

	// Scripts parse the flags from the end of this line. The line must therefore end with exactly these
	// flags, however the host configures etcd.
	p.advise("Once it has been added, not earlier, start " + a.Member + " with an empty data directory, " +
		"and with its own address in listen-peer-urls, listen-client-urls and advertise-client-urls." + f.reloadHint() + " " +
		"If etcd reads variables or a --config-file, change the settings there: it exits if a flag repeats a variable, " +
		"and ignores flags if it has a file. Otherwise, give it, beside its usual flags: " + strings.Join(flags, " "))
}

// settingsAfterUpdate returns advice on the settings that must be changed to match a member's new peer URLs.
func (f *Facts) settingsAfterUpdate(m *cluster.Member, peerURLs []string) string {
	style, listed := f.settingsStyle(), cluster.FindMember(f.List, m.ID)
	needs := []string{
		style.Mention("initial-advertise-peer-urls", strings.Join(peerURLs, ",")),
		style.Rewrite("matching entries in --listen-peer-urls and --initial-cluster"),
	}

	to, _ := host.ParseURL(peerURLs[0]) // Plan has already validated the URL.
	if to.TLS() {
		needs = append(needs, "a certificate for "+to.Host+style.Rewrite(" in --peer-cert-file, with its key in --peer-key-file"))
	}
	text := m.Label + " must listen on the new URLs. If it does not yet, restart it with: " + strings.Join(needs, "; ") + "." + f.reloadHint()

	for _, client := range hostsOf(listed.ClientURLs) {
		if slices.Contains(hostsOf(listed.PeerURLs), client) && !slices.Contains(hostsOf(peerURLs), client) {
			return text + " It still advertises " + cluster.SafeEndpoint(client) + style.Rewrite(" to clients. If they cannot reach it there, "+
				"also correct --advertise-client-urls, --listen-client-urls and any --listen-metrics-urls.")
		}
	}
	return text
}

func hostsOf(urls []string) (hosts []string) {
	for _, text := range urls {
		if u, err := host.ParseURL(text); err == nil {
			hosts = append(hosts, u.Host)
		}
	}
	return hosts
}

// adviseAgainstRefill adds advice on how to keep the database from filling up again.
func (f *Facts) adviseAgainstRefill(p *Plan) {
	compactors := space.CompactionEvidence{Now: f.Now, Digests: f.Digests, Local: f.Local}
	if !f.KubernetesUnknown {
		compactors.Kubernetes = cluster.Known(f.Kubernetes)
	}
	if keys := AmountOf(f.KeyUsage.KeyGroups); keys.Keys > 0 {
		compactors.FilledByKeys = f.spaceSurvey().FilledBy(keys.Keys, keys.Bytes)
	}

	style := f.settingsStyle()
	p.advise(style.Rewrite(compactors.PreventionAdvice()))
	if where := style.Where(); where != "" {
		p.advise(where)
	}
}
