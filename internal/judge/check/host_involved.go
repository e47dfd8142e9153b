package check

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file adds to a finding the file and line in which the relevant setting is configured, if the member is
// on this host.

// relevantFlags maps findings from sources other than the host to the etcd flags that are relevant to them.
var relevantFlags = map[ID][]string{
	ClientURLLocal:    {"advertise-client-urls"},
	PeerURLLocal:      {"initial-advertise-peer-urls"},
	PeerURLOdd:        {"initial-advertise-peer-urls"},
	PeerPortClosed:    {"listen-peer-urls"},
	ClusterIDMismatch: {"initial-cluster-state", "initial-cluster"},
	DatabaseNearQuota: {"quota-backend-bytes"},
	NeverCompacted:    {"auto-compaction-retention"},
}

// withSettings adds the member's relevant settings to the figures of each finding.
func (in *inspection) withSettings(findings []Finding) []Finding {
	findings = slices.Clone(findings)
	for i, f := range findings {
		if !in.Quotable() || !f.canAffect(in.label) {
			continue
		}

		// Several sources may report the same fault, so add the settings only to the first such finding.
		if slices.ContainsFunc(findings[:i], func(earlier Finding) bool { return earlier.ID == f.ID && earlier.canAffect(in.label) }) {
			continue
		}

		for _, flag := range relevantFlags[f.ID] {
			if s := settingInUse(in.Member, flag); s.Value.Present() && s.Origin.File != host.Default {
				findings[i].Figures = append(slices.Clip(findings[i].Figures), fmt.Sprintf("%s: %v is %s.", in.label, s, s.Quoted()))
			}
		}
	}
	return findings
}

// settingInUse returns the effective setting for a flag. If the member's files have the same value, it
// returns that copy, which includes the line to edit.
func settingInUse(m *host.Member, flag string) host.Setting {
	used := m.InUse().Get(flag)
	if written := m.Settings.Get(flag); written.Value == used.Value {
		return written
	}
	return used
}

// localClientURLs returns the ClientURLLocal findings that a run from another host would report, provided
// that the member listens for remote clients.
func (in *inspection) localClientURLs(e *Evidence) []Finding {
	onNetwork := slices.ContainsFunc(in.InUse().URLs("listen-client-urls"), func(u host.URL) bool {
		socket, ok := u.Socket()
		return ok && !socket.Addr().IsLoopback()
	})
	if !onNetwork || in.OwnNetwork {
		return nil
	}

	s := detectorRun{Evidence: e}
	eachMember(findLocalClientURL)(&s)
	return s.found
}

// joinExistingCluster returns a step for an unresponsive member on this host that is configured to bootstrap a new
// cluster instead of joining one. It returns nil for any other member.
func (s *Situation) joinExistingCluster(label string) []display.Step {
	m := s.onThisHost(label)
	if m == nil || !m.Quotable() || isUp(s.member(label)) {
		return nil
	}

	state := settingInUse(m, "initial-cluster-state")
	if state.Value.Unknown() || state.Value.Is("existing") {
		return nil
	}
	return singleStep(fmt.Sprintf("If %s was just added with `member add` and has never served requests, "+
		"it has bootstrapped another cluster because %v is not \"existing\". "+
		"Only in that case, stop it, correct that setting, move its data directory aside, and start it.", label, state))
}
