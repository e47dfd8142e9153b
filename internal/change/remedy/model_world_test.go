package remedy

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
	"unsafe"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// This file simulates a cluster, its record and lock, and two exporters, for model_test.go.

const (
	simQuota     = 1 << 30
	simFirstTerm = 2                // of a new etcd cluster
	hoursStep    = 30 * time.Minute // the hours of simulated policies are multiples of it
)

var (
	simTriggers = [...]string{"nospace", "fragmentation", "slow_leader", "database"}
	simTroubles = []string{
		"versions", "downgrade", "backup running", "defragmentation running", "different data", "corrupt",
		"watchers behind", "backup old", "unsafe release", "revisions differ", "revision went back",
	}
	simConditions = map[string][]string{
		"nospace":       {""},
		"fragmentation": {"reclaimable > 0.3", "reclaimable > 0.2 and database > 0.5", "reclaimable > 0.3 and in_use < 0.4"},
		"slow_leader":   {"wal_fsync > 100ms"},
		"database":      {"in_use > 0.4"},
	}

	// simStart has a monotonic reading, like every time of a running process.
	simStart = func() time.Time {
		now := time.Now()
		return now.Add(time.Date(2026, 1, 2, 12, 0, 0, 0, time.Local).Sub(now))
	}()
)

// clockAt returns what time.Now returns after the clock was set by offset: the wall clock has
// moved, and the monotonic reading has not. Package time has no way to make such a value, so
// TestModelClockStaysMonotonicWhenSetBack checks that this one works.
func clockAt(elapsed, offset time.Duration) time.Time {
	type layout struct {
		_         uint64
		monotonic int64
	}
	t := simStart.Add(elapsed + offset)
	(*layout)(unsafe.Pointer(&t)).monotonic -= int64(offset)
	return t
}

// simCluster is the true state of the cluster. Members are numbered from 1, and 0 is none.
type simCluster struct {
	members, leader, down, unread int
	largest                       int // the member whose database is fragmented or filled
	term                          uint64

	nospace, fragmented, filled, slowLeader bool
	unreachable, noQuota                    bool
	trouble                                 string // one of simTroubles, or none
}

func (c *simCluster) sizes(id int) (size, inUse int64) {
	inUse = 200 << 20
	if c.filled && id == c.largest {
		inUse = 450 << 20
	}
	if c.fragmented && id == c.largest {
		return inUse + 400<<20, inUse
	}
	return inUse + 20<<20, inUse
}

func (c *simCluster) view() fleet.View {
	if c.unreachable {
		return fleet.View{Verdict: cluster.Verdict{Cluster: "east"}}
	}

	v := healthy(c.members)
	v.Verdict.Leader, v.Verdict.Term = cluster.Claim{Leader: cluster.ID(c.leader), Term: c.term}, cluster.Known(c.term)
	for i, m := range v.Verdict.Members {
		size, inUse := c.sizes(i + 1)
		m.Status.DBSize.V, m.Status.DBInUse.V = size, inUse
	}
	if c.nospace {
		v.Verdict.Members[c.leader-1].Alarms = map[string]bool{"NOSPACE": true}
	}
	if c.slowLeader {
		slow(cluster.ID(c.leader))(&v)
	}
	if c.noQuota {
		clear(v.Quotas)
	}

	c.showTrouble(&v)
	if c.unread != 0 {
		v.Digests[c.unread-1].Digest, v.Digests[c.unread-1].Failure = cluster.Digest{}, "timeout"
		delete(v.Disks, cluster.ID(c.unread))
	}
	if c.down != 0 {
		down(cluster.ID(c.down))(&v)
	}
	return v
}

func (c *simCluster) showTrouble(v *fleet.View) {
	leader, metrics := &v.Verdict.Members[c.leader-1], &v.Digests[c.leader-1]
	switch c.trouble {
	case "versions":
		leader.Status.Version = "3.6.16"
	case "downgrade":
		leader.Status.DowngradeEnabled = cluster.Known(true)
	case "backup running":
		metrics.Digest = digest("active_snapshots", 1)
	case "defragmentation running":
		metrics.Digest = digest("defrag_inflight", 1)
	case "watchers behind":
		metrics.Digest = digest("slow_watchers", 3)
	case "different data":
		v.Hash = &fleet.HashReport{Mismatch: cluster.Known(true)}
	case "corrupt":
		leader.Alarms = map[string]bool{"CORRUPT": true}
		if c.nospace {
			leader.Alarms["NOSPACE"] = true
		}
	case "unsafe release":
		running("3.5.22")(v)
	}
}

