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
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The correct data is determined by a majority vote on the members' hashes. The member named by the CORRUPT
// alarm plays no part in the decision. If the leader's data differs, etcd's periodic check blames a follower,
// and a replacement for that follower would copy the leader's data.

const corruptRunbook = "`etcd-monitor render runbook EtcdDataInconsistent`"

// hasCorruptAlarm reports whether the CORRUPT alarm is active.
func (f *Facts) hasCorruptAlarm() bool { return len(f.alarms(cluster.Corrupt)) > 0 }

// fingerprints returns the fingerprints of the members that are still in the cluster.
func (f *Facts) fingerprints() map[cluster.ID]cluster.Fingerprint {
	fingerprints := map[cluster.ID]cluster.Fingerprint{}
	if f.Data == nil {
		return fingerprints
	}
	for id, h := range f.Data.Fingerprints {
		if f.isListed(id) {
			fingerprints[id] = h
		}
	}
	return fingerprints
}

// uncompared returns the started members that have no fingerprint: learners, and voters that could not be hashed.
func (f *Facts) uncompared() []*cluster.Member {
	fingerprints := f.fingerprints()
	return f.membersWhere(func(m *cluster.Member) bool {
		_, known := fingerprints[m.ID]
		return !known && m.Listed && m.Started
	})
}

// failedToHash returns the healthy members whose data could not be hashed.
func (f *Facts) failedToHash() []*cluster.Member {
	return f.membersWhere(func(m *cluster.Member) bool { return f.Data != nil && f.Data.Failed[m.ID] != nil })
}

// dataDiffers reports whether etcd or the comparison has found that members have different data.
func (f *Facts) dataDiffers() bool { return f.hasCorruptAlarm() || len(f.groupsByData()) > 1 }

// groupsByData returns the members that were compared, grouped by their data.
func (f *Facts) groupsByData() (groups [][]*cluster.Member) {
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

// joinLabels formats the members' labels as a sorted list, such as "m1, m2 and m3".
func joinLabels(members []*cluster.Member) string {
	return display.List(slices.Sorted(slices.Values(labelsOf(members))))
}

// membersByData classifies the started members by whether their data is correct, wrong or unknown.
type membersByData struct {
	correct, wrong []*cluster.Member
	unknown        []*cluster.Member // learners, and voting members that could not be hashed
}

// classifyByData classifies the members by their data. It returns an error if the correct data cannot be determined.
func (f *Facts) classifyByData() (s membersByData, err error) {
	reference, err := f.correctFingerprint()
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
			s.correct = append(s.correct, m)
		default:
			s.wrong = append(s.wrong, m)
		}
	}
	return s, nil
}

// correctFingerprint returns the fingerprint of the correct data. This is the majority's fingerprint or, if there is
// no majority, the fingerprint of the member named by --trust.
func (f *Facts) correctFingerprint() (cluster.Fingerprint, error) {
	if f.Data == nil || f.hasCorruptAlarm() && !f.Data.Alarm {
		return cluster.Fingerprint{}, errors.New("the CORRUPT alarm was raised, and the members' data has not been compared since; run " +
			f.quotedCommand("repair corrupt") + " to compare it")
	}

	// A single member trivially agrees with itself, which does not disprove the alarm.
	fingerprints := f.fingerprints()
	common, exists := cluster.MajorityFingerprint(fingerprints, f.voterCount())
	exists = exists && len(fingerprints) > 1
	if f.TrustedMember == "" && exists {
		return common, nil
	}
	if f.TrustedMember == "" {
		return common, f.noMajorityError()
	}

	m, err := f.findMember(f.TrustedMember)
	if err != nil {
		return common, fmt.Errorf("--trust: %w", err)
	}
	trusted, known := fingerprints[m.ID]
	switch {
	case !known:
		return common, fmt.Errorf("--trust: %s; specify a voting member that is responding", f.describeUncompared(m))
	case exists && trusted != common:
		return common, fmt.Errorf("--trust: the data on %s does not match the data on a majority of the members. "+
			"Omit the flag or, if the majority is wrong, restore the cluster from %[1]s: see %s",
			m.Label, corruptRunbook)
	}
	return trusted, nil
}

// noMajorityError returns the error for a comparison that found no majority. The error lists the different copies
// of the data and explains how to choose one.
func (f *Facts) noMajorityError() error {
	text := "found no majority of voting members with identical data"
	if f.voterCount() == 1 {
		text = "there is only one voting member, so its data cannot be compared"
	}
	if groups := f.groupsByData(); len(groups) > 1 {
		text += fmt.Sprintf(": there are %d different copies, one on %s", len(groups), joinLabels(groups[0]))
		for _, group := range groups[1:] {
			text += ", one on " + joinLabels(group)
		}
	}

	if missing := slices.DeleteFunc(f.uncompared(), isLearner); len(missing) > 0 {
		text += "; " + strings.Join(lists.Map(missing, f.describeUncompared), "; ") +
			". Repeat the command when the missing members can be compared. If that is not possible, find"
	} else {
		text += ". Find"
	}
	return fmt.Errorf("%s out which member has the right data (see %s), then run %s", text, corruptRunbook, f.quotedCommand("repair corrupt --trust=MEMBER"))
}

