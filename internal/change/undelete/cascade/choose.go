package cascade

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Request describes which objects to restore and from which history.
type Request struct {
	Selector
	Plane kubernetes.ControlPlane
	// Cluster and Backup are the histories of the running cluster and of the backup. If Backup is nil, the
	// objects are restored from Cluster.
	Cluster, Backup *History
	// Foreign is true if the backup's revisions are not comparable with the cluster's.
	Foreign bool
	// Revision is the revision whose state is restored. If it is 0, each object is restored to its state
	// before the deletion.
	Revision int64
	// Force overrides the refusals for problems that are likely but not certain.
	Force bool
	// Ctl is the prefix of suggested ctl commands for this cluster.
	Ctl string
}

// Found is the result of [Find]: the deletions that affected the selected objects.
type Found struct {
	// Groups lists the deletions, latest first.
	Groups []Group
	// State holds the selected objects at the requested revision or, by default, at the end of the backup. If
	// their deletion had already begun by then, it holds their versions from before the deletion. It is nil
	// if there are no such objects.
	State *Group
	// LastDeletion maps each key to the starting revision of the cascade that most recently deleted it.
	LastDeletion map[string]int64
	// Creations lists, in no particular order, the revisions that created selected objects. Routine objects,
	// such as Pods with a controller, are excluded.
	Creations []int64

	request   Request
	selection selection
	timeline  *History
	deletions []*deletion
}

// Choice describes which objects to restore, in which order, and which to skip.
type Choice struct {
	// Stages are to be written in order, with a pause between them.
	Stages [][]Object
	// Existing lists the chosen objects whose keys already exist in the cluster.
	Existing []Object
	// LeftOut lists the objects that cannot be restored, and the Pods that their controllers will recreate.
	LeftOut []Object
	// Sensitive lists the objects in Stages that can reinstate access: Secrets, ServiceAccounts and RBAC objects.
	Sensitive []Object
	// Deleted maps each key to the revision of its last version before the deletion. A backup may contain an
	// older version.
	Deleted          map[string]int64
	Advice, Refusals []string
}

// Find returns the deletions of the selected objects in the combined history of the backup and the cluster.
func Find(r Request) (*Found, error) {
	h := r.timeline()
	s, err := r.resolve(h, r.Plane)
	if err != nil {
		return nil, err
	}

	f := &Found{request: r, selection: s, timeline: h, LastDeletion: map[string]int64{}}
	f.deletions = h.deletions(r.Plane, h.Revision, false)
	f.Groups = s.groups(h, f.deletions, func(d *deletion) bool { return d.ended >= h.Compacted })
	f.State = f.stateAtRevision()
	for _, d := range f.deletions {
		f.LastDeletion[d.Key] = d.cause.began
	}

	for key, versions := range h.Keys {
		name, isObject := r.Plane.Name(key)
		for i, v := range versions {
			first := !v.Deleted && (i == 0 || v.Created != versions[i-1].Created) // The first surviving version stands in for a compacted creation.
			if isObject && first && s.selects(name) && !s.isRoutine(Object{Name: name, Version: v}) {
				f.Creations = append(f.Creations, v.Created)
			}
		}
	}
	return f, nil
}

func (f *Found) stateAtRevision() *Group {
	r, revision := f.request, min(f.request.Revision, f.timeline.Revision)
	inGap := f.timeline.gap.contains(revision) && (r.Foreign || revision < r.Cluster.Compacted)
	if r.Backup != nil && (revision == 0 || inGap) {
		revision = r.Backup.Revision
	}

	all := f.timeline.deletions(r.Plane, revision, true)
	groups := f.selection.groups(f.timeline, all, func(d *deletion) bool { return d.ended == never })
	if len(groups) == 0 {
		return nil
	}
	return &groups[0]
}

// LeftToController reports whether an object is not restored because its controller will create a new one.
func (f *Found) LeftToController(o Object) bool { return f.selection.leftToController(o) }

// Choose plans the restoration of the objects whose deletion began between the revisions first and last,
// inclusive. It omits objects that were deleted again after last and are still missing.
func (f *Found) Choose(first, last int64) Choice {
	r := f.request
	groups := slices.DeleteFunc(slices.Clone(f.Groups), func(g Group) bool { return g.Before+1 < first || g.Before >= last })
	if r.Revision != 0 && f.State != nil {
		groups = []Group{*f.State}
	}

	c := Choice{Deleted: map[string]int64{}}
	var members []Object
	for _, g := range groups {
		for _, o := range g.Objects {
			_, exists := r.Cluster.At(o.Key, never)
			deleted := f.LastDeletion[o.Key]
			if o.Revision == 0 || c.Deleted[o.Key] != 0 || deleted < max(first, 1) || (deleted > last && !exists) {
				continue
			}
			c.Deleted[o.Key], members = o.Revision, append(members, r.fromBackup(o))
		}
	}
	slices.SortFunc(members, func(a, b Object) int { return cmp.Compare(a.Key, b.Key) })

	if r.Revision == 0 {
		c.Refusals = f.refuseEncryptedCauses(members, first)
	}
	newPlanner(r, f.selection, members).plan(&c, first-1)
	return c
}

// fromBackup returns the backup's version of an object. It returns o unchanged if the backup lacks the object
// or its version there is terminating.
func (r Request) fromBackup(o Object) Object {
	if r.Backup == nil {
		return o
	}
	if v, saved := r.Backup.At(o.Key, o.Revision); saved && !v.Terminating {
		o.Version = v
	}
	return o
}

// RestoredBeforeCompaction reports whether an object in the group was restored from the backup before the
// cluster's last compaction. A restored object is recognised by its old UID, which only undelete preserves.
func (f *Found) RestoredBeforeCompaction(g Group) bool {
	cluster := f.request.Cluster
	return slices.ContainsFunc(g.Objects, func(o Object) bool {
		now, exists := cluster.At(o.Key, never)
		return exists && o.UID != "" && now.UID == o.UID && now.Created > o.Revision && now.Created <= cluster.Compacted
	})
}

// refuseEncryptedCauses returns a refusal for each encrypted namespace or CRD that started a chosen cascade. The
// last versions of such an object always carry a deletionTimestamp, but encryption hides which version was
// the first to have it.
func (f *Found) refuseEncryptedCauses(members []Object, first int64) []string {
	isMember := keysOf(members)
	var refusals []string
	for _, d := range f.deletions {
		if !d.isContainer() || d.EncryptionKey == "" || d.cause != d || !isMember[d.Key] {
			continue
		}
		if d.began < first || f.timeline.gap.contains(d.began) {
			continue // The deletion was not chosen, or the backup predates it.
		}

		var earlier []int64
		for _, v := range f.timeline.Keys[d.Key] {
			if v.Revision > d.created && v.Revision < d.ended {
				earlier = append(earlier, v.Revision-1)
			}
		}
		refusals = append(refusals, fmt.Sprintf("%s is encrypted, so it is unknown when its deletion began: choose a revision with --rev; "+
			"the revisions just before each of its changes are %v", d.Name, earlier))
	}
	return refusals
}

func keysOf(objects []Object) map[string]bool {
	keys := map[string]bool{}
	for _, o := range objects {
		keys[o.Key] = true
	}
	return keys
}
