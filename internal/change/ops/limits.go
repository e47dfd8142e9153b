package ops

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// limits are the conditions under which a release of etcd accepts another learner,
// as long as --strict-reconfig-check has its default, true. They were read in
// mayAddMember (etcdserver/server.go), isConnectedToQuorumAfterAddingNewMemberSince
// (etcdserver/util.go) and ValidateConfigurationChange (membership/cluster.go) of
// 3.4.0 to 3.7.5. What etcd demands before it removes or promotes a member is the
// same in all of them, and less than checkRemovable and checkPromotable do.
type limits struct {
	// allVoters is true if all voting members must be connected. Otherwise, as many as are a
	// quorum of one voting member more.
	allVoters bool
	// learners is the maximum number of learners; 0 if it can be configured with
	// --max-learners, whose default is 1.
	learners int
}

// limitsOf returns the limits of a version. If it is unknown, they are the strictest.
func limitsOf(version string) limits {
	l := limits{allVoters: true, learners: 1}
	if cluster.VersionAtLeast(version, 3, 6, 0) {
		l.allVoters, l.learners = !cluster.VersionAtLeast(version, 3, 6, 11), 0
	} else if cluster.VersionAtLeast(version, 3, 5, 30) {
		l.allVoters = false
	}
	return l
}

// connected returns how many of that many voting members must be connected. A single
// one always accepts a learner.
func (l limits) connected(voters int) int {
	if l.allVoters || voters == 1 {
		return voters
	}
	return cluster.QuorumSize(voters + 1)
}

// limits returns the strictest limits of the voting members that answer, as any of
// them may be asked.
func (f *Facts) limits() (l limits, version string) {
	for _, m := range f.Members {
		if m.Learner || m.Status == nil {
			continue
		}
		if one := limitsOf(m.Status.Version); version == "" || one.allVoters && !l.allVoters || one.learners > l.learners {
			l, version = one, m.Status.Version
		}
	}
	if version == "" {
		return limitsOf(""), "of an unknown version"
	}
	return l, version
}

// checkAddable returns an error if etcd would reject a learner, or if a voting member was
// added and has not started yet. gone is a member that is removed before, or 0. If there
// is one, etcd must accept the learner for certain. Otherwise, what is not known is left
// to etcd, which changes nothing if it rejects a learner.
func (f *Facts) checkAddable(gone cluster.ID) error {
	l, version := f.limits()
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

	if need := l.connected(voters); voters-len(absent) < need {
		return fmt.Errorf("etcd %s accepts a new member only if %d of %d voting members are connected, but %s",
			version, need, voters, strings.Join(absent, "; "))
	}
	if n := len(learners); n > 0 && (l.learners > 0 || gone != 0 && n >= f.Learners.Or(n)) {
		return errors.New(tooManyLearners(learners))
	}
	return nil
}

// tooManyLearners says why etcd accepts no learner beside these ones.
func tooManyLearners(learners []string) string {
	return "etcd accepts one learner at a time (in 3.6 and later, up to --max-learners): " + strings.Join(learners, "; ")
}

// learners describes the learners of the cluster, and what to do about them.
func (f *Facts) learners() (list []string) {
	for i := range f.Members {
		if m := &f.Members[i]; m.Listed && m.Learner {
			list = append(list, f.describeBlocker(m))
		}
	}
	return list
}

// describeBlocker describes a member because of which no other can be added, and the commands
// that help.
func (f *Facts) describeBlocker(m *cluster.Member) string {
	why, help := unhealthyReason(m), "repair it"
	remove := "remove it with " + f.command("remove", reference(m))

	switch {
	case !m.Started:
		help = "start it, or " + remove
	case m.Learner && f.dataDiffer():
		why, help = "it is a learner", remove
	case m.Learner && cluster.IsFalse(m.Up) && !m.Unreached:
		why, help = "it is a learner and is not responding", remove
	case m.Learner && m.Unreached:
		why, help = "it is a learner that no endpoint reaches", remove+" or, if it is running, promote it with "+f.command("promote", reference(m))
	case m.Learner:
		why, help = "it is a learner", "promote it with "+f.command("promote", reference(m))+", or "+remove
	case why == "" && len(f.healthyVoters(m.ID)) < f.quorum():
		return f.describe(m) + ", which the quorum needs: choose another name and peer URL"
	case why == "": // a voting member in service
		return f.describe(m) + ", which is healthy: choose another name and peer URL, or stop that member and replace it"
	case (m.Unreached || !m.Up.OK) && f.checkRemovable(m.ID) == nil: // The reason says how to reach it.
		help = "if it is lost, " + remove
	case m.Unreached || !m.Up.OK:
		return f.describe(m) + ": " + why
	case f.checkRemovable(m.ID) == nil:
		help = "repair it, or " + remove
	}

	return f.describe(m) + ": " + why + "; " + help
}

// describeBlockingVoters describes the voting members that are in trouble, and the commands that help.
func (f *Facts) describeBlockingVoters() string {
	var list []string
	for i := range f.Members {
		if m := &f.Members[i]; m.Listed && !m.Learner && unhealthyReason(m) != "" {
			list = append(list, f.describeBlocker(m))
		}
	}
	return cmp.Or(strings.Join(list, "; "), "too few other members are healthy")
}
