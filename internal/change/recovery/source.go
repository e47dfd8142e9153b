package recovery

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// Kind is the type of a source, such as a running member or a backup.
type Kind string

// The kinds of sources.
const (
	RunningMember Kind = "running member"
	DataDirectory Kind = "data directory"
	Backup        Kind = "backup"
	DatabaseFile  Kind = "database" // copied from a data directory, so it has no hash
)

// Role is a member's role in its cluster, according to the member's own data.
type Role string

// The roles of members.
const (
	Voter    Role = "voter"
	Learner  Role = "learner"
	Unlisted Role = "not a member" // The member was removed, or had not yet learned that it was added.
)

// recoveryMethod is the way in which a new cluster is created from a source. Among sources with the same data, the
// lowest value is preferred.
type recoveryMethod int

const (
	restoreOwnData     recoveryMethod = iota // restore the member's database and log on its own machine
	restoreOnAllVoters                       // restore the database on all voting members
	unusable
)

// Source is a running member, data directory, backup or database file from which the cluster might be
// recovered. Fields with unknown values are nil or empty.
type Source struct {
	Name      string `json:"name"` // the path as it was given, or the label of a running member
	Kind      Kind   `json:"kind"`
	Member    string `json:"member,omitempty"`
	Role      Role   `json:"role,omitempty"`
	ClusterID string `json:"cluster_id,omitempty"`
	// Revision is the revision of the source's database. If Replays is set, a recovery applies further writes
	// from the log.
	Revision *int64 `json:"revision"`
	Replays  bool   `json:"replays_log"`
	// Index is the last raft entry that a recovery from this source keeps. It is nil if the source is unusable.
	Index  *uint64 `json:"raft_index"`
	Damage string  `json:"damage,omitempty"`
	Doubt  string  `json:"doubt,omitempty"` // why the data may be wrong even though it is readable
	Chosen bool    `json:"chosen"`
	// Unread is true if Damage only says why the source could not be examined.
	Unread bool `json:"-"`

	method       recoveryMethod
	id           cluster.ID // member ID
	term         uint64
	appliedIndex uint64 // raft index that corresponds to Revision
	members      []cluster.ListedMember
	alarms       []cluster.Alarm
	hasV2Keys    bool // known only for a directory
	database     *datadir.Database
	dir          *datadir.Directory
	file         string // the file to restore if method is restoreOnAllVoters

	repaired     *Source      // for a damaged directory, its state after a log replay
	replay       *step.Replay // the repair needed to reach the state that this source describes
	packedBackup *Source      // a packed backup onto which the log could be replayed once unpacked
}

// String returns a noun phrase for use in messages, such as "the backup b.db".
func (s *Source) String() string { return "the " + string(s.Kind) + " " + ops.FormatKey(s.Name) }

// runningSources returns a source for each member that responded to the status request.
func runningSources(f *ops.Facts) (sources []*Source) {
	for _, m := range f.Members {
		st := m.Status
		if st == nil {
			continue
		}

		s := &Source{
			Name: m.Label, Kind: RunningMember, Member: m.Label, Role: Voter, ClusterID: st.ClusterID.String(),
			Revision: st.Revision.Ptr(), Index: st.RaftIndex.Ptr(),
			method: restoreOwnData, id: m.ID, term: st.Term, members: f.List,
		}
		if m.Learner || st.IsLearner {
			s.Role = Learner
		}

		if applied, known := st.Applied.Get(); known && st.RaftIndex.OK && st.Revision.OK {
			s.appliedIndex, s.Replays = applied, *s.Index > applied
		} else {
			s.method, s.Index, s.Revision = unusable, nil, nil
			s.Damage = "its status has no valid raft index or revision"
		}
		s.setAlarms(st.Alarms)
		sources = append(sources, s)
	}
	return sources
}

// directorySource returns the source for a data directory, and determines how a cluster can be recovered from it.
func directorySource(name string, d *datadir.Directory) *Source {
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
	s.Role = roleAfterReplay(d, s.members)

	if d.Damage == "" && s.Role != Unlisted {
		s.method, s.Index = restoreOwnData, new(d.LastCommitted())
		s.Replays = d.Start > s.appliedIndex || len(s.writesAfter(*s.Index)) < len(d.Log.Writes)
	}
	return s
}

// roleAfterReplay returns the role that the directory's member will have after replaying its log.
func roleAfterReplay(d *datadir.Directory, members []cluster.ListedMember) (role Role) {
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
		case w.IsVoter:
			role = Voter
		default:
			role = Learner
		}
	}
	return role
}

// setDatabase fills in the source from its database. It sets the method to restoreOnAllVoters, which is possible
// with any database.
func (s *Source) setDatabase(d *datadir.Database) {
	s.method, s.database, s.appliedIndex = restoreOnAllVoters, d, d.Applied
	s.Revision, s.Index = &d.Revision, &d.Applied
	if len(d.Members) > 0 {
		s.members = d.Members
	}
	s.setAlarms(d.Alarms)
}

// setAlarms records the alarms. A CORRUPT alarm marks the data as doubtful no matter which member it names,
// because etcd's periodic check blames a follower when it is the leader that differs.
func (s *Source) setAlarms(alarms []cluster.Alarm) {
	s.alarms = alarms
	if s.Doubt == "" && s.hasAlarm(cluster.Corrupt) {
		s.Doubt = "the CORRUPT alarm is active"
	}
}

func (s *Source) hasAlarm(kind string) bool {
	return slices.ContainsFunc(s.alarms, func(a cluster.Alarm) bool { return a.Type == kind })
}

// isMemberState reports whether the source is a running member or a data directory, as opposed to a backup.
func (s *Source) isMemberState() bool { return s.dir != nil || s.Kind == RunningMember }

// isIntactVoter reports whether the source is a voting member whose data etcd can start from. This excludes a
// member that was restarted on an empty disk, which has its old IDs but only the raft entries that add the
// members.
func (s *Source) isIntactVoter() bool {
	whole := s.Damage == "" || s.replay != nil && !s.replay.Cuts
	return s.Role == Voter && whole && *s.Index > uint64(len(s.members))
}

// hasCompleteLog reports whether the source has a log that could be read completely.
func (s *Source) hasCompleteLog() bool { return s.dir != nil && s.dir.Log.Damage == "" }

// writesAfter returns the writes after the given raft index that are in the source's log but not in its database.
func (s *Source) writesAfter(index uint64) []datadir.Write {
	if s.dir == nil {
		return nil
	}
	return lists.Filter(s.dir.Log.Writes, func(w datadir.Write) bool { return w.Index > index })
}