// describeUncompared returns a message that explains why a member has no fingerprint.
func (f *Facts) describeUncompared(m *cluster.Member) string {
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

// requireCorrectLeader classifies the members by their data, and returns an error unless the leader's data is known to
// be correct. The leader matters because a new member copies its data.
func (f *Facts) requireCorrectLeader() (membersByData, error) {
	s, err := f.classifyByData()
	leader := f.Member(f.Leader.Leader)
	if err != nil || slices.Contains(s.correct, leader) {
		return s, err
	}
	if leader == nil {
		return s, errNoLeader
	}

	why := s.describeMismatch(leader)
	if !slices.Contains(s.wrong, leader) {
		why = f.describeUncompared(leader)
	}
	way := "stop it"
	if endpoint := f.Endpoints[leader.ID]; endpoint != "" && unhealthyReason(leader) == "" {
		// Give only the leader's endpoint: move-leader needs no other, and fails if any of its endpoints is down.
		way = fmt.Sprintf("transfer leadership to %s with `%s move-leader %s`", s.correct[0].Label, f.ctl(endpoint), s.correct[0].ID)
	}
	return s, fmt.Errorf("%s. That member is the leader, so a new member would copy its data: %s, then repeat the command", why, way)
}

func (s membersByData) describeMismatch(m *cluster.Member) string {
	return m.Label + " has different data from " + joinLabels(s.correct)
}

// checkSuspectMembers returns an error about the first member whose data is not known to be correct, including how to fix
// the problem. It returns nil if there is no such member.
func (f *Facts) checkSuspectMembers(s membersByData) error {
	switch {
	case len(s.wrong) > 0 && f.checkRemovable(s.wrong[0].ID) == nil:
		return fmt.Errorf("%s: replace it with %s", s.describeMismatch(s.wrong[0]), f.replaceCommand(s.wrong[0]))
	case len(s.wrong) > 0:
		return fmt.Errorf("%s, but the quorum still needs that member. First, %s", s.describeMismatch(s.wrong[0]), f.describeBlockingVoters())
	case len(s.unknown) == 0:
		return nil
	}

	m := s.unknown[0]
	switch {
	case m.Learner:
		return fmt.Errorf("%s. Remove it with %s, and add it again later", f.describeUncompared(m), f.memberCommand("remove", memberArg(m)))
	case unhealthyReason(m) == "":
		return fmt.Errorf("%s. Fix that error and repeat the command", f.describeUncompared(m))
	}
	return fmt.Errorf("%s. Bring that member back and repeat the command, or replace it with %s", f.describeUncompared(m), f.replaceCommand(m))
}

// replaceCommand returns the command that replaces a member with a new member of the same name and peer URLs.
func (f *Facts) replaceCommand(m *cluster.Member) string {
	l := cluster.FindMember(f.List, m.ID)
	return f.memberCommand("replace", memberArg(m), display.ShellQuote(cmp.Or(l.Name, m.Label)), peerURLsFlag(l.PeerURLs))
}

// checkDataCanBeDiscarded returns an error if the members' data differs and m's copy is not known to be safe to discard.
func (f *Facts) checkDataCanBeDiscarded(m *cluster.Member) error {
	if !f.dataDiffers() || m.Learner || !m.Started {
		return nil // The data of a learner or an unstarted member never counts towards the majority.
	}

	s, err := f.requireCorrectLeader()
	if err != nil || !slices.Contains(s.correct, m) {
		return err
	}
	if err := f.checkSuspectMembers(s); err != nil {
		return fmt.Errorf("it has the right data, which the cluster still needs (a CORRUPT alarm can name a healthy member); %w", err)
	}
	if f.hasCorruptAlarm() {
		return errors.New("all members have the same data, despite the CORRUPT alarm: disarm it with " + f.quotedCommand("repair corrupt"))
	}
	return nil
}

// checkLeaderData returns an error if a new member could get wrong data.
func (f *Facts) checkLeaderData() error {
	if !f.dataDiffers() {
		return nil
	}
	_, err := f.requireCorrectLeader()
	return err
}

// checkAllAgree returns an error unless every member's data is known to be correct. gone is a member to
// ignore because an earlier step removes it, or 0.
func (f *Facts) checkAllAgree(gone cluster.ID) error {
	s, err := f.requireCorrectLeader()
	if err != nil {
		return err
	}

	removed := func(m *cluster.Member) bool { return m.ID == gone }
	s.wrong, s.unknown = slices.DeleteFunc(s.wrong, removed), slices.DeleteFunc(s.unknown, removed)
	return f.checkSuspectMembers(s)
}

// planCorruptAlarm adds the step that disarms the CORRUPT alarm, or advice on what remains to be done. If
// there is no sign of differing data, it only warns about members that could not be compared. gone is a
// member that an earlier step removes, or 0.
func (f *Facts) planCorruptAlarm(p *Plan, gone cluster.ID) {
	if !f.dataDiffers() {
		f.warnOfUncompared(p)
		return
	}

	err := f.checkAllAgree(gone)
	switch {
	case err != nil && f.hasCorruptAlarm():
		p.advise("The CORRUPT alarm stays active and the cluster will keep rejecting writes, because " + err.Error() + ".")
	case err != nil:
		p.advise("Afterwards, " + err.Error() + ".")
	case f.hasCorruptAlarm():
		p.addStep(DisarmCorrupt, nil, "compare the members' data again, and disarm the CORRUPT alarm if it matches")
	}
}

func (f *Facts) warnOfUncompared(p *Plan) {
	if f.TrustedMember != "" {
		p.advise("--trust has no effect, because no members were found to have different data.")
	}
	for _, m := range f.failedToHash() {
		p.advise("Warning: " + f.describeUncompared(m) + ".")
	}
}

// RepairCorrupt disarms the CORRUPT alarm if all members have the same data. Otherwise, the plan is refused,
// and the refusal explains which member must be replaced and how.
type RepairCorrupt struct{}

// Name implements Operation.
func (RepairCorrupt) Name() string { return "repair corrupt" }

// Plan implements Operation.
func (r RepairCorrupt) Plan(f Facts) Plan {
	p := planWith(r, &f, r.fill)
	p.Agreement = f.agreement()
	if f.CannotConnect() {
		return p
	}

	f.adviseCoverage(&p)
	for _, warning := range f.spaceWarnings() {
		p.advise("Warning: " + warning)
	}
	return p
}

func (RepairCorrupt) fill(p *Plan, f *Facts) error {
	if f.dataDiffers() {
		err := f.checkAllAgree(0)
		if err == nil {
			f.planCorruptAlarm(p, 0)
		}
		p.advise("To prevent a repeat, check the disk and memory of any member that differed, never start a member from a copied " +
			"data directory, and run the latest patch release of etcd.")
		return err
	}

	switch err := f.checkAllCompared(); {
	case err != nil:
		p.advise("The CORRUPT alarm is not active, but it is unknown whether all members have the same data.")
		if found := f.describeDivergence(); found != "" {
			p.advise(found + ".")
		}
		return err
	case len(f.fingerprints()) > 1:
		p.advise("The CORRUPT alarm is not active, and " + joinLabels(f.groupsByData()[0]) + " have the same data.")
	default:
		p.advise("The CORRUPT alarm is not active, and there is no second voting member to compare with.")
	}

	f.warnOfUncompared(p)
	return nil
}

// checkAllCompared returns an error if any started member was missing from the data comparison.
func (f *Facts) checkAllCompared() error {
	if f.Data == nil {
		return errors.New("the members' data was not compared")
	}

	var missing []string
	for _, m := range f.uncompared() {
		switch {
		case m.Learner:
			missing = append(missing, f.describeUncompared(m)+". Repeat the command when it has been promoted or removed")
		case f.voterCount() > 1:
			missing = append(missing, f.checkSuspectMembers(membersByData{unknown: []*cluster.Member{m}}).Error())
		}
	}
	return errorIf(len(missing) > 0, strings.Join(missing, "; "))
}

// disarmCorrupt compares the members again and, if their data matches, disarms every CORRUPT alarm. Other
// alarms remain active afterwards.
func disarmCorrupt(ctx context.Context, c clusterClient, f *Facts, _ *Step) error {
	c.compare(ctx, f)
	if err := f.checkAllAgree(0); err != nil {
		return err
	}

	if err := f.changeAlarms(ctx, cluster.Corrupt, c.disarm); err != nil {
		return err
	}

	// Before etcd 3.6, disarming any alarm makes the running members accept writes again, even if NOSPACE is
	// still active. A member that starts later finds NOSPACE in its database and rejects those same writes.
	// The running members enforce NOSPACE again only when the first such alarm is raised, so disarm all
	// NOSPACE alarms and then raise them again.
	old := func(m cluster.Member) bool {
		return m.Status != nil && !cluster.VersionAtLeast(m.Status.Version, 3, 6, 0)
	}
	if !slices.ContainsFunc(f.Members, old) {
		return nil
	}
	for _, change := range []func(context.Context, cluster.Alarm) error{c.disarm, c.raiseAlarm} {
		if err := f.changeAlarms(ctx, cluster.NoSpace, change); err != nil {
			return fmt.Errorf("re-raise the NOSPACE alarm: %w", err)
		}
	}
	return nil
}

// changeAlarms disarms or raises every alarm of a kind, including those of removed members.
func (f *Facts) changeAlarms(ctx context.Context, kind string, change func(context.Context, cluster.Alarm) error) error {
	for _, a := range f.alarms(kind) {
		if err := change(ctx, a); err != nil {
			return err
		}
	}
	return nil
}
