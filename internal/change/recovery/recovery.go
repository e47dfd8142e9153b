// Package recovery plans how to rebuild a cluster that has permanently lost its quorum. It inspects every
// source that still holds data, picks the source that loses the least, and reports what will be lost. If two
// sources cannot be compared, the operator must choose.
//
// The plan is only printed, never executed, because only the operator knows which machines are really lost.
package recovery

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Request holds the inputs for planning a recovery.
type Request struct {
	Facts      ops.Facts
	Files      []*Source
	Difference Difference
	Use        string // name of the source chosen with --use, if any

	Site platform.Site // with the ID of the plan, and a data directory without a trailing slash
	// Endpoints lists the endpoints that the operator specified. It is empty if the default endpoint is used.
	Endpoints []string
	// Members lists the members of the new cluster. If it is empty, the old members keep their old addresses.
	Members []backup.Member
	// Peers lists the other members in the settings of the member on this host, if there is one.
	Peers []cluster.UnlistedPeer
	// LookUp resolves the name of a host.
	LookUp func(name string) []netip.Addr
	// Command is the command line that repeats this request, without --use.
	Command string

	// RaiseTo is the revision to which a restore of a member's own data raises it, or 0 to keep the revision.
	RaiseTo int64
}

// Recovery is a recovery plan: the available sources, the expected data loss and the steps to run.
type Recovery struct {
	Cluster  string   `json:"cluster"`
	Refusals []string `json:"refusals"` // reasons why no steps could be planned
	// Choices contains one command line per usable source if the operator must choose between them.
	Choices   []string   `json:"choices"`
	Sources   []*Source  `json:"sources"`   // most advanced first
	Survivors []Survivor `json:"survivors"` // most advanced first
	Lost      string     `json:"lost"`      // multi-line description of the data loss
	// LostOutline is a one-line summary of Lost.
	LostOutline string `json:"-"`
	// LostKeys lists the keys affected by writes that are in a source's log but that the recovery discards.
	LostKeys []string     `json:"lost_keys"`
	Steps    []step.Entry `json:"steps"`

	// Voters lists the voting members after the recovery. VotersFrom is the source of that list, or nil if the
	// operator gave it or no source has one.
	Voters     []backup.Member `json:"-"`
	VotersFrom *Source         `json:"-"`
	// Listed is the member list before the recovery, including the members that never started.
	Listed []cluster.ListedMember `json:"-"`
	// Founder is the name of the member that the others join, or "" if all members start with data.
	Founder string `json:"-"`

	// Target is the cluster that the plan was compared with, and TargetFrom its source. Both are nil if there is none.
	Target     *snapshot.Target `json:"-"`
	TargetFrom *Source          `json:"-"`

	// Restore is set if the caller must add the steps that restore a file on all members.
	Restore *Restore `json:"-"`
}

// Restore names the backup or database file to restore and the members to restore it to. If Members is empty,
// the file's own member list is used.
type Restore struct {
	File    string
	Members []backup.Member
	// Quorum says whom a step asks before it stops a member.
	Quorum *step.Quorum
	// Ctl is the ctl command prefix for the restored cluster, or "" if the cluster's address is unknown.
	Ctl string
}

// Survivor is a member that still has intact data, whether it is running or not.
type Survivor struct {
	Member string `json:"member"`
	ID     string `json:"member_id"`
	Where  string `json:"where"` // "running", or its data directory
	Term   uint64 `json:"raft_term"`
	// Committed is the index of the last raft entry that a new cluster created from this member would keep.
	Committed uint64 `json:"committed_index"`
}

// planner holds the state of a recovery while it is being planned.
type planner struct {
	Request
	Recovery

	chosen *Source
	// relatedSources lists the sources that share the chosen source's history, including the chosen source itself.
	relatedSources []*Source
	// doubts lists the reasons why the chosen source may not be the best one.
	doubts []string
}

// Plan returns the recovery plan for r. It performs no I/O except through [Request.Difference] and [Request.LookUp].
func Plan(r Request) Recovery {
	p := planner{
		Request: r,
		Cluster: r.Facts.Cluster, Sources: append([]*Source{}, slices.Concat(runningSources(&r.Facts), r.Files)...),
		Refusals: []string{}, Choices: []string{}, LostKeys: []string{}, Steps: []step.Entry{},
	}
	p.useRepairedStates()
	rankSources(p.Sources)
	p.resolveMemberNames()
	p.Survivors = survivors(p.Sources)

	for _, stage := range []func(){p.checkCluster, p.chooseSource, p.compareSources, p.takeMembersFromLog, p.addSteps} {
		stage()
		if len(p.Refusals) > 0 {
			p.Steps = []step.Entry{}
			return p.Recovery
		}
	}

	p.chosen.Chosen = true
	if p.Lost == "" {
		p.describeLoss()
	}
	if len(p.doubts) > 0 {
		p.LostOutline += "; read the warnings below"
	}
	return p.Recovery
}

func (p *planner) refuse(why ...string) { p.Refusals = append(p.Refusals, why...) }

