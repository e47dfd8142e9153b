package backup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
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
	// Idle lists the latest periods in which the revision was seen not to change.
	Idle []IdlePeriod
	// Configured lists the names of all configured clusters.
	Configured []string
	// Homes has the result of [HomeOf] for each configured endpoint.
	Homes []Home
}

// clockMargin is the tolerance when a backup's time is compared with Owner.Seen. It allows for clock skew and
// for the time that a backup takes.
const clockMargin = time.Minute

// partition separates the cluster's own backups from those that are doubtful or evidently belong to another
// cluster. A backup without a record is assumed to belong to the cluster, as configured.
func (o Owner) partition(all []Found) (own []Found, others []Note) {
	left := slices.Clone(all)
	slices.SortStableFunc(left, func(a, b Found) int { return Compare(a.Record, b.Record) })

	// Each step sees only what the earlier ones have left, so that an excluded backup excludes no other.
	for _, exclude := range []func(byTime []Found) []Note{o.foreign, doubtful, o.twins, o.behind, otherHistories} {
		notes := exclude(left)
		others = append(others, notes...)
		left = without(left, notes)
	}
	return without(all, others), others
}

// without returns the backups that no note is about.
func without(backups []Found, notes []Note) []Found {
	noted := map[string]bool{}
	for _, n := range notes {
		noted[n.File] = true
	}
	return slices.DeleteFunc(slices.Clone(backups), func(f Found) bool { return noted[f.Name] })
}

// foreign returns the backups whose place or record rules out that they are the cluster's.
func (o Owner) foreign(byTime []Found) (notes []Note) {
	first := lists.First(byTime, func(f Found) bool { // the oldest record with the current cluster name
		r := f.Record
		return r.Cluster != "" && r.Cluster == o.Name && !knownAndDifferent(o.ID, r.ClusterID) && !o.isAheadOfCluster(r)
	}).Record

	for _, f := range byTime {
		if reason, text := o.foreignReason(f, first); reason != "" {
			notes = append(notes, Note{File: f.Name, Reason: reason, Text: text})
		}
	}
	return notes
}

func doubtful(byTime []Found) (notes []Note) {
	for _, f := range byTime {
		if f.Record.Doubt != "" {
			notes = append(notes, Note{File: f.Name, Reason: Doubtful, Text: "its data may be wrong: " + f.Record.Doubt})
		}
	}
	return notes
}

// twins returns the backups that were saved from another home than the cluster's. That home is only known once a
// record confirms it, because this process may run in a container, or use other addresses than the job.
func (o Owner) twins(byTime []Found) (notes []Note) {
	isScheduled := func(f Found) bool { return f.Record.Job != nil && f.Record.Job.Keep > 0 }
	fromHere := lists.Filter(byTime, o.isFromHere)

	for _, f := range byTime {
		theirs := f.Record.home()
		if theirs == (Home{}) || o.isFromHere(f) {
			continue
		}

		// A backup taken by hand says nothing about where the job runs.
		i := slices.IndexFunc(fromHere, func(ours Found) bool {
			return theirs.contradicts(ours.Record.home()) && (isScheduled(ours) || !isScheduled(f))
		})
		if i >= 0 {
			text := fmt.Sprintf("it was saved from %s, not %s: it is from another cluster with the same ID", theirs.label(), fromHere[i].Record.home().label())
			notes = append(notes, Note{File: f.Name, Reason: OtherCluster, Text: text})
		}
	}
	return notes
}

// isFromHere reports whether a backup was saved from where this process reaches the cluster.
func (o Owner) isFromHere(f Found) bool {
	home := f.Record.home()
	return home != Home{} && slices.ContainsFunc(o.Homes, func(h Home) bool { return !h.Differs(home) })
}

