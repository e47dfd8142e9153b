package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// RepairNoSpace repairs a cluster that rejects writes because a member has reached its quota. It compacts the
// history, defragments the members, and disarms the alarm if that has freed enough space. It does not pause
// between members, because clients cannot write until the repair is complete.
type RepairNoSpace struct {
	Keep           int64 // revisions to keep; 0 is best, as a few large ones may be what fills the quota
	Outage         bool  // allows blocking all clients; see Defragment
	IgnoreWatchers bool  // allows lagging watchers to lose events; see CompactHistory

	IgnoreDiskSpace bool // see Defragment
}

// Name implements Operation.
func (RepairNoSpace) Name() string { return "repair nospace" }

// Plan implements Operation.
func (r RepairNoSpace) Plan(f Facts) Plan {
	p := planWith(r, &f, r.fill)
	p.KeyUsage = f.KeyUsage
	if len(p.Refusals) == 0 {
		return p
	}
	if f.QuorumUnknown == cluster.UnknownLearnerOnly {
		p.advise("Only learners are responding, and they cannot perform this repair. Add the client URL of a voting member to the endpoints.")
	}

	// Try the alternatives with the fewest extra flags first.
	outage, watchers, both := r, r, r
	outage.Outage, watchers.IgnoreWatchers = true, true
	both.Outage, both.IgnoreWatchers = true, true
	for _, more := range []RepairNoSpace{outage, watchers, both} {
		if len(planWith(more, &f, more.fill).Refusals) == 0 {
			p.advise("To proceed anyway, run " + f.quotedCommand(more.arguments(&f)) + ". Over HTTP, the flags are allow_outage and ignore_watchers.")
			break
		}
	}
	return p
}

func (r RepairNoSpace) fill(p *Plan, f *Facts) error {
	if !f.NoSpace() {
		p.advise("The NOSPACE alarm is not active: there is nothing to repair.")
		return nil
	}

	survey := f.spaceSurvey()
	if survey.AllHaveAmpleSpace() {
		p.advise("No running member uses more than half of its quota, so the history is kept.")
		if len(survey.Down) == 0 {
			p.advise("The alarm is still active, but its cause is gone.")
		}
	} else {
		r.planFreeingSpace(p, f)
		p.Advice = append(p.Advice, f.predictProblems()...)
	}
	if err := checkQuotasKnown(survey); err != nil {
		p.advise("The alarm will stay active because " + err.Error() + ".")
	}
	for _, m := range survey.Down {
		p.advise(space.DownMemberWarning(m) + " Then repeat this command.")
	}
	f.adviseAgainstRefill(p)

	p.addStep(Disarm, nil, "disarm the NOSPACE alarm, if every database is well below its quota by then").repair = r
	return nil
}

// planFreeingSpace adds the steps that free space.
func (r RepairNoSpace) planFreeingSpace(p *Plan, f *Facts) {
	CompactHistory{Keep: r.Keep, IgnoreWatchers: r.IgnoreWatchers}.addStep(p, f)
	if len(p.Steps) > 0 {
		p.refuse(f.checkWatchers(r.IgnoreWatchers))
		p.advise("The compaction makes earlier deletions final. If you may need deleted keys again, first save a backup with " + f.quotedCommand(space.SaveBackup) + ".")
	}
	Defragment{Outage: r.Outage, IgnoreDiskSpace: r.IgnoreDiskSpace}.addSteps(p, f)
}

// arguments returns the arguments with which ctl repeats this repair.
func (r RepairNoSpace) arguments(f *Facts) string {
	words := "repair nospace"
	if r.Keep > 0 {
		words += fmt.Sprintf(" --keep-revisions=%d", r.Keep)
	}
	if r.Outage {
		words += " --allow-outage"
	}
	if r.IgnoreWatchers {
		words += " --ignore-watchers"
	}
	if r.IgnoreDiskSpace {
		words += " --ignore-disk-space"
	}
	return words + space.QuotaFlag(f.Quotas)
}

func (f *Facts) spaceSurvey() space.Survey { return space.Of(&f.Verdict, f.Quotas) }

