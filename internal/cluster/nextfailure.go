package cluster

import "fmt"

// NextFailure says in one sentence what happens if one more voting member fails or,
// if the quorum is lost already, what it takes to regain it. It is empty before the
// first round, and if no member answers and the state of the quorum is unknown.
func (v *Verdict) NextFailure() string {
	tolerance, toleranceKnown := v.FailureTolerance.Get()
	switch {
	case v.Start.IsZero(), !v.Up && !v.HasQuorum.OK:
		return ""
	case !v.HasQuorum.OK, !v.Voters.OK, IsTrue(v.HasQuorum) && !toleranceKnown, IsTrue(v.SplitBrain.Leaders):
		return "The effect of one more failure is unknown."
	case IsFalse(v.HasQuorum):
		return v.missing()
	case v.Voters == Known(1):
		return "This is the only voting member. If it fails, the cluster goes down."
	case tolerance < 1:
		return "If one more member fails, the quorum will be lost: writes and linearizable reads will fail."
	case tolerance == 1:
		return "The cluster can survive one more failure. If two members fail, the quorum will be lost."
	}
	return fmt.Sprintf("The cluster can survive %d failures. The quorum will be lost if %d members fail.", tolerance, tolerance+1)
}

// missing says what a cluster without a quorum needs to regain it.
func (v *Verdict) missing() string {
	const stopped = "Writes and linearizable reads will fail until "
	needed, neededKnown := v.QuorumSize.Get()
	up, upKnown := v.VotersUp.Get()
	switch short := needed - up; {
	case !upKnown || !neededKnown:
		return stopped + "a majority of the voting members can reach each other again."
	case short <= 0:
		return stopped + fmt.Sprintf("%d voting members can reach each other. Enough of them are running.", needed)
	case short == 1:
		return stopped + "one more voting member is back."
	default:
		return stopped + fmt.Sprintf("%d more voting members are back.", short)
	}
}