// resolveMemberNames sets each source's member name by looking up its ID in the member lists of all sources.
func (p *planner) resolveMemberNames() {
	for _, s := range p.Sources {
		if s.id == 0 {
			continue
		}

		name := cluster.FindMember(s.members, s.id).Name
		for _, other := range p.Sources {
			name = cmp.Or(name, cluster.FindMember(other.members, s.id).Name)
		}
		if s.dir != nil {
			name = cmp.Or(name, cluster.FindMember(s.dir.Log.Members, s.id).Name)
		}
		s.Member = cmp.Or(cluster.SafeLabel(name), s.Member, s.id.String())
	}
}

// survivors returns one entry for each member that still has intact data, based on that member's best source.
func survivors(sources []*Source) []Survivor {
	list := []Survivor{}
	for _, s := range sources {
		seen := slices.ContainsFunc(list, func(other Survivor) bool { return other.ID == s.id.String() })
		if seen || s.method != restoreOwnData {
			continue
		}

		where := s.Name
		if s.Kind == RunningMember {
			where = "running"
		}
		list = append(list, Survivor{Member: s.Member, ID: s.id.String(), Where: where, Term: s.term, Committed: *s.Index})
	}
	return list
}

// checkCluster refuses the recovery if the cluster may still be working, or if the endpoints belong to
// different clusters.
func (p *planner) checkCluster() {
	switch f := &p.Facts; {
	case cluster.IsTrue(f.HasQuorum):
		p.refuse("the cluster has a quorum: a recovery is not needed and would destroy data")
	case cluster.IsTrue(f.SplitBrain.ClusterID):
		p.refuse("the endpoints belong to different clusters: specify the endpoints of one cluster only")
	case f.Defragmentation() != "":
		p.refuse(f.Defragmentation() + ", so it still has its data: wait until it responds again, then check whether the cluster has a quorum")
	case f.QuorumUnknown == cluster.UnknownTLS:
		p.refuse(f.PrependFailures("TLS connections to the members are failing, so the cluster may still have a quorum: correct the certificates first"))
	}
}

const loginRejectedMessage = "cannot inspect the members' data because they reject the login, which also happens without a quorum. " +
	"If the credentials are correct, pass the data directories of the remaining members with --data-dir, even if they are running"

// chooseSource selects the source that the operator named, or otherwise the most advanced usable source.
func (p *planner) chooseSource() {
	for _, s := range p.Sources {
		if s.method != unusable && (p.Use == "" || filepath.Clean(p.Use) == filepath.Clean(p.useFlagValue(s))) {
			p.chosen = s
			return
		}
	}

	switch {
	case p.Use != "":
		p.refuse(fmt.Sprintf("--use: %q is not a usable source", p.Use))
		p.offerChoices()
	case len(p.Sources) > 0:
		for _, s := range p.Sources {
			p.refuse(fmt.Sprintf("%v cannot be used: %s", s, cmp.Or(s.Damage, "it has no database, and its member does not vote")))
		}
		p.refuse("specify the data directory of another member (--data-dir), or a backup (--snapshot)")
	case p.Facts.QuorumUnknown == cluster.UnknownAuth:
		p.refuse(p.Facts.PrependFailures(loginRejectedMessage))
	default:
		p.refuse(p.Facts.PrependFailures("no member is responding, and no data directory was given: " +
			"copy the directory of a stopped member to this machine (--data-dir), or specify a snapshot (--snapshot)"))
	}
}

// compareSources checks every other source against the chosen one. If that raises doubts and there are alternatives,
// it requires the operator to choose a source with --use.
func (p *planner) compareSources() {
	for _, s := range p.Sources {
		if s == p.chosen {
			p.relatedSources = append(p.relatedSources, s)
		} else if why := historyConflict(p.chosen, s, p.Difference); why != "" {
			p.doubts = append(p.doubts, why)
		} else {
			p.relatedSources = append(p.relatedSources, s)
		}
	}

	unseen := p.hasUninspectedMember()
	if unseen {
		p.doubts = append(p.doubts, loginRejectedMessage)
	}
	for _, s := range p.relatedSources {
		if why := p.reasonToDistrust(s); why != "" {
			p.doubts = append(p.doubts, why)
		}
	}

	if alternatives := len(p.Sources) > 1 || unseen; alternatives && len(p.doubts) > 0 && p.Use == "" {
		p.refuse(p.doubts...)
		p.refuse("choose a source with --use")
		p.offerChoices()
	}
}

func (p *planner) offerChoices() {
	for _, s := range p.Sources {
		if s.method != unusable {
			p.Choices = append(p.Choices, p.Command+" --use="+display.ShellQuote(p.useFlagValue(s)))
		}
	}
}

// useFlagValue returns the --use value that selects s. Operators often name a directory after its member, so a
// running member is identified by its ID if the names collide.
func (p *planner) useFlagValue(s *Source) string {
	namesake := func(file *Source) bool { return filepath.Clean(file.Name) == s.Name }
	if s.Kind == RunningMember && slices.ContainsFunc(p.Files, namesake) {
		return s.id.String()
	}
	return s.Name
}

// members returns the chosen source's member list. If that is empty, it returns the most recent list among
// the sources with the same history.
func (p *planner) members() []cluster.ListedMember {
	for _, s := range append([]*Source{p.chosen}, p.relatedSources...) {
		if len(s.members) > 0 {
			return s.members
		}
	}
	return nil
}