type simPolicy struct {
	config.Policy

	index      int    // of its trigger in simTriggers
	conditions string // without the duration
	from, to   int    // its hours, in minutes of the day; equal if it has none
}

// simRemedy is a remedy in the complete history.
type simRemedy struct {
	ops.Attempt

	policy int
	by     *simExporter
	over   time.Duration // when it ends, unless its process is killed
	killed bool
}

// lastActivity is the last time that is recorded of a remedy.
func (r *simRemedy) lastActivity() time.Time {
	if r.Ended.After(r.Begun) {
		return r.Ended
	}
	return r.Begun
}

type simObservation struct {
	at         time.Duration
	saw        measurement
	conditions string
}

// simNews is when an exporter could first know of a failure.
type simNews struct {
	at  time.Duration
	old bool // it was more than five minutes old in the first record after a start
}

// simExporter is one process. A restart replaces everything but its host and its clock.
type simExporter struct {
	host   string
	offset time.Duration // of its clock

	// What the code keeps.
	tracker Tracker
	track   cluster.Track
	record  Record

	// What the model keeps.
	leaderSeen  time.Duration
	term        uint64
	sawElection bool
	over        []*simRemedy // the remedies that were over when it last read the record
	learned     map[*simRemedy]simNews

	// The model keeps these for each policy.
	looks          [len(simTriggers)][]simObservation
	started, retry [len(simTriggers)]time.Duration
	read           [len(simTriggers)]bool       // the record was read since the start
	failed         [len(simTriggers)]*simRemedy // its own last failure
}

type simWorld struct {
	rand              *rand.Rand
	interval, elapsed time.Duration
	unrest, failing   float64 // how likely accidents and failures are

	cluster   simCluster
	exporters [2]*simExporter

	policies [len(simTriggers)]simPolicy
	cooldown time.Duration
	dryRun   bool

	history    []*simRemedy  // since the last reset
	stored     []ops.Attempt // what the cluster keeps of it
	unreadable bool
	lock       *ops.Holder
	locker     *simRemedy // whose lock it is, if it is that of a remedy
}

func pick[T any](w *simWorld, choices ...T) T { return choices[w.rand.IntN(len(choices))] }

func (w *simWorld) chance(p float64) bool { return w.rand.Float64() < p }

func (w *simWorld) accident(p float64) bool { return w.chance(p * w.unrest) }

// wall returns the time that an exporter would write down.
func (w *simWorld) wall(e *simExporter) time.Time { return simStart.Round(0).Add(w.elapsed + e.offset) }

func (w *simWorld) busy(e *simExporter) bool {
	return w.locker != nil && w.locker.by == e && !w.locker.killed
}

func newWorld(seed uint64) *simWorld {
	w := &simWorld{rand: rand.New(rand.NewPCG(seed, 0))}
	w.interval = pick(w, 15*time.Second, time.Minute, 2*time.Minute, 10*time.Minute, 30*time.Minute, time.Hour)
	w.unrest, w.failing = pick(w, 0.1, 0.5, 1, 2), pick(w, 0, 0.2, 0.7)
	w.elapsed = time.Duration(w.rand.IntN(24*60)) * time.Minute

	members := pick(w, 3, 3, 3, 3, 3, 3, 3, 5, 5, 2)
	w.cluster = simCluster{
		members: members, leader: 1, largest: 1 + w.rand.IntN(members), term: pick[uint64](w, simFirstTerm, 7),
		nospace: w.chance(0.3), fragmented: w.chance(0.5), filled: w.chance(0.3), slowLeader: w.chance(0.3),
	}
	for i, host := range []string{"a", "b"} {
		w.exporters[i] = &simExporter{host: host, offset: pick(w, 0, 0, 2*time.Second, -3*time.Second)}
		w.restart(i)
	}

	w.drawSettings()
	for i := range w.policies {
		w.drawPolicy(i)
	}
	return w
}

func (w *simWorld) drawSettings() {
	w.cooldown = pick(w, time.Minute, time.Minute, 30*time.Minute, max(time.Minute, 3*w.interval))
	w.dryRun = w.chance(0.05)
}

