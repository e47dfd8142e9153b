package cascade

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// The phases in which objects are written. A dependent is written in the same phase as the object it depends
// on, or in a later phase.
const (
	phaseReadable = iota
	// The owners of encrypted objects are unknown, so these objects are written after the readable objects
	// that could own them.
	phaseEncrypted
	// A namespace is written after its contents. Until it exists, the API server rejects anything that a
	// controller tries to create in it, such as a ReplicaSet, the default ServiceAccount or a new password,
	// any of which would occupy the key of the object being restored. Kubernetes does not delete objects
	// merely because their namespace is missing.
	phaseNamespace
)

// position is an object's position in the write order.
type position struct {
	phase, stage int
	rank         int    // the rank of its root ancestor; lower ranks are written first
	rootKey      string // the key of its root ancestor
	depth        int    // the number of its ancestors
}

// stages groups and orders the objects so that the garbage collector does not delete them again.
//
// If the garbage collector sees an object before its owner, it reads the owner from the API server, and
// deletes the owner if the owner's own owners are absent. To decide whether they are absent, it trusts its
// cache of deleted UIDs, which it never corrects. Every resource has its own watch, so the write order alone
// cannot prevent this. Dependents are therefore written one stage later if their owner has an owner itself,
// or is a custom resource that is not served yet. Other dependents are written directly after their owner,
// before its controller can recreate them.
func (p *planner) stages(objects []Object) [][]Object {
	places := map[string]position{}
	for _, o := range objects {
		p.positionOf(o, places)
	}

	sorted := slices.SortedFunc(slices.Values(objects), func(a, b Object) int {
		x, y := places[a.Key], places[b.Key]
		return cmp.Or(cmp.Compare(x.phase, y.phase), cmp.Compare(x.stage, y.stage), cmp.Compare(x.rank, y.rank),
			cmp.Compare(x.rootKey, y.rootKey), cmp.Compare(x.depth, y.depth), cmp.Compare(a.Key, b.Key))
	})

	var stages [][]Object
	previous := position{phase: -1}
	for _, o := range sorted {
		at := places[o.Key]
		if at.phase != previous.phase || at.stage != previous.stage {
			stages = append(stages, nil)
		}
		stages[len(stages)-1], previous = append(stages[len(stages)-1], o), at
	}
	return stages
}

func (p *planner) positionOf(o Object, places map[string]position) position {
	if at, ok := places[o.Key]; ok {
		return at
	}

	at := position{phase: phaseReadable, rootKey: o.Key}
	switch {
	case o.Resource == serviceAccounts, o.Resource == crds:
		// Write these first. For example, the token controller deletes a Secret whose ServiceAccount is missing.
		at.rank = -1
	case o.Resource == namespaces:
		at.phase = phaseNamespace
	case o.EncryptionKey != "":
		at.phase = phaseEncrypted
	}
	places[o.Key] = at // Stored before recursing, because owner references can form a cycle.

	// Write a bound object directly after its parent. A volume without its claim would be reclaimed, and a
	// controller creates Endpoints as soon as it sees the Service.
	name, _ := o.boundTo()
	if parent, returns := p.toRestore.byName[name]; returns {
		if after := p.positionOf(parent, places); after.phase >= at.phase {
			at = after
			at.depth++
		}
	}

	owners := p.toRestore.ownersOf(o)
	for _, owner := range owners {
		after := p.positionOf(owner, places)
		after.depth++
		// An object with several owners cannot directly follow all of them, so it also moves to the next stage.
		if len(owner.Owners) > 0 || owner.EncryptionKey != "" || p.awaitsCRD(owner) || len(owners) > 1 {
			after.stage++
		}
		if cmp.Or(cmp.Compare(after.phase, at.phase), cmp.Compare(after.stage, at.stage)) >= 0 {
			at = after
		}
	}
	places[o.Key] = at
	return at
}

// awaitsCRD reports whether the object's CRD is being restored along with it.
func (p *planner) awaitsCRD(o Object) bool {
	_, ok := p.toRestore.byName[kubernetes.Name{Resource: crds, Name: o.Resource.String()}]
	return ok
}
