package api

import (
	"context"
	"net/http"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Remedies provides the state of the remediation policies. *remedy.Controller implements it.
type Remedies interface {
	Report(cluster string) remedy.Report
	// Approve carries out what a policy proposes.
	Approve(ctx context.Context, cluster, policy, by string) (ops.Job, error)
}

// proposalJSON returns the action that a remediation policy currently proposes.
func proposalJSON(p remedy.Proposal) object {
	figures := []object{}
	for _, f := range p.Figures {
		if value, ok := f.Value.Get(); ok { // Always true, because a policy proposes nothing while a value is unknown.
			figures = append(figures, object{known("name", f.Figure), known("value", value), known("member", f.Member), known("condition", f.Comparison.String())})
		}
	}

	return object{
		known("policy", p.Policy.Name),
		known("trigger", p.Policy.Trigger),
		known("action", p.Policy.Action),
		known("mode", p.Policy.Mode),
		known("since", p.Since.UTC()),
		known("figures", figures),
		known("plan", p.Plan),
		known("command", p.Command),
		known("held_back_by", orEmpty(p.Held)),
		known("held_until", utcOrNil(p.Until)),
		known("unchecked", orEmpty(p.Unchecked)),
		known("last_failure", p.Failure),
	}
}

// outcomeJSON returns the outcome of a remedy started by this or another etcd-monitor instance.
func outcomeJSON(o remedy.Outcome) object {
	return object{
		known("policy", o.Policy),
		known("result", o.Result),
		known("begun", o.Begun.UTC()),
		known("ended", utcOrNil(o.Ended)),
		known("failure", o.Failure),
		known("by", o.By),
		known("host", o.Host),
	}
}

// recordJSON returns the record of remedies and operation locks that is stored in the etcd cluster itself.
func recordJSON(r *remedy.Report) object {
	failure := ""
	if r.Record.Err != nil {
		failure = r.Record.Err.Error()
	}
	return object{
		known("remedies", lists.MapNonNil(r.Outcomes, outcomeJSON)),
		known("locks", orEmpty(r.Record.Holders)),
		known("lock_left_behind", len(r.LeftBehind) > 0),
		known("error", failure),
	}
}

func utcOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(t.UTC())
}

// remedies lists what the remediation policies would do to a cluster now.
func (a *api) remedies(_ *apiRequest, view *fleet.View) (any, error) {
	report := a.Remedies.Report(view.Verdict.Cluster)
	answer := object{
		known("cluster", view.Verdict.Cluster),
		known("remedies", lists.MapNonNil(report.Proposals, proposalJSON)),
		known("count", len(report.Proposals)),
		known("failures", lists.MapNonNil(report.Failures, outcomeJSON)),
	}
	if hasTriedToRead := report.Record.Read || report.Record.Err != nil; hasTriedToRead {
		answer = append(answer, known("record", recordJSON(&report)))
	}
	return answer, nil
}

// approveRemedy starts the remedy that a policy proposes, provided that the policy's mode allows it to act.
func (a *api) approveRemedy(w http.ResponseWriter, r *http.Request) error {
	q := a.newRequest(r)
	name := q.cluster()
	if err := q.validateParams(); err != nil {
		return err
	}
	if _, err := a.clusterToChange(r, name, false); err != nil {
		return err
	}
	job, err := a.Remedies.Approve(r.Context(), name, r.PathValue("policy"), callerName(r))
	if err != nil {
		return newProblem(http.StatusConflict, "remedy_refused", "%s", err)
	}
	auditRecordOf(r).Reason = describeJob(&job)
	return a.sendCreated(w, job, "/operations/"+job.ID, http.StatusAccepted)
}
