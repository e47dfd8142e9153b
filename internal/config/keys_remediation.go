package config

import (
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// remediationKeys configure automatic remediation and its policies.
var remediationKeys = []key{
	{path: "remediation", kind: kindSection, doc: "Remedies for common problems."},
	{path: "remediation.enabled", kind: kindBool, def: "false", doc: "Apply the policies. If false, all policies are disabled."},
	{
		path: "remediation.dry_run", kind: kindBool, def: "true", precondition: unlessSetInFile("enabled", requireTrue("enabled")),
		doc: "Only report what would be done, regardless of each policy's mode.",
	},
	{path: "remediation.cooldown", kind: kindDuration, def: "30m", check: durationWithin(time.Minute, 7*day), doc: "Minimum time between two remedies on the same cluster."},
	{path: "remediation.policies", kind: kindSectionList, doc: "Policies in addition to the bundled ones. [Remedies](remedies.md#policies) explains which one applies if several have the same trigger."},
	{path: "remediation.policies[].name", kind: kindText, check: notEmpty, doc: "Name of the policy, as shown in metrics and events."},
	{path: "remediation.policies[].trigger", kind: kindText, check: notEmpty, derivedDefault: "the policy's name", doc: "Problem that triggers the policy: " + formatNameList(Triggers, func(t Trigger) string { return t.Name }) + "."},
	{path: "remediation.policies[].action", kind: kindText, check: notEmpty, derivedDefault: "depends on the trigger", doc: "Action to take. " +
		"Each trigger has its own actions: " + formatNameList(Triggers, func(t Trigger) string { return strings.Join(t.Actions, "` or `") + "` for `" + t.Name }) + "."},
	{
		path: "remediation.policies[].when", kind: kindText, derivedDefault: "depends on the trigger",
		doc: "Condition, such as `reclaimable > 30% and database > 50% for 30m`. " +
			"If you omit the comparisons or the duration, the trigger's default for that part applies.",
	},
	{
		path: "remediation.policies[].mode", kind: kindWord, def: Plan, check: oneOf(Off, Plan, Approve, Act), precondition: ifPolicyActs(requireAll(unlessSetInFile("remediation.enabled", requireTrue("remediation.enabled")), requireNoDryRun)),
		doc: "`off` does nothing, `plan` reports what would be done, `approve` acts once a user approves, and `act` acts automatically. " +
			"The last two require `dry_run: false` and `operations` credentials for the cluster.",
	},
	{
		path: "remediation.policies[].max_per_day", kind: kindInt, def: "2", check: within(1, 24),
		doc: "Maximum number of times the policy may act on a cluster within 24 hours.",
	},
	{
		path: "remediation.policies[].hours", kind: kindText, check: checkHours,
		doc: "Hours of the day when the policy may act, such as `22:00-05:30`, in the process's time zone. " +
			"If empty, the policy may act at any time.",
	},
	{
		path: "remediation.policies[].clusters", kind: kindList, check: each(notEmpty),
		doc: "Names of the clusters that the policy applies to. If empty, it applies to all clusters.",
	},
	{
		path: "remediation.policies[].labels", kind: kindMap, check: checkLabelNames,
		doc: "Labels that select the clusters that the policy applies to. " +
			"A cluster must have all of them, including those with an empty value.",
	},
}

// formatNameList formats the names of the elements as a list for the documentation.
func formatNameList[T any](list []T, word func(T) string) string {
	return "`" + strings.Join(lists.MapNonNil(list, word), "`, `") + "`"
}
