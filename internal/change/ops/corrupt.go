package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// A majority of hashes decides which data are right. The member that the alarm CORRUPT names is
// never looked at: etcd's periodic check blames a follower if the leader is the one that differs,
// and a member that replaced this follower would get the leader's data.

const corruptRunbook = "`etcd-monitor render runbook EtcdDataInconsistent`"

// corrupt reports whether the alarm CORRUPT is raised.
func (f *Facts) corrupt() bool { return len(f.alarms(cluster.Corrupt)) > 0 }

// fingerprints returns the fingerprints of the members that are still in the cluster.
func (f *Facts) fingerprints() map[cluster.ID]cluster.Fingerprint {
	fingerprints := map[cluster.ID]cluster.Fingerprint{}
	if f.Data == nil {
		return fingerprints
	}
	for id, h := range f.Data.Fingerprints {
		if m := f.Member(id); m != nil && m.Listed {
			fingerprints[id] = h
		}
	}
	return fingerprints
}

// dataDiffer reports whether etcd or the comparison has found that members have different data.
func (f *Facts) dataDiffer() bool { return f.corrupt() || len(f.groups()) > 1 }

// groups returns the members that were compared, grouped by their data.
func (f *Facts) groups() (groups [][]*cluster.Member) {
	var seen []cluster.Fingerprint
	fingerprints := f.fingerprints()
	for i := range f.Members {
		m := &f.Members[i]
		h, known := fingerprints[m.ID]
		switch group := slices.Index(seen, h); {
		case !known:
		case group < 0:
			seen, groups = append(seen, h), append(groups, []*cluster.Member{m})
		default:
			groups[group] = append(groups[group], m)
		}
	}
	return groups
}

// enumerate returns the labels of at least one member, such as "m1, m2 and m3".
func enumerate(members []*cluster.Member) string {
	var labels []string
	for _, m := range members {
		labels = append(labels, m.Label)
	}
	slices.Sort(labels)

	last := len(labels) - 1
	if last == 0 {
		return labels[0]
	}
	return strings.Join(labels[:last], ", ") + " and " + labels[last]
}

// sides are the started members of a cluster, by what is known about their data.
type sides struct {
	right, wrong []*cluster.Member
	unknown      []*cluster.Member // learners, and voting members that could not be hashed
}

// sides returns which members have the right data, or an error if that cannot be decided.
func (f *Facts) sides() (s sides, err error) {
	reference, err := f.reference()
	if err != nil {
		return s, err
	}

	fingerprints := f.fingerprints()
	for i := range f.Members {
		m := &f.Members[i]
		switch h, known := fingerprints[m.ID]; {
		case !m.Listed || !m.Started:
		case !known:
			s.unknown = append(s.unknown, m)
		case h == reference:
			s.right = append(s.right, m)
		default:
			s.wrong = append(s.wrong, m)
		}
	}
	return s, nil
}

// reference returns the fingerprint of the right data: that of the majority, or without one, that
// of the member which the operator trusts.
func (f *Facts) reference() (cluster.Fingerprint, error) {
	if f.Data == nil || f.corrupt() && !f.Data.Alarm {
		return cluster.Fingerprint{}, errors.New("the CORRUPT alarm was raised, and the members' data has not been compared since; run " +
			f.quoted("repair corrupt") + " to compare it")
	}

	// A single member agrees with itself, which says nothing against the alarm.
	fingerprints := f.fingerprints()
	common, exists := cluster.MajorityFingerprint(fingerprints, f.voters())
	exists = exists && len(fingerprints) > 1
	if f.Trust == "" && exists {
		return common, nil
	}
	if f.Trust == "" {
		return common, f.noMajority()
	}

	m, err := f.findMember(f.Trust)
	if err != nil {
		return common, fmt.Errorf("--trust: %w", err)
	}
	trusted, known := fingerprints[m.ID]
	switch {
	case !known:
		return common, fmt.Errorf("--trust: %s; specify a voting member that is responding", f.uncompared(m))
	case exists && trusted != common:
		return common, fmt.Errorf("--trust: the data on %s does not match the data on a majority of the members. "+
			"Omit the flag or, if the majority is wrong, restore the cluster from %[1]s: see %s",
			m.Label, corruptRunbook)
	}
	return trusted, nil
}

// noMajority describes what the members have, and how to come to a decision.
func (f *Facts) noMajority() error {
	text := "found no majority of voting members with identical data"
	if f.voters() == 1 {
		text = "there is only one voting member, so its data cannot be compared"
	}
	if groups := f.groups(); len(groups) > 1 {
		text += fmt.Sprintf(": there are %d different copies, one on %s", len(groups), enumerate(groups[0]))
		for _, group := range groups[1:] {
			text += ", one on " + enumerate(group)
		}
	}

	fingerprints, missing := f.fingerprints(), false
	for i := range f.Members {
		m := &f.Members[i]
		if _, known := fingerprints[m.ID]; !known && m.Listed && m.Started && !m.Learner {
			text, missing = text+"; "+f.uncompared(m), true
		}
	}
	if missing {
		text += ". Repeat the command when the missing members can be compared. If that is not possible, find"
	} else {
		text += ". Find"
	}
	return fmt.Errorf("%s out which member has the right data (see %s), then run %s", text, corruptRunbook, f.quoted("repair corrupt --trust=MEMBER"))
}

