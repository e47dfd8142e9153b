package cascade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// DirectWriteWarning is the warning shown whenever Kubernetes objects are written directly to etcd.
const DirectWriteWarning = "The objects are written directly to etcd. " +
	"That bypasses the API server's authorization, validation, admission webhooks and policies, resource quotas and audit log. " +
	"Anything that controllers deleted outside etcd, such as load balancers, DNS records and disks, is not restored"

// Sensitive returns the objects whose restoration can reinstate revoked access. For example, a
// ServiceAccount's tokens become valid again once it exists with its old UID.
func Sensitive(objects []Object) []Object {
	return lists.Filter(objects, func(o Object) bool {
		return o.Resource == kubernetes.Secrets || o.Resource == serviceAccounts ||
			slices.Contains([]string{"rbac.authorization.k8s.io", "oauth.openshift.io", "user.openshift.io"}, o.Resource.Group)
	})
}

func (p *planner) advice(objects []Object, before int64) []string {
	advice := []string{DirectWriteWarning}
	about := func(text string, keep func(Object) bool) {
		if found := lists.Filter(objects, keep); len(found) > 0 {
			advice = append(advice, "For "+listNames(found)+": "+text)
		}
	}

	hasAddress := func(o Object) bool {
		return o.Resource == services && (len(o.Allocations) > 0 || o.EncryptionKey != "")
	}
	first := cmp.Or(strings.Join(lists.First(objects, hasAddress).Allocations, ", "), "encrypted")
	about("a Service keeps its old address and node ports (the first: "+first+"). The API server has released them, and can give them "+
		"to another Service until it notices, which takes up to 3 minutes", hasAddress)

	for _, o := range objects {
		if risk := p.whyRisky(o); risk != "" {
			advice = append(advice, fmt.Sprintf("With --force, %s is restored even though %s", o.Name, risk))
		}
	}

	about("etcd does not show whether the data still exists. "+
		"The reclaim policy Delete removes the disk, and a volume that was retained may be bound to another claim",
		func(o Object) bool { return o.Resource == claims || o.Resource == volumes })
	about("a Pod is restored with its old status and address, which another Pod may have by now",
		func(o Object) bool { return o.Resource == pods })
	about("the deletionTimestamp and the owners of encrypted objects cannot be read. If one had a finalizer, or its owner is missing, it may be deleted again",
		func(o Object) bool { return o.EncryptionKey != "" })
	about("the value is neither protobuf nor JSON with a UID, so its deletionTimestamp and its owners are unknown, and it may be deleted again",
		func(o Object) bool { return o.EncryptionKey == "" && o.UID == "" })
	about("the CRD's operator may recreate these before they are written. Stop it until this command has finished",
		func(o Object) bool { return slices.ContainsFunc(p.toRestore.ownersOf(o), p.awaitsCRD) })
	about("the garbage collector begins to watch a new CRD within 30 s, and may delete these if it sees their dependents first. "+
		"To prevent that, restart kube-controller-manager first, which clears its cache of deleted owners", p.racesWithDiscovery())

	if found := p.possibleEncryptedDependents(objects, before); len(found) > 0 {
		advice = append(advice, fmt.Sprintf("Also missing, but left out because the owners of encrypted objects are unknown: %s. Select each by name, as in %s",
			listNames(found), flagsFor(found[0].Name)))
	}
	return advice
}

// racesWithDiscovery returns a predicate for the objects that no pause between stages can protect from the
// garbage collector: custom resources that have both an owner and dependents, and whose CRD is being restored
// too.
func (p *planner) racesWithDiscovery() func(Object) bool {
	isOwner := map[string]bool{}
	for _, o := range p.toRestore.byName {
		for _, owner := range p.toRestore.ownersOf(o) {
			isOwner[owner.Key] = true
		}
	}
	return func(o Object) bool { return isOwner[o.Key] && len(o.Owners) > 0 && p.awaitsCRD(o) }
}

// possibleEncryptedDependents returns the encrypted objects that may have been dependents of the restored objects:
// they existed in the same namespace before the deletion, are missing now, and were not selected.
func (p *planner) possibleEncryptedDependents(objects []Object, before int64) []Object {
	inGroup, inNamespace := keysOf(p.chosen), map[string]bool{}
	for _, o := range objects {
		if o.Resource != kubernetes.Secrets && o.Resource != configMaps && o.Resource != namespaces {
			inNamespace[o.Namespace] = true
		}
	}

	var found []Object
	for _, o := range cmp.Or(p.Backup, p.Cluster).stateAt(p.Plane, before).byName {
		_, exists := p.live.byName[o.Name]
		if o.EncryptionKey != "" && inNamespace[o.Namespace] && !exists && !inGroup[o.Key] {
			found = append(found, o)
		}
	}
	slices.SortFunc(found, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	return found
}
