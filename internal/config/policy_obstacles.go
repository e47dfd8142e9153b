package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	// defaultQuota is etcd's quota if none is set, in bytes.
	defaultQuota = 2 << 30
	// minMembers is the size of the smallest cluster that keeps its quorum when a member is down. Every
	// remedy requires at least this size.
	minMembers = 3
)

// These phrases describe how an obstacle affects a policy.
const (
	neverActs     = "can never act"
	neverProposes = "can never propose anything"
	mayNotAct     = "may never act"
	mayNotPropose = "may never propose anything"
	proposesLate  = "will propose remedies later than its condition specifies"
)

// Obstacle is a setting that prevents a policy from working as configured on a cluster.
type Obstacle struct {
	Why string

	effect string
	key    string // configuration key of the policy that the warning points to, such as "when"
}

// AlwaysBlocks reports whether the obstacle always blocks the policy, regardless of the cluster's state.
func (o Obstacle) AlwaysBlocks() bool { return o.effect == neverActs || o.effect == neverProposes }

// Obstacles returns the settings that prevent policy p from working as configured on cluster c.
func (f *File) Obstacles(p Policy, c Cluster) []Obstacle {
	return f.c.doc.obstacles(f.Remediation(), p, c)
}

func (d *document) obstacles(r Remediation, p Policy, c Cluster) []Obstacle {
	list := slices.Concat(nameCollision(r, p, c), d.missingMetricObstacles(p, c), d.dbSizeObstacles(p, c))

	hours := d.defragment().Hours
	if p.Action == "defragment" && !p.Hours.overlaps(hours) {
		why := fmt.Sprintf("its hours (%s) are outside maintenance.defragment.hours (%s)", p.Hours, hours)
		list = append(list, Obstacle{Why: why, effect: neverActs, key: "hours"})
	}

	if r.Enabled && p.Acts() {
		list = slices.Concat(list, d.safetyCheckObstacles(p, c), d.approvalObstacles(p, c))
	}
	return list
}

// nameCollision returns an obstacle if a bundled policy for another trigger has the same name as p. Names
// must be unique because durations and limits are tracked by policy name.
func nameCollision(r Remediation, p Policy, c Cluster) []Obstacle {
	r.Enabled = true
	same := func(other Policy) bool { return other.Name == p.Name && other.Trigger != p.Trigger }
	if p.Name == p.Trigger || !slices.ContainsFunc(r.For(c.Name, c.Labels), same) {
		return nil
	}
	const why = "its name conflicts with a bundled policy for another trigger; choose another name"
	return []Obstacle{{Why: why, effect: neverProposes, key: "name"}}
}

// noMetricsReason returns the reason why the members' own metrics are not collected, or "" if they are collected.
func (d *document) noMetricsReason(c Cluster) string {
	if digest, listed := d.collectors["digest"]; listed && !digest {
		return "--collector.digest is off"
	}
	if c.NoMemberMetrics {
		return "member_metrics is false"
	}
	return ""
}

// missingMetricObstacles returns an obstacle if the policy depends on a metric that is not collected for the cluster.
func (d *document) missingMetricObstacles(p Policy, c Cluster) []Obstacle {
	why := d.noMetricsReason(c)
	needsFsync := p.Trigger == "slow_leader" || slices.ContainsFunc(p.When.All, func(c Comparison) bool { return !c.IsQuotaFraction() })

	switch {
	case why == "":
		return nil
	case needsFsync:
		return []Obstacle{{Why: why + ", so wal_fsync is not measured", effect: neverProposes, key: "when"}}
	case c.QuotaBytes == 0 && slices.ContainsFunc(p.When.All, Comparison.IsQuotaFraction):
		why += ", and etcd before 3.6.6 reports its quota only in its metrics; set db_quota_bytes"
		return []Obstacle{{Why: why, effect: mayNotPropose, key: "when"}}
	}
	return nil
}

