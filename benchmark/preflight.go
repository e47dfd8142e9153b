package benchmark

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// preflight returns an error if the benchmark must not run on the cluster. If the
// cluster is not ready, it keeps checking until the dial timeout has passed.
func (o *observer) preflight(ctx context.Context) error {
	deadline := time.Now().Add(o.c.Cluster.DialTimeout)
	for {
		check := o.budget.beginCheck()
		seen := o.looker.Once(ctx)
		round := o.record(ctx, seen.Round)
		err := checkMembers(&seen, o.looker.Defragmenting(ctx), o.c)
		if err == nil {
			err = o.checkFuse(ctx, check, round)
		}
		if err == nil {
			o.chooseEndpoints()
		}
		if err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
		background.Sleep(ctx, 200*time.Millisecond)
	}
}

// chooseEndpoints fixes the endpoints of AllEndpoints mode. It switches to that mode if the members that the run
// is meant for may only be reached through a proxy.
func (o *observer) chooseEndpoints() {
	all, wanted := o.endpoints(AllEndpoints), o.endpoints(o.c.EndpointMode)

	o.mu.Lock()
	defer o.mu.Unlock()
	o.initialEndpoints = all

	if len(wanted) == 0 && len(o.proxies) > 0 {
		o.warn("the endpoint mode cannot work through a proxy, so the benchmark uses all endpoints; pass the members' own addresses in --endpoints",
			"mode", o.c.EndpointMode)
		o.c.EndpointMode = AllEndpoints
	}
}

// warn notes a limit of the run for its report, and logs it unless that is turned off.
func (o *observer) warn(message, key, value string) {
	o.warnings = append(o.warnings, fmt.Sprintf("%s (%s: %s)", message, key, value))
	if !o.c.QuietPreflight {
		o.c.Logger.Warn(message, key, value) //nolint:sloglint // Every caller passes constants.
	}
}

// noEndpointsError returns the error for a cluster without known endpoints.
func noEndpointsError(c config.Cluster) error {
	switch {
	case c.TargetsFile != "":
		return fmt.Errorf("no endpoints were found in the targets file %s", c.TargetsFile)
	case c.DNSSRV != "":
		return fmt.Errorf("no endpoints were found at %s (dns_srv)", c.DNSSRV)
	}
	return errors.New("no endpoints are configured")
}

// checkMembers fails if the state of the members would distort the result, or keep the run from deleting its keys.
func checkMembers(seen *look.Look, defragmenting []cluster.ID, c Config) error {
	v := &seen.Verdict
	if why := cmp.Or(cluster.DescribeDefragmentation(v, defragmenting), cluster.DescribeDivergence(v, seen.Findings)); why != "" {
		return errors.New("refusing to start the benchmark: " + why)
	}
	if err := checkQuorum(*v, c); err != nil {
		return err
	}

	for _, m := range v.Members {
		if m.Configured && cluster.IsFalse(m.Confirmed) {
			return fmt.Errorf("refusing to start the benchmark: member %s responds, but has no contact with the quorum", m.Label)
		}
	}
	return nil
}

// checkQuorum fails unless all configured endpoints respond and the cluster has
// a quorum.
func checkQuorum(v cluster.Verdict, c Config) error {
	var failures []string
	for _, f := range v.Failed {
		if slices.Contains(c.Cluster.Endpoints, f.Endpoint) {
			failures = append(failures, fmt.Sprintf("%s [%s]", cluster.DescribeFailure(f.Endpoint, f.Failure), f.Failure.Reason))
		}
	}
	switch {
	case len(failures) > 0:
		return errors.New(strings.Join(failures, "\n"))
	case cluster.IsFalse(v.HasQuorum):
		return errors.New("the cluster has no quorum")
	case !v.HasQuorum.OK:
		lines := append(cluster.DescribeFailures(&v), fmt.Sprintf("it is unknown whether the cluster has a quorum: %s", v.QuorumUnknown))
		return errors.New(strings.Join(lines, "\n"))
	}
	return nil
}

// checkFuse returns an error if the cluster already violates a safety limit in Config.Fuse.
func (o *observer) checkFuse(ctx context.Context, check sizeCheck, round observe.Round) error {
	searchCtx, cancel := context.WithTimeout(ctx, o.c.Cluster.DialTimeout)
	defer cancel()
	v := o.scouts.survey(searchCtx, round, searchAttempts)
	if o.c.Fuse.QuotaShare > 0 {
		o.awaitQuotas(ctx, v)
	}

	quotas := o.limits(v)
	if err := o.c.Fuse.check(v, quotas); err != nil {
		return fmt.Errorf("refusing to start the benchmark: %w", err)
	}

	o.budget.update(check, v, quotas)
	if o.c.Fuse.QuotaShare > 0 {
		o.warnOfUnprotectedMembers(v)
	}
	return nil
}

