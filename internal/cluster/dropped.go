package cluster

import "slices"

// withDropped returns the answers together with the failures in Observation.Dropped that count against a member
// of the main cluster. They do not count if anything shows the member to be running, or if a load balancer is
// configured, since direct access to the members often ends when one is introduced.
func withDropped(o Observation, main ID, list chosenList) []Answer {
	isBalancer := func(a Answer) bool { return a.unattributable(list) }
	if len(o.Dropped) == 0 || slices.ContainsFunc(o.Answers, isBalancer) {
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
