package cascade

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// planner compares the chosen objects with the cluster's current state to decide which of them can be restored.
type planner struct {
	Request
	selection selection
	chosen    []Object
	live      objectSet // the objects that exist in the cluster
	toRestore objectSet // the objects that will be written

	// allocated maps each address and node port to the Service that currently holds it.
	allocated map[string]kubernetes.Name
	// leftOut maps each reason to the objects that cannot be restored for that reason.
	leftOut map[string][]Object
}

func newPlanner(r Request, s selection, members []Object) *planner {
	p := &planner{
		Request: r, selection: s, chosen: members,
		live: r.Cluster.stateAt(r.Plane, never), toRestore: newObjectSet(), leftOut: map[string][]Object{}, allocated: map[string]kubernetes.Name{},
	}
	for _, o := range p.live.byName {
		for _, allocation := range o.Allocations {
			p.allocated[allocation] = o.Name
		}
	}
	return p
}

// plan fills in the stages, object lists, advice and refusals of c. before is the last revision before the deletion.
func (p *planner) plan(c *Choice, before int64) {
	var objects []Object
	var replaced int
	for _, o := range p.chosen {
		now, exists := p.live.byName[o.Name]
		switch {
		case p.selection.leftToController(o):
			replaced, c.LeftOut = replaced+1, append(c.LeftOut, o)
		case exists && now.Terminating:
			p.leaveOut(o, p.whyTerminating(o))
		case exists:
			c.Existing = append(c.Existing, o)
		default:
			objects = append(objects, o)
			p.toRestore.add(o)
		}
	}
	objects = p.withoutUnrestorable(objects)
	if replaced > 0 {
		c.Advice = append(c.Advice, fmt.Sprintf("Pods that have a controller are left out (%d): their controllers will recreate them", replaced))
	}

	var reasons []string
	for _, reason := range slices.Sorted(maps.Keys(p.leftOut)) {
		c.LeftOut = append(c.LeftOut, p.leftOut[reason]...)
		reasons = append(reasons, fmt.Sprintf("%s cannot be restored because %s", listNames(p.leftOut[reason]), reason))
	}

	// If no object can be restored, the reasons become refusals, so that the command fails.
	if len(objects) == 0 {
		c.Refusals = append(c.Refusals, truncateReasons(reasons)...)
		return
	}
	for _, reason := range truncateReasons(reasons) {
		c.Advice = append(c.Advice, "Left out: "+reason)
	}

	c.Stages, c.Sensitive = p.stages(objects), Sensitive(objects)
	c.Advice = append(c.Advice, p.advice(objects, before)...)
	advice, refusals := CheckEncryption(p.Cluster, p.Plane, objects, p.Force)
	c.Advice, c.Refusals = append(c.Advice, advice...), slices.Concat(c.Refusals, refusals, p.pendingGCRefusals())
}

func (p *planner) leaveOut(o Object, reason string) {
	p.leftOut[reason] = append(p.leftOut[reason], o)
}

// withoutUnrestorable drops the objects that would be deleted again or cause harm, and then the objects that depend
// on those.
func (p *planner) withoutUnrestorable(objects []Object) []Object {
	for count := -1; count != len(objects); {
		count = len(objects)
		objects = slices.DeleteFunc(objects, func(o Object) bool {
			reason := p.whyUnrestorable(o)
			if reason != "" {
				p.leaveOut(o, reason)
				delete(p.toRestore.byName, o.Name)
				delete(p.toRestore.byIdentity, o.identity())
			}
			return reason != ""
		})
	}
	return objects
}

// whyUnrestorable returns why an object cannot be restored, or "" if it can.
func (p *planner) whyUnrestorable(o Object) string {
	for _, name := range containers(o.Name) {
		now, exists := p.live.byName[name]
		_, returns := p.toRestore.byName[name]
		switch {
		case now.Terminating:
			return p.terminatingMessage(name)
		case !exists && !returns && p.isNeeded(name):
			return fmt.Sprintf("%s does not exist: restore it with %s, or create it and repeat this command", name, flagsFor(name))
		}
	}
	if risk := p.whyRisky(o); risk != "" && !p.Force {
		return risk + ", or use --force"
	}
	return ""
}