// behind returns the backups that seem newer than the one before them, but end at a lower revision, if they may be
// a copy of an old file or a twin's. A restore has the same effect, but then the cluster is below the earlier
// revision. Once it has passed that, so does its next backup.
func (o Owner) behind(byTime []Found) (notes []Note) {
	var last Found // the latest backup so far whose revision the cluster has reached
	for _, f := range byTime {
		isReached := f.revision() <= o.Revision // Without the cluster's revision, a restore cannot be ruled out.
		if f.revision() == 0 || f.Record.ClockStepped || !isReached {
			continue
		}

		meaning := o.behindReason(f, last)
		if meaning == "" {
			last = f
			continue
		}
		text := fmt.Sprintf("it ends at revision %d, but the backup %s before it ends at %d: %s", f.revision(), last.Name, last.revision(), meaning)
		notes = append(notes, Note{File: f.Name, Reason: OtherHistory, Text: text})
	}
	return notes
}

// behindReason returns why f is not the successor of last, or "" if it may be.
func (o Owner) behindReason(f, last Found) string {
	// A script that saves all members at once may finish them in any order.
	savedTogether := f.peeked > 0 && last.peeked > 0 && f.Record.TakenAt.Sub(last.Record.TakenAt) < clockMargin

	switch {
	case f.revision() >= last.revision() || savedTogether:
		return ""
	case !f.Record.SavedByUs() && isDatedByFile(f.Name):
		return "it is probably a copy of an old backup, and only the file's time is new"
	case f.Record.home().contradicts(last.Record.home()) && !o.isFromHere(f):
		return fmt.Sprintf("it was saved from %s, not %s, so it is probably from another cluster with the same ID",
			f.Record.home().label(), last.Record.home().label())
	}
	return ""
}

// otherHistories returns the backups that are out of sequence. Those that we saved are compared only with each
// other, because the times of the rest are estimates.
func otherHistories(byTime []Found) []Note {
	numbered := slices.DeleteFunc(slices.Clone(byTime), func(f Found) bool { return f.Record.Revision == 0 || f.Record.ClockStepped })
	recorded := lists.Filter(numbered, func(f Found) bool { return f.Record.SavedByUs() })
	notes := outOfSequence(recorded)

	for _, n := range outOfSequence(without(numbered, notes)) {
		if !slices.ContainsFunc(recorded, func(f Found) bool { return f.Name == n.File }) {
			notes = append(notes, n)
		}
	}
	return notes
}

// foreignReason returns why a backup cannot belong to the cluster, or "" if it may.
func (o Owner) foreignReason(f Found, first Record) (Reason, string) {
	r := f.Record
	if knownAndDifferent(o.ID, r.ClusterID) {
		return OtherCluster, fmt.Sprintf("its cluster ID is %s, not %s: it is from another cluster, or from before a restore",
			r.ClusterID, o.ID)
	}
	if why := o.notRenamedReason(r, first); why != "" {
		return OtherName, fmt.Sprintf("its record has the cluster name %q, not %q, and %s", r.Cluster, o.Name, why)
	}
	if name := o.nestedCluster(f.Name); name != "" && r.Cluster != o.Name {
		return OtherName, fmt.Sprintf("it is in the directory of the cluster %q", name)
	}

	if o.isAheadOfCluster(r) {
		return OtherHistory, fmt.Sprintf("it ends at revision %d, which the cluster has not reached: %s", r.Revision, otherHistoryMeaning)
	}
	return "", ""
}

// nestedCluster returns the configured cluster whose directory holds a file, or "". The directory of billing/orders
// lies in that of billing.
func (o Owner) nestedCluster(file string) string {
	for _, name := range o.Configured {
		below, isNested := strings.CutPrefix(name, o.Name+"/")
		if isNested && strings.HasPrefix(file, below+"/") {
			return name
		}
	}
	return ""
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
// ID. first is the oldest record with the current name, or zero.
func (o Owner) notRenamedReason(r, first Record) string {
	sameID := r.ClusterID != "" && r.ClusterID == o.ID
	switch {
	case !knownAndDifferent(o.Name, r.Cluster), sameID && (o.Name == defaultClusterName || r.Cluster == defaultClusterName):
		return ""
	case slices.Contains(o.Configured, r.Cluster):
		return "the recorded name belongs to another configured cluster"
	case first.Cluster == "":
		return ""
	case Compare(r, first) >= 0:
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
