package diagnose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// alarm returns the steps for all active alarms. CORRUPT comes first, whichever member it names:
// etcd rejects a compaction while it is active, and `alarm disarm` would clear it too.
func alarm(in Input, r cluster.HealthReason) []Step {
	full := false
	for a := range in.View.Verdict.ActiveAlarms {
		if a.Type == cluster.Corrupt {
			return corruptAlarm(in)
		}
		full = full || a.Type == cluster.NoSpace
	}
	if !full {
		return []Step{{"This version of etcd-monitor does not know the alarm. Look it up in the documentation of your etcd before you disarm it:", []string{"etcdctl alarm list"}}}
	}

	return freeSpace(in, r)
}

// freeSpace suggests what frees space, which needs a quorum. Under NOSPACE, that is left to
// ctl repair nospace, which checks the cluster before each step.
func freeSpace(in Input, _ cluster.HealthReason) []Step {
	v := &in.View.Verdict
	raised := false
	for a := range v.ActiveAlarms {
		if a.Type == cluster.Corrupt {
			return nil // etcd rejects a compaction.
		}
		raised = raised || a.Type == cluster.NoSpace
	}

	voters := servingVoters(in)
	switch {
	case v.QuorumUnknown == cluster.UnknownLearnerOnly:
		return []Step{{Text: "Only learners answer, which reject the commands that free space. " +
			"Add the client URL of a voting member to the endpoints, and run this diagnosis again."}}
	case raised && !cluster.IsFalse(v.HasQuorum):
		repair := Step{
			Text: "Free space and disarm the alarm. This command prints its plan, and asks before it changes anything. " +
				"If it refuses or cannot finish, it prints what to run next:",
			Commands: []string{in.ctl("repair nospace" + space.QuotaFlag(in.View.Quotas))},
		}
		return append([]Step{repair}, asRoot(in)...)
	case !cluster.IsTrue(v.HasQuorum) || len(voters) == 0:
		return nil
	}
	return append(asRoot(in), shrinkBeforeAlarm(in, space.Of(v, in.View.Quotas), voters)...)
}

// shrinkBeforeAlarm returns the steps for databases that still accept writes. It leaves out members
// that have ample space, and keeps the history if that is not what takes the space.
func shrinkBeforeAlarm(in Input, survey space.Survey, voters []cluster.ID) []Step {
	// These reasons do not depend on how much of the quota is used.
	bySize := slices.ContainsFunc(in.View.Health.Reasons, func(r cluster.HealthReason) bool {
		return r.Code == "database_too_large" || r.Code == "database_filling_up"
	})
	data, known := survey.Data().Get()
	onlyFreePages, uneven := known && !bySize, compactedUnevenly(in)

	var own []Step
	first, toDefragment := voters[0], slices.Clone(voters)
	for _, d := range survey.Databases {
		history := uneven && float64(d.Status.DBInUse.Or(0)) > d.Quota/2
		onlyFreePages = onlyFreePages && data <= d.Quota/2 && !history
		switch {
		case d.Ample() && !bySize:
			toDefragment = slices.DeleteFunc(toDefragment, func(id cluster.ID) bool { return id == d.ID })
		case d.Quota > 0 && d.Quota < survey.Largest().Quota && !d.Ample():
			own = append(own, Step(survey.RaiseQuota(d)))
		case d.Learner:
			own = append(own, Step(space.ShrinkLearner(d)))
		}
	}

	steps := append(defragmentation(in, toDefragment), own...)
	if onlyFreePages {
		return steps
	}
	steps = append(compaction(in, first), steps...)
	if known && !bySize && data <= survey.Largest().Quota/2 {
		return steps // Only a member with a smaller quota is short of space.
	}
	return append(steps, whatFills(in))
}

// servingVoters returns the voting members that have answered and serve reads, the leader last.
func servingVoters(in Input) []cluster.ID {
	v := &in.View.Verdict
	var followers, leader []cluster.ID
	for _, m := range v.Members {
		switch {
		case in.View.Endpoints[m.ID] == "" || m.Learner || m.Status == nil || cluster.IsFalse(m.Confirmed):
		case m.ID == v.Leader.Leader:
			leader = append(leader, m.ID)
		default:
			followers = append(followers, m.ID)
		}
	}
	return append(followers, leader...)
}