// uncompared says why a member has no fingerprint.
func (f *Facts) uncompared(m *cluster.Member) string {
	why := cmp.Or(unhealthyReason(m), "it was not a healthy voting member at the time")
	switch err := f.Data.Failed[m.ID]; {
	case m.Learner:
		why = "learners do not support hash requests"
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		why = errNeedsRoot.Error()
	case err != nil:
		why = err.Error()
	}
	return "the data of " + m.Label + " could not be compared: " + why
}

// rightLeader returns the sides, or an error unless the leader is known to have the right data.
// It is the one that sends them to a new member.
func (f *Facts) rightLeader() (sides, error) {
	s, err := f.sides()
	leader := f.Member(f.Leader.Leader)
	if err != nil || slices.Contains(s.right, leader) {
		return s, err
	}
	if leader == nil {
		return s, errNoLeader
	}

	why := s.against(leader)
	if !slices.Contains(s.wrong, leader) {
		why = f.uncompared(leader)
	}
	way := "stop it"
	if endpoint := f.Endpoints[leader.ID]; endpoint != "" && unhealthyReason(leader) == "" {
		// etcdctl sends the request only to the leader, and fails if any of its endpoints is down.
		way = fmt.Sprintf("transfer leadership to %s with `%s move-leader %s`", s.right[0].Label, f.ctl(endpoint), s.right[0].ID)
	}
	return s, fmt.Errorf("%s. That member is the leader, so a new member would copy its data: %s, then repeat the command", why, way)
}

func (s sides) against(m *cluster.Member) string {
	return m.Label + " has different data from " + enumerate(s.right)
}

// suspect returns what speaks against the first member that is not known to have the right data,
// with the command that ends it, or nil if there is none.
func (f *Facts) suspect(s sides) error {
	switch {
	case len(s.wrong) > 0 && f.checkRemovable(s.wrong[0].ID) == nil:
		return fmt.Errorf("%s: replace it with %s", s.against(s.wrong[0]), f.replacement(s.wrong[0]))
	case len(s.wrong) > 0:
		return fmt.Errorf("%s, but the quorum still needs that member. First, %s", s.against(s.wrong[0]), f.describeBlockingVoters())
	case len(s.unknown) == 0:
		return nil
	}

	m := s.unknown[0]
	switch {
	case m.Learner:
		return fmt.Errorf("%s. Remove it with %s, and add it again later", f.uncompared(m), f.command("remove", reference(m)))
	case unhealthyReason(m) == "":
		return fmt.Errorf("%s. Fix that error and repeat the command", f.uncompared(m))
	}
	return fmt.Errorf("%s. Bring that member back and repeat the command, or replace it with %s", f.uncompared(m), f.replacement(m))
}

// replacement returns the command that replaces a member by one with its name and addresses.
func (f *Facts) replacement(m *cluster.Member) string {
	l := cluster.FindMember(f.List, m.ID)
	return f.command("replace", reference(m), display.ShellQuote(cmp.Or(l.Name, m.Label)), peerURLsFlag(l.PeerURLs))
}

// checkDispensable returns an error if the data of the members differ, and this one is not known to be
// the one that can go.
func (f *Facts) checkDispensable(m *cluster.Member) error {
	if !f.dataDiffer() || m.Learner || !m.Started {
		return nil // Without a vote or without data, it is not part of any majority.
	}

	s, err := f.rightLeader()
	if err != nil || !slices.Contains(s.right, m) {
		return err
	}
	if err := f.suspect(s); err != nil {
		return fmt.Errorf("it has the right data, which the cluster still needs (a CORRUPT alarm can name a healthy member); %w", err)
	}
	if f.corrupt() {
		return errors.New("all members have the same data, despite the CORRUPT alarm: disarm it with " + f.quoted("repair corrupt"))
	}
	return nil
}

// checkLeaderData returns an error if a new member could get wrong data.
func (f *Facts) checkLeaderData() error {
	if !f.dataDiffer() {
		return nil
	}
	_, err := f.rightLeader()
	return err
}

// checkAllAgree returns an error unless all members are known to have the right data. gone is a member
// that is removed before, or 0.
func (f *Facts) checkAllAgree(gone cluster.ID) error {
	s, err := f.rightLeader()
	if err != nil {
		return err
	}

	removed := func(m *cluster.Member) bool { return m.ID == gone }
	s.wrong, s.unknown = slices.DeleteFunc(s.wrong, removed), slices.DeleteFunc(s.unknown, removed)
	return f.suspect(s)
}

