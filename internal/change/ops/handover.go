package ops

import (
	"cmp"
	"errors"
)

// HandOver transfers leadership to the member named by To.
type HandOver struct{ To string }

// Name implements Operation.
func (HandOver) Name() string { return "move leader" }

// Plan implements Operation.
func (o HandOver) Plan(f Facts) Plan {
	p := newPlan(o, &f)
	if len(p.Refusals) > 0 {
		return p
	}

	transferee, err := f.findMember(o.To)
	if err != nil {
		p.refuse(err)
		return p
	}

	leader := f.Member(f.Leader.Leader)
	if leader == nil {
		p.refuse(errNoLeader)
		return p
	}
	if transferee == leader {
		p.advise(transferee.Label + " is already the leader.")
		return p
	}

	why := unhealthyReason(transferee)
	if transferee.Learner {
		why = cmp.Or(why, "it is a learner")
	}
	if why != "" {
		p.refuse(errors.New(transferee.Label + " cannot take over the leadership: " + why))
		return p
	}

	p.addStep(MoveLeader, leader, leader.Label+" transfers leadership to "+transferee.Label).transferee = transferee.ID
	return p
}
