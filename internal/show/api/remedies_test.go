package api

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// noPolicies never proposes anything.
type noPolicies struct{}

func (noPolicies) Report(string) remedy.Report { return remedy.Report{} }

func (noPolicies) Approve(context.Context, string, string, string) (ops.Job, error) {
	return ops.Job{}, remedy.ErrNotProposed
}

// proposing has one proposal for the cluster lab, which can be approved.
type proposing struct{ approved string }

func (p *proposing) Report(name string) remedy.Report {
	if name != "lab" {
		return remedy.Report{}
	}
	policy := config.BundledPolicies()[1]
	policy.Mode = config.Approve
	failed := []remedy.Outcome{{Policy: policy.Name, Begun: time.Unix(2, 0), Ended: time.Unix(3, 0), Failure: "no root", Host: "other-host", Result: remedy.Failed}}
	locks := []ops.Holder{{ID: "1", Operation: "compact", By: "ann", Host: "gone", Since: time.Unix(4, 0)}}
	record := remedy.Record{Holders: locks, Read: true}
	return remedy.Report{Cluster: name, Failures: failed, Outcomes: failed, LeftBehind: locks, Unlock: "etcd-monitor ctl unlock", Record: record, Proposals: []remedy.Proposal{{
		Unchecked: []string{"whether the members have the same data"},
		Cluster:   name, Policy: policy, Since: time.Unix(1, 0), Command: "etcd-monitor ctl defrag", Failure: "no root",
		Figures: []remedy.Figure{{Figure: "reclaimable", Limit: 0.3, Value: cluster.Known(0.4), Member: "m1"}},
		Plan:    ops.Plan{Operation: "defragment", Cluster: name, Steps: []ops.Step{}, LeftOut: []ops.LeftOut{}, Refusals: []string{}, Advice: []string{}},
	}}}
}

func (p *proposing) Approve(_ context.Context, name, policy, by string) (ops.Job, error) {
	if policy != "fragmentation" {
		return ops.Job{}, errors.New("nothing proposed")
	}
	p.approved = name + " " + policy + " " + by
	job := ops.Job{ID: "1", Cluster: name, State: ops.Running}
	job.Plan = p.Report(name).Proposals[0].Plan
	return job, nil
}

// TestViewersSeeRemediesAndOperatorsApproveThem: whoever may read a cluster sees what is proposed. Only those who may change it can
// approve that, in the API and on the page.
func TestViewersSeeRemediesAndOperatorsApproveThem(t *testing.T) {
	t.Parallel()
	r := &proposing{}
	h, _ := closed(t, func(o *Options) { o.Remedies = r })
	const path = "/api/v1/clusters/lab/remedies"
	for _, c := range []struct {
		caller, method, path string
		code                 int
		says                 string
	}{
		{"lab-viewer", http.MethodGet, path, 200, "etcd-monitor ctl defrag"},
		{"lab-viewer", http.MethodGet, "/clusters/lab", 200, "The last attempt failed: no root"},
		{"lab-viewer", http.MethodGet, "/clusters/lab", 200, "on other-host, has failed: no root"},
		{"lab-viewer", http.MethodGet, "/clusters/lab", 200, "<code>etcd-monitor ctl unlock</code>"},
		{"lab-viewer", http.MethodGet, "/clusters/lab", 200, "Not checked: whether the members have the same data"},
		{"lab-operator", http.MethodGet, "/clusters/lab", 200, `data-approve="fragmentation?cluster=lab"`},
		{"lab-viewer", http.MethodPost, path + "/fragmentation", 403, "requires the operator role"},
		{"lab-operator", http.MethodPost, path + "/nospace", 409, "nothing proposed"},
		{"lab-operator", http.MethodPost, "/api/v1/remedies/fragmentation?cluster=lab", 202, "running"},
	} {
		rec := askBy(h, c.caller, c.method, c.path, there, "")
		if text := rec.Body.String(); rec.Code != c.code || !strings.Contains(text, c.says) {
			t.Errorf("%s %s as %s: %d, lacks %q: %s", c.method, c.path, c.caller, rec.Code, c.says, text)
		}
		if c.code != 202 && r.approved != "" {
			t.Errorf("%s was approved", r.approved)
		}
	}
	if r.approved != "lab fragmentation lab-operator" {
		t.Errorf("approved: %q", r.approved)
	}
}