// planCorruptAlarm adds the step that ends the alarm CORRUPT, or says what is left to do. Without a
// dispute, it warns of members that could not be compared. gone is a member that an earlier step
// removes, or 0.
func (f *Facts) planCorruptAlarm(p *Plan, gone cluster.ID) {
	if !f.dataDiffer() {
		f.warnOfUncompared(p)
		return
	}

	err := f.checkAllAgree(gone)
	switch {
	case err != nil && f.corrupt():
		p.advise("The CORRUPT alarm stays active and the cluster will keep rejecting writes, because " + err.Error() + ".")
	case err != nil:
		p.advise("Afterwards, " + err.Error() + ".")
	case f.corrupt():
		p.step(DisarmCorrupt, nil, "compare the members' data again, and disarm the CORRUPT alarm if it matches")
	}
}

func (f *Facts) warnOfUncompared(p *Plan) {
	if f.Trust != "" {
		p.advise("--trust has no effect, because no members were found to have different data.")
	}
	for i := range f.Members {
		if m := &f.Members[i]; f.Data != nil && f.Data.Failed[m.ID] != nil {
			p.advise("Warning: " + f.uncompared(m) + ".")
		}
	}
}

// RepairCorrupt ends the alarm CORRUPT if all members have the same data. Otherwise, its refusal
// says which member has to be replaced, and how.
type RepairCorrupt struct{}

// Name implements Operation.
func (RepairCorrupt) Name() string { return "repair corrupt" }

// Plan implements Operation.
func (r RepairCorrupt) Plan(f Facts) Plan {
	p := newPlan(r, &f)
	if len(p.Refusals) > 0 {
		return p
	}

	if f.dataDiffer() {
		p.refuse(f.checkAllAgree(0))
		if len(p.Refusals) == 0 {
			f.planCorruptAlarm(&p, 0)
		}
		p.advise("To prevent a repeat, check the disk and memory of any member that differed, never start a member from a copied " +
			"data directory, and run the latest patch release of etcd.")
		return p
	}

	p.refuse(f.checkAllCompared())
	switch {
	case len(p.Refusals) > 0:
		p.advise("The CORRUPT alarm is not active, but it is unknown whether all members have the same data.")
		if found := f.divergence(); found != "" {
			p.advise(found + ".")
		}
		return p
	case len(f.fingerprints()) > 1:
		p.advise("The CORRUPT alarm is not active, and " + enumerate(f.groups()[0]) + " have the same data.")
	default:
		p.advise("The CORRUPT alarm is not active, and there is no second voting member to compare with.")
	}

	f.warnOfUncompared(&p)
	return p
}

// checkAllCompared returns an error if a member has data that were not compared with those of the others.
func (f *Facts) checkAllCompared() error {
	if f.Data == nil {
		return errors.New("the members' data was not compared")
	}

	var missing []string
	fingerprints := f.fingerprints()
	for i := range f.Members {
		m := &f.Members[i]
		switch _, known := fingerprints[m.ID]; {
		case known || !m.Listed || !m.Started:
		case m.Learner:
			missing = append(missing, f.uncompared(m)+". Repeat the command when it has been promoted or removed")
		case f.voters() > 1:
			missing = append(missing, f.suspect(sides{unknown: []*cluster.Member{m}}).Error())
		}
	}
	return errorIf(len(missing) > 0, strings.Join(missing, "; "))
}

// disarmCorrupt disarms every alarm CORRUPT, and no other, if a new comparison allows it.
func disarmCorrupt(ctx context.Context, c clusterClient, f *Facts, _ *Step) error {
	c.compare(ctx, f)
	if err := f.checkAllAgree(0); err != nil {
		return err
	}

	for _, a := range f.alarms(cluster.Corrupt) {
		if err := c.disarm(ctx, a); err != nil {
			return err
		}
	}

	// Before 3.6, the end of any alarm makes running members accept writes again, whereas one that
	// starts later finds NOSPACE in its database and rejects the same writes. Only a first alarm
	// NOSPACE changes that, so all of them are disarmed and raised again.
	old := func(m cluster.Member) bool {
		return m.Status != nil && !cluster.VersionAtLeast(m.Status.Version, 3, 6, 0)
	}
	if !slices.ContainsFunc(f.Members, old) {
		return nil
	}
	for _, change := range []func(context.Context, cluster.Alarm) error{c.disarm, c.raise} {
		for _, a := range f.alarms(cluster.NoSpace) {
			if err := change(ctx, a); err != nil {
				return fmt.Errorf("re-raise the NOSPACE alarm: %w", err)
			}
		}
	}
	return nil
}
