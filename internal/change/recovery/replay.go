package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// findRepair determines whether etcd can replay the log of a damaged directory onto the directory's own
// database, an empty database or a backup. It records the result in s.
func (f *Files) findRepair(s *Source) error {
	if s.Damage == "" {
		return nil
	}

	after, replay, err := s.dir.PlanRepair()
	for _, b := range f.Sources {
		if err != nil || replay != nil || b.dir != nil || b.database == nil || b.Doubt != "" {
			continue
		}

		after, replay, err = s.dir.PlanRepairWithBackup(b.database)
		if replay != nil && b.database.File != b.file {
			s.packedBackup, replay = b, nil
		}
	}
	if err != nil {
		return fmt.Errorf("data directory %s: %w", s.Name, err)
	}

	if replay != nil {
		s.repaired = directorySource(s.Name, after)
		s.repaired.Damage, s.repaired.replay, s.repaired.hasV2Keys = s.Damage, replay, s.hasV2Keys
	}
	return nil
}

// useRepairedStates replaces each repairable directory of a member with its state after a log replay, so that it is
// ranked by the data it can recover. Directories of running members are skipped, because their logs are still
// changing.
func (p *planner) useRepairedStates() {
	for i, s := range p.Sources {
		r := s.repaired
		if r == nil || r.method != restoreOwnData {
			continue
		}
		if m := p.Facts.Member(r.id); m == nil || m.Status == nil {
			p.Sources[i] = r
		}
	}
}

// takeMembersFromLog uses the member list in the chosen source's log if no database has one.
func (p *planner) takeMembersFromLog() {
	s := p.chosen
	if s.dir == nil {
		return
	}

	// Use the log's member list only if every voter in it has a name. The log has names only for the
	// cluster's initial members.
	unnamed := func(m cluster.ListedMember) bool { return m.Name == "" && !m.IsLearner }
	if p.members() == nil && !slices.ContainsFunc(s.dir.Log.Members, unnamed) {
		s.members = s.dir.Log.Members
	}
}

// replaysRestoreQuorum reports whether repairing the damaged members is enough to give the old cluster a quorum again.
func (p *planner) replaysRestoreQuorum() bool {
	intact, others := p.partitionVoters((*Source).isIntactVoter)
	switch voters := len(intact) + len(others); {
	case p.Use != "", len(p.Members) > 0, len(p.sourcesToReplay()) == 0:
		return false
	case voters == 1 && (p.chosenIsOutsideDataDir() || p.chosen.replay == nil): // The regular steps handle this, as they can restore a copy.
		return false
	default:
		return len(intact) >= cluster.QuorumSize(voters) && p.votersAreCurrent()
	}
}

// sourcesToReplay returns each member's best source, but only if that source needs a repair and the repair loses no data.
func (p *planner) sourcesToReplay() (sources []*Source) {
	for i, s := range p.relatedSources {
		seen := slices.ContainsFunc(p.relatedSources[:i], func(other *Source) bool { return other.id == s.id })
		if s.replay != nil && s.isIntactVoter() && !seen {
			sources = append(sources, s)
		}
	}
	return sources
}

// replayInPlace builds a plan that repairs the damaged members in place, keeping the existing cluster and all
// its members.
func (p *planner) replayInPlace() {
	p.LostOutline = "no acknowledged write, and no member"
	p.Lost = "Nothing that was acknowledged, and no member: etcd can replay its write-ahead log."
	for _, s := range p.sourcesToReplay() {
		p.Lost += fmt.Sprintf("\nUntil it is repaired, etcd cannot start from %v: %s.", s, s.Damage)
		p.Steps = append(p.Steps, p.replayEntry(s))
	}
	for _, doubt := range p.doubts {
		p.Lost += "\nWarning: " + doubt + "."
	}

	if _, others := p.partitionVoters(func(s *Source) bool { return slices.Contains(p.sourcesToReplay(), s) }); len(others) > 0 {
		names := english.WordSeries(others, "and")
		text := "On " + names + ", start etcd as usual, unless it is already running. " +
			"Replace a member that has lost its data only when the cluster has a quorum."
		p.Steps = append(p.Steps, p.resumeEntry(names+": starts etcd", text))
	}

	p.addNote("print another plan if the addresses have changed",
		"Only if the members cannot run at their old peer addresses, create a new cluster: "+
			"run this command again with --use="+display.ShellQuote(p.useFlagValue(p.chosen)))

	endpoints, note := p.endpointsOf(cluster.FindMember(p.members(), p.chosen.id))
	count := p.lastEntry(p.Facts.Ctl(endpoints), p.expected(p.chosen.ClusterID))
	count.Text += note
	p.Steps = append(p.Steps, count)
}

// resumeEntry returns the step that starts members which have ended on their own.
func (p *planner) resumeEntry(outline, text string) step.Entry {
	resume := p.Site.Resume()
	if words, isByHand := strings.CutPrefix(resume[0], "# "); isByHand {
		return step.Entry{Outline: outline, Text: text + " " + words}
	}
	return step.Entry{Outline: outline, Text: text, Step: &step.Step{Do: step.Run, Commands: resume}}
}

// replayEntry returns the step that repairs a member's data on its own machine and then starts the member normally.
func (p *planner) replayEntry(source *Source) step.Entry {
	text := fmt.Sprintf("On %s, repair the data and start etcd as usual. %v", source.Member, source.replay)
	if source.dir.Path != p.Site.DataDir+"/member" {
		text += fmt.Sprintf(" It needs the original of %v, or that copy, in etcd's data directory.", source)
	}

	s := p.Site.Step(step.Repair)
	s.Replay, s.Machines, s.Quorum = source.replay, p.machineToRepair(source), p.memberQuorum()
	return step.Entry{
		Outline: source.Member + ": stops etcd, copies and repairs the data, starts etcd", Text: text,
		Step: &s, Before: p.Site.StopByHand(), After: p.Site.StartByHand(),
	}
}

// adviseReplay adds advice about log replays that could preserve more data than the planned recovery, or make
// a new cluster unnecessary.
func (p *planner) adviseReplay() {
	for _, s := range p.relatedSources {
		outline := "consider replaying the log of " + s.Member + " instead, which keeps more"
		switch {
		case s.packedBackup != nil:
			p.addNote(outline, fmt.Sprintf("First unpack %v, and run this command again with that file: "+
				"etcd can replay the log in %v onto it, which keeps the later writes.", s.packedBackup, s))
		case s.replay != nil && s.isIntactVoter() && !s.dir.IsSoleVoter():
			p.addNote(outline, fmt.Sprintf("%s can come back with all its writes, because etcd can replay its log. For steps that keep every member, "+
				"give the directories of a majority (--data-dir), or run sudo etcd-monitor diagnose on each host.", s.Member))
		}
	}
}
