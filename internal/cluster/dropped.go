package cluster

// Service discovery often lists only healthy members, so a voter loses its endpoint just when it fails. One rule
// covers every listed voter that no endpoint reaches:
//
//   - If it fails at its last address, it is judged by that failure, like a member with an endpoint.
//   - Otherwise, it is down if the leader receives nothing from it.
//   - Otherwise, its state is unknown. The quorum is still lost if such voters are too few to form one.

import "slices"

// withDropped returns the answers together with the failures in Observation.Dropped that count against a member
// of the main cluster. They do not count if the member has responded elsewhere.
func withDropped(o Observation, main ID, list chosenList) []Answer {
	if len(o.Dropped) == 0 {
		return o.Answers
	}

	answers := slices.Clone(o.Answers)
	for _, dropped := range o.Dropped {
		member := dropped.Last
		isRunning := slices.ContainsFunc(o.Answers, func(a Answer) bool {
			return a.Answered() && endpointOwner(o, a, main, list) == member
		})
		if isRunning || member.Cluster != main || list.excludes(member.Member) {
			continue
		}

		// The address may also be known from the member list, where a failure alone would prove nothing.
		answers = slices.DeleteFunc(answers, func(a Answer) bool { return a.Wanted == member.Member && a.Endpoint == dropped.Endpoint })
		answers = append(answers, dropped)
	}
	return answers
}

// orRemembered returns the list, or the last confirmed one if only members without an endpoint are responding.
// Discovery keeps its last endpoint even if that member is dead, and the survivors return no list without a login.
func (l chosenList) orRemembered(o Observation) chosenList {
	onlyDroppedRespond := slices.ContainsFunc(o.Dropped, Answer.Answered) && !slices.ContainsFunc(o.Answers, Answer.Answered)
	if onlyDroppedRespond && !l.ok {
		l.Members, l.ok = o.Remembered, len(o.Remembered) > 0
	}
	return l
}

// responds reports whether the member returned its Status, or responded at its last address.
func (e rosterEntry) responds() bool { return e.best.Status != nil || e.best.NotServing }

// isLeaderless reports whether the member at a last address rejected the read because it has no leader.
func (a Answer) isLeaderless() bool { return a.NotServing && a.Read.Failure.Reason == ReasonNoLeader }
