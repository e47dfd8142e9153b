package ops

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Agreement is the result of [RepairCorrupt]'s comparison, for programs. The last step of a recovery plan reads it.
type Agreement struct {
	// Data is "same" or "different" for the members in Compared, or "unknown".
	Data string `json:"data"`
	// Compared has a NAME=PEER_URL entry for each member. The URL identifies a member that has got a new name.
	Compared []string `json:"compared"`
	// ClusterIDs lists the clusters whose members responded, in hexadecimal.
	ClusterIDs []string `json:"cluster_ids"`
	// Revision is the highest revision that a compared member confirmed, or 0 if none did.
	Revision int64 `json:"confirmed_revision,omitempty"`
	// Warnings names the members that differ or were not compared, and what keeps clients from writing.
	Warnings []string `json:"warnings"`
}

// agreement returns the result of comparing the members' data.
func (f *Facts) agreement() *Agreement {
	a := &Agreement{Data: "unknown", Compared: []string{}, ClusterIDs: []string{}, Warnings: []string{}}
	for _, id := range f.ClusterIDs {
		a.ClusterIDs = append(a.ClusterIDs, id.String())
	}
	if err := f.checkOperable(); err != nil {
		why := err.Error()
		if r, ok := errors.AsType[refusal](err); ok {
			why = r.why // The finding's steps do not fit a cluster that is being recovered.
		}
		a.Warnings = append(a.Warnings, why+".")
		return a
	}

	compared, leftOut := f.coverage()
	for _, m := range compared {
		a.Compared = append(a.Compared, m.Label+"="+cluster.SafeEndpoint(cmp.Or(cluster.FindMember(f.List, m.ID).PeerURLs...)))
		a.Revision = max(a.Revision, f.fingerprints()[m.ID].Revision)
	}

	switch groups := f.groupsByData(); {
	case len(groups) > 1:
		a.Data = "different"
		for _, group := range groups[1:] {
			a.Warnings = append(a.Warnings, "the data of "+joinLabels(group)+" differs from that of "+joinLabels(groups[0])+".")
		}
	case len(compared) >= min(f.voterCount(), 2):
		a.Data = "same"
	}

	a.Warnings = append(a.Warnings, leftOut...)
	for _, m := range f.failedToHash() {
		if f.voterCount() > 1 {
			a.Warnings = append(a.Warnings, f.describeUncompared(m)+".")
		}
	}
	if f.hasCorruptAlarm() {
		a.Warnings = append(a.Warnings, "the cluster rejects writes until "+f.quotedCommand("repair corrupt")+" has disarmed the CORRUPT alarm.")
	}
	a.Warnings = append(a.Warnings, f.spaceWarnings()...)
	return a
}

// coverage returns the members that a comparison has covered, and a warning for each one that it could not try.
func (f *Facts) coverage() (compared []*cluster.Member, leftOut []string) {
	fingerprints := f.fingerprints()
	for i := range f.Members {
		m := &f.Members[i]
		_, hashed := fingerprints[m.ID]
		switch why := unhealthyReason(m); {
		case hashed:
			compared = append(compared, m)
		case why != "":
			leftOut = append(leftOut, f.labelWithPeers(m)+" was left out, because "+why+".")
		case m.Learner:
			leftOut = append(leftOut, f.labelWithPeers(m)+" was left out, because it is a learner.")
		case f.voterCount() == 1:
			compared = append(compared, m)
		}
	}
	return compared, leftOut
}

// labelWithPeers adds the peer URLs to a member's label. They identify a member that has no name yet, or a new one.
func (f *Facts) labelWithPeers(m *cluster.Member) string {
	peers := cluster.SafeEndpoint(strings.Join(cluster.FindMember(f.List, m.ID).PeerURLs, " "))
	if peers == "" {
		return m.Label
	}
	return m.Label + " (" + peers + ")"
}

// adviseCoverage says which members a comparison has covered, so that a match among some is not taken for a match
// among all.
func (f *Facts) adviseCoverage(p *Plan) {
	compared, leftOut := f.coverage()
	for _, warning := range leftOut {
		p.advise("Warning: " + warning)
	}

	names := lists.Map(compared, f.labelWithPeers)
	if len(names) > 0 {
		p.advise(fmt.Sprintf("Checked %d of %d voting members: %s.", len(names), f.voterCount(), strings.Join(names, ", ")))
	}
}

// spaceWarnings names the lack of space that keeps clients from writing even if all members have the same data.
func (f *Facts) spaceWarnings() (warnings []string) {
	if f.NoSpace() {
		return []string{"the cluster rejects writes until " + f.quotedCommand("repair nospace") + " has disarmed the NOSPACE alarm."}
	}

	// A new machine may have a smaller quota than the one that wrote the backup.
	for _, m := range f.Members {
		quota, known := f.Quotas[m.ID]
		if known && m.Status != nil && float64(m.Status.DBSize.Or(0)) > quota.Bytes {
			warnings = append(warnings, "the database of "+m.Label+" exceeds its quota, so the next write raises the NOSPACE alarm. "+
				"Raise --quota-backend-bytes, or run "+f.quotedCommand("repair nospace")+".")
		}
	}
	return warnings
}
