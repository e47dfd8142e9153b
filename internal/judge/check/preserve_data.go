package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// faultsHidingData lists the faults that prevent etcd from using data that still exists.
var faultsHidingData = []ID{DataDiskMissing, PathNotMounted, DataDirUnusable, FileAccessDenied, EtcdOlderThanData}

const checkPathsText = "Check that --data-dir and --wal-dir have not changed and that their volumes are mounted. " +
	"Without --data-dir, the path depends on --name. If any of these has changed, revert it; this loses no data."

// preferKeepingData wraps steps that discard a member's data, so that repairs which keep the data come first. If such
// a repair is known to exist, the destructive steps are omitted, because people tend to paste every command.
func preferKeepingData(giveUp stepsFunc) stepsFunc {
	return func(s *Situation, f Finding) []display.Step {
		m := s.onThisHost(f.Member)
		if steps := s.dataPreservingSteps(m, f); steps != nil {
			return steps
		}

		first, steps := "", giveUp(s, f)
		switch f.ID {
		case AlreadyBootstrapped:
			return append(singleStep(checkPathsText+" If you have just added the member by hand, set --initial-cluster-state=existing. "+
				"Continue only if its data is lost."), steps...)
		case LostLog:
			first = checkPathsText + " Continue only if its data is lost. "
		case MissingSnapshot, CorruptDatabase, CorruptWAL:
			if m == nil {
				const replay = "etcd can often replay its write-ahead log without data loss once you move a .snap file or a damaged " +
					"database aside. Do not delete anything. "
				return slices.Insert(steps, 0, s.diagnoseOnMemberHost(
					replay+"On the member's host, this command checks the files and settings and prints the repair steps. "+
						"Continue only if it finds no such repair:",
					replay+"The member's files were not found here. Try this repair on a copy of them, and continue only if it fails."))
			}
			if m.Site.WALDir != "" {
				first = checkPathsText + " Continue only if its data is lost. "
			}
		}
		steps[0].Text = first + steps[0].Text
		return steps
	}
}

// dataPreservingSteps returns the steps that recover the existing data of a member on this host, or nil if none are known.
func (s *Situation) dataPreservingSteps(m *host.Member, f Finding) []display.Step {
	if m == nil {
		return nil
	}
	start := m.Site.Do("Then start "+f.Member+", and run this command again:", platform.AfterEdit(platform.Site.Restart))

	for _, cause := range s.findings {
		if cause.Source != Host || cause.Member != f.Member || !slices.Contains(faultsHidingData, cause.ID) {
			continue
		}
		if cause.fixSteps == nil {
			return append(cause.ID.Check().Steps(s, cause), start)
		}
		return append(slices.Clip(cause.fixSteps), start)
	}

	if dirs := m.Data.Elsewhere; len(dirs) > 0 && (f.ID == AlreadyBootstrapped || f.ID == LostLog || f.ID == MissingSnapshot && m.Site.WALDir != "") {
		return append(singleStep("This host has data for "+f.Member+" in "+display.List(dirs)+". If the member last ran with that data, change "+
			m.Settings.Get("data-dir").String()+" back; this loses no data. If the data is only an old copy, follow the runbook instead."), start)
	}

	stored := m.Data.Stored.Or(host.Stored{})
	replay := stored.Replay
	if replay == nil || m.Site.DataDir == "" {
		return nil
	}

	panicsOnLegacyEntries := cluster.VersionAtLeast(m.Version, 3, 7, 0) && !cluster.VersionAtLeast(m.Version, 3, 7, 4)
	if replay.LegacyEntries && panicsOnLegacyEntries {
		return singleStep("Keep the data of " + f.Member + ": replaying its write-ahead log repairs it, but not with etcd " + m.Version + ". " +
			step.LegacyEntriesText + " Install 3.7.4 or later, and run this command again.")
	}

	s.usedSite = true
	repair, count := m.Site.Step(step.Repair), m.Site.Step(step.Verify)
	repair.Replay, count.Ctl = replay, s.ctlPrefix()
	if stored.ClusterID != 0 {
		count.Expected.ClusterID = stored.ClusterID.String()
	}

	commands := slices.Concat(byHand(m.Site.StopByHand()), []string{repair.Call()}, byHand(m.Site.StartByHand()))
	return []display.Step{
		display.Do("Repair the data of "+f.Member+" without losing any writes. "+replay.String(), commands...),
		display.Do("When a majority of the members is running, count the keys. "+
			"Keep the copy next to the data directory until you are sure that no keys are missing:",
			count.Call()),
	}
}

// NeedsScan reports whether a stopped member's data must be read in full, either to find out why it stopped
// or to check whether its WAL can be replayed. stops is the result of [StartBlocker].
func (l Logs) NeedsScan(member string, stops ID) bool {
	if stops != "" {
		return stops.Has(LosesData) && stops != MemberRemoved
	}
	return !l.ShowWhyItStopped(member) || slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.Member == member && f.dataIsLost() })
}
