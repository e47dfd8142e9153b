package ops

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Survivor is a member that still has its data, whether it is running or not.
type Survivor struct {
	Member string `json:"member"`
	ID     string `json:"member_id"`
	Where  string `json:"where"` // "running", or its data directory
	Term   uint64 `json:"raft_term"`
	// Committed is the last raft entry that the member knows to be committed. If
	// the member is restarted as a new cluster, it keeps the entries up to this
	// one and drops later ones.
	Committed uint64 `json:"committed_index"`

	id cluster.ID
	// forceable means that --force-new-cluster is safe. It is for a member that answers: that has had a
	// quorum since its start, and syncs its log when it is stopped.
	forceable bool
}

// Recovery describes how to recover a cluster that has lost its quorum
// permanently. It is only printed. People carry it out, as only they know which
// machines are really lost.
type Recovery struct {
	Cluster   string       `json:"cluster"`
	Refusals  []string     `json:"refusals"`  // why it must not be carried out
	Survivors []Survivor   `json:"survivors"` // most advanced first
	Lost      string       `json:"lost"`      // what is lost if the new cluster starts from the first survivor
	Steps     []ManualStep `json:"steps"`

	// Database is the database of a damaged data directory, if the caller must restore that.
	Database string `json:"-"`

	members []cluster.ListedMember
}

// Machines says what the commands for the machines of a cluster contain.
type Machines struct {
	// Ctl returns "etcd-monitor ctl" with the flags that select the cluster, quoted for
	// a shell; with these endpoints, unless there are none.
	Ctl     func(endpoints []string) string
	DataDir string // etcd's data directory
}

// ManualStep is a step that an operator carries out on a machine.
type ManualStep struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"` // for systemd
	// Kubeadm replaces the commands if etcd is a static pod of kubeadm.
	Kubeadm []string `json:"kubeadm,omitempty"`
}

// Recover plans the recovery from the state of the members that still answer, and
// from the logs of stopped members, by data directory. The snapshot is used only
// if there is no survivor; the caller then adds the steps that restore it, or
// [Recovery.Database].
func Recover(f Facts, logs map[string]Log, snapshot string, on Machines) Recovery {
	r := Recovery{Cluster: f.Cluster, Refusals: []string{}, Steps: []ManualStep{}, members: f.List}
	r.Survivors = r.survivors(&f, logs)
	damage, latest := damagedDataDirs(logs)

	if cluster.IsTrue(f.HasQuorum) {
		r.Refusals = append(r.Refusals, "the cluster has a quorum: a recovery is not needed and would destroy data")
		return r
	}
	if cluster.IsTrue(f.SplitBrain.ClusterID) {
		r.Refusals = append(r.Refusals, "the endpoints belong to different clusters: give only those of one cluster")
	}
	if f.QuorumUnknown == cluster.UnknownTLS {
		r.Refusals = append(r.Refusals, "the TLS connections to the members fail, so the cluster may still have a quorum: correct the certificates first")
	}
	r.Refusals = append(r.Refusals, foreignDataDirs(&f, logs)...)
	r.Refusals = append(r.Refusals, foreignDatabases(&f, logs)...)
	for _, s := range r.Survivors[min(1, len(r.Survivors)):] {
		if s.id == r.Survivors[0].id {
			r.Refusals = append(r.Refusals, "member "+s.ID+" was found twice: give only one data directory of each member, and none that is ahead of a running one, unless you stop that")
		}
	}

	if len(r.Refusals) == 0 && !f.HasQuorum.OK {
		r.Steps = append(r.Steps, ManualStep{
			Text: fmt.Sprintf("Make sure that the quorum is lost: that is not certain from here (%s). If the cluster works, the following steps destroy data.",
				f.QuorumUnknown),
			Commands: []string{},
		})
	}

	switch {
	case len(r.Refusals) > 0:
	case len(r.Survivors) > 0:
		r.fromSurvivor(&f, on)
		if len(r.members) == 0 {
			r.addUnknown(logs[r.Survivors[0].Where].MembersErr, on.Ctl(nil))
		}
		if snapshot != "" {
			r.Lost += fmt.Sprintf(" The snapshot is not used, because it is older. If the data of %s are damaged, run: etcd-monitor ctl snapshot restore %s",
				r.Survivors[0].Member, config.ShellQuote(snapshot))
		}
	case snapshot != "":
		r.Lost = "Everything that was written after the snapshot " + snapshot + " was taken."
	case latest.Database != "":
		r.fromDatabase(latest)
	case damage != "":
		r.Refusals = append(r.Refusals, damage+" No database there can be restored: give the data directory of another member (--data-dir), or a snapshot (--snapshot)")
	case f.QuorumUnknown == cluster.UnknownAuth:
		r.Refusals = append(r.Refusals, "members reject the login, which they also do without a quorum. If the login is right, copy the data directories of the members that are left to this machine, even of running ones (--data-dir), or give a snapshot (--snapshot)")
	default:
		r.Refusals = append(r.Refusals, "no member answers, and no data directory was given: copy the directory of a stopped member to this machine (--data-dir), or give a snapshot (--snapshot)")
	}

	if r.Lost != "" && damage != "" {
		r.Lost += "\n" + damage
		if r.Database == "" && latest.Database != "" {
			r.Lost += fmt.Sprintf(" The database %s ends at raft entry %d. If that is later, restore it instead: copy it out of the data directory, and give the copy to ctl snapshot restore.",
				latest.Database, latest.Applied)
		}
	}
	return r
}

