package remedy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Options holds the dependencies of a Controller.
type Options struct {
	Logger *slog.Logger
	Views  func() []fleet.View // returns the latest observation of each cluster
	Events *store.Events       // receives the events; may be nil

	// The remaining fields are used only for clusters with operations credentials. View makes a fresh
	// observation of a cluster.
	View     func(ctx context.Context, cluster string) (fleet.View, error)
	Clusters func() []config.Cluster
	Jobs     *ops.Jobs
	Audit    func(store.Change)
}

// Controller applies the policies to the clusters. It is safe for concurrent use.
type Controller struct {
	Options

	changed    chan struct{}  // signalled to trigger an immediate decision
	goroutines sync.WaitGroup // background Record reads, and remedies that are being started

	mu       sync.Mutex // guards the fields below, and everything in a clusterState
	settings Settings
	clusters map[string]*clusterState // by name
}

// clusterState is the Controller's state for one cluster.
type clusterState struct {
	tracker Tracker
	report  Report

	record        Record
	recordReadAt  time.Time // when the last read of record started
	readingRecord bool

	running *remedyRun        // the remedy that this process is running, or nil
	counts  map[ResultKey]int // how many remedies this process has finished, by policy and result
}

// ResultKey is the key by which finished remedies are counted: a policy name and either Helped or Failed.
type ResultKey struct{ Policy, Result string }

// New returns a Controller without policies.
func New(o Options) *Controller {
	return &Controller{Options: o, changed: make(chan struct{}, 1), clusters: map[string]*clusterState{}}
}

// Follow replaces the settings and triggers a new decision.
func (ctrl *Controller) Follow(s Settings) {
	ctrl.mu.Lock()
	ctrl.settings = s
	ctrl.mu.Unlock()
	background.Wake(ctrl.changed)
}

// Report returns the state of remediation on a cluster. It is zero if remediation is off.
func (ctrl *Controller) Report(cluster string) Report {
	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()
	if c := ctrl.clusters[cluster]; c != nil {
		return c.report
	}
	return Report{}
}

// Each calls visit for every cluster, passing its report and the counts of the remedies that this process has
// run on it. visit must not call the Controller's methods.
func (ctrl *Controller) Each(visit func(*Report, map[ResultKey]int)) {
	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(ctrl.clusters)) {
		visit(&ctrl.clusters[name].report, ctrl.clusters[name].counts)
	}
}

// Run evaluates the policies and starts due remedies until ctx is cancelled. It is idle while remediation is
// disabled.
func (ctrl *Controller) Run(ctx context.Context) {
	defer ctrl.goroutines.Wait()
	for {
		ctrl.mu.Lock()
		s := ctrl.settings
		ctrl.mu.Unlock()

		var views []fleet.View
		began := time.Now()
		if s.Enabled {
			views = ctrl.Views()
		}
		ctrl.cancelDisallowed(s)
		ctrl.decide(views, s, time.Now())
		ctrl.startDueWork(ctx, s, time.Now())

		var next <-chan time.Time
		if s.Enabled {
			next = time.After(time.Until(ctrl.nextDecision(began.Add(s.Interval))))
		}

		select {
		case <-ctx.Done():
			return
		case <-ctrl.changed:
		case <-next:
		}
	}
}

// nextDecision returns when to evaluate the policies next: the earliest time at which a remedy becomes
// unblocked, but no later than latest. Waking at that exact time preserves the random back-off, so that
// processes which collided on the lock retry at different times.
func (ctrl *Controller) nextDecision(latest time.Time) time.Time {
	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()
	for _, c := range ctrl.clusters {
		for i := range c.report.Proposals {
			if p := &c.report.Proposals[i]; p.Policy.Acts() && !p.Until.IsZero() && p.Until.Before(latest) {
				latest = p.Until
			}
		}
	}
	return latest
}