// warnOfUnprotectedMembers says which databases the fuse cannot be sure to keep below their quota.
func (o *observer) warnOfUnprotectedMembers(v cluster.Verdict) {
	if len(v.List) == 0 {
		o.warn("the member list is not available, so the benchmark could fill the database of a member that it does not see; pass the members' own addresses in --endpoints",
			"members_seen", strconv.Itoa(len(v.Members)))
	}
	if labels := unseenMembers(v); len(labels) > 0 {
		o.warn("the database size of some members is unknown, so the benchmark could fill their databases; if they are running, add their addresses to --endpoints",
			"members", strings.Join(labels, ","))
	}
	if labels := membersWithUnknownQuota(v, o.quotas(v, o.c.Cluster.QuotaBytes)); len(labels) > 0 {
		o.warn("the quota of some members is unknown, so the benchmark assumes the default of 2 GiB; if it differs, set db_quota_bytes (--db-quota-bytes)",
			"members", strings.Join(labels, ","))
	}
}

// check returns an error if the run must stop to protect the cluster.
func (f Fuse) check(v cluster.Verdict, quotas map[cluster.ID]cluster.Quota) error {
	if split := cluster.DescribeSplit(&v); split != "" { // The cleanup would reach only one part.
		return errors.New(split)
	}

	for alarm := range v.ActiveAlarms {
		switch member := v.LabelOf(alarm.Member); {
		case !f.Alarm:
		case alarm.Member == cluster.NoMember:
			return fmt.Errorf("alarm %s is active", alarm.Type)
		case alarm.Type == cluster.NoSpace:
			return fmt.Errorf("alarm %s is active on member %s: the cluster rejects writes until you run `etcd-monitor ctl repair nospace`", alarm.Type, member)
		default:
			return fmt.Errorf("alarm %s is active on member %s", alarm.Type, member)
		}
	}

	for _, m := range v.Members {
		quota := quotas[m.ID].Bytes
		size, known := m.DBSize().Get()
		if f.QuotaShare <= 0 || quota <= 0 || !known {
			continue
		}

		switch used := float64(size) / quota; {
		case used <= f.QuotaShare:
		case quotas[m.ID].Source == quotaAssumed:
			return fmt.Errorf("the database of member %s has %s, and its quota is unknown; set db_quota_bytes (--db-quota-bytes)",
				m.Label, formatMiB(float64(size)))
		default:
			actual, limit := display.FormatDistinct(100*used, 100*f.QuotaShare, formatPercent, " %")
			return fmt.Errorf("the database of member %s has used %s of its quota; the limit is %s (--fuse-quota-share)",
				m.Label, actual, limit)
		}
	}
	return nil
}

// fuseError indicates that the run was stopped because it reached a safety limit in Config.Fuse.
type fuseError struct{ error }

func (e fuseError) Error() string { return "stopped to protect the cluster: " + e.error.Error() }

func (e fuseError) Unwrap() error { return e.error }

// membersWithUnknownQuota returns the labels of members that respond but whose quota is
// unknown.
func membersWithUnknownQuota(v cluster.Verdict, quotas map[cluster.ID]cluster.Quota) []string {
	var labels []string
	for _, m := range v.Members {
		if _, ok := quotas[m.ID]; !ok && m.Status != nil {
			labels = append(labels, m.Label)
		}
	}
	return labels
}

// quotaTimeout is how long the preflight check waits for database quotas to be scraped from the
// members' metrics.
const quotaTimeout = 2 * time.Second

// awaitQuotas waits up to quotaTimeout until the database quota of every responding member is known.
// Some members report their quota only as a metric, which o.observe has already started to scrape.
func (o *observer) awaitQuotas(ctx context.Context, v cluster.Verdict) {
	ctx, cancel := context.WithTimeout(ctx, quotaTimeout)
	defer cancel()
	unknown := func() bool { return len(membersWithUnknownQuota(v, o.quotas(v, 0))) > 0 }
	if len(o.c.Cluster.MetricsURLs) > 0 && unknown() {
		o.metrics(ctx) // a scrape identifies the member behind each metrics URL
		o.refreshQuotas(ctx)
	}

	for attempt := 0; ctx.Err() == nil && unknown(); attempt++ {
		if attempt < searchAttempts {
			o.scouts.readQuotas(ctx)
		}
		background.Sleep(ctx, 20*time.Millisecond)
	}
}
