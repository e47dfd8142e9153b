package ops

import (
	"errors"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// refusal is an error that explains why the cluster's state rules out an operation. It carries the finding
// that describes that state.
type refusal struct {
	why     string
	finding check.Finding
	cause   *check.Finding // the finding that explains this one; nil if there is none
}

// Error returns the reason, the finding's ID and its recommended steps, followed by the same details for the
// cause, if there is one.
func (r refusal) Error() string {
	text := withFindingSteps(r.why, r.finding)
	if r.cause != nil {
		text += ". " + withFindingSteps("The cause: "+strings.TrimSuffix(r.cause.Text, "."), *r.cause)
	}
	return text
}

func withFindingSteps(text string, f check.Finding) string {
	parts := []string{text + " [" + string(f.ID) + "]."}
	for _, s := range f.Steps {
		parts = append(parts, s.String())
	}
	return strings.TrimSuffix(strings.Join(parts, " "), ".")
}

// refusedFor returns a refusal that includes the finding with the given ID, so that an operation gives the
// same advice as the diagnose command. If the checks produce no such finding, it returns a plain error.
func (f *Facts) refusedFor(id check.ID, why string) error {
	e := check.Evidence{Now: f.Now, Verdict: f.Verdict, Digests: f.Digests, Quotas: f.Quotas, Endpoints: f.Endpoints, Configured: f.Connection.Endpoints}
	e.SetConnection(f.Printed)
	situation := check.Situation{Evidence: e, Config: f.Connection}

	findings := check.Advise(check.Assess(&e).Findings, situation)
	first := func(id check.ID) *check.Finding {
		return lists.FirstInPlace(findings, func(f *check.Finding) bool { return f.ID == id })
	}

	finding := first(id)
	if finding == nil {
		return errors.New(why)
	}
	return refusal{why: why, finding: *finding, cause: first(finding.ExplainedBy)}
}
