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
	var last Found // the newest backup so far with a known revision
	for _, f := range byTime {
		reason, text := o.foreignReason(f.Record, first, last)
		if reason != "" {
			foreign[f.Name] = Note{File: f.Name, Reason: reason, Text: text}
		} else if f.Record.Revision > 0 && !f.Record.ClockStepped {
			last = f
		}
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

// foreignReason returns why a backup cannot belong to the cluster's current history, in which revisions never
// decrease. It returns "" if the backup may belong to it.
func (o Owner) foreignReason(r Record, first *Record, last Found) (Reason, string) {
	if knownAndDifferent(o.ID, r.ClusterID) {
		return OtherCluster, fmt.Sprintf("its cluster ID is %s, not %s: it is from another cluster, or from before a restore",
			r.ClusterID, o.ID)
	}
	if why := o.notRenamedReason(r, first); why != "" {
		return OtherName, fmt.Sprintf("its record has the cluster name %q, not %q, and %s", r.Cluster, o.Name, why)
	}

	const meaning = "either it is from another cluster with the same ID, or the cluster was restored in between"
	switch {
	case r.Revision == 0: // unknown
	case o.isAheadOfCluster(r):
		return OtherHistory, fmt.Sprintf("it ends at revision %d, which the cluster has not reached: %s", r.Revision, meaning)
	case r.Revision < last.Record.Revision:
		return OtherHistory, fmt.Sprintf("it ends at revision %d, but the older backup %s ends at %d: %s", r.Revision, last.Name, last.Record.Revision, meaning)
	}
	return "", ""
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
