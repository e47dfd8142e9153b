// Package recovery plans how a cluster that has lost its quorum for good is created again. It opens
// everything that still has data, takes the source that loses least, and says what is lost. If two
// sources cannot be compared, the operator chooses.
//
// A plan is only printed. People carry it out, as only they know which machines are really lost.
package recovery

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Request is what a recovery is planned from.
type Request struct {
	Facts      ops.Facts
	Files      []*Source
	Difference Difference
	Use        string // the name of the source that the operator has chosen, if any

	DataDir string // etcd's data directory on the members
	Site    platform.Site
	// Endpoints are those that the operator has named; none if they are the default.
	Endpoints []string
	// Members are those of the new cluster, if they are not the old ones at their old addresses.
	Members []backup.Member
	// Command repeats this request without Use.
	Command string
}

// Recovery is the plan.
type Recovery struct {
	Cluster  string   `json:"cluster"`
	Refusals []string `json:"refusals"` // why there are no steps
	// Choices has a command for each source that can be used, if the operator must choose.
	Choices   []string   `json:"choices"`
	Sources   []*Source  `json:"sources"`   // most advanced first
	Survivors []Survivor `json:"survivors"` // most advanced first
	Lost      string     `json:"lost"`      // what is lost with the chosen source, in lines
	// LostOutline is the gist of Lost, in one line.
	LostOutline string `json:"-"`
	// LostKeys are the keys of the writes that are lost although a log has them.
	LostKeys []string              `json:"lost_keys"`
	Steps    []platform.ManualStep `json:"steps"`
	// SiteSteps are the steps for the platform of the request.
	SiteSteps []display.Step `json:"platform_steps,omitempty"`

	// Restore is set if the caller must add the steps that restore a file on all members.
	Restore *Restore `json:"-"`
}

// Restore names a backup or database, and the members to restore it to; none for its own.
type Restore struct {
	File    string
	Members []backup.Member
	// Guard returns the commands that must succeed before a step stops a member.
	Guard func(platform.Site) []string
	// Ctl is the start of a command line for the restored cluster; "" if its address is unknown.
	Ctl string
}

// Survivor is a member that still has intact data, whether it is running or not.
type Survivor struct {
	Member string `json:"member"`
	ID     string `json:"member_id"`
	Where  string `json:"where"` // "running", or its data directory
	Term   uint64 `json:"raft_term"`
	// Committed is the last raft entry that a new cluster from this member keeps.
	Committed uint64 `json:"committed_index"`
}

// planner is a recovery while it is being planned.
type planner struct {
	Request
	Recovery

	chosen *Source
	// relatedSources are the sources that share the history of the chosen one, which is among them.
	relatedSources []*Source
	// doubts say why the chosen source is not known to be the best.
	doubts []string
}

// Plan plans a recovery. It makes no calls, except to [Request.Difference].
func Plan(r Request) Recovery {
	p := planner{Request: r, Recovery: Recovery{
		Cluster: r.Facts.Cluster, Sources: append([]*Source{}, slices.Concat(running(&r.Facts), r.Files)...),
		Refusals: []string{}, Choices: []string{}, LostKeys: []string{}, Steps: []platform.ManualStep{},
	}}
	p.assumeRepairs()
	rank(p.Sources)
	p.nameMembers()
	p.Survivors = survivors(p.Sources)

	for _, stage := range []func(){p.checkCluster, p.choose, p.compare, p.preferUsualStart, p.addSteps} {
		stage()
		if len(p.Refusals) > 0 {
			p.Steps, p.SiteSteps = []platform.ManualStep{}, nil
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

// nameMembers finds the name of each source's member in any of the member lists.
func (p *planner) nameMembers() {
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

// survivors returns each member once, with the best of its sources.
func survivors(sources []*Source) []Survivor {
	list := []Survivor{}
	for _, s := range sources {
		seen := slices.ContainsFunc(list, func(other Survivor) bool { return other.ID == s.id.String() })
		if seen || s.method > restoreOwn {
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

// checkCluster refuses if the cluster may still work.
func (p *planner) checkCluster() {
	switch f := &p.Facts; {
	case cluster.IsTrue(f.HasQuorum):
		p.refuse("the cluster has a quorum: a recovery is not needed and would destroy data")
	case cluster.IsTrue(f.SplitBrain.ClusterID):
		p.refuse("the endpoints belong to different clusters: specify the endpoints of one cluster only")
	case f.QuorumUnknown == cluster.UnknownTLS:
		p.refuse(f.AfterFailures("TLS connections to the members are failing, so the cluster may still have a quorum: correct the certificates first"))
	}
}

const rejectedLogin = "cannot inspect the members' data because they reject the login, which also happens without a quorum. " +
	"If the credentials are correct, pass the data directories of the remaining members with --data-dir, even if they are running"

// choose takes the source that the operator has named, or else the most advanced.
func (p *planner) choose() {
	for _, s := range p.Sources {
		if s.method != unusable && (p.Use == "" || filepath.Clean(p.Use) == filepath.Clean(p.choice(s))) {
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
		p.refuse(p.Facts.AfterFailures(rejectedLogin))
	default:
		p.refuse(p.Facts.AfterFailures("no member is responding, and no data directory was given: " +
			"copy the directory of a stopped member to this machine (--data-dir), or specify a snapshot (--snapshot)"))
	}
}

// compare holds every other source against the chosen one, and leaves any doubt to the operator.
func (p *planner) compare() {
	for _, s := range p.Sources {
		if s == p.chosen {
			p.relatedSources = append(p.relatedSources, s)
		} else if why := conflict(p.chosen, s, p.Difference); why != "" {
			p.doubts = append(p.doubts, why)
		} else {
			p.relatedSources = append(p.relatedSources, s)
		}
	}

	unseen := p.unseenMembers()
	if unseen {
		p.doubts = append(p.doubts, rejectedLogin)
	}
	for _, s := range p.relatedSources {
		if why := p.objection(s); why != "" {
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
			p.Choices = append(p.Choices, p.Command+" --use="+display.ShellQuote(p.choice(s)))
		}
	}
}

// choice returns the value of --use for a source. People name a directory after its member, and the
// running one then goes by its ID.
func (p *planner) choice(s *Source) string {
	namesake := func(file *Source) bool { return filepath.Clean(file.Name) == s.Name }
	if s.Kind == RunningMember && slices.ContainsFunc(p.Files, namesake) {
		return s.id.String()
	}
	return s.Name
}

// members returns the member list of the chosen source, or else the latest one of its history.
func (p *planner) members() []cluster.ListedMember {
	for _, s := range append([]*Source{p.chosen}, p.relatedSources...) {
		if len(s.members) > 0 {
			return s.members
		}
	}
	return nil
}
