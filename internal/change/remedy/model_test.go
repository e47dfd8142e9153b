package remedy

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRemedyDecisionsMatchReferenceModel: the decision does what the manual says (model_manual_test.go) in random sequences
// of events (model_world_test.go). It acts if and only if the manual knows no blocker.
func TestRemedyDecisionsMatchReferenceModel(t *testing.T) {
	suite.Rules(t)
	compareWithModel(t, 2000)
}

func TestSoakDecisionsMatchReferenceModel(t *testing.T) {
	suite.Soak(t, "takes minutes")
	compareWithModel(t, 100_000)
}

// In this sequence, the clock is set back during a remedy, so that it ends before an earlier one has begun.
func TestModelMatchesIfClockGoesBackMidRemedy(t *testing.T) {
	const seed = 1034341479
	m := modelCheck{simWorld: newWorld(seed), t: t, seed: seed, occurred: map[string]int{}, wrong: map[string]int{}}
	m.sequence()
}

func TestModelClockStaysMonotonicWhenSetBack(t *testing.T) {
	before, after := clockAt(0, 0), clockAt(time.Minute, -time.Hour)
	if passed, shown := after.Sub(before), after.Round(0).Sub(before); passed != time.Minute || shown != -59*time.Minute {
		t.Errorf("a minute after the clock was set back by an hour, %s have passed, and it shows %s more", passed, shown)
	}
}

// mustOccur keeps the comparison from being empty. A blocker counts only if it was the only one.
var mustOccur = append([]string{
	"begun", "approved", "until", "left behind", "failure of its own", "failure of the other", "killed", "failure over",
	"member down", "too few members", "metrics unread", "just started", "election", "record unread", "lock", "could not begin",
	"daily limit", "daily limit above 10", "given up", "clock set back", "pause", "hours", "mode", "dry run", "duration",
}, simTroubles...)

// modelCheck compares the code with the model.
type modelCheck struct {
	*simWorld

	t        *testing.T
	seed     uint64
	occurred map[string]int
	wrong    map[string]int // by the format of the message
}

func compareWithModel(t *testing.T, sequences uint64) {
	t.Helper()
	m := modelCheck{t: t, occurred: map[string]int{}, wrong: map[string]int{}}
	first := suite.Seed(t)
	for m.seed = first; m.seed < first+sequences; m.seed++ {
		m.simWorld = newWorld(m.seed)
		m.sequence()
	}

	fewest := int(sequences / 200)
	if os.Getenv(suite.SeedVariable) != "" {
		fewest = 1 // With another seed, a case may be rarer by chance.
	}
	for _, kind := range mustOccur {
		if m.occurred[kind] < fewest {
			t.Errorf("%q occurred only %d times in %d sequences", kind, m.occurred[kind], sequences)
		}
	}
	for _, format := range slices.Sorted(maps.Keys(m.wrong)) {
		t.Errorf("%d times: %s", m.wrong[format], format)
	}
	t.Logf("%d sequences: %v", sequences, m.occurred)
}

// disagree shows the first case of each kind, and counts the others.
func (m *modelCheck) disagree(e *simExporter, format string, args ...any) {
	if m.wrong[format]++; m.wrong[format] == 1 {
		m.t.Errorf("seed %d, exporter %s at %s, every %s: %s\ncluster: %+v\nrecord: %+v",
			m.seed, e.host, m.wall(e).Format(time.DateTime), m.interval, fmt.Sprintf(format, args...), m.cluster, e.record)
	}
}

func (m *modelCheck) sequence() {
	var shown simCluster
	var view fleet.View
	for range 10 + m.rand.IntN(40) {
		m.step()
		if m.cluster != shown {
			shown, view = m.cluster, m.cluster.view()
		}

		settings, first := m.settings(), m.rand.IntN(2)
		for _, e := range []*simExporter{m.exporters[first], m.exporters[1-first]} {
			report := m.look(e, view, settings)
			m.occurred["decisions"]++
			m.checkLock(e, &report)
			m.checkFailures(e, &report)
			m.checkDue(e, &report)
		}
	}
}

