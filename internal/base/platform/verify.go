package platform

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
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
	if ctl != "" {
		return verifyStep("this machine", "", expected, func(readBack string) []string { return []string{readBack + ctl} })
	}

	return verifyStep(oneMember, " Run this on a member's host, or set ETCDCTL_ENDPOINTS.", expected, func(readBack string) []string {
		return display.IfElse(`[ -n "${ETCDCTL_ENDPOINTS-}" ]`, []string{readBack + "etcd-monitor ctl"}, []string{readBack + "etcd-monitor ctl --local"})
	})
}

// VerifyOnMemberStep is like [VerifyDataStep], for a ctl command that uses the member on its host.
func VerifyOnMemberStep(ctl string, expected Expected) ManualStep {
	return verifyStep(oneMember, " Run this on a member's host.", expected, func(readBack string) []string { return []string{readBack + ctl} })
}

// verifyStep returns the last step. withClient completes the call of read_back.
func verifyStep(machine, where string, expected Expected, withClient func(readBack string) []string) ManualStep {
	outline := machine + ": reads the data back; changes nothing"
	text := "Count the keys, and compare the cluster with this plan. Keep the old data until you know that all keys are there." + where

	return Manual(outline, text, func(site Site) []string {
		seconds := verifyWaitSeconds
		if display.IsInstruction(site.Start()[0]) { // No command has started etcd, so there is nothing to wait for.
			seconds = 0
		}
		return append(expected.assignments(), withClient(fmt.Sprintf("read_back %d ", seconds))...)
	})
}

// assignments returns the lines that set the variables of functions/verify.sh.
func (e Expected) assignments() []string {
	var members []string
	for _, m := range e.Members {
		members = append(members, m.Name+"="+m.PeerURL)
	}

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
