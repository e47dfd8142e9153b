package cluster

import "fmt"

// NextFailure describes what would happen if one more voter failed. If the quorum is already lost,
// it describes what is needed to regain it. The result is empty before the first round, or if no
// member is responding and the quorum is unknown.
func (v *Verdict) NextFailure() string {
	tolerance, toleranceKnown := v.FailureTolerance.Get()
	switch {
	case v.Start.IsZero(), !v.Up && !v.HasQuorum.OK:
		return ""
	case !v.HasQuorum.OK, !v.Voters.OK, IsTrue(v.HasQuorum) && !toleranceKnown, IsTrue(v.SplitBrain.Leaders):
		return "The effect of one more failure is unknown."
	case IsFalse(v.HasQuorum):
		return v.describeQuorumRecovery()
	case v.Voters == Known(1):
		return "This is the only voting member. If it fails, the cluster goes down."
	case tolerance < 1:
		return "If one more member fails, the quorum will be lost: writes and linearizable reads will fail."
	case tolerance == 1:
		return "The cluster can survive one more failure. If two members fail, the quorum will be lost."
	}
	return fmt.Sprintf("The cluster can survive %d failures. The quorum will be lost if %d members fail.", tolerance, tolerance+1)
}

// describeQuorumRecovery says what a cluster without a quorum needs to regain it.
func (v *Verdict) describeQuorumRecovery() string {
	const prefix = "Writes and linearizable reads will fail until "
	needed, neededKnown := v.QuorumSize.Get()
	up, upKnown := v.VotersUp.Get()
	switch shortfall := needed - up; {
	case v.Voters == Known(1):
		return prefix + "the only voting member is working again."
	case !upKnown || !neededKnown:
		return prefix + "a majority of the voting members can reach each other again."
	case shortfall <= 0:
		return prefix + fmt.Sprintf("%d voting members can reach each other. Enough of them are running.", needed)
	case shortfall == 1:
		return prefix + "one more voting member is back."
	default:
		return prefix + fmt.Sprintf("%d more voting members are back.", shortfall)
	}
}
