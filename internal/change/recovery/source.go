package recovery

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Kind says what a source is.
type Kind string

// The kinds of sources.
const (
	RunningMember Kind = "running member"
	DataDirectory Kind = "data directory"
	Backup        Kind = "backup"
	DatabaseFile  Kind = "database" // copied from a data directory, and so without a hash
)

// Role is what a member is in its cluster, as far as it knows.
type Role string

// The roles of members.
const (
	Voter    Role = "voter"
	Learner  Role = "learner"
	Unlisted Role = "not a member" // It was removed, or had not yet learned that it was added.
)

// method is how a source becomes a cluster. Of sources with the same data, the lowest is preferred.
type method int

const (
	startAlone      method = iota // start the only voter as usual
	force                         // start the member with --force-new-cluster
	restoreOwn                    // restore the member's database on its own machine
	restoreEveryone               // restore the database on all voting members
	unusable
)

// Source is something that holds data of the cluster. What is unknown is nil or empty.
type Source struct {
	Name      string `json:"name"` // the path as it was given, or the label of a running member
	Kind      Kind   `json:"kind"`
	Member    string `json:"member,omitempty"`
	Role      Role   `json:"role,omitempty"`
	ClusterID string `json:"cluster_id,omitempty"`
	// Revision is that of its database. If Replays is set, its log adds to that when it starts.
	Revision *int64 `json:"revision"`
	Replays  bool   `json:"replays_log"`
	// Index is the last raft entry that a recovery from it keeps; nil if it cannot be used.
	Index  *uint64 `json:"raft_index"`
	Damage string  `json:"damage,omitempty"`
	Doubt  string  `json:"doubt,omitempty"` // why its data may be wrong, although it can be read
	Chosen bool    `json:"chosen"`

	method   method
	id       cluster.ID // of the member
	term     uint64
	applied  uint64 // the raft entry that belongs to Revision
	members  []cluster.ListedMember
	alarms   []cluster.Alarm
	database *datadir.Database
	dir      *datadir.Directory
	file     string // what restoreEveryone restores

	repaired *Source      // what a replay of its log makes of a damaged directory
	replay   *host.Replay // the repair that this source assumes
	packed   *Source      // a backup onto which its log could be replayed if that were unpacked
}

// String names the source in a sentence.
func (s *Source) String() string { return "the " + string(s.Kind) + " " + ops.ShowKey(s.Name) }

// running returns the members that answer.
func running(f *ops.Facts) (sources []*Source) {
	for _, m := range f.Members {
		st := m.Status
		if st == nil {
			continue
		}

		// A member that answers syncs its log when it is stopped, so forcing it is safe.
		s := &Source{
			Name: m.Label, Kind: RunningMember, Member: m.Label, Role: Voter, ClusterID: st.ClusterID.String(),
			Revision: st.Revision.Ptr(), Index: st.RaftIndex.Ptr(),
			method: force, id: m.ID, term: st.Term, members: f.List,
		}
		if m.Learner || st.IsLearner {
			s.Role, s.method, s.Index = Learner, restoreOwn, st.Applied.Ptr()
		}

		if applied, known := st.Applied.Get(); known && st.RaftIndex.OK && st.Revision.OK {
			s.applied, s.Replays = applied, *s.Index > applied
		} else {
			s.method, s.Index, s.Revision = unusable, nil, nil
			s.Damage = "its status has no valid raft index or revision"
		}
		s.setAlarms(st.Alarms)
		sources = append(sources, s)
	}
	return sources
}

// ofDirectory describes a data directory.
func ofDirectory(name string, d *datadir.Directory) *Source {
	s := &Source{
		Name: name, Kind: DataDirectory, Damage: d.Damage,
		method: unusable, id: d.Log.Member, term: d.Log.Term, dir: d, file: d.DatabaseFile(),
	}
	if d.Log.Cluster != 0 {
		s.ClusterID = d.Log.Cluster.String()
	}
	if d.Database != nil {
		s.setDatabase(d.Database)
	}
	s.Role = roleIn(d, s.members)

	switch {
	case d.Damage != "" || s.Role == Unlisted:
	case s.Role == Voter && forceable(d):
		s.method, s.Index = force, new(max(d.Log.Commit, s.applied))
		s.Replays = d.Start > s.applied || len(s.writesAfter(*s.Index)) < len(d.Log.Writes)
	case d.Database != nil:
		s.method = restoreOwn
	}

	// The only voter commits its whole log when it starts. Every other way drops the end of that.
	if s.intactVoter() && s.votesAlone() && len(s.writesAfter(*s.Index)) > 0 {
		s.method, s.Index, s.Replays = startAlone, &d.Log.Last, true
	}
	return s
}