// damagedDataDirs says which directories etcd cannot use, and returns the one of them
// with the latest database that can be read.
func damagedDataDirs(logs map[string]Log) (damage string, latest Log) {
	var list []string
	for _, dir := range slices.Sorted(maps.Keys(logs)) {
		l := logs[dir]
		if l.Damage == "" {
			continue
		}

		list = append(list, fmt.Sprintf("etcd cannot use %s, not even with --force-new-cluster: %s.", dir, l.Damage))
		if l.Database != "" && l.Applied >= latest.Applied {
			latest = l
		}
	}
	return strings.Join(list, " "), latest
}

// fromDatabase chooses the database of a directory that etcd cannot use.
func (r *Recovery) fromDatabase(l Log) {
	r.Database = l.Database
	r.Lost = fmt.Sprintf("Everything written after raft entry %d, the last one in %s. etcd saves that file every tenth of a second, so it lacks the last writes before the member stopped, and all that other members accepted later.",
		l.Applied, l.Database)

	if len(l.Members) != 1 {
		r.Steps = append(r.Steps, ManualStep{
			Text:     "First try to bring back the other members with their data. If they have a quorum, replace the damaged one (ctl member replace), and nothing is lost. If one has intact data, run this command again with its directory.",
			Commands: []string{},
		})
	}
}

// foreignDataDirs returns a refusal for each data directory of another cluster, as raft
// indexes of different clusters cannot be compared, and of a former member, with which
// etcd cannot start a new cluster.
func foreignDataDirs(f *Facts, logs map[string]Log) []string {
	var list []string
	ours := f.MainCluster
	for _, dir := range slices.Sorted(maps.Keys(logs)) {
		l := logs[dir]
		ours = cmp.Or(ours, l.Cluster)
		switch {
		case l.Cluster == 0: // see foreignDatabases
		case l.Cluster != ours:
			list = append(list, fmt.Sprintf("data directory %s belongs to cluster %s, not %s", dir, l.Cluster, ours))
		case len(l.Members) > 0 && !slices.ContainsFunc(l.Members, func(m cluster.ListedMember) bool { return m.ID == l.Member }):
			list = append(list, fmt.Sprintf("data directory %s belongs to member %s, which was removed from the cluster", dir, l.Member))
		}
	}
	return list
}

