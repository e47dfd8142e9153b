package ops

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The last step of a recovery plan reads the advice that begins with "Checked" or "Warning:"; see compare_members in
// the platform package's functions/verify.sh.

// adviseCoverage says which members a comparison has covered, so that a match among some is not taken for a match
// among all. The peer URLs identify a member that has no name yet, or a new one.
func (f *Facts) adviseCoverage(p *Plan) {
	var checked []string
	fingerprints := f.fingerprints()
	for i := range f.Members {
		m := &f.Members[i]
		peers := cluster.SafeEndpoint(strings.Join(cluster.FindMember(f.List, m.ID).PeerURLs, " "))
		name := m.Label
		if peers != "" {
			name += " (" + peers + ")"
		}

		_, hashed := fingerprints[m.ID]
		switch why := unhealthyReason(m); {
		case hashed:
			checked = append(checked, name)
		case why != "":
			p.advise("Warning: " + name + " was left out, because " + why + ".")
		case m.Learner:
			p.advise("Warning: " + name + " was left out, because it is a learner.")
		case f.voterCount() == 1:
			checked = append(checked, name)
		}
	}

	if len(checked) > 0 {
		p.advise(fmt.Sprintf("Checked %d of %d voting members: %s.", len(checked), f.voterCount(), strings.Join(checked, ", ")))
	}
}

// warnOfRejectedWrites names what keeps clients from writing even if all members have the same data.
func (f *Facts) warnOfRejectedWrites(p *Plan) {
	if f.hasCorruptAlarm() {
		p.advise("Warning: the cluster rejects writes until " + f.quotedCommand("repair corrupt") + " has disarmed the CORRUPT alarm.")
	}
	if f.NoSpace() {
		p.advise("Warning: the cluster rejects writes until " + f.quotedCommand("repair nospace") + " has disarmed the NOSPACE alarm.")
		return
	}

	// A new machine may have a smaller quota than the one that wrote the backup.
	for _, m := range f.Members {
		quota, known := f.Quotas[m.ID]
		if known && m.Status != nil && float64(m.Status.DBSize.Or(0)) > quota.Bytes {
			p.advise("Warning: the database of " + m.Label + " exceeds its quota, so the next write raises the NOSPACE alarm. " +
				"Raise --quota-backend-bytes, or run " + f.quotedCommand("repair nospace") + ".")
		}
	}
}
