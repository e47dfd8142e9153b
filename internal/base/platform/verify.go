package platform

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// oneMember is the machine of a step that only reads, and can do so on any member's host.
const oneMember = "one member"

// verifyWaitSeconds is how long the final check waits for etcd. It allows 20 seconds for the kubelet to notice
// a manifest, plus time for an election.
const verifyWaitSeconds = 30

// Expected describes the cluster at the end of a plan. A zero field is unknown, and is not checked.
type Expected struct {
	Members   []PlannedMember
	ClusterID string // hexadecimal; without it, the last step never calls the cluster usable
	Revision  int64  // before any client has written
	Keys      *int   // at Revision
	OnMember  bool   // The ctl command works only on the host of a member.

	// Ambiguous is set if the old cluster may have the same ID. Only a member's host can then tell the two apart, by
	// whether this change to its data holds.
	Ambiguous *Change
}

// PlannedMember is a member that must be working at the end of a plan.
type PlannedMember struct{ Name, PeerURL string }

// VerifyDataStep returns the last step of a plan, which compares the cluster with what the plan expects. The step
// fails only on evidence that other data is served, and warns of everything else. ctl is the ctl command prefix for
// the cluster, or "" if the cluster's address is unknown.
func VerifyDataStep(ctl string, expected Expected) ManualStep {
	machine, where := thisMachine, ""
	switch {
	case ctl == "":
		machine, where = oneMember, " Run this on a member's host, or set ETCDCTL_ENDPOINTS."
	case expected.OnMember:
		machine, where = oneMember, " Run this on a member's host."
	}

	outline := machine + ": reads the data back; changes nothing"
	text := "Count the keys, and compare the cluster with this plan. Keep the old data until you know that all keys are there." + where

	return Manual(outline, text, func(site Site) []string {
		seconds := verifyWaitSeconds
		if display.IsInstruction(site.Start()[0]) { // No command has started etcd, so there is nothing to wait for.
			seconds = 0
		}

		readWith := func(ctl string) []string { return []string{fmt.Sprintf("read_back %d %s", seconds, ctl)} }
		if ctl != "" {
			return append(expected.assignments(), readWith(ctl)...)
		}
		read := display.IfElse(`[ -n "${ETCDCTL_ENDPOINTS-}" ]`, readWith("etcd-monitor ctl"), readWith("etcd-monitor ctl --local"))
		return append(expected.assignments(), read...)
	})
}

// assignments returns the lines that set the variables of functions/verify.sh.
func (e Expected) assignments() []string {
	members := lists.Map(e.Members, func(m PlannedMember) string { return m.Name + "=" + m.PeerURL })

	keys := ""
	if e.Keys != nil {
		keys = strconv.Itoa(*e.Keys)
	}

	const firstRevision = 1
	return append([]string{
		"planned=" + quoted(strings.Join(members, ",")),
		fmt.Sprintf("cluster_id=%s revision=%d keys=%s", quoted(e.ClusterID), cmp.Or(e.Revision, firstRevision), quoted(keys)),
	}, e.assignDoubt()...)
}

// assignDoubt returns the lines that say why the cluster's ID does not prove the result, if that is so.
func (e Expected) assignDoubt() []string {
	const (
		unknownID = "the plan cannot know the ID of the cluster. Check some of your keys"
		reusedID  = "the old cluster may have the same token and ID. Repeat this step as root on the host of a member"
	)

	switch p := e.Ambiguous; {
	case e.ClusterID == "":
		return []string{"doubt=" + quoted(unknownID)}
	case p == nil:
		return []string{"doubt="}
	default:
		// The data also counts as in use if its lock cannot be tested, so the database must be readable.
		isServedHere := p.Holds() + " && " + Call("test -r", p.DataDir+"/member/snap/db") + " && ! " + Call("is_unused", p.DataDir)
		return display.IfElse(isServedHere, []string{"doubt="}, []string{"doubt=" + quoted(reusedID)})
	}
}