// foreignDatabases returns a refusal for each database that may be of another cluster. Only the
// log has the cluster ID. If that is missing, or damaged at its beginning, the database must have
// a member in common with the rest.
func foreignDatabases(f *Facts, logs map[string]Log) []string {
	ours := slices.Clone(f.List)
	var unidentified []string
	for _, dir := range slices.Sorted(maps.Keys(logs)) {
		switch l := logs[dir]; {
		case l.Cluster != 0:
			ours = append(append(ours, l.Members...), cluster.ListedMember{ID: l.Member})
		case l.Database != "":
			unidentified = append(unidentified, dir)
		}
	}

	rest := "the cluster"
	if len(ours) == 0 && len(unidentified) > 0 {
		rest, ours, unidentified = unidentified[0], logs[unidentified[0]].Members, unidentified[1:]
	}

	var list []string
	known := func(m cluster.ListedMember) bool { return cluster.Listed(ours, m.ID).ID != 0 }
	for _, dir := range unidentified {
		if !slices.ContainsFunc(logs[dir].Members, known) {
			list = append(list, fmt.Sprintf("the database in %s has no member in common with %s: give only the data directories of one cluster", dir, rest))
		}
	}
	return list
}

// survivors returns the members that have data, most advanced first. If no running
// member returned a member list, it uses that of the first survivor.
func (r *Recovery) survivors(f *Facts, logs map[string]Log) []Survivor {
	list := []Survivor{}
	for _, m := range f.Members {
		st := m.Status
		if st == nil || m.Learner {
			continue
		}
		if committed, known := st.RaftIndex.Get(); known {
			list = append(list, Survivor{Member: m.Label, ID: m.ID.String(), Where: "running", Term: st.Term, Committed: committed, id: m.ID, forceable: true})
		}
	}

	running := len(list)
	for dir, l := range logs {
		// People give the directories of running members because these may not answer without a
		// quorum. If one does, its answer is at least as recent.
		answers := func(s Survivor) bool { return s.id == l.Member && s.Committed >= l.Commit }
		if l.Damage != "" || slices.ContainsFunc(list[:running], answers) {
			continue
		}
		list = append(list, Survivor{ID: l.Member.String(), Where: dir, Term: l.Term, Committed: max(l.Commit, l.Applied), id: l.Member, forceable: l.forceable()})
	}

	slices.SortFunc(list, func(a, b Survivor) int {
		return cmp.Or(cmp.Compare(b.Committed, a.Committed), cmp.Compare(b.Term, a.Term), cmp.Compare(a.Where, b.Where))
	})

	for i := range list {
		if len(r.members) == 0 {
			r.members = logs[list[i].Where].Members
		}
	}
	for i := range list {
		list[i].Member = cmp.Or(list[i].Member, r.label(f, list[i].id))
	}
	return list
}

// label returns the label of a member, or the name in the member list if it is not
// known otherwise.
func (r *Recovery) label(f *Facts, id cluster.ID) string {
	if m := f.Member(id); m != nil {
		return m.Label
	}
	return cmp.Or(cluster.Listed(r.members, id).Name, id.String())
}

