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
	// steps are those that were begun. Without one, only the notes were written, and they can do
	// nothing but raise NOSPACE or remain.
	steps []StepResult
	// notes describes those of the operation that remain, unless notesErr says why that is unknown.
	notes    []string
	notesErr error
}

// regression is one way in which a cluster is worse than before.
type regression struct {
	text string // with what to do
	// permanent is true if waiting does not end it, as it ends an election.
	permanent bool
}

// regressions returns how the cluster is worse than before. What was known to be good and is unknown
// now counts as worse. It makes no calls.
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
			a.notesErr, a.before.quoted("unlock"))})
	}
	return list
}

// lostQuorum covers the quorum, the leader, and a cluster that has split. All of that was in order
// before, because no step begins otherwise.
func (a *beforeAndAfter) lostQuorum() []regression {
	why := a.after.checkOperable()
	switch {
	case why == nil:
		return nil
	case errors.Is(why, errNoLeader):
		return []regression{{text: "no leader is known: see " + a.before.quoted("endpoint status")}}
	}
	return []regression{{text: why.Error()}}
}

// newAlarms compares the types of alarms, because one alarm stops the writes of all members. Alarms
// that are unknown need no word of their own: then no member answers.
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
			text += ", and the cluster rejects writes: run " + a.before.quoted("repair nospace")
		case cluster.Corrupt:
			text += ", and the cluster rejects writes: run " + a.before.quoted("repair corrupt")
		default:
			text += ": see " + a.before.quoted("alarm list")
		}
		list = append(list, regression{text: text, permanent: true})
	}
	return list
}

// lostMembers covers the members that were healthy, unless the operation has removed them.
func (a *beforeAndAfter) lostMembers() (list []regression) {
	if !a.after.Up {
		return nil // lostQuorum has said it for all of them
	}

	for i := range a.before.Members {
		was := &a.before.Members[i]
		now := a.after.Member(was.ID)
		gone := now == nil || !now.Listed
		removes := func(s StepResult) bool { return s.Action == RemoveMember && s.member == was.ID }

		switch {
		case unhealthyReason(was) != "", gone && slices.ContainsFunc(a.steps, removes):
		case gone:
			list = append(list, regression{text: was.Label + " is no longer in the member list: see " + a.before.quoted("member list")})
		case unhealthyReason(now) != "":
			list = append(list, regression{text: fmt.Sprintf("%s was healthy, but now %s: read its log, and start it if it has stopped",
				was.Label, unhealthyReason(now))})
		}
	}
	return list
}