// dbSizeObstacles returns an obstacle if the policy's condition needs an impossibly large database, or if it
// matches members that defragmentation would skip because of the limits in maintenance.defragment.
func (d *document) dbSizeObstacles(p Policy, c Cluster) []Obstacle {
	used, _ := p.When.bounds(metricInUse)
	minGain, maxGain := p.When.bounds(metricReclaimable)
	_, largest := p.When.bounds(metricDatabase)
	largest = min(largest, 1)
	if used+minGain >= largest {
		why := fmt.Sprintf("the database (in_use plus reclaimable) would have to exceed %.4g%% of the quota", largest*100)
		return []Obstacle{{Why: why, effect: mayNotPropose, key: "when"}}
	}

	if p.Action != "defragment" {
		return nil
	}

	limits := d.defragment()
	if largest <= limits.MinQuotaShare && largest < 1 {
		why := fmt.Sprintf("its condition only matches databases below maintenance.defragment.min_quota_share (%g)", limits.MinQuotaShare)
		return []Obstacle{{Why: why, effect: neverProposes, key: "when"}}
	}

	// The actual quota may be larger than the default, so the result is certain only if the quota is configured.
	quota := float64(cmp.Or(c.QuotaBytes, defaultQuota))
	of, never := "the quota of "+formatSize(c.QuotaBytes), neverProposes
	if c.QuotaBytes == 0 {
		of, never = "etcd's default quota of "+formatSize(defaultQuota)+" (set db_quota_bytes if your quota differs)", mayNotPropose
	}

	less := "less than maintenance.defragment.min_gain (" + formatSize(limits.MinGain) + ")"

	maxGain = min(maxGain, largest-used)
	switch {
	case maxGain*quota < float64(limits.MinGain):
		why := fmt.Sprintf("a defragmentation would free at most %.4g%% of %s, which is %s", maxGain*100, of, less)
		return []Obstacle{{Why: why, effect: never, key: "when"}}
	case minGain > 0 && minGain*quota < float64(limits.MinGain):
		why := fmt.Sprintf("%.4g%% of %s is %s", minGain*100, of, less)
		return []Obstacle{{Why: why, effect: proposesLate, key: "when"}}
	}
	return nil
}

// safetyCheckObstacles returns the settings that make a safety check in the remedy package block every remedy.
func (d *document) safetyCheckObstacles(p Policy, c Cluster) []Obstacle {
	var list []Obstacle
	add := func(effect, why string) { list = append(list, Obstacle{Why: why, effect: effect, key: "mode"}) }

	// This obstacle matters in a dry run. Otherwise, checkMode already reports missing credentials as an error.
	if !c.Operations.Enabled {
		add(neverActs, "no operations credentials are configured")
	}

	needsBackup := p.Action + " cannot be undone and needs a backup that passed a test restore, but "
	switch {
	case !p.Irreversible():
	case c.Backups.Place == "":
		add(neverActs, needsBackup+"no backups are configured (backups or backup.directory)")
	case !c.Backups.Watched:
		add(neverActs, needsBackup+"features.backup_monitoring is false")
	case !c.Backups.Proven:
		add(mayNotAct, needsBackup+"backup.verify is false, so you get no warning if there is no such backup")
	}

	const unnoticed = ", so it is unknown whether a backup is being taken"
	if why := d.noMetricsReason(c); why != "" {
		add(neverActs, why+unnoticed)
	} else if n := len(c.MetricsURLs); n > 0 && n < minMembers {
		add(neverActs, "metrics_urls lists fewer than three members"+unnoticed)
	}

	if n := len(c.Endpoints); n > 0 && n < minMembers && !c.DiscoverMembers {
		add(neverActs, "a remedy needs at least three healthy members, but fewer than three endpoints are listed and discover_members is false")
	}
	return list
}

// approvalObstacles returns the settings that make it impossible for anyone to approve a proposal.
func (d *document) approvalObstacles(p Policy, c Cluster) []Obstacle {
	if p.Mode != Approve {
		return nil
	}

	var list []Obstacle
	if !get[bool](d, "api.enable_admin") {
		list = append(list, Obstacle{Why: "nobody can approve, because api.enable_admin is false", effect: neverActs, key: "mode"})
	}
	approves := func(b Binding) bool {
		return b.Role.Includes(Operator) && b.Covers(c.Name, c.Labels) && slices.ContainsFunc(slices.Concat(b.Users, b.Groups), d.canLogIn)
	}
	if !slices.ContainsFunc(d.bindings(), approves) {
		const why = "nobody may approve, because no user who can log in has the operator role for the cluster in api.auth.bindings"
		list = append(list, Obstacle{Why: why, effect: neverActs, key: "mode"})
	}
	return list
}

// canLogIn reports whether the authentication method of a user or group is enabled. Passwords and
// certificates are assumed to be enabled, because they are set in the web configuration file.
func (d *document) canLogIn(subject string) bool {
	method, _, _ := strings.Cut(subject, ":")
	return authMethodKeys[method] == "" || d.hasValue(authMethodKeys[method])
}