// decide updates the reports of the clusters in views and publishes new events. It drops the state of any
// other cluster unless a remedy is still running on it.
func (ctrl *Controller) decide(views []fleet.View, s Settings, now time.Time) {
	var events []store.Event
	logins := ctrl.logins()

	ctrl.mu.Lock()
	current := map[string]*clusterState{}
	for i := range views {
		name := views[i].Verdict.Cluster
		c := ctrl.clusters[name]
		if c == nil {
			c = &clusterState{counts: map[ResultKey]int{}}
		}
		current[name] = c

		_, hasLogin := logins[name]
		if !hasLogin { // Without credentials the cached record cannot be refreshed, so drop it.
			c.record, c.recordReadAt = Record{}, time.Time{}
		}

		record, before := c.record, c.report
		record.noCredentials = !hasLogin
		record.Busy = c.running != nil || ctrl.Jobs != nil && ctrl.Jobs.Busy(name)
		c.report = c.tracker.Next(&views[i], record, s, now)
		events = append(events, newEvents(&before, &c.report, now)...)
	}

	for name, c := range ctrl.clusters {
		if current[name] == nil && c.running != nil { // Keep a removed cluster so that its remedy can be cancelled.
			current[name], c.report = c, Report{Cluster: name}
		}
	}
	ctrl.clusters = current
	ctrl.mu.Unlock()

	for _, e := range events {
		ctrl.publish(e)
	}
}

// startDueWork starts the remedies that are due and refreshes outdated records.
func (ctrl *Controller) startDueWork(ctx context.Context, s Settings, now time.Time) {
	logins := ctrl.logins()
	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()

	for _, login := range logins {
		c := ctrl.clusters[login.Name]
		if c == nil || !s.Enabled {
			continue
		}

		if p, due := c.report.Due(); due && c.running == nil {
			r := &remedyRun{proposal: p, requestedBy: "policy " + p.Policy.Name}
			c.claim(r)
			ctrl.goroutines.Go(func() { _, _ = ctrl.start(ctx, login, r) }) // start reports its own errors.
		}
		if !c.readingRecord && now.Sub(c.recordReadAt) >= c.recordMaxAge(s.Interval) {
			c.readingRecord = true
			ctrl.goroutines.Go(func() { ctrl.readInBackground(ctx, login, c) })
		}
	}
}

// logins returns the clusters that have operations credentials, by name.
func (ctrl *Controller) logins() map[string]config.Cluster {
	if ctrl.Clusters == nil {
		return nil
	}

	logins := map[string]config.Cluster{}
	for _, c := range ctrl.Clusters() {
		if c.Operations.Enabled {
			logins[c.Name] = c
		}
	}
	return logins
}

// idleRecordMaxAge is how often a cluster's [Record] (its remedy history and lock) is read while no decision
// depends on it. Each read costs an etcd authentication and two Raft entries.
const idleRecordMaxAge = time.Minute

// recordMaxAge returns the age at which the cached record must be read again.
func (c *clusterState) recordMaxAge(interval time.Duration) time.Duration {
	if c.tracker.hasActiveProblem() || len(c.record.Holders) > 0 {
		return interval / 2 // A full interval could skip a round because of timing jitter.
	}
	return idleRecordMaxAge
}

func (ctrl *Controller) readInBackground(ctx context.Context, login config.Cluster, c *clusterState) {
	ctrl.readRecord(ctx, login, c)
	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()
	c.readingRecord = false
}

// readRecord fetches a cluster's record and returns it. It also updates the cached record, unless ctx was cancelled
// or a read that started later has already done so.
func (ctrl *Controller) readRecord(ctx context.Context, login config.Cluster, c *clusterState) Record {
	began := time.Now()
	found, err := ctrl.Jobs.Record(ctx, login)

	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()
	if began.Before(c.recordReadAt) || errors.Is(ctx.Err(), context.Canceled) {
		return Record{Record: found, Read: err == nil, Err: err}
	}

	before := c.record
	c.recordReadAt, c.record.Err = began, err
	if err == nil {
		c.record = Record{Record: found, Read: true}
	}
	if err != nil && before.Err == nil {
		ctrl.Logger.Warn("failed to read remedy history and lock", "cluster", login.Name, "err", err)
	}
	if !reflect.DeepEqual(before.Record, c.record.Record) || before.Read != c.record.Read || fmt.Sprint(before.Err) != fmt.Sprint(err) {
		background.Wake(ctrl.changed)
	}
	return c.record
}
