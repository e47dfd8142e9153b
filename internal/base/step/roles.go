package step

import "slices"

// Roles divides the machines of a recovery into that of the survivor, whose data it keeps, and the rest.
type Roles struct {
	Founder, Others []Member // They need no Step.
}

// Survivor returns the survivor's machine. The rest is referred to restStep.
func (r Roles) Survivor(restStep string) Machines {
	if len(r.Founder) == 0 {
		return Machines{}
	}

	where := "the machine of " + r.Founder[0].Name
	return Machines{Where: where, Own: r.Founder, Others: referredTo(restStep, r.Others), KeepsData: true, Final: true}
}

// Rest returns all other machines. The survivor is referred to survivorStep.
func (r Roles) Rest(survivorStep string) Machines {
	if len(r.Founder) == 0 {
		return Machines{}
	}
	return Machines{Where: "the others", Own: r.Others, Others: referredTo(survivorStep, r.Founder), KeepsData: true}
}

func referredTo(step string, members []Member) []Member {
	members = slices.Clone(members)
	for i := range members {
		members[i].Step = step
	}
	return members
}
