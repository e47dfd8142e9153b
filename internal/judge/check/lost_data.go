package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// LostData groups the checks for members that cannot run with their existing data.
const LostData Subject = "A member cannot use its data"

// IDs of the checks for unusable member data.
const (
	MissingSnapshot     ID = "missing_snapshot"
	CorruptWAL          ID = "corrupt_wal"
	LostLog             ID = "lost_log"
	CorruptDatabase     ID = "corrupt_database"
	MembershipDamaged   ID = "membership_damaged"
	AlreadyBootstrapped ID = "already_bootstrapped"
	MemberRemoved       ID = "member_removed"
)

const replaceMemberRunbook = "EtcdMemberDown#replace-a-member"

var lostData = subject{name: LostData, checks: fatalChecks(LosesData, replaceMemberRunbook, []Check{
	{
		ID: MissingSnapshot, Meaning: "A member's database is missing or older than its last raft snapshot.",
		Steps: preferKeepingData(func(s *Situation, f Finding) []display.Step {
			if s.LogAlone {
				return append(recoverData(s, f), display.Do("If this happens during a restore, the old data is to blame, not the backup."))
			}
			return append(recoverData(s, f), display.Do("If this happens during a restore, the old data is to blame, not the backup: move it away first."))
		}),
	},
	{
		ID: CorruptWAL, Meaning: "A member's write-ahead log or one of its snapshot files is damaged or incomplete.",
		Steps: preferKeepingData(recoverData),
	},
	{ID: LostLog, Meaning: "A member is missing raft entries that it had acknowledged.", Steps: preferKeepingData(recoverData)},
	{ID: CorruptDatabase, Meaning: "A member's database file is damaged.", Steps: preferKeepingData(recoverData)},
	{ID: MembershipDamaged, Meaning: "The member list stored in a member's data is damaged or inconsistent.", Steps: preferKeepingData(recoverData)},
	{
		ID: AlreadyBootstrapped, Meaning: "A member that has run before was started with an empty data directory.",
		Steps: preferKeepingData(recoverData),
	},
	{
		ID: MemberRemoved, Meaning: "A member was removed from the cluster.", Runbook: "EtcdMemberDown#add-a-removed-member-again",
		Steps: readdMember,
	},
})}

// proxyForbiddenText describes a false removal: checkPostResponse in etcd's rafthttp treats any 403 response as a
// sign that the member was removed.
// A logged removal therefore counts only if the ID is missing from the member list. Without a list, the advice is
// conditional.
const proxyForbiddenText = "a proxy returned 403 Forbidden in place of its peers. Add their addresses to the member's NO_PROXY."

func readdMember(s *Situation, f Finding) []display.Step {
	if s.LogAlone {
		return diagnoseFirst("Keep its data. If the member list still has its ID, " + proxyForbiddenText)
	}

	steps := joinAsNewMember(s, f)
	if f.Source == Log && !cluster.IsFalse(s.Verdict.MembershipStale) {
		steps[0].Text = "Continue only if its ID is not in the member list. Otherwise, " + proxyForbiddenText + " " + steps[0].Text
	}
	return steps
}

// recoverData returns the steps either to replace the member or to recover the whole cluster. The cluster
// recovery step names no member, so it appears only once in a plan.
func recoverData(s *Situation, f Finding) []display.Step {
	if s.LogAlone {
		return diagnoseFirst("Keep every member's data directory.")
	}

	if in := s.inspectionOf(f.Member); s.joinsByHand(in) && in.identity.AwaitsStart() { // It has been replaced since.
		return joinAsNewMember(s, f)
	}

	lost := s.countWithoutData()
	voters, known := s.voters().Get()
	replace := s.replaceCommand(f.Member)
	own, platformReplaces := s.site.Replace(), platform.Manages(s.site)

	switch {
	case platformReplaces && cluster.IsTrue(s.Verdict.HasQuorum):
		s.usedSite = true
		own[0].Text = "The other members have a quorum. " + own[0].Text
		return own
	case cluster.IsTrue(s.Verdict.HasQuorum):
		return singleStep("The other members have a quorum. Stop this one, move its data aside, and replace it:", s.moveDataAside(f.Member, replace)...)
	case s.tooManyWithoutData() && lost == 1 && !s.Verdict.Voters.OK: // The log may undercount the voters if the member stopped early.
		return s.recoverCluster("The log shows only " + display.Count(voters, "voting member") + ". If the cluster has more, and they have a quorum, " +
			"replace this one as the runbook describes. Otherwise no quorum is left.")
	case s.tooManyWithoutData():
		return s.recoverCluster(fmt.Sprintf("No quorum is left: the data of %d of %s cannot be used, so replacing members will not work.",
			lost, display.Count(voters, "voting member")))
	case !known && lost > 1:
		return s.recoverCluster(fmt.Sprintf("The data of %d members cannot be used. "+
			"Unless the cluster has more than %d members, no quorum is left.", lost, 2*lost))
	case platformReplaces:
		s.usedSite = true
		own[0].Text = "Keep a copy of its data directory. Start the other members first, and continue once they have a quorum. " + own[0].Text
		return append(own, s.recoverCluster("If there are no others, or they cannot be started, the cluster must be recovered.")...)
	case cluster.IsFalse(s.Verdict.HasQuorum):
		return singleStep("Keep a copy of its data directory. No member can be replaced without a quorum, so start the others first. "+
			"Then move this member's data aside and replace it:", replace)
	}

	text, repair := s.repairQuorum()
	return singleStep("Keep a copy of its data directory. If the other members have a quorum, replace this one with the first command. "+
		"If there are no others, or they cannot be started, use the second. "+text, replace, repair)
}