// fromSurvivor adds the steps that start a new cluster from the most advanced
// survivor.
func (r *Recovery) fromSurvivor(f *Facts, on Machines) {
	best := r.Survivors[0]
	r.Lost = fmt.Sprintf("Everything written after raft entry %[2]d, the last one that %[1]s knows to be committed. "+
		"Under load, that is the last tenth of a second before the other members were lost, or more if %[1]s was cut off earlier.", best.Member, best.Committed)
	if n := len(r.Survivors); n > 1 && r.Survivors[n-1].Committed < best.Committed {
		worst := r.Survivors[n-1]
		r.Lost += fmt.Sprintf(" Choosing %s instead would lose %d more.", worst.Member, best.Committed-worst.Committed)
	}

	name := best.Member
	ctl := on.Ctl(r.endpoints(f))

	if len(r.members) == 1 {
		r.Lost = "Nothing that was committed: " + name + " is the only member. If it starts as usual, you need none of these steps."
	} else {
		r.Steps = append(r.Steps, ManualStep{
			Text: fmt.Sprintf("First try to bring back members with their data: as soon as %s run, the cluster works again, and nothing is lost. Continue only if that is impossible.",
				f.describeQuorum()),
			Commands: []string{},
		}, Stop("On every other machine of the cluster than that of "+name+", stop etcd and move any data away. Lost machines must never start etcd again with their old data.",
			on.DataDir, "etcd"))
	}

	listed, member := cluster.Listed(r.members, best.id), best.ID
	if best.forceable {
		r.Steps = append(r.Steps, forceNewCluster(name, on.DataDir, ctl)...)
	} else {
		r.Steps = append(r.Steps, restoreNewCluster(best, listed, on.DataDir, ctl)...)
		member = config.ShellQuote(cmp.Or(listed.Name, "NAME")) // A restore changes the ID.
	}

	if listed.ID != 0 {
		r.Steps = append(r.Steps, ManualStep{
			Text:     "If " + name + " has a new peer address, replace the old one in this command. Otherwise, skip this step.",
			Commands: []string{fmt.Sprintf("%s member update %s --peer-urls=%s", ctl, member, config.ShellQuote(strings.Join(listed.PeerURLs, ",")))},
		})
	}

	r.addOthers(f, best.id, ctl)
}

// endpoints returns the client URLs of the first survivor, unless a configured endpoint
// leads to it.
func (r *Recovery) endpoints(f *Facts) []string {
	first := r.Survivors[0].id
	if m := f.Member(first); m != nil && m.Status != nil && m.Configured {
		return nil
	}
	return cluster.Listed(r.members, first).ClientURLs
}

// addOthers adds the steps that add the other voting members again, one after the other,
// with empty data directories.
func (r *Recovery) addOthers(f *Facts, origin cluster.ID, ctl string) {
	for _, l := range r.members {
		if l.IsLearner && l.ID != origin {
			r.Steps = append(r.Steps, ManualStep{
				Text: "etcd 3.4 and early releases of 3.5 keep learners. If the list still has " +
					r.label(f, l.ID) + ", remove it, because there can be only one learner.",
				Commands: []string{ctl + " member list", ctl + " member remove " + l.ID.String()},
			})
		}
	}
	for _, l := range r.members {
		if l.ID == origin || l.Name == "" || l.IsLearner {
			continue
		}
		r.Steps = append(r.Steps, ManualStep{
			Text:     "Add " + r.label(f, l.ID) + " again. While the command waits, start the member on its old machine or a new one, with the flags that the command prints.",
			Commands: []string{fmt.Sprintf("%s member add %s --peer-urls=%s --promote", ctl, config.ShellQuote(l.Name), config.ShellQuote(strings.Join(l.PeerURLs, ",")))},
		})
	}
}

// addUnknown adds the step that takes the place of those of addOthers if there is no member list.
// cause is nil if the survivor is running and has not returned one.
func (r *Recovery) addUnknown(cause error, ctl string) {
	why := "no member has returned the member list"
	if cause != nil {
		why = cause.Error()
	}

	r.Steps = append(r.Steps, ManualStep{
		Text:     "Add the other members again, one at a time, with their names and peer URLs. These are unknown: " + why + ".",
		Commands: []string{ctl + " member add NAME --peer-urls=URL --promote"},
	})
}

// describeQuorum returns how many members must run for a quorum.
func (f *Facts) describeQuorum() string {
	if !f.QuorumSize.OK {
		return "more than half of the voting members"
	}
	return fmt.Sprintf("%d of %d voting members", f.quorum(), f.voters())
}
