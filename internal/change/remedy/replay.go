package remedy

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// HistoryEvents lists the event types that a Replay needs.
var HistoryEvents = []store.EventType{
	store.ClusterConnected, store.LeaderChanged, store.AlarmRaised, store.AlarmCleared,
	store.MemberAdded, store.MemberPromoted, store.MemberRemoved,
}

// Replay runs the policies against the recorded history of a cluster. The history does not include quotas,
// versions or thresholds, so they are taken from Now. Replay assumes that no watchers were lagging, no
// backups were in progress and no remedy was carried out. A backup that ever passed a test restore counts as
// tested from the moment it was taken.
type Replay struct {
	Settings               // Interval is the time between two history points
	Step     time.Duration // the period that each point aggregates
	Now      fleet.View    // the cluster as it is now
	Labels   map[cluster.ID]string
	Events   []store.Event  // all events of the HistoryEvents types up to the present, oldest first
	Backups  []store.Backup // the backups that passed a test restore

	// Totals for the history replayed so far: the number of points, the time they represent, and the number of gaps.
	Points int
	Length time.Duration
	Gaps   int

	tracker           Tracker
	coverageByTrigger map[string]*coverageTracker // by trigger
	lastPointAt       time.Time                   // time of the latest point
	nextEvent         int                         // index of the next event to apply
	roleEvents        []store.Event               // the events that add, promote or remove a member
	leader            string
	leaderSince       cluster.Opt[time.Time] // when the leader was elected
	noSpace           map[string]bool        // whether a member has a NOSPACE alarm, by label
}

// Next replays the next history point and returns the proposals that are new at that point.
func (r *Replay) Next(p store.Point) []Proposal {
	length := p.At.Sub(r.lastPointAt)
	switch {
	case r.Points == 0:
		length, r.roleEvents = r.Interval, slices.DeleteFunc(slices.Clone(r.Events), func(e store.Event) bool { return !changesRole(e.Type) })
	case length <= 0: // Skip a duplicate point on the boundary between two history queries.
		return nil
	case length > r.maxPointGap():
		length = r.Interval
		r.Gaps++
	}
	r.Points, r.Length, r.lastPointAt = r.Points+1, r.Length+length, p.At

	for ; r.nextEvent < len(r.Events) && r.precedesPoint(&r.Events[r.nextEvent], p.At); r.nextEvent++ {
		r.applyEvent(&r.Events[r.nextEvent])
	}
	view := r.view(p)
	report := r.tracker.Next(&view, Record{Read: true}, r.Settings, p.At)
	r.updateCoverage(&view, &report, length)
	return slices.DeleteFunc(report.Proposals, func(p Proposal) bool { return !p.New })
}

// maxPointGap returns the maximum time between two points for which a condition still counts as uninterrupted.
func (r *Replay) maxPointGap() time.Duration { return max(maxUnknownPeriod, 2*r.Interval) }

// precedesPoint reports whether an event must be applied before the point with timestamp at. A point is stamped
// with the start of its period, so the very first point appears older than the ClusterConnected event that
// preceded its measurements.
func (r *Replay) precedesPoint(e *store.Event, at time.Time) bool {
	if r.nextEvent == 0 && e.Type == store.ClusterConnected {
		at = at.Add(r.Step)
	}
	return !e.Time.After(at)
}

func changesRole(t store.EventType) bool {
	return t == store.MemberAdded || t == store.MemberPromoted || t == store.MemberRemoved
}

// wasLearner reports whether a member was a learner at the given time. today is whether it is a learner now,
// and is unknown if it has left the cluster. Until a member has started, events identify it by its ID instead
// of its label.
func (r *Replay) wasLearner(m *cluster.Member, today cluster.Opt[bool], at time.Time) bool {
	added := false
	for i := range r.roleEvents {
		e := &r.roleEvents[i]
		switch {
		case e.Member != m.Label && e.Member != m.ID.String():
		case !e.Time.After(at):
			added = e.Type == store.MemberAdded && e.Data["learner"] == true
		case e.Type == store.MemberPromoted:
			return true
		case e.Type == store.MemberRemoved:
			return added
		}
	}
	return today.Or(added)
}

