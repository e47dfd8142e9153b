package api

import (
	"context"
	"net/http"
	"time"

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

// remedyJSON is the action that a remediation policy currently proposes.
type remedyJSON struct {
	Policy    string       `json:"policy"`
	Trigger   string       `json:"trigger"`
	Action    string       `json:"action"`
	Mode      string       `json:"mode"`
	Since     time.Time    `json:"since"`
	Figures   []figureJSON `json:"figures"`
	Plan      ops.Plan     `json:"plan"`
	Command   string       `json:"command"`
	Held      []string     `json:"held_back_by"`
	Until     *time.Time   `json:"held_until"`
	Unchecked []string     `json:"unchecked"`
	Failure   string       `json:"last_failure"`
}

// outcomeJSON is the outcome of a remedy started by this or another etcd-monitor instance.
type outcomeJSON struct {
	Policy  string     `json:"policy"`
	Result  string     `json:"result"`
	Begun   time.Time  `json:"begun"`
	Ended   *time.Time `json:"ended"`
	Failure string     `json:"failure"`
	By      string     `json:"by"`
	Host    string     `json:"host"`
}

// recordJSON is the record of remedies and operation locks that is stored in the etcd cluster itself.
type recordJSON struct {
	Remedies   []outcomeJSON `json:"remedies"`
	Locks      []ops.Holder  `json:"locks"`
	LeftBehind bool          `json:"lock_left_behind"`
	Error      string        `json:"error"`
}

func outcomesJSON(list []remedy.Outcome) []outcomeJSON {
	lines := []outcomeJSON{}
	for _, o := range list {
		lines = append(lines, outcomeJSON{
			Policy: o.Policy, Result: o.Result, Begun: o.Begun.UTC(), Ended: utcOrNil(o.Ended),
			Failure: o.Failure, By: o.By, Host: o.Host,
		})
	}
	return lines
}

// recordOf converts the cluster's operations record to JSON form. It returns nil until an attempt to read the
// record has finished.
func recordOf(r *remedy.Report) *recordJSON {
	if !r.Record.Read && r.Record.Err == nil {
		return nil
	}

	line := &recordJSON{Remedies: outcomesJSON(r.Outcomes), Locks: append([]ops.Holder{}, r.Record.Holders...), LeftBehind: len(r.LeftBehind) > 0}
	if r.Record.Err != nil {
		line.Error = r.Record.Err.Error()
	}
	return line
}

func utcOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(t.UTC())
}

// figureJSON is a measured value and the policy condition that it is tested against.
type figureJSON struct {
	Name      string  `json:"name"`
	Value     float64 `json:"value"`
	Member    string  `json:"member"`
	Condition string  `json:"condition"`
}

// remedies lists what the remediation policies would do to a cluster now.
func (a *api) remedies(_ *apiRequest, view *fleet.View) (any, error) {
	lines := []remedyJSON{}
	report := a.Remedies.Report(view.Verdict.Cluster)
	for _, p := range report.Proposals {
		line := remedyJSON{
			Policy: p.Policy.Name, Trigger: p.Policy.Trigger, Action: p.Policy.Action, Mode: p.Policy.Mode,
			Since: p.Since.UTC(), Figures: []figureJSON{}, Plan: p.Plan, Command: p.Command, Held: orEmpty(p.Held), Failure: p.Failure,
			Until: utcOrNil(p.Until), Unchecked: orEmpty(p.Unchecked),
		}
		for _, f := range p.Figures {
			if value, ok := f.Value.Get(); ok { // Always true, because a policy proposes nothing while a value is unknown.
				line.Figures = append(line.Figures, figureJSON{Name: f.Figure, Value: value, Member: f.Member, Condition: f.Comparison.String()})
			}
		}
		lines = append(lines, line)
	}
	return struct {
		Cluster  string        `json:"cluster"`
		Remedies []remedyJSON  `json:"remedies"`
		Count    int           `json:"count"`
		Failures []outcomeJSON `json:"failures"`
		Record   *recordJSON   `json:"record,omitempty"`
	}{view.Verdict.Cluster, lines, len(lines), outcomesJSON(report.Failures), recordOf(&report)}, nil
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