// votesAlone reports whether the member of a directory is the only voter, and its log does not change that.
func (s *Source) votesAlone() bool {
	otherVoter := func(m cluster.ListedMember) bool { return !m.IsLearner && m.ID != s.id }
	members, settled := s.members, s.applied
	if s.applied == 0 { // The log is replayed from its first entry.
		members, settled = s.dir.Log.Members, s.dir.Log.Commit
	}

	ofMembers := func(w datadir.Write) bool { return w.Member != 0 && w.Index > settled }
	return !slices.ContainsFunc(members, otherVoter) && !slices.ContainsFunc(s.dir.Log.Writes, ofMembers)
}

// roleIn returns the role that the member of a directory has once it has replayed its log.
func roleIn(d *datadir.Directory, members []cluster.ListedMember) (role Role) {
	switch listed := cluster.FindMember(members, d.Log.Member); {
	case d.Log.Member == 0:
		return ""
	case listed.IsLearner:
		role = Learner
	case listed.ID != 0:
		role = Voter
	case len(members) > 0:
		role = Unlisted
	}

	for _, w := range d.Log.Writes {
		switch {
		case w.Member != d.Log.Member || w.Index > d.Log.Commit:
		case w.Removed:
			role = Unlisted
		case w.Votes:
			role = Voter
		default:
			role = Learner
		}
	}
	return role
}

// forceable reports whether --force-new-cluster is known to be safe on the directory of a voter.
//
// That flag cuts the log at the commit index that the log records. After a crash, the database is
// usually ahead of that index. The member then skips new writes, and members that join it never get
// the entries that were cut. From 3.5.22 and 3.6.1 on, etcd keeps all entries that the database has
// (its pull requests 20339 and 20071), but a directory does not say which patch release runs on it.
func forceable(d *datadir.Directory) bool {
	return d.Database == nil || d.Database.Applied <= d.Log.Commit || cluster.VersionAtLeast(d.Database.Version, 3, 7, 0)
}

// setDatabase describes the source by its database, which can always be restored.
func (s *Source) setDatabase(d *datadir.Database) {
	s.method, s.database, s.applied = restoreEveryone, d, d.Applied
	s.Revision, s.Index = &d.Revision, &d.Applied
	if len(d.Members) > 0 {
		s.members = d.Members
	}
	s.setAlarms(d.Alarms)
}

// setAlarms doubts the data whichever member CORRUPT names, because etcd's periodic check blames a
// follower if the leader is the one that differs.
func (s *Source) setAlarms(alarms []cluster.Alarm) {
	s.alarms = alarms
	if s.Doubt == "" && s.hasAlarm(cluster.Corrupt) {
		s.Doubt = "the CORRUPT alarm is active"
	}
}

func (s *Source) hasAlarm(kind string) bool {
	return slices.ContainsFunc(s.alarms, func(a cluster.Alarm) bool { return a.Type == kind })
}

// ofMember reports whether the source is the state of a member, and not a backup.
func (s *Source) ofMember() bool { return s.dir != nil || s.Kind == RunningMember }

// intactVoter reports whether the source is a voting member that etcd can start with its data. One
// that was started on an empty disk has its old IDs, but only the raft entries that add the members.
func (s *Source) intactVoter() bool {
	whole := s.Damage == "" || s.replay != nil && !s.replay.Cuts
	return s.Role == Voter && whole && *s.Index > uint64(len(s.members))
}

// hasWholeLog reports whether the source has a log that could be read to its end.
func (s *Source) hasWholeLog() bool { return s.dir != nil && s.dir.Log.Damage == "" }

// writesAfter returns the writes after a raft entry that the source has only in its log.
func (s *Source) writesAfter(index uint64) []datadir.Write {
	if s.dir == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.dir.Log.Writes), func(w datadir.Write) bool { return w.Index <= index })
}