// whyRisky returns why restoring an object is risky, or "" if it is not. --force overrides these reasons.
func (p *planner) whyRisky(o Object) string {
	if len(o.Owners) > 0 && len(p.live.ownersOf(o))+len(p.toRestore.ownersOf(o)) == 0 {
		return fmt.Sprintf("the owner, %s %s, does not exist with its old UID, "+
			"and the garbage collector would delete what it owned: restore the owner", o.Owners[0].Kind, o.Owners[0].Name)
	}
	// Endpoints can exist without a Service.
	if name, bound := o.boundTo(); bound && o.Resource != endpoints && !p.selection.selects(o.Name) {
		now, exists := p.live.byName[name]
		if _, returns := p.toRestore.byName[name]; !returns && (!exists || o.boundToDifferentUID(now)) {
			return fmt.Sprintf("%s does not exist with its old UID, and Kubernetes may delete what was bound to it: restore it", name)
		}
	}
	for _, allocation := range o.Allocations {
		if other, taken := p.allocated[allocation]; taken {
			return fmt.Sprintf("its %s now belongs to %s, so the two Services would conflict: recreate one of them", allocation, other)
		}
	}
	return ""
}

// isNeeded reports whether a namespace or CRD must exist for its objects to be restored. If neither history
// contains the CRD, the resource is assumed to be built in or aggregated.
func (p *planner) isNeeded(container kubernetes.Name) bool {
	if container.Resource == namespaces {
		return true
	}
	key := p.Plane[0] + crds.Group + "/" + crds.Name + "/" + container.Name
	return len(p.Cluster.Keys[key]) > 0 || p.Backup != nil && len(p.Backup.Keys[key]) > 0
}

// whyTerminating returns why an object that is still terminating cannot be restored. If its namespace or CRD
// is terminating too, the message names that instead.
func (p *planner) whyTerminating(o Object) string {
	for _, name := range containers(o.Name) {
		if p.live.byName[name].Terminating {
			return p.terminatingMessage(name)
		}
	}
	return p.terminatingMessage(o.Name)
}

// terminatingMessage returns a message that asks the user to wait until a deletion has finished. Kubernetes cannot
// cancel a deletion, and undelete never overwrites a key.
func (p *planner) terminatingMessage(n kubernetes.Name) string {
	resource, namespace, name := quoted(n)
	get := fmt.Sprintf("kubectl get %s %s", resource, name)
	if n.Namespace != "" {
		get += " --namespace=" + namespace
	}
	text := fmt.Sprintf("%s is still terminating, and its deletion cannot be stopped: repeat this command when it is gone; "+
		"`%s --output=yaml` shows what it is waiting for", n, get)
	if p.Backup == nil {
		text += ". The history may be compacted by then, so first run `" + p.Ctl + " snapshot save FILE`, and then add --from=FILE"
	}
	return text
}

// pendingGCRefusals returns a refusal if an owner is to be restored while its dependents still await garbage
// collection, unless Force is set. The garbage collector has cached the owner as absent and does not check
// again, so it would delete the dependents even after the owner is restored.
func (p *planner) pendingGCRefusals() []string {
	var doomed []Object
	for _, o := range p.live.byName {
		if !o.Terminating && !o.replaceable() && len(p.toRestore.ownersOf(o)) > 0 && len(p.live.ownersOf(o)) == 0 {
			doomed = append(doomed, o)
		}
	}
	if len(doomed) == 0 || p.Force {
		return nil
	}

	slices.SortFunc(doomed, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	return []string{fmt.Sprintf("the garbage collector has yet to delete %s, and would do so even after the owner is restored: "+
		"repeat this command when it has finished, or use --force if kube-controller-manager is stopped", listNames(doomed))}
}

// listNames formats the names of the first few objects and counts the rest.
func listNames(objects []Object) string {
	const most = 3
	names := lists.Map(objects[:min(most, len(objects))], Object.String)

	text := strings.Join(names, ", ")
	if len(objects) > most {
		text += fmt.Sprintf(" and %d more", len(objects)-most)
	}
	return text
}

// truncateReasons truncates a long list of reasons, so that the plan stays readable if, for example, hundreds of
// owners were recreated.
func truncateReasons(reasons []string) []string {
	const most = 10
	if len(reasons) <= most+1 {
		return reasons
	}
	return append(reasons[:most:most], fmt.Sprintf("more objects, for %d other reasons; select one by name to see its reason", len(reasons)-most))
}
