package backup

import (
	"fmt"
	"slices"
	"time"
)

// unnamed is the name of a cluster that is given with --endpoints only.
const unnamed = "default"

// Owner is the cluster whose backups are meant. Fields that are not known are zero.
type Owner struct {
	Name string // in the configuration
	ID   string // hexadecimal
	// Revision is what the cluster had reached at the time Seen. Its backups from
	// before cannot have later ones.
	Revision int64
	Seen     time.Time
	// Configured has the names of all clusters of the configuration.
	Configured []string
}

// seenMargin covers differences between clocks, and the time that a backup takes.
const seenMargin = time.Minute

// partition separates the backups of the cluster from those that something shows to be of another.
// Without a record, the configuration is right that a backup belongs to it.
func (o Owner) partition(all []Found) (own []Found, others []Note) {
	byTime := slices.Clone(all)
	slices.SortStableFunc(byTime, func(a, b Found) int { return Compare(a.Record, b.Record) })

	var first *Record // the oldest under the present name
	for i := range byTime {
		if r := &byTime[i].Record; r.Cluster != "" && r.Cluster == o.Name && !differ(o.ID, r.ClusterID) && !o.ahead(*r) {
			first = r
			break
		}
	}

	foreign := map[string]Note{}
	var last Found // the newest so far whose revision is known
	for _, f := range byTime {
		reason, text := o.foreignReason(f.Record, first, last)
		if reason != "" {
			foreign[f.Name] = Note{File: f.Name, Reason: reason, Text: text}
		} else if f.Record.Revision > 0 {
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

// foreignReason returns what shows that a backup is not from the present history of the cluster,
// whose revisions never fall, or "".
func (o Owner) foreignReason(r Record, first *Record, last Found) (Reason, string) {
	if differ(o.ID, r.ClusterID) {
		return OtherCluster, fmt.Sprintf("its cluster ID is %s, not %s: it is from another cluster, or from before a restore",
			r.ClusterID, o.ID)
	}
	if why := o.notRenamed(r, first); why != "" {
		return OtherName, fmt.Sprintf("its record has the cluster name %q, not %q, and %s", r.Cluster, o.Name, why)
	}

	const meaning = "either it is from another cluster with the same ID, or the cluster was restored in between"
	switch {
	case r.Revision == 0: // unknown
	case o.ahead(r):
		return OtherHistory, fmt.Sprintf("it ends at revision %d, which the cluster has not reached: %s", r.Revision, meaning)
	case r.Revision < last.Record.Revision:
		return OtherHistory, fmt.Sprintf("it ends at revision %d, but the older backup %s ends at %d: %s", r.Revision, last.Name, last.Record.Revision, meaning)
	}
	return "", ""
}

// notRenamed returns why another name in a record cannot be an earlier name of the cluster, or "".
// The ID is not enough: two clusters have the same if they were created with the same peer URLs
// and token. first is the oldest record with the present name, if there is one.
func (o Owner) notRenamed(r Record, first *Record) string {
	sameID := r.ClusterID != "" && r.ClusterID == o.ID
	switch {
	case !differ(o.Name, r.Cluster), sameID && (o.Name == unnamed || r.Cluster == unnamed):
		return ""
	case slices.Contains(o.Configured, r.Cluster):
		return "the recorded name belongs to another configured cluster"
	case first == nil:
		return ""
	case Compare(r, *first) >= 0:
		return "it is not older than the first backup taken under the current name"
	case differ(r.ClusterID, first.ClusterID) || first.Revision > 0 && r.Revision > first.Revision:
		return "the backups taken under the current name have a different history"
	}
	return ""
}

// ahead reports whether a backup has a revision that the cluster had not reached afterwards.
func (o Owner) ahead(r Record) bool {
	return o.Revision > 0 && r.Revision > o.Revision && r.TakenAt.Add(seenMargin).Before(o.Seen)
}

// differ reports whether two values are known, and different.
func differ(a, b string) bool { return a != "" && b != "" && a != b }
