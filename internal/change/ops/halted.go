package ops

import (
	"context"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// haltedError is returned if a membership change stopped partway. Its message lists the completed steps and
// the commands that perform the remaining ones.
type haltedError struct {
	error

	progress string
}

func (e haltedError) Error() string { return e.error.Error() + ". " + e.progress }

func (e haltedError) Unwrap() error { return e.error }

// wrapWithProgress annotates err with how far a membership change got. For other operations, or if no step was started,
// it returns err unchanged.
func (r *runner) wrapWithProgress(ctx context.Context, p Plan, err error) error {
	if !p.Membership() || len(r.result.Steps) == 0 {
		return err // nothing was changed
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockTimeout)
	defer cancel()
	f, observeErr := r.client.observe(ctx)
	if observeErr != nil || f.checkOperable() != nil {
		return haltedError{err, "The cluster's current membership is uncertain: check " + f.quotedCommand("member list") + " before you continue"}
	}
	return haltedError{err, f.describeProgress(p.Steps)}
}

// describeProgress describes which steps are complete according to the member list, and gives the commands for the
// remaining steps.
func (f *Facts) describeProgress(steps []Step) string {
	var done, next []string
	var old cluster.ID        // the removed member, whose URLs the new member may reuse
	var added *cluster.Member // the new member, if it is in the member list
	add := func(is bool, what string, commands ...string) {
		if is {
			done = append(done, what)
		} else {
			next = append(next, commands...)
		}
	}

	for _, s := range steps {
		urls := peerURLsFlag(s.PeerURLs)
		switch s.Action {
		case RemoveMember:
			old = s.member
			add(cluster.FindMember(f.List, s.member).ID == 0, s.Member+" was removed", f.memberCommand("remove", s.Member))
		case DisarmCorrupt:
			add(!f.hasCorruptAlarm(), "the CORRUPT alarm was disarmed", f.quotedCommand("repair corrupt"))
		case AddLearner:
			added = f.memberWithPeerURLs(s.PeerURLs, old)
			add(added != nil, s.Member+" was added as a learner", f.memberCommand("add", s.Member, urls))
		case AwaitMember:
			if s.member != 0 { // An earlier run has added it.
				added = f.Member(s.member)
			}
			add(added != nil && added.Started, s.Member+" has started", "start "+s.Member)
		case PromoteMember:
			m := f.Member(s.member)
			if s.member == 0 {
				m = added
			}
			add(m != nil && !m.Learner, s.Member+" is a voting member", f.memberCommand("promote", s.Member))
		case UpdateMember:
			add(f.hasPeerURLs(s.member, s.PeerURLs), s.Member+" has its new peer URLs", f.memberCommand("update", s.Member, urls))
		}
	}

	switch {
	case len(done) == 0:
		return "The members of the cluster were not changed"
	case len(next) == 0:
		return strings.Join(done, ", ")
	}
	return "So far, " + strings.Join(done, ", ") + ". To continue: " + strings.Join(next, ", then ")
}

// memberWithPeerURLs returns the member other than old that has the given peer URLs, or nil if there is none.
func (f *Facts) memberWithPeerURLs(urls []string, old cluster.ID) *cluster.Member {
	for _, l := range f.List {
		if l.ID != old && f.hasPeerURLs(l.ID, urls) {
			return f.Member(l.ID)
		}
	}
	return nil
}