func (w *simWorld) drawPolicy(i int) {
	trigger := simTriggers[i]
	p := simPolicy{
		index: i, conditions: pick(w, simConditions[trigger]...),
		Name: trigger, Trigger: trigger, Action: []string{"repair_nospace", "defragment", "move_leader", "compact"}[i],
		Mode: pick(w, "act", "act", "act", "act", "approve", "plan", "off"), MaxPerDay: pick(w, 1, 2, 1+w.rand.IntN(24), 11+w.rand.IntN(14)),
	}

	var err error
	p.When, err = config.ParseWhen(fmt.Sprint(p.conditions, " for ", max(time.Minute, pick(w, 0, w.interval, 3*w.interval, 6*w.interval))))
	if err == nil && w.chance(0.25) {
		p.from = 30 * w.rand.IntN(48)
		p.to = (p.from + 30*(1+w.rand.IntN(47))) % 1440
		p.Hours, err = config.ParseHours(fmt.Sprintf("%02d:%02d-%02d:%02d", p.from/60, p.from%60, p.to/60, p.to%60))
	}
	if err != nil {
		panic(err)
	}
	w.policies[i] = p
}

func (w *simWorld) settings() Settings {
	s := Settings{Enabled: true, DryRun: w.dryRun, Cooldown: w.cooldown, Interval: w.interval}
	for i := range w.policies {
		s.Policies = append(s.Policies, w.policies[i].Policy)
	}
	return s
}

// restart kills an exporter, and with it the remedy that it runs.
func (w *simWorld) restart(i int) {
	old := w.exporters[i]
	if w.busy(old) {
		w.locker.killed = true
	}
	w.exporters[i] = &simExporter{host: old.host, offset: old.offset, learned: map[*simRemedy]simNews{}}
}

// step lets one interval pass.
func (w *simWorld) step() {
	w.elapsed += w.interval
	if r := w.locker; r != nil && !r.killed && r.over <= w.elapsed {
		w.end(r)
	}

	w.changeCluster()
	w.changeRecord()
	for i, e := range w.exporters {
		if w.accident(0.01) {
			e.offset = pick(w, 0, 0, -10*time.Minute, 10*time.Minute, -3*time.Hour, 3*time.Hour, 30*time.Hour)
		}
		if w.accident(0.02) || w.busy(e) && w.accident(0.15) {
			w.restart(i)
		}
	}

	if w.accident(0.03) {
		w.drawSettings()
		w.drawPolicy(w.rand.IntN(len(w.policies)))
	}
}

// flip begins a state by accident, and ends it soon.
func (w *simWorld) flip(on bool, p float64) bool {
	return on && w.chance(0.6) || !on && w.accident(p)
}

func (w *simWorld) changeCluster() {
	c := &w.cluster
	for _, problem := range []*bool{&c.nospace, &c.fragmented, &c.filled, &c.slowLeader} {
		*problem = *problem != w.accident(0.06)
	}
	c.unreachable, c.noQuota = w.flip(c.unreachable, 0.02), w.flip(c.noQuota, 0.02)

	if w.accident(0.03) {
		c.leader, c.term, c.down = 1+w.rand.IntN(c.members), c.term+1, 0
	}
	if !w.flip(c.down != 0, 0.02) || c.members < 3 {
		c.down = 0
	} else if c.down == 0 {
		c.down = 1 + (c.leader+w.rand.IntN(c.members-1))%c.members
	}
	if !w.flip(c.unread != 0, 0.02) || c.members < 3 || c.down != 0 {
		c.unread = 0
	} else if c.unread == 0 {
		c.unread = 1 + w.rand.IntN(c.members)
	}
	if !w.flip(c.trouble != "", 0.08) {
		c.trouble = ""
	} else if c.trouble == "" {
		c.trouble = pick(w, simTroubles...)
	}
}

// changeRecord is what people do with ctl and remedies reset.
func (w *simWorld) changeRecord() {
	w.unreadable = w.flip(w.unreadable, 0.02) || w.cluster.unreachable

	switch {
	case w.lock == nil && w.accident(0.03):
		w.lock = &ops.Holder{ID: "ctl", Operation: "defrag", By: "ann", Host: pick(w, "a", "laptop"), Since: simStart.Round(0).Add(w.elapsed)}
	case w.lock == nil && w.accident(0.01):
		w.history, w.stored = nil, nil
	case w.lock != nil && (w.locker == nil || w.locker.killed) && w.chance(0.25):
		w.lock, w.locker = nil, nil
	}
}

