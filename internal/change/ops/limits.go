package ops

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// learnerLimits are the conditions under which an etcd release accepts another learner, provided that
// --strict-reconfig-check is true (the default). They come from mayAddMember (etcdserver/server.go),
// isConnectedToQuorumAfterAddingNewMemberSince (etcdserver/util.go) and ValidateConfigurationChange
// (membership/cluster.go) in etcd 3.4.0 to 3.7.5. The conditions for removing or promoting a member are the
// same in all these releases, and are weaker than checkRemovable and checkPromotable.
type learnerLimits struct {
	// needsAllVoters is true if all voting members must be connected. Otherwise, enough must be connected to form
	// a quorum in a cluster with one more voter.
	needsAllVoters bool
	// maxLearners is the maximum number of learners; 0 if it can be configured with
	// --max-learners, whose default is 1.
	maxLearners int
}

// learnerLimitsOf returns the limits of an etcd version, or the strictest limits if the version is unknown.
func learnerLimitsOf(version string) learnerLimits {
	l := learnerLimits{needsAllVoters: true, maxLearners: 1}
	if cluster.VersionAtLeast(version, 3, 6, 0) {
		l.needsAllVoters, l.maxLearners = !cluster.VersionAtLeast(version, 3, 6, 11), 0
	} else if cluster.VersionAtLeast(version, 3, 5, 30) {
		l.needsAllVoters = false
	}
	return l
}

// minConnected returns how many of the voters must be connected for etcd to accept a learner. A cluster with a
// single voter always meets this condition.
func (l learnerLimits) minConnected(voters int) int {
	if l.needsAllVoters || voters == 1 {
		return voters
	}
	return cluster.QuorumSize(voters + 1)
}

// learnerLimits combines the strictest limits of the responding voters, because the request may go to any of them.
// It also returns the etcd version that needs the most voters to be connected.
func (f *Facts) learnerLimits() (l learnerLimits, version string) {
	for _, m := range f.Members {
		if m.Learner || m.Status == nil {
			continue
		}

		one := learnerLimitsOf(m.Status.Version)
		needsMoreVoters := one.needsAllVoters && !l.needsAllVoters
		if version == "" || needsMoreVoters {
			l.needsAllVoters, version = one.needsAllVoters, m.Status.Version
		}
		l.maxLearners = max(l.maxLearners, one.maxLearners)
	}
	if version == "" {
		return learnerLimitsOf(""), "of an unknown version"
	}
	return l, version
}

// checkAddable returns an error if etcd would reject a new learner, or if a voting member was added but has
// not started yet. gone is a member that an earlier step removes, or 0. If a member is removed first, the
// check fails unless etcd is certain to accept the learner. Otherwise, uncertain cases are left to etcd,
// because a rejected request changes nothing.
func (f *Facts) checkAddable(gone cluster.ID) error {
	l, version := f.learnerLimits()
	voters, absent, learners := 0, []string{}, []string{}
	for _, m := range f.Members {
		switch {
		case !m.Listed || m.ID == gone:
		case m.Learner:
			learners = append(learners, f.describeBlocker(&m))
		case !m.Started:
			return errors.New(f.describeBlocker(&m))
		default:
			voters++
			if unhealthyReason(&m) != "" && (gone != 0 || cluster.IsFalse(m.Up) && !m.Unreached) {
				absent = append(absent, f.describeBlocker(&m))
			}
		}
	}

	if need := l.minConnected(voters); voters-len(absent) < need {
		return fmt.Errorf("etcd %s accepts a new member only if %d of %d voting members are connected, but %s",
			version, need, voters, strings.Join(absent, "; "))
	}
	if n := len(learners); n > 0 && (l.maxLearners > 0 || gone != 0 && n >= f.Learners.Or(n)) {
		return errors.New(tooManyLearners(learners))
	}
	return nil
}

// tooManyLearners returns a message that explains etcd's limit on learners and lists the existing learners.
func tooManyLearners(learners []string) string {
	return "etcd accepts one learner at a time (in 3.6 and later, up to --max-learners): " + strings.Join(learners, "; ")
}

// describeLearners describes the learners of the cluster, and what to do about them.
func (f *Facts) describeLearners() []string {
	return lists.Map(f.membersWhere(isLearner), f.describeBlocker)
}

// describeBlocker describes a member that blocks a membership change, and how to resolve the problem.
func (f *Facts) describeBlocker(m *cluster.Member) string {
	why, help := unhealthyReason(m), "repair it"
	remove := "remove it with " + f.memberCommand("remove", memberArg(m))

	switch {
	case !m.Started:
		help = "start it, or " + remove
	case m.Learner && f.dataDiffers():
		why, help = "it is a learner", remove
	case m.Learner && cluster.IsFalse(m.Up) && !m.Unreached:
		why, help = "it is a learner and is not responding", remove
	case m.Learner && m.Unreached:
		why, help = "it is a learner that no endpoint reaches", remove+" or, if it is running, promote it with "+f.memberCommand("promote", memberArg(m))
	case m.Learner:
		why, help = "it is a learner", "promote it with "+f.memberCommand("promote", memberArg(m))+", or "+remove
	case why == "" && len(f.healthyVoters(m.ID)) < f.quorumSize():
		return f.describeMember(m) + ", which the quorum needs: choose another name and peer URL"
	case why == "": // a healthy voter
		return f.describeMember(m) + ", which is healthy: choose another name and peer URL, or stop that member and replace it"
	case (m.Unreached || !m.Up.OK) && f.checkRemovable(m.ID) == nil: // The reason already says how to reach the member.
		help = "if it is lost, " + remove
	case m.Unreached || !m.Up.OK:
		return f.describeMember(m) + ": " + why
	case f.checkRemovable(m.ID) == nil:
		help = "repair it, or " + remove
	}

	return f.describeMember(m) + ": " + why + "; " + help
}

// describeBlockingVoters describes the unhealthy voters and how to repair or remove each of them.
func (f *Facts) describeBlockingVoters() string {
	unhealthy := f.membersWhere(func(m *cluster.Member) bool { return m.Listed && !m.Learner && unhealthyReason(m) != "" })
	return cmp.Or(strings.Join(lists.Map(unhealthy, f.describeBlocker), "; "), "too few other members are healthy")
}
