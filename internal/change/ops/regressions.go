package ops

import (
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// beforeAndAfter is the state of the cluster before an operation and after it.
type beforeAndAfter struct {
	before, after Facts
	// steps lists the steps that were started. If there are none, the operation wrote only its own
	// bookkeeping, such as the lock. It can then only have raised a NOSPACE alarm or left that bookkeeping
	// behind.
	steps []StepResult
	// notes describes the bookkeeping keys and roles that the operation left in the cluster. If they could
	// not be checked, notesErr holds the reason.
	notes    []string
	notesErr error
}

// regression is one way in which a cluster is worse than before.
type regression struct {
	text string // a description, including what to do
	// permanent is true if the problem will not resolve by itself. A missing leader during an election, for
	// example, is not permanent.
	permanent bool
}

// regressions returns the ways in which the cluster is worse than before the operation. Anything that was
// known to be healthy and has become unknown counts as worse. It sends no requests.
func (a *beforeAndAfter) regressions() []regression {
	list := a.newAlarms()
	if len(a.steps) > 0 {
		list = slices.Concat(a.lostQuorum(), list, a.lostMembers())
	}

	for _, note := range a.notes {
		list = append(list, regression{text: note, permanent: true})
	}
	if a.notesErr != nil {
		list = append(list, regression{text: fmt.Sprintf("it is unknown whether the lock was released (%v): check and release it with %s",
			a.notesErr, a.before.quotedCommand("unlock"))})
	}
	return list
}

// lostQuorum reports a lost quorum, a missing leader or a split cluster. It checks only the final state,
// because no step starts while the cluster has any of these problems.
func (a *beforeAndAfter) lostQuorum() []regression {
	why := a.after.checkOperable()
	switch {
	case why == nil:
		return nil
	case errors.Is(why, errNoLeader):
		return []regression{{text: "no leader is known: see " + a.before.quotedCommand("endpoint status")}}
	}
	return []regression{{text: why.Error()}}
}

// newAlarms returns a regression for each alarm type that was not active before. It compares types rather
// than members, because one alarm blocks writes on all members. Unknown alarms need no separate report,
// because they occur only if no member responds.
func (a *beforeAndAfter) newAlarms() (list []regression) {
	var seen []string
	for alarm := range a.after.ActiveAlarms {
		if slices.Contains(seen, alarm.Type) || len(a.before.alarms(alarm.Type)) > 0 {
			continue
		}
		seen = append(seen, alarm.Type)

		text := "the " + cluster.SafeLabel(alarm.Type) + " alarm was raised"
		switch alarm.Type {
		case cluster.NoSpace:
			text += ", and the cluster rejects writes: run " + a.before.quotedCommand("repair nospace")
		case cluster.Corrupt:
			text += ", and the cluster rejects writes: run " + a.before.quotedCommand("repair corrupt")
		default:
			text += ": see " + a.before.quotedCommand("alarm list")
		}
		list = append(list, regression{text: text, permanent: true})
	}
	return list
}

// lostMembers returns a regression for each previously healthy member that has become unhealthy or has left
// the cluster, unless the operation removed it.
func (a *beforeAndAfter) lostMembers() (list []regression) {
	if !a.after.Up {
		return nil // lostQuorum already reports that no member is responding.
	}

	for i := range a.before.Members {
		was := &a.before.Members[i]
		now := a.after.Member(was.ID)
		gone := now == nil || !now.Listed
		removes := func(s StepResult) bool { return s.Action == RemoveMember && s.member == was.ID }

		switch {
		case unhealthyReason(was) != "", gone && slices.ContainsFunc(a.steps, removes):
		case gone:
			list = append(list, regression{text: was.Label + " is no longer in the member list: see " + a.before.quotedCommand("member list")})
		case unhealthyReason(now) != "":
			list = append(list, regression{text: fmt.Sprintf("%s was healthy, but now %s: read its log, and start it if it has stopped",
				was.Label, unhealthyReason(now))})
		}
	}
	return list
}
