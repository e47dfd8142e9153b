package ops

import (
	"errors"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// refusal is why the state of the cluster rules out an operation, with the finding about that state.
type refusal struct {
	why     string
	finding check.Finding
}

// Error returns the reason, the ID of the finding, and its steps.
func (r refusal) Error() string {
	parts := []string{r.why + " [" + string(r.finding.ID) + "]."}
	for _, s := range r.finding.Steps {
		parts = append(parts, s.String())
	}
	return strings.TrimSuffix(strings.Join(parts, " "), ".")
}

// refusedFor returns a refusal with what the catalogue has found under that ID, so that an operation
// gives the same advice as diagnose.
func (f *Facts) refusedFor(id check.ID, why string) error {
	e := check.Evidence{Now: f.Now, Verdict: f.Verdict, Digests: f.Digests, Quotas: f.Quotas, Endpoints: f.Endpoints, Configured: f.Connection.Endpoints}
	situation := check.Situation{Evidence: e, Config: f.Connection, Ctl: f.ctl()}

	for _, finding := range check.Advise(check.Assess(&e).Findings, situation) {
		if finding.ID == id {
			return refusal{why: why, finding: finding}
		}
	}
	return errors.New(why)
}
