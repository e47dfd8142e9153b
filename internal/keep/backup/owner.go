package backup

import (
	"fmt"
	"slices"
	"time"
)

// defaultClusterName is the name given to a cluster that is specified only with --endpoints.
const defaultClusterName = "default"

// Owner identifies the cluster whose backups are being searched for. Unknown fields are zero.
type Owner struct {
	Name string // cluster name in the configuration
	ID   string // hexadecimal
	// Revision is the cluster's revision at the time Seen. A backup of the cluster taken before then cannot
	// have a higher revision.
	Revision int64
	Seen     time.Time
	// Configured lists the names of all configured clusters.
	Configured []string
}

// clockMargin is the tolerance when a backup's time is compared with Owner.Seen. It allows for clock skew and
// for the time that a backup takes.
const clockMargin = time.Minute

// partition separates the cluster's own backups from those that evidently belong to another cluster. A backup
// without a record is assumed to belong to the cluster, as configured.
func (o Owner) partition(all []Found) (own []Found, others []Note) {
	byTime := slices.Clone(all)
	slices.SortStableFunc(byTime, func(a, b Found) int { return Compare(a.Record, b.Record) })

	var first *Record // the oldest record with the current cluster name
	for i := range byTime {
		if r := &byTime[i].Record; r.Cluster != "" && r.Cluster == o.Name && !knownAndDifferent(o.ID, r.ClusterID) && !o.isAheadOfCluster(*r) {
			first = r
			break
		}
	}

	foreign := map[string]Note{}
	var numbered []Found // the backups whose time and revision can be compared
	for _, f := range byTime {
		reason, text := o.foreignReason(f.Record, first)
		if reason != "" {
			foreign[f.Name] = Note{File: f.Name, Reason: reason, Text: text}
		} else if f.Record.Revision > 0 && !f.Record.ClockStepped {
			numbered = append(numbered, f)
		}
	}
	for _, n := range outOfSequence(numbered) {
		foreign[n.File] = n
	}

	for _, f := range all {
		if n, is := foreign[f.Name]; is {
			others = append(others, n)
		} else {
			own = append(own, f)
		}
	}
	return own, others
}

// foreignReason returns why a backup cannot belong to the cluster, or "" if it may.
func (o Owner) foreignReason(r Record, first *Record) (Reason, string) {
	if knownAndDifferent(o.ID, r.ClusterID) {
		return OtherCluster, fmt.Sprintf("its cluster ID is %s, not %s: it is from another cluster, or from before a restore",
			r.ClusterID, o.ID)
	}
	if why := o.notRenamedReason(r, first); why != "" {
		return OtherName, fmt.Sprintf("its record has the cluster name %q, not %q, and %s", r.Cluster, o.Name, why)
	}

	if o.isAheadOfCluster(r) {
		return OtherHistory, fmt.Sprintf("it ends at revision %d, which the cluster has not reached: %s", r.Revision, otherHistoryMeaning)
	}
	return "", ""
}

const otherHistoryMeaning = "either it is from another cluster with the same ID, or the cluster was restored in between"

// outOfSequence returns the backups to leave out so that the revisions never decrease. byTime is sorted oldest first.
//
// A restore lowers the revision, and the backups after it are the ones that matter. Two clusters are assumed only if
// high and low revisions alternate, and no backup here is old enough to have been restored. The lower ones are then
// left out, because the other cluster's backups must not hide that ours have stopped. Those of a cluster with higher
// revisions are already known to be ahead. If the oldest backup is the other cluster's, this looks like repeated restores.
func outOfSequence(byTime []Found) []Note {
	conflict := func(f Found, age string, other Found) Note {
		text := fmt.Sprintf("it ends at revision %d, but the %s backup %s ends at %d: %s",
			f.Record.Revision, age, other.Name, other.Record.Revision, otherHistoryMeaning)
		return Note{File: f.Name, Reason: OtherHistory, Text: text}
	}

	var lower []Note
	var highest Found
	var resumed, twoClusters bool
	for _, f := range byTime {
		if f.Record.Revision >= highest.Record.Revision {
			highest, resumed = f, len(lower) > 0
		} else {
			lower = append(lower, conflict(f, "older", highest))
			twoClusters = resumed && f.Record.Revision < byTime[0].Record.Revision
		}
	}
	if twoClusters {
		return lower
	}

	var abandoned []Note
	var next Found
	for _, f := range slices.Backward(byTime) {
		if next.Name != "" && f.Record.Revision > next.Record.Revision {
			abandoned = append(abandoned, conflict(f, "newer", next))
		} else {
			next = f
		}
	}
	return abandoned
}

// notRenamedReason returns why a different cluster name in r cannot be explained by a rename, or "" if it can.
// Comparing IDs is not enough, because two clusters created with the same peer URLs and token have the same
// ID. first is the oldest record with the current name, or nil.
func (o Owner) notRenamedReason(r Record, first *Record) string {
	sameID := r.ClusterID != "" && r.ClusterID == o.ID
	switch {
	case !knownAndDifferent(o.Name, r.Cluster), sameID && (o.Name == defaultClusterName || r.Cluster == defaultClusterName):
		return ""
	case slices.Contains(o.Configured, r.Cluster):
		return "the recorded name belongs to another configured cluster"
	case first == nil:
		return ""
	case Compare(r, *first) >= 0:
		return "it is not older than the first backup taken under the current name"
	case knownAndDifferent(r.ClusterID, first.ClusterID) || first.Revision > 0 && r.Revision > first.Revision:
		return "the backups taken under the current name have a different history"
	}
	return ""
}

// isAheadOfCluster reports whether a backup's revision is higher than the revision that the cluster had at a later time.
func (o Owner) isAheadOfCluster(r Record) bool {
	return o.Revision > 0 && r.Revision > o.Revision && r.TakenAt.Add(clockMargin).Before(o.Seen)
}

// knownAndDifferent reports whether a and b are both non-empty and different.
func knownAndDifferent(a, b string) bool { return a != "" && b != "" && a != b }
