package api

import (
	"context"
	"net/http"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/remedy"
)

// Remedies has the proposals of the remediation policies. *remedy.Watcher implements it.
type Remedies interface {
	Proposals(cluster string) []remedy.Proposal
	// Approve carries out what a policy proposes.
	Approve(ctx context.Context, cluster, policy, by string) (ops.Job, error)
}

// remedyLine is what a remediation policy would do now.
type remedyLine struct {
	Policy  string       `json:"policy"`
	Trigger string       `json:"trigger"`
	Action  string       `json:"action"`
	Mode    string       `json:"mode"`
	Since   time.Time    `json:"since"`
	Figures []figureLine `json:"figures"`
	Plan    ops.Plan     `json:"plan"`
	Command string       `json:"command"`
	Held    []string     `json:"held_back_by"`
	Failure string       `json:"last_failure"`
}

// figureLine is a value that a condition compares.
type figureLine struct {
	Name      string  `json:"name"`
	Value     float64 `json:"value"`
	Member    string  `json:"member"`
	Condition string  `json:"condition"`
}

// remedies lists what the remediation policies would do to a cluster now.
func (a *api) remedies(_ *question, view *fleet.View) (any, error) {
	lines := []remedyLine{}
	for _, p := range a.Remedies.Proposals(view.Verdict.Cluster) {
		line := remedyLine{
			Policy: p.Policy.Name, Trigger: p.Policy.Trigger, Action: p.Policy.Action, Mode: p.Policy.Mode,
			Since: p.Since.UTC(), Figures: []figureLine{}, Plan: p.Plan, Command: p.Command, Held: orNone(p.Held), Failure: p.Failure,
		}
		for _, f := range p.Figures {
			if value, ok := f.Value.Get(); ok { // A policy proposes nothing while one is unknown.
				line.Figures = append(line.Figures, figureLine{f.Figure, value, f.Member, f.Comparison.String()})
			}
		}
		lines = append(lines, line)
	}
	return struct {
		Cluster  string       `json:"cluster"`
		Remedies []remedyLine `json:"remedies"`
		Count    int          `json:"count"`
	}{view.Verdict.Cluster, lines, len(lines)}, nil
}

// approveRemedy carries out what a policy proposes, if the policy may act at all.
func (a *api) approveRemedy(w http.ResponseWriter, r *http.Request) error {
	q := a.question(r)
	name := q.cluster()
	if err := q.check(); err != nil {
		return err
	}
	if _, err := a.operated(r, name, false); err != nil {
		return err
	}
	job, err := a.Remedies.Approve(r.Context(), name, r.PathValue("policy"), callerName(r))
	if err != nil {
		return refuse(http.StatusConflict, "remedy_refused", "%s", err)
	}
	return a.created(w, job, "/operations/"+job.ID, http.StatusAccepted)
}
