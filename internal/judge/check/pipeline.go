package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Inquiry holds the results of what was asked for a single report, beyond the regular [Evidence].
type Inquiry struct {
	// HashFailure explains why a requested comparison of the members' data is incomplete. It is "" otherwise.
	HashFailure string

	UnlistedPeers []cluster.UnlistedPeer // peers in the local members' settings that are not in the member list
	// OtherPeers are the peers in those settings that were asked because no quorum was found.
	OtherPeers []cluster.UnlistedPeer

	FromExporter []Finding // the findings of the exporter on this host
}

// Diagnosis is everything that a report says about a cluster's health.
type Diagnosis struct {
	Health   Health
	Findings []Finding // the findings of Health, with their steps and quotations from the logs

	Caution     string           // a risk that the health does not reflect
	NextFailure string           // what one more failure would mean
	Tolerance   cluster.Opt[int] // how many more voting members can fail
	LogNotes    []string         // which logs were left out, and why
	Site        platform.Site    // how the members are installed
}

// Diagnose is the pipeline from the members' health, as [Assess] found it, to a report. Each stage that adds
// findings concludes again, because a new finding may be the cause of an earlier one.
func Diagnose(health Health, s Situation, asked Inquiry) Diagnosis {
	e := &s.Evidence

	added, notes := s.Logs.Beside(e)
	if asked.HashFailure != "" {
		added = append(added, notCompared(asked.HashFailure))
	}

	health.Findings = e.withRemembered(health.Findings, asked.FromExporter)
	if s.Host == nil {
		health = health.With(added...)
	} else {
		health = health.OnHost(s.Host, e, added, s.Logs.Voters)
		health = health.withUnlistedPeers(e, asked.UnlistedPeers)
	}
	health = health.withMemberStates(&e.Verdict)

	return Diagnosis{
		Health:      health,
		Findings:    Advise(s.Logs.quoteEvidence(health.Findings), s),
		Caution:     strings.TrimSpace(MajorityElsewhere(asked.OtherPeers) + " " + cautionFor(health, e)),
		NextFailure: health.NextFailure(&e.Verdict),
		Tolerance:   health.tolerance(&e.Verdict),
		LogNotes:    notes,
		Site:        s.platform(),
	}
}

// withRemembered adds the exporter's findings that a short look may lack, so that both agree on the health.
func (e *Evidence) withRemembered(own, fromExporter []Finding) []Finding {
	backups, lookedAtBackups := e.Backups.Get()
	all := slices.Clone(own)

	// Whoever runs diagnose need not have access to the backups. Only the exporter's failure to read them is a fault.
	for i, f := range all {
		if f.ID == BackupsUnreadable && backups.Denied && !has(fromExporter, BackupsUnreadable) {
			all[i].mayBeHarmless = true
		}
	}

	for _, f := range fromExporter {
		isKnown := slices.ContainsFunc(own, func(other Finding) bool { return other.ID == f.ID && other.Member == f.Member })
		// Our own look at the backups or the leases is newer than the exporter's.
		isRechecked := (f.ID.Check().Subject == Backup && lookedAtBackups && !backups.Denied) || (f.ID == LeaseExplosion && e.Leases.OK)
		if f.ID.Has(Remembered) && f.decidesHealth() && !isKnown && !isRechecked {
			f.Figures = []string{"The exporter on this host reports this."}
			all = append(all, f)
		}
	}
	return all
}
