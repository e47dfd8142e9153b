package ops

import (
	"errors"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Operation is a change that can be made to a cluster.
type Operation interface {
	// Name returns the name for plans, locks and logs: one or two words, such as
	// "defragment".
	Name() string
	// Plan returns the steps that the operation would take, or the reasons for refusing it. It sends no
	// requests to the cluster.
	Plan(Facts) Plan
}

// Plan lists what an operation would do. Sizes are in bytes, durations in
// seconds.
type Plan struct {
	Operation string    `json:"operation"`
	Cluster   string    `json:"cluster"`
	Time      time.Time `json:"time"` // when the underlying facts were observed
	Steps     []Step    `json:"steps"`
	// LeftOut lists the members that are not changed, and why.
	LeftOut []LeftOut `json:"left_out"`
	// Refusals lists the reasons why the plan must not be executed. It is empty if the plan is safe.
	Refusals []string `json:"refusals"`
	// Findings lists the findings behind any refusals that are due to the state of the cluster.
	Findings []check.Finding `json:"findings,omitempty"`
	// Advice lists safe alternatives, and what the operator should know
	// beforehand.
	Advice []string `json:"advice"`
	// Settings contains one line for each setting of a new member, in the format that this host uses, or as
	// environment variables if the format is unknown. It is empty if the host uses flags, because Advice
	// already lists the flags.
	Settings []string `json:"settings,omitempty"`
	// KeyUsage is empty for operations that do not need it.
	KeyUsage
	// Keys describes the keys to create. It is nil for operations that create no keys.
	Keys *KeyPlan `json:"keys,omitempty"`
	// Agreement is nil for operations other than [RepairCorrupt].
	Agreement *Agreement `json:"agreement,omitempty"`

	pause time.Duration // the pause between defragmenting two members
}

// Members returns the labels of the members that the steps concern, in the order of the steps.
func (p *Plan) Members() (members []string) {
	for _, step := range p.Steps {
		if step.Member != "" {
			members = lists.AppendNew(members, step.Member)
		}
	}
	return members
}

// Step is one action, usually on one member.
type Step struct {
	Action Action `json:"action"`
	Member string `json:"member,omitempty"` // the member's label
	ID     string `json:"member_id,omitempty"`
	Text   string `json:"text"` // a human-readable description
	// Gain is the minimum number of bytes by which the member's database file will shrink.
	Gain *int64 `json:"gain_bytes,omitempty"`
	// Standstill is how long the member will be unresponsive, in seconds. It is estimated from earlier runs
	// or from the size of the member's data.
	Standstill *float64 `json:"standstill_seconds,omitempty"`
	Revision   int64    `json:"revision,omitempty"` // the revision to compact to
	PeerURLs   []string `json:"peer_urls,omitempty"`
	// Keys counts the step's keys by outcome. It is nil unless the step creates keys.
	Keys *KeyCounts `json:"keys,omitempty"`

	member       cluster.ID
	transferee   cluster.ID // the next leader, for MoveLeader; 0 for the best member
	hours        config.Hours
	release      cluster.Release // minor version, for EnableDowngrade
	minGain      int64           // for Defrag: skip the step if it would free fewer bytes than this
	riskAccepted bool            // the operator accepted an outage (Defrag) or lost watch events (Compact)
	unreached    bool            // for PromoteMember: no endpoint leads to the learner, which may be dead
	sizeBefore   int64           // the earlier file size (Defrag) or space in use (Compact), in bytes
	repair       RepairNoSpace   // for Disarm: the repair's options, for printing the command to repeat it
	initialFacts *Facts          // for Disarm: the initial facts, if the alarm was raised mid-operation
	stablePolls  int             // for Compact: consecutive polls in which no more space became free
	warning      string          // a non-fatal problem, reported as StepResult.Warning
	creation     keyCreation     // for CreateKeys: the remaining keys and the transaction limits

	ignoreDiskSpace bool // for Defrag: the operator has overruled the check of the disk
	sizeUpdates     int  // for Defrag: how often we have made the members update their size in use
}

// LeftOut is a member that an operation does not change.
type LeftOut struct {
	Member string `json:"member"`
	Why    string `json:"why"`
}

// newPlan returns a plan without steps. The plan is already refused if the state of the cluster rules out the
// operation.
func newPlan(o Operation, f *Facts) Plan {
	p := Plan{
		Operation: o.Name(), Cluster: f.Cluster, Time: f.Now.UTC().Truncate(time.Second),
		Steps: []Step{}, LeftOut: []LeftOut{}, Refusals: []string{}, Advice: []string{},
	}
	p.refuse(f.checkStateAllows(o))

	// Operations that compare the members' data report a divergence in more detail themselves.
	if err := f.checkSameRevisions(); err != nil && !needsComparison(o) {
		p.advise("Warning: " + err.Error() + ".")
	}
	return p
}

// planWith returns the plan that fill completes, unless the state of the cluster rules out the operation. An error from
// fill refuses the plan.
func planWith(o Operation, f *Facts, fill func(*Plan, *Facts) error) Plan {
	p := newPlan(o, f)
	if len(p.Refusals) == 0 {
		p.refuse(fill(&p, f))
	}
	return p
}

// refuse records a reason why the plan must not be executed. It does nothing if why is nil.
func (p *Plan) refuse(why error) {
	if why != nil {
		p.Refusals = append(p.Refusals, why.Error())
	}
	if r, ok := errors.AsType[refusal](why); ok {
		p.Findings = append(p.Findings, r.finding)
	}
}

func (p *Plan) advise(what string) { p.Advice = append(p.Advice, what) }

// addStep adds a step for a member; m may be nil.
func (p *Plan) addStep(a Action, m *cluster.Member, text string) *Step {
	s := Step{Action: a, Text: text}
	if m != nil {
		s.Member, s.ID, s.member = m.Label, m.ID.String(), m.ID
	}
	p.Steps = append(p.Steps, s)
	return &p.Steps[len(p.Steps)-1]
}

// Membership reports whether the plan changes the membership of the cluster.
func (p *Plan) Membership() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return s.Action == AddLearner || s.Action == PromoteMember || s.Action == RemoveMember || s.Action == UpdateMember
	})
}

// Allowed reports whether the plan may be carried out and has at least one step.
func (p *Plan) Allowed() bool { return len(p.Refusals) == 0 && len(p.Steps) > 0 }