func (w *simWorld) begin(e *simExporter, p *simPolicy) {
	now := w.wall(e)
	r := &simRemedy{
		Policy: p.Name, Begun: now, By: "policy " + p.Name, Host: e.host, policy: p.index, by: e,
		over: w.elapsed + pick(w, 5*time.Second, 10*time.Second, w.interval/2, w.interval*5/2),
	}
	w.history, w.stored = append(w.history, r), ops.WithAttempt(slices.Clone(w.stored), r.Attempt)
	w.lock, w.locker = &ops.Holder{ID: now.String(), Operation: p.Action, By: r.By, Host: e.host, Since: now}, r
}

func (w *simWorld) end(r *simRemedy) {
	r.Ended, r.Helped = w.wall(r.by).Add(r.over-w.elapsed), !w.chance(w.failing)
	if !r.Helped {
		r.Failure = "the problem remains"
		r.by.tracker.Fail(r.Attempt)
		r.by.learned[r], r.by.failed[r.policy] = simNews{at: w.elapsed}, r
	}

	// In the other cases the problem is back before the next look, which exhausts the limits.
	if c := &w.cluster; r.Helped && w.accident(0.3) {
		*[]*bool{&c.nospace, &c.fragmented, &c.slowLeader, &c.filled}[r.policy] = false
	}

	w.stored = slices.Clone(w.stored)
	w.stored[len(w.stored)-1] = r.Attempt
	w.lock, w.locker = nil, nil
}

var errUnreadable = errors.New("the record cannot be read")

// look lets an exporter observe the cluster and decide, and notes for the model what it has seen.
func (w *simWorld) look(e *simExporter, view fleet.View, s Settings) Report {
	c, now := &w.cluster, clockAt(w.elapsed, e.offset)
	view.Verdict.Start = now
	e.track, _ = e.track.Next(view.Verdict)
	view.Track = e.track
	if view.Backups != nil {
		view.Backups.Proven = w.wall(e).Add(-time.Hour)
		if c.trouble == "backup old" {
			view.Backups.Proven = w.wall(e).Add(-48 * time.Hour)
		}
	}

	if member, found := map[string]int{"revisions differ": c.leader, "revision went back": 0}[c.trouble]; found {
		view.Mark.Findings = []cluster.RevisionFinding{{Member: cluster.ID(member), Revision: 10, Expected: 20, Last: w.wall(e)}}
	}

	e.record.Err = errUnreadable
	if !w.unreadable {
		e.record = Record{Attempts: w.stored, Read: true}
		if w.lock != nil {
			e.record.Holders = []ops.Holder{*w.lock}
		}
	}
	e.record.Busy = w.busy(e)

	w.note(e)
	return e.tracker.Next(&view, e.record, s, now)
}

func (w *simWorld) note(e *simExporter) {
	c := &w.cluster
	if !c.unreachable && e.term != c.term {
		e.sawElection, e.term, e.leaderSeen = e.term != 0, c.term, w.elapsed
	}

	if !w.unreadable {
		e.over = slices.DeleteFunc(append(e.over[:0], w.history...), func(r *simRemedy) bool { return r == w.locker })
	}
	for _, r := range e.over {
		if r.Helped {
			continue
		}
		if _, known := e.learned[r]; !known {
			e.learned[r] = simNews{w.elapsed, !e.read[r.policy] && w.wall(e).Sub(r.lastActivity()).Abs() >= 5*time.Minute}
		}
	}

	for i := range w.policies {
		p := &w.policies[i]
		if p.Mode != "off" {
			e.looks[i] = append(e.looks[i], simObservation{w.elapsed, c.measure(p), p.conditions})
			e.read[i] = e.read[i] || e.record.Read
			continue
		}

		// "To switch a policy off and on is like a restart for it."
		e.looks[i], e.started[i], e.retry[i], e.read[i] = []simObservation{{at: w.elapsed, saw: against}}, w.elapsed+1, 0, false
		maps.DeleteFunc(e.learned, func(r *simRemedy, _ simNews) bool { return r.policy == i })
	}
}
