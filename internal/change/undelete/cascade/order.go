package cascade

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// The phases of writing. What depends on an object is written in its phase or in a later one.
const (
	phaseReadable = iota
	// The owners of encrypted objects are unknown, so they follow all that could be one.
	phaseEncrypted
	// A namespace follows its content. Until it exists, the API server rejects whatever a controller
	// creates in it, such as a ReplicaSet, the default ServiceAccount or a new password, which would
	// take the key of the old one. Nothing deletes objects because their namespace is missing.
	phaseNamespace
)

// place is where an object is in the order.
type place struct {
	phase, stage int
	rank         int    // of its first ancestor; a lower one comes first
	family       string // the key of its first ancestor
	depth        int    // the number of its ancestors
}

// stages orders the objects so that the garbage collector keeps them.
//
// If it sees an object before its owner, it reads the owner from the API server, and deletes the
// owner if the owner's own owners are absent. For those it trusts its cache of deleted UIDs, which
// it never corrects. Since every resource has its own watch, the order of writing alone does not
// prevent that. So the dependents of an object that has an owner itself come a stage later, and so
// do those of a custom resource that is not served yet. All others follow their owner directly,
// before its controller has created them anew.
func (p *planner) stages(objects []Object) [][]Object {
	places := map[string]place{}
	for _, o := range objects {
		p.place(o, places)
	}

	sorted := slices.SortedFunc(slices.Values(objects), func(a, b Object) int {
		x, y := places[a.Key], places[b.Key]
		return cmp.Or(cmp.Compare(x.phase, y.phase), cmp.Compare(x.stage, y.stage), cmp.Compare(x.rank, y.rank),
			cmp.Compare(x.family, y.family), cmp.Compare(x.depth, y.depth), cmp.Compare(a.Key, b.Key))
	})

	var stages [][]Object
	previous := place{phase: -1}
	for _, o := range sorted {
		at := places[o.Key]
		if at.phase != previous.phase || at.stage != previous.stage {
			stages = append(stages, nil)
		}
		stages[len(stages)-1], previous = append(stages[len(stages)-1], o), at
	}
	return stages
}

func (p *planner) place(o Object, places map[string]place) place {
	if at, ok := places[o.Key]; ok {
		return at
	}

	at := place{phase: phaseReadable, family: o.Key}
	switch {
	case o.Resource == accounts, o.Resource == definitions:
		// The token controller deletes a Secret whose ServiceAccount is missing.
		at.rank = -1
	case o.Resource == namespaces:
		at.phase = phaseNamespace
	case o.EncryptionKey != "":
		at.phase = phaseEncrypted
	}
	places[o.Key] = at // Owners can form a cycle.

	// A volume without its claim would be reclaimed, and a controller creates Endpoints as soon as it sees the Service.
	name, _ := o.boundTo()
	if parent, returns := p.missing.byName[name]; returns {
		if after := p.place(parent, places); after.phase >= at.phase {
			at = after
			at.depth++
		}
	}

	owners := p.missing.ownersOf(o)
	for _, owner := range owners {
		after := p.place(owner, places)
		after.depth++
		// With several owners, no place is directly after all of them.
		if len(owner.Owners) > 0 || owner.EncryptionKey != "" || p.awaitsDefinition(owner) || len(owners) > 1 {
			after.stage++
		}
		if cmp.Or(cmp.Compare(after.phase, at.phase), cmp.Compare(after.stage, at.stage)) >= 0 {
			at = after
		}
	}
	places[o.Key] = at
	return at
}

// awaitsDefinition reports whether the CRD of an object comes back with it.
func (p *planner) awaitsDefinition(o Object) bool {
	_, ok := p.missing.byName[kubernetes.Name{Resource: definitions, Name: o.Resource.String()}]
	return ok
}
