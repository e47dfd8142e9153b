package ops

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// backupLocationAdvice is the advice for when the backup that precedes a deletion cannot be stored locally.
const backupLocationAdvice = "If the backup's directory is read-only or short of space, name one on another disk.\n" +
	"A backup in a pod is lost with the pod, so replace the directory with - there, and redirect the output to a new file on your machine."

// stepsToFreeSpace returns what the operator must do about the databases that are still full after the
// repair r. It returns nil if none is.
func (f *Facts) stepsToFreeSpace(survey space.Survey, r RepairNoSpace) []display.Step {
	var steps, afterwards []display.Step
	for _, d := range survey.Databases {
		if !d.Full() {
			continue
		}
		steps = append(steps, f.stepsToShrink(survey, d, r)...)

		cause := survey.Cause(d)
		if cause == space.Data && r.Keep == 0 && f.Kubernetes {
			afterwards = []display.Step{f.stepToDeleteObjects()}
		}
		diverged := cause == space.FreePages && !d.Learner && f.describeDivergence() != ""
		if cause == space.Data || diverged {
			break // The steps are the same for all members.
		}
	}
	if len(steps) == 0 {
		return nil
	}

	r.Keep = 0 // Deleted keys free no space until their revisions are compacted.
	repeat := display.Do("Then repeat the repair:", f.ctl()+" "+r.arguments(f))
	if space.QuotaFlag(f.Quotas) != "" {
		repeat.Text = "Not all members report their quota: if you raise it, raise --db-quota-bytes too. " + repeat.Text
	}
	steps = append(steps, repeat)
	return append(steps, afterwards...)
}

// stepsToShrink returns the steps for one database that is still full after the repair r.
func (f *Facts) stepsToShrink(survey space.Survey, d space.Database, r RepairNoSpace) []display.Step {
	style, site := f.settingsStyle(), f.Connection.SiteOf()

	switch cause := survey.Cause(d); {
	case cause == space.SmallQuota:
		raise := survey.RaiseQuota(d, site, style)
		raise.Text = style.Rewrite(raise.Text)
		return []display.Step{raise}
	case cause == space.FreePages && d.Learner:
		remove := display.Do("Or remove it instead:", f.ctl()+" member remove "+display.ShellQuote(memberArg(d.Member)))
		return []display.Step{space.ShrinkLearner(d, site), remove}
	case cause == space.FreePages:
		return []display.Step{f.stepForUnshrunkVoter(d)}
	case r.Keep > 0:
		text := fmt.Sprintf("%s. That includes the last %d revisions, which may be what fills it. Compact those too.", d.Usage(), r.Keep)
		return []display.Step{display.Do(text)}
	}

	raise := display.Do(strings.TrimSpace(d.Usage() + " even after compaction and defragmentation, so the current keys fill it.\n" +
		"Restart the members one at a time with a larger " + style.Mention("quota-backend-bytes", "") + ".\n" + style.Where()))
	if f.Kubernetes {
		raise.Text += "\nIf you cannot raise the quota, do the last step first: kubectl can delete most objects during the alarm."
		return []display.Step{raise}
	}
	return []display.Step{raise, f.stepToDeleteKeys()}
}

// stepForUnshrunkVoter returns the step for a voting member whose file is larger than the cluster's data needs.
func (f *Facts) stepForUnshrunkVoter(d space.Database) display.Step {
	storesMore := float64(d.Status.DBInUse.Or(0)) > space.Full*d.Quota
	switch {
	case f.describeDivergence() != "":
		return display.Do(d.Usage() + ", and " + f.checkSameRevisions().Error() + ".")
	case unhealthyReason(d.Member) == "" && storesMore:
		return display.Do(d.Usage()+", and it stores more than another member.\n"+
			"It was defragmented before it had finished the compaction, or their data differs. Compare them:", f.ctl()+" repair corrupt")
	}
	return display.Do(d.Usage() + ", although its data needs less space.\n" +
		"It was skipped, or defragmented before it had finished the compaction. Wait until it is healthy and has caught up.")
}

// stepToDeleteKeys returns the step that deletes current keys, but only after a backup has succeeded.
func (f *Facts) stepToDeleteKeys() display.Step {
	text := "Or save a backup and delete keys that are no longer needed. etcd still accepts deletions.\n"
	if f.KubernetesUnknown {
		text += "If the keys belong to Kubernetes, delete the objects with kubectl instead.\n"
	}
	text += backupLocationAdvice + "\n" +
		"This deletes every key below the prefix, so keep its trailing slash. After the next compaction, only the backup has those keys:"

	return display.Do(text, f.ctl()+" "+space.SaveBackup+" && "+f.ctl()+" del --prefix PREFIX")
}

// stepToDeleteObjects returns the step that saves a backup before the operator deletes Kubernetes objects.
func (f *Facts) stepToDeleteObjects() display.Step {
	text := "Delete unneeded objects with kubectl, as in the EtcdAlarmActive runbook. Deleting their keys in etcd would skip their finalizers.\n" +
		backupLocationAdvice + "\nDelete nothing unless this backup has succeeded:"

	return display.Do(text, f.ctl()+" "+space.SaveBackup)
}
