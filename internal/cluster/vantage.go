package cluster

import "slices"

// Vantage is from where we look. It decides what it means if a member has never answered at the address
// that it advertises.
type Vantage int

const (
	// Anywhere means that such an address may be of another network, and proves nothing.
	Anywhere Vantage = iota
	// DefaultEndpoint is the host of a member that serves at the default endpoint. Scripts rely on exit code 5 for a
	// silent peer there, so silence counts only if there is no other way to see a lost quorum.
	DefaultEndpoint
	// BesideMember is the host of any other member. Its peers are on its network.
	BesideMember
)

// fromVantage returns the answers with those advertised addresses marked as reached whose silence is evidence.
//
// While there is a quorum, a timeout never is: many firewalls open the client port only to some hosts.
func fromVantage(o Observation) []Answer {
	if o.Vantage == Anywhere {
		return o.Answers
	}
	withoutQuorum := !slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Read.Confirmed() }) &&
		slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Status != nil && a.Read.lost() })

	answers := slices.Clone(o.Answers)
	for i, a := range answers {
		if a.Configured || a.StatusFailure == nil {
			continue
		}

		reason := a.StatusFailure.Reason
		nothingThere := reason == ReasonRefused || reason == ReasonUnreachable
		if (withoutQuorum && reason.lost()) || (o.Vantage == BesideMember && nothingThere) {
			answers[i].Reached = true
		}
	}
	return answers
}