// predictProblems returns warnings about foreseeable problems that the repair will probably not solve.
func (f *Facts) predictProblems() (advice []string) {
	survey := f.spaceSurvey()
	if len(survey.Databases) == 0 {
		return nil
	}

	keys := float64(AmountOf(f.KeyUsage.KeyGroups).Bytes)
	largest := survey.WithLargestQuota()
	if largest.Quota > 0 && keys > largest.Quota/2 {
		advice = append(advice, fmt.Sprintf("The current keys take about %s of a quota of %s (an estimate from a sample, which may be far off). "+
			"Neither compaction nor defragmentation can free that space.",
			display.Bytes(keys), display.Bytes(largest.Quota)))
	}

	for _, d := range survey.Databases {
		switch {
		case d.Learner && d.Full():
			advice = append(advice, d.Usage()+". The alarm stays active until you shrink or remove this learner; "+
				"instructions follow after the other steps.")
		case d.Learner && !d.HasAmpleSpace():
			advice = append(advice, "Afterwards: "+space.ShrinkLearner(d, f.Connection.SiteOf()).String())
		}
		if d.Quota > 0 && !d.HasAmpleSpace() && d.Quota < largest.Quota {
			advice = append(advice, fmt.Sprintf("%s has a smaller quota than %s. Give all members the same %s: the smallest limits the whole cluster.",
				d.Label, largest.Label, f.settingsStyle().Mention("quota-backend-bytes", "")))
		}
	}
	return advice
}

// finalError wraps a reason for refusing a step that waiting will not resolve, so the runner stops polling.
type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

// Advises marks the error as advice, so that the CLI prints its lines verbatim.
func (finalError) Advises() {}

// checkSpace returns an error if the NOSPACE alarm would soon be raised again after the repair r, or if that
// is unknown. The error explains what to do next. A member that is down does not prevent disarming the alarm;
// the plan's advice explains what happens when that member returns.
func (f *Facts) checkSpace(r RepairNoSpace) error {
	survey := f.spaceSurvey()
	if steps := f.stepsToFreeSpace(survey, r); len(steps) > 0 {
		return finalError{errors.New("the NOSPACE alarm stays active. What to do:\n" + display.Numbered(steps))}
	}

	if len(survey.Unknown) > 0 {
		m := survey.Unknown[0]
		return fmt.Errorf("the database size of %s is unknown, because %s. If that member has enough space or is not running, run %s",
			m.Label, cmp.Or(unhealthyReason(m), "it does not report it"), f.quotedCommand("alarm disarm"))
	}
	if err := checkQuotasKnown(survey); err != nil {
		return finalError{fmt.Errorf("%w. Run %s", err, f.quotedCommand(r.arguments(f), "--db-quota-bytes=SIZE"))}
	}
	return nil
}

// checkQuotasKnown returns an error that names the missing flag if the quota of a member is unknown.
func checkQuotasKnown(survey space.Survey) error {
	for _, d := range survey.Databases {
		if d.Quota == 0 {
			return fmt.Errorf("the quota of %s is unknown: neither its status nor its metrics report it. "+
				"Pass the member's quota-backend-bytes (default: 2GiB) with --db-quota-bytes, or set db_quota_bytes in the cluster's configuration", d.Label)
		}
	}
	return nil
}

// checkSpaceFreed returns an error unless the database files have shrunk enough since the earlier observation
// to disarm a NOSPACE alarm that was raised in between. The alarm proves that a file had reached its quota.
// The earlier size is therefore used as the quota of any member whose quota is unknown, and of any member
// that raised the alarm, regardless of its configured quota.
func (f *Facts) checkSpaceFreed(earlier *Facts) error {
	survey := f.spaceSurvey()
	if len(survey.Unknown) > 0 {
		return fmt.Errorf("the database size of %s is unknown", survey.Unknown[0].Label)
	}

	for _, d := range survey.Databases {
		var was int64 // the earlier file size; if unknown it is 0, so the file never counts as smaller
		if m := earlier.Member(d.ID); m != nil {
			was = m.DBSize().Or(0)
		}
		mustShrink := d.Quota == 0 || d.Alarms[cluster.NoSpace]
		if d.Full() || mustShrink && d.Size > space.Full*float64(was) {
			return errors.New(d.Usage())
		}
	}
	return nil
}

// disarmNoSpace disarms every NOSPACE alarm.
func disarmNoSpace(ctx context.Context, c clusterClient, f *Facts, _ *Step) error {
	return f.changeAlarms(ctx, cluster.NoSpace, c.disarm)
}
