package census

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Events counts the Kubernetes events that should have expired.
type Events struct {
	// Endless is the number of events that have no etcd lease and so never expire.
	Endless int `json:"endless"`
	// Overdue is the number of events whose last occurrence is more than twice their lease's TTL ago. Events
	// can outlive their TTL because etcd renews all leases when the leader changes.
	Overdue int `json:"overdue"`
}

// Releases counts the Secrets in which Helm stores releases.
type Releases struct {
	Secrets int   `json:"secrets"`
	Bytes   int64 `json:"bytes"`
}

// countEvents counts the endless and overdue events in the given directories, per control plane and in total.
// Ages are measured from the newest object's creation time, so the result does not depend on when the census
// runs.
func (c *counter) countEvents(directories map[uint32]*planeTally, all *planeTally) {
	for i := range c.keys {
		k := &c.keys[i]
		plane := directories[k.directoryIndex]
		if k.size == 0 || plane == nil {
			continue
		}

		if l, ok := c.leases[k.lease]; !ok {
			plane.Events.Endless++
			all.Events.Endless++
		} else if k.lastOccurred > 0 && int64(k.lastOccurred)+2*l.ttl < c.newestCreation {
			plane.Events.Overdue++
			all.Events.Overdue++
		}
	}
}

// countOldReleases counts the superseded Helm release Secrets in the given directories. It recognises them by
// names such as sh.helm.release.v1.NAME.v12.
func (c *counter) countOldReleases(directories map[uint32]*planeTally, all *planeTally) {
	type release struct {
		directory uint32
		name      string
	}
	type secret struct {
		version int
		bytes   int64
	}
	latest := map[release]secret{}
	for i := range c.keys {
		k := &c.keys[i]
		name, ok := strings.CutPrefix(k.name, "sh.helm.release.v1.")
		releaseName, number, numbered := strings.CutLast(name, ".v")
		if !ok || !numbered || k.size == 0 || directories[k.directoryIndex] == nil {
			continue
		}
		version, err := strconv.Atoi(number)
		if err != nil {
			continue
		}

		r := release{k.directoryIndex, releaseName}
		other, known := latest[r]
		size := int64(k.size)
		if version > other.version {
			latest[r] = secret{version, size}
			size = other.bytes
		}
		if !known {
			continue
		}
		for _, t := range []*planeTally{directories[k.directoryIndex], all} {
			t.OldReleases.Secrets++
			t.OldReleases.Bytes += size
		}
	}
}

// advice returns notes on what can be cleaned up and how. The commands never include text from a key, and
// each comes at the end of its line so that it is easy to copy.
//
// kubectl may be pointing at a different control plane from the one that was counted. Unless the control
// plane is unambiguous, the commands therefore contain a placeholder and fail until the user fills in a
// context.
func (k *Kubernetes) advice() []string {
	if len(k.ControlPlanes) == 1 && slices.Contains([]string{"/registry/", openShiftCorePrefix}, k.ControlPlanes[0].Name) {
		return k.ControlPlanes[0].advice("kubectl")
	}

	var notes []string
	for _, p := range k.ControlPlanes {
		for _, note := range p.advice("kubectl --context=CONTEXT") {
			notes = append(notes, fmt.Sprintf("In control plane %s: %s", quoteIfNeeded(p.Name), note))
		}
	}
	if n := len(notes) - longTableRows; n > 0 {
		notes = append(notes[:longTableRows], fmt.Sprintf("Use -w json to see %s about smaller control planes.", display.Count(n, "more finding")))
	}
	if len(notes) > 0 {
		notes = append(notes, "kubectl connects to one control plane at a time. "+
			"Replace CONTEXT with the context of the control plane whose --etcd-prefix is the prefix shown.")
	}
	return notes
}

func (o *Objects) advice(kubectl string) (notes []string) {
	if r := o.OldReleases; r.Secrets > 0 {
		notes = append(notes, fmt.Sprintf("Old Helm releases use %s in %s. Use helm upgrade --history-max to keep fewer. "+
			"Only helm rollback needs them. To delete them: %s delete secrets -A -l owner=helm,status=superseded",
			display.Size(r.Bytes), display.Count(r.Secrets, "Secret"), kubectl))
	}
	if n := o.Events.Endless; n > 0 {
		notes = append(notes, fmt.Sprintf("Without a lease, %s will never expire. "+
			"Set --event-ttl to 1h on the API servers and delete all events: %s delete events -A --all", display.Count(n, "event"), kubectl))
	}
	if n := o.Events.Overdue; n > 0 {
		notes = append(notes, display.Count(n, "event")+" should have expired long ago. A new leader renews all leases: if the leader changes often, events never expire.")
	}
	return notes
}
