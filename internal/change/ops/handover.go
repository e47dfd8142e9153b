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
func (o HandOver) Plan(f Facts) Plan { return planWith(o, &f, o.fill) }

func (o HandOver) fill(p *Plan, f *Facts) error {
	transferee, err := f.findMember(o.To)
	if err != nil {
		return err
	}

	leader := f.Member(f.Leader.Leader)
	switch {
	case leader == nil:
		return errNoLeader
	case transferee == leader:
		p.advise(transferee.Label + " is already the leader.")
		return nil
	case !CanLead(transferee):
		return errors.New(transferee.Label + " cannot take over the leadership: " + cmp.Or(unhealthyReason(transferee), "it is a learner"))
	}

	p.addStep(MoveLeader, leader, leader.Label+" transfers leadership to "+transferee.Label).transferee = transferee.ID
	return nil
}