// etcdctlAt returns a command line of etcdctl for one member, at the address where it has answered.
// The user's endpoints would not do: they may lead to a learner, or to a member that is down.
func (in Input) etcdctlAt(member cluster.ID, words string) string {
	variables := "ETCDCTL_ENDPOINTS=" + config.ShellQuote(cluster.SafeEndpoint(in.View.Endpoints[member]))

	// The login for monitoring usually lacks the role root, which these commands need.
	o := in.Config.Operations
	if o.Enabled && o.CertFile != "" {
		variables += " ETCDCTL_CERT=" + config.ShellQuote(o.CertFile) + " ETCDCTL_KEY=" + config.ShellQuote(o.KeyFile)
	}
	switch {
	case o.Enabled && o.Username != "":
		variables += " ETCDCTL_USER=" + config.ShellQuote(o.Username) + ` ETCDCTL_PASSWORD="$(cat ` + config.ShellQuote(o.PasswordFile) + `)"`
	case o.Enabled && in.Config.Auth.Username != "":
		variables += " ETCDCTL_USER=" // It would override the name in the certificate.
	}
	return variables + " etcdctl " + words
}

// ctl returns a command line of ctl for the cluster. The words are already quoted.
func (in Input) ctl(words string) string { return cmp.Or(in.Ctl, in.Config.Ctl()) + " " + words }

// asRoot says that the login for monitoring may not be enough, if there is none for operations.
func asRoot(in Input) []Step {
	user := in.Config.Auth.Username
	if user == "" || user == "root" || in.Config.Operations.Enabled {
		return nil
	}
	return []Step{{"The commands that free space need the role root. If " + user + " does not have it, put a user that does into ETCDCTL_USER and --user.", nil}}
}

// compactedUnevenly reports whether some members may have missed a compaction that others have done.
// That happens if their revisions differ.
func compactedUnevenly(in Input) bool {
	compacted := map[float64]bool{}
	for _, d := range in.View.Digests {
		if at, known := d.Value(cluster.DigestCompactRevision).Get(); known && d.Failure == "" {
			compacted[max(at, 0)] = true
		}
	}

	differs := func(r cluster.HealthReason) bool { return r.Code == "member_data_differs" }
	return len(compacted) > 1 || slices.ContainsFunc(in.View.Health.Reasons, differs)
}

// compaction suggests to compact up to the current revision, unless etcd would reject that
// because it has been done, or Kubernetes is about to do it.
func compaction(in Input, through cluster.ID) []Step {
	stopped := func(r cluster.HealthReason) bool { return r.Code == "compaction_stopped" }
	if cluster.IsTrue(in.View.Kubernetes) && !slices.ContainsFunc(in.View.Health.Reasons, stopped) {
		return nil
	}

	var revision int64
	for _, m := range in.View.Verdict.Members {
		if m.Status != nil {
			revision = max(revision, m.Status.Revision.Or(revision))
		}
	}
	var compacted cluster.Opt[float64]
	for _, d := range in.View.Digests {
		if at, known := d.Value(cluster.DigestCompactRevision).Get(); known && d.Failure == "" {
			compacted = cluster.Known(max(at, compacted.Or(at)))
		}
	}

	const text = "Delete the old revisions. Watchers that are behind have to read their keys again:"
	switch at, known := compacted.Get(); {
	case !known || revision == 0 || compactedUnevenly(in):
		// Unlike etcdctl, ctl accepts that a member has nothing to compact, and finds a revision that all have.
		return []Step{{text, []string{in.ctl("compaction --keep-revisions=0 --ignore-watchers --yes")}}}
	case int64(at) >= revision:
		return nil
	}
	return []Step{{text, []string{in.etcdctlAt(through, fmt.Sprintf("--command-timeout=5m compact --physical %d", revision))}}}
}

// defragmentation suggests to defragment these voting members.
func defragmentation(in Input, voters []cluster.ID) []Step {
	if len(voters) == 0 {
		return nil
	}

	v := &in.View.Verdict
	step := Step{Text: "Defragment one member at a time, the leader last. A member does not serve requests while it is being defragmented:"}
	switch {
	case v.Voters.Or(0) == 1:
		step.Text = "Defragment the only voting member. All clients have to wait meanwhile:"
	case v.FailureTolerance.Or(0) == 0:
		step.Text = "Defragment one member at a time, the leader last. The cluster has no member to spare, so all clients may have to wait meanwhile:"
	}
	for _, id := range voters {
		step.Commands = append(step.Commands, in.etcdctlAt(id, "--command-timeout=5m defrag"))
	}
	return []Step{step}
}

// whatFills suggests to look at the keys. A census refuses to take a snapshot of a database that
// is nearly full and still accepts writes.
func whatFills(in Input) Step {
	return Step{
		Text: "If a database is still large then, the current keys fill it: delete those that are not needed and run " +
			"this diagnosis again, or raise --quota-backend-bytes. " + space.QuotaInFile +
			" This shows the largest prefixes, and changes nothing:",
		Commands: []string{in.ctl("repair nospace --dry-run")},
	}
}