// applyEvent updates the leader and the alarms, which history points do not record.
func (r *Replay) applyEvent(e *store.Event) {
	switch e.Type {
	case store.ClusterConnected: // etcd-monitor restarted; events for the active alarms follow.
		r.leader, _ = e.Data["leader"].(string)
		r.leaderSince, r.noSpace = cluster.Opt[time.Time]{}, nil
	case store.LeaderChanged:
		r.leader, r.leaderSince = e.Member, cluster.Known(e.Time)
	case store.AlarmRaised, store.AlarmCleared:
		if e.Data["alarm"] != "NOSPACE" {
			return
		}
		if r.noSpace == nil {
			r.noSpace = map[string]bool{}
		}
		r.noSpace[e.Member] = e.Type == store.AlarmRaised
	}
}

// view reconstructs the cluster's View at a history point.
func (r *Replay) view(p store.Point) fleet.View {
	view := fleet.View{
		Quotas: r.Now.Quotas, Thresholds: r.Now.Thresholds, Labels: r.Now.Labels, Endpoints: r.Now.Endpoints, Disks: map[cluster.ID]cluster.Disk{},
		Track: cluster.Track{LeaderSince: r.leaderSince}, Backups: r.backups(p.At),
	}

	v, quorum := &view.Verdict, p.Is(store.Confirmed)
	v.Cluster, v.Start, v.Up, v.HasQuorum, v.HasLeader = r.Now.Verdict.Cluster, p.At, cluster.IsTrue(p.Is(store.Up)), quorum, quorum
	v.MembershipStale = cluster.Known(!cluster.IsTrue(quorum))

	voters, serving := 0, 0
	for _, m := range p.Members {
		member := r.member(m, p.At)
		if member.Label == r.leader {
			v.Leader = cluster.Claim{Leader: m.ID, Term: 1}
		}
		if !member.Learner {
			voters++
		}
		if cluster.IsTrue(member.Confirmed) {
			serving++
		}

		if fsync, known := m.Values[store.Fsync].Get(); known {
			view.Disks[m.ID] = cluster.Disk{WALFsync: cluster.Known(float64(fsync) / store.Metrics[store.Fsync].Scale)}
		}
		v.Members = append(v.Members, member)
		v.List = append(v.List, cluster.ListedMember{ID: m.ID, Name: member.Label, IsLearner: member.Learner})
		quiet := cluster.Digest{At: p.At, Values: []cluster.DigestValue{{Name: cluster.DigestSlowWatchers}}}
		view.Digests = append(view.Digests, fleet.Digest{Member: member.Label, Digest: quiet})
	}

	for label, full := range r.noSpace {
		listed := slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.Label == label })
		if full && !listed { // Alarm events lack the member ID, which no policy needs.
			v.StrayAlarms = []cluster.Alarm{{Member: cluster.NoMember, Type: cluster.NoSpace}}
		}
	}

	size := cluster.QuorumSize(voters)
	v.Voters, v.QuorumSize, v.FailureTolerance = cluster.Known(voters), cluster.Known(size), cluster.Known(serving-size)
	return view
}

// member reconstructs a member's state at a history point, using the etcd version that it runs today.
func (r *Replay) member(p store.MemberPoint, at time.Time) cluster.Member {
	m := cluster.Member{
		ID: p.ID, Label: cmp.Or(r.Labels[p.ID], p.ID.String()), Listed: true, Started: true,
		Up: p.Is(store.Up), Confirmed: p.Is(store.Confirmed), Lag: cluster.Map(p.Values[store.Lag], func(n int64) uint64 { return uint64(n) }),
	}

	version, learner := "", cluster.Opt[bool]{}
	if now := r.Now.Verdict.Member(p.ID); now != nil {
		m.Label, learner = now.Label, cluster.Known(now.Learner)
		if now.Status != nil {
			version = now.Status.Version
		}
	}
	m.Learner = r.wasLearner(&m, learner, at)

	if p.Values[store.Size].OK {
		m.Status = &cluster.Status{
			MemberID: p.ID, Version: version, DBSize: p.Values[store.Size],
			DBInUse: p.Values[store.InUse], Revision: cluster.Known[int64](1 << 40),
		}
	}
	m.Alarms = map[string]bool{"NOSPACE": r.noSpace[m.Label]}
	return m
}

// backups reconstructs the backup status at the given time.
func (r *Replay) backups(at time.Time) *fleet.Backups {
	b := &fleet.Backups{OK: true, Proof: true}
	for _, one := range r.Backups {
		if !one.Time.After(at) && one.Time.After(b.Proven) {
			b.Proven = one.Time
		}
	}
	return b
}