// checkDue checks all proposals, and begins the remedy that is due or that somebody approves.
func (m *modelCheck) checkDue(e *simExporter, report *Report) {
	var due, approvable []*simPolicy
	for i := range m.policies {
		p := &m.policies[i]
		switch free := m.checkProposal(e, p, report); {
		case !free:
		case p.Mode == "plan":
			m.occurred["mode"]++
		case m.dryRun:
			m.occurred["dry run"]++
		case p.Mode == "approve":
			approvable = append(approvable, p)
		default:
			due = append(due, p)
		}
	}

	got, acts := report.Due()
	i := slices.IndexFunc(due, func(p *simPolicy) bool { return p.Name == got.Policy.Name })
	switch {
	case acts && i < 0:
		m.disagree(e, "%s acts although it must not", got.Policy.Name)
	case !acts && len(due) > 0:
		m.disagree(e, "%s does not act although nothing is in the way", due[0].Name)
	case acts && m.chance(0.1):
		e.retry[due[i].index] = m.elapsed + time.Minute
		e.tracker.Postpone(due[i].Name, "the login is rejected", clockAt(m.elapsed+time.Minute, e.offset))
	case acts:
		m.occurred["begun"]++
		m.begin(e, due[i])
	case len(approvable) > 0 && m.chance(0.2):
		m.occurred["approved"]++
		m.begin(e, approvable[0])
	}
}

// checkProposal reports whether the manual has the policy propose something, with no blocker.
func (m *modelCheck) checkProposal(e *simExporter, p *simPolicy, report *Report) bool {
	i := slices.IndexFunc(report.Proposals, func(got Proposal) bool { return got.Policy.Name == p.Name })
	want := m.proposed(e, p)
	switch {
	case want && i < 0:
		m.disagree(e, "%s proposes nothing; it saw %v", p.Name, e.looks[p.index])
	case !want && i >= 0:
		m.disagree(e, "%s proposes too early; it saw %v", p.Name, e.looks[p.index])
	}
	if looks := e.looks[p.index]; looks[len(looks)-1].saw != holding {
		return false
	}

	now, blockers := m.wall(e), append(m.guardsOf(e, p), m.limitsOf(e, p)...)
	if !p.inHours(now) {
		blockers = append(blockers, simBlocker{"hours", now})
	}

	switch {
	case p.Mode != "act" || m.dryRun:
	case want && len(blockers) == 1:
		m.occurred[blockers[0].kind]++
	case !want && len(blockers) == 0:
		m.occurred["duration"]++
	}
	if want && i >= 0 {
		m.checkHeld(e, p, &report.Proposals[i], blockers)
	}
	return want && len(blockers) == 0
}

func (m *modelCheck) checkHeld(e *simExporter, p *simPolicy, got *Proposal, blockers []simBlocker) {
	until := p.until(blockers)
	switch {
	case len(got.Held) == 0 && len(blockers) > 0:
		m.disagree(e, "nothing holds %s back, want %v", p.Name, blockers)
	case len(got.Held) > 0 && len(blockers) == 0:
		m.disagree(e, "%s is held back without a reason in the manual: %s", p.Name, strings.Join(got.Held, "; "))
	case !got.Until.Round(0).Equal(until):
		m.disagree(e, "%s is held until %s by %q, want %s by %v", p.Name, got.Until, got.Held, until, blockers)
	case !until.IsZero():
		m.occurred["until"]++
	}
}

func (m *modelCheck) checkLock(e *simExporter, report *Report) {
	if m.unreadable {
		return
	}

	switch want := m.leftBehind(e); {
	case want != (len(report.LeftBehind) > 0):
		m.disagree(e, "left behind are %v, want %t", report.LeftBehind, want)
	case want:
		m.occurred["left behind"]++
	}
}

// checkFailures checks the failures whenever the exporter can know them.
func (m *modelCheck) checkFailures(e *simExporter, report *Report) {
	for i := range m.policies {
		p, own := &m.policies[i], e.failed[i]

		// An exporter cannot tell a reset from a failure that it was unable to record.
		if m.unreadable || p.Mode == "off" || own != nil && !slices.Contains(m.history, own) {
			continue
		}

		r := m.lastResult(p)
		want := r != nil && !r.Helped && m.failureAlert(e, r)
		at := slices.IndexFunc(report.Failures, func(o Outcome) bool { return o.Policy == p.Name })
		switch {
		case want && (at < 0 || !report.Failures[at].Begun.Equal(r.Begun)):
			m.disagree(e, "a failure is not reported: %+v, learned %v; it saw %v", r, e.learned[r], e.looks[i])
		case !want && at >= 0:
			m.disagree(e, "an old failure is reported: %+v, learned %v; it saw %v", report.Failures[at], e.learned[r], e.looks[i])
		case r == nil || r.Helped:
		case !want:
			m.occurred["failure over"]++
		case r.killed:
			m.occurred["killed"]++
		case r.by == e:
			m.occurred["failure of its own"]++
		default:
			m.occurred["failure of the other"]++
		}
	}
}

// lastResult returns the last remedy of a policy that is over.
func (m *modelCheck) lastResult(p *simPolicy) *simRemedy {
	for _, r := range slices.Backward(m.history) {
		if r.policy == p.index && r != m.locker {
			return r
		}
	}
	return nil
}
