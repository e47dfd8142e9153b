package cluster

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