func (s *Situation) recoverCluster(why string) []display.Step {
	text, repair := s.repairQuorum()
	return singleStep(why+" Copy each member's data directory and pass every copy to this command. "+text, repair)
}

// repairQuorum returns the `repair quorum` command, which finds the latest data, and a description of it. A
// data directory that etcd cannot start from is often newer than the last backup.
func (s *Situation) repairQuorum() (text, command string) {
	const does = "It changes nothing and prints how to recreate the cluster from the latest data"
	command = s.ctl("repair quorum --data-dir=COPY")
	if voters := s.voters(); s.Config.Site.DataDir != "" && voters == cluster.Known(1) { // No copy is needed, because the command only reads the directory.
		command = s.ctl("repair quorum --data-dir=" + display.ShellQuote(s.Config.Site.DataDir))
	}

	switch b, known := s.Backups.Get(); {
	case !known || b.Failure != "":
		return does + ". If you have a backup, add --snapshot=FILE:", command
	case b.Newest.IsZero():
		return does + ". There is no backup, so these directories are all that is left:", command
	default:
		return does + ", which may be the backup taken " + display.Duration(s.Now.Sub(b.Newest)) + " ago:", command + " --snapshot=FILE"
	}
}

// countWithoutData returns a lower bound on the number of members with unusable data. Two logs may come from the
// same member, so they count separately only if their members are known to differ.
func (s *Situation) countWithoutData() int {
	var counted []LoggedMember
	count := func(w LoggedMember, live *cluster.Member) {
		if live != nil && live.ID != 0 {
			w.ID = live.ID.String()
			w.Name = cmp.Or(cluster.FindMember(s.Verdict.List, live.ID).Name, w.Name)
		}
		if !slices.ContainsFunc(counted, w.mayBeSameAs) {
			counted = append(counted, w)
		}
	}

	for _, f := range s.findings {
		if f.Source == Host && f.dataIsLost() {
			count(LoggedMember{Name: f.Member}, s.member(f.Member))
		}
	}
	for _, f := range s.Logs.Findings {
		if f.dataIsLost() && s.Logs.mayBeVoterThatIsDown(&s.Verdict, f.Member) {
			count(s.Logs.loggedMember(f.Member), s.Logs.liveMember(&s.Verdict, f.Member))
		}
	}
	return len(counted)
}

// tooManyWithoutData reports whether too few members have usable data to form a quorum.
func (s *Situation) tooManyWithoutData() bool {
	voters, known := s.voters().Get()
	return known && 2*s.countWithoutData() >= voters
}

func (s *Situation) voters() cluster.Opt[int] {
	var stored cluster.Opt[int]
	if s.Host != nil && len(s.Host.Members) > 0 {
		stored = s.Host.Members[0].Voters()
	}
	return cmp.Or(s.Verdict.Voters, stored, s.Logs.Voters)
}

// moveDataAside returns the commands that stop a member on this host, move its data aside and then run add. If the
// member's installation is not known, it returns only add.
func (s *Situation) moveDataAside(label, add string) []string {
	m := s.onThisHost(label)
	if m == nil || !m.Site.Known() || m.Site.DataDir == "" {
		return []string{add}
	}

	s.usedSite = true
	discard := discardData(m)
	discard.Commands, discard.Machines.Where = []string{add}, "the host of "+label
	for _, other := range s.Verdict.Members {
		if other.Label != label && other.ID != 0 && len(discard.Member.IDs) == 0 {
			discard.Machines.Others = append(discard.Machines.Others, step.Member{IDs: []step.ID{step.ID(other.ID)}})
		}
	}

	const meanwhile = `# When that says "waiting for you", give etcd the settings that it has printed, and in another terminal:`
	return []string{discard.Call(), meanwhile, startAfterStep(m.Site)}
}

// discardData returns the step that stops a member on this host, and moves the data aside that was seen there.
func discardData(m *host.Member) step.Step {
	discard := m.Site.Step(step.Discard)
	discard.WasStopped = m.Process == nil
	if id := m.Data.Stored.Or(host.Stored{}).ID; id != 0 {
		discard.Member.IDs = []step.ID{step.ID(id)}
	}
	return discard
}

// startAfterStep returns a command that starts the member, unless the command before it has failed.
func startAfterStep(site platform.Site) string {
	return step.AfterSuccess(site.Step(step.Start).Call())
}

// hasLostData reports whether the member's data is unusable, so that restarting it would not help.
func (s *Situation) hasLostData(member string) bool {
	return slices.ContainsFunc(s.findings, func(f Finding) bool { return f.Member == member && f.dataIsLost() && !f.hasEnded() })
}

// dataIsLost reports whether the finding shows that a member's data is unusable. It excludes removed members,
// which do not count towards the quorum.
func (f Finding) dataIsLost() bool {
	return f.ID.Has(LosesData) && f.ID != MemberRemoved && f.Severity == cluster.Critical
}
