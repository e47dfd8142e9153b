package benchmark

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

// observer monitors the cluster under test. It tracks the leader and the usable endpoints, and
// stops the run if it is unsafe to continue.
type observer struct {
	c        Config
	looker   *look.Looker
	scouts   *scouts       // used by the preflight check, and then by monitor
	wake     chan struct{} // makes monitor poll the cluster immediately
	budget   *quotaBudget
	warnings []string // of the preflight check

	mu      sync.Mutex       // guards the fields below
	answers []cluster.Answer // each endpoint's response to the latest poll
	proxies []string         // the endpoints that the latest poll could not take for one member
	// initialEndpoints lists the configured endpoints that belonged to voting members when the run
	// started. In AllEndpoints mode, the connections are spread over these endpoints.
	initialEndpoints []string
	track            cluster.Track
}

// observeInterval is how often the cluster is polled during a run. Each poll sends three cheap RPCs
// to every member.
const observeInterval = time.Second

func newObserver(c Config) (*observer, error) {
	if len(c.Cluster.Endpoints) == 0 {
		return nil, noEndpointsError(c.Cluster)
	}
	looker, err := look.Open(observe.Options{Cluster: c.Cluster, Logger: c.Logger})
	if err != nil {
		return nil, err
	}
	return &observer{
		c: c, looker: looker, scouts: newScouts(c, looker.Observer.Dialer()),
		wake: make(chan struct{}, 1), budget: newQuotaBudget(c),
	}, nil
}

func (o *observer) close() {
	o.scouts.close()
	o.looker.Close()
}

// refreshQuotas starts a background scrape to find missing database quotas, because some members expose their
// quota only as a metric. It does not wait for the result.
func (o *observer) refreshQuotas(ctx context.Context) {
	o.looker.Metrics.FollowMembers(o.c.Cluster, o.looker.Observer)
	o.looker.Metrics.RefreshQuotas(ctx, membermetrics.QuotaMissing(o.looker.Observer.Members()))
}

// quotas returns the known quotas of the members that have a Status. configured is the fallback, or 0 for none.
func (o *observer) quotas(v cluster.Verdict, configured int64) map[cluster.ID]cluster.Quota {
	quotas := map[cluster.ID]cluster.Quota{}
	for _, m := range v.Members {
		fromMetrics := cmp.Or(o.looker.Metrics.Quota(m.ID), o.scouts.quotas[m.ID])
		if quota, known := cluster.QuotaOf(m.Status, fromMetrics, configured).Get(); known {
			quotas[m.ID] = quota
		}
	}
	return quotas
}

// quotaAssumed is the source of a quota that neither the member nor the configuration gives.
const quotaAssumed = "assumed"

// limits returns the quota that the run respects for each responding member. Most clusters have etcd's default, so
// that stands in for an unknown one.
func (o *observer) limits(v cluster.Verdict) map[cluster.ID]cluster.Quota {
	quotas := o.quotas(v, o.c.Cluster.QuotaBytes)
	for _, m := range v.Members {
		if _, isKnown := quotas[m.ID]; !isKnown && m.Status != nil {
			quotas[m.ID] = cluster.Quota{Bytes: cluster.DefaultQuota, Source: quotaAssumed}
		}
	}
	return quotas
}

// metrics scrapes each member's metrics. Members that do not respond are omitted from the result.
func (o *observer) metrics(ctx context.Context) map[cluster.ID]cluster.Digest {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return o.looker.Digests(ctx, membermetrics.Want{})
}

func (o *observer) observe(ctx context.Context) observe.Round {
	return o.record(ctx, o.looker.Observer.Observe(ctx))
}

// record takes note of a round, and returns it.
func (o *observer) record(ctx context.Context, round observe.Round) observe.Round {
	o.refreshQuotas(ctx)

	o.mu.Lock()
	defer o.mu.Unlock()
	o.answers, o.proxies = round.Answers, proxiesOf(round)
	o.track, _ = o.track.Next(round.Verdict)
	return round
}

// observeSoon asks the monitor goroutine to poll the cluster now instead of at its next tick.
func (o *observer) observeSoon() { background.Wake(o.wake) }

func (o *observer) leaderChanges() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return int(o.track.LeaderChanges)
}

// endpoints returns the sorted list of endpoints to use in the given endpoint mode.
func (o *observer) endpoints(mode string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()

	if mode == AllEndpoints && o.initialEndpoints != nil {
		// Keep the list fixed, so that a failed member's load does not shift to the other members.
		return o.initialEndpoints
	}

	leader := o.track.Leader().Leader
	pick := func(configured bool) []string {
		var endpoints []string
		for _, a := range o.answers {
			if a.Status == nil || a.Status.IsLearner || a.Configured != configured {
				continue
			}

			// A new connection through a proxy may lead to any member.
			hasRole := !slices.Contains(o.proxies, a.Endpoint) && (a.Status.MemberID == leader) == (mode == LeaderOnly)
			if mode == AllEndpoints || hasRole {
				endpoints = append(endpoints, a.Endpoint)
			}
		}
		slices.Sort(endpoints)
		return endpoints
	}

	endpoints := pick(true)
	if len(endpoints) == 0 && mode != AllEndpoints {
		endpoints = pick(false) // fall back to the advertised client URLs
	}
	if mode == LeaderOnly && len(endpoints) > 1 {
		endpoints = endpoints[:1] // all of these endpoints belong to the leader, so one is enough
	}
	return endpoints
}

// endpointFor returns the endpoint assigned to the connection with this index.
func (o *observer) endpointFor(index int) (string, error) {
	endpoints := o.endpoints(o.c.EndpointMode)
	if len(endpoints) > 0 {
		return endpoints[index%len(endpoints)], nil
	}
	switch o.c.EndpointMode {
	case LeaderOnly:
		return "", errors.New("no leader is known")
	case Followers:
		return "", errors.New("no follower is responding")
	}
	return "", errors.New("no voting member is responding at the configured endpoints")
}

// poll updates the budget, and returns an error if the cluster has reached a safety limit.
func (o *observer) poll(ctx context.Context) error {
	check := o.budget.beginCheck()
	v := o.scouts.survey(ctx, o.observe(ctx), 1)
	quotas := o.limits(v)
	o.budget.update(check, v, quotas)
	if err := o.c.Fuse.check(v, quotas); err != nil {
		return fuseError{err}
	}
	return nil
}

// monitor observes the cluster until ctx ends. It moves connections after a leader change, and
// stops the run if a safety limit in Config.Fuse is reached.
func (o *observer) monitor(ctx context.Context, d *driver) {
	tick := time.Tick(observeInterval)
	before := o.leaderChanges()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		case <-o.wake:
		}

		if err := o.poll(ctx); err != nil {
			d.fail(err)
			return
		}

		if now := o.leaderChanges(); now != before {
			before = now
			if o.c.Fuse.LeaderChange {
				d.fail(fuseError{errors.New("the leader changed")})
				return
			}
		}
		if o.c.EndpointMode != AllEndpoints {
			d.followLeader()
		}
	}
}
