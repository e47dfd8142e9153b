package ops

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// The record keeps all that the daily limit and the limit on failures need, and no more.
func TestRemedyHistoryDropsOldAttempts(t *testing.T) {
	now := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	var past []Attempt
	for hour := range 100 {
		policy := map[bool]string{true: "old", false: "hourly"}[hour < 10]
		past = WithAttempt(past, Attempt{Policy: policy, Begun: now.Add(time.Duration(hour) * time.Hour)})
	}

	count := map[string]int{}
	for _, a := range past {
		count[a.Policy]++
	}
	if count["old"] != MaxFailures || count["hourly"] != 25 || past[0].Policy != "old" {
		t.Errorf("kept: %v", count)
	}
}

// A record of release 0.1.0 is read. Of two records of one attempt, that with the result counts.
func TestDuplicateHistoriesPreferFinishedAttempt(t *testing.T) {
	const open, ended = `[{"policy":"x","begun":"2026-01-02T12:00:00Z","helped":false}]`, `[{"policy":"x","begun":"2026-01-02T12:00:00Z","helped":true}]`
	for _, texts := range [][]string{{open, ended}, {ended, open}} {
		if list, err := newestHistory(texts); err != nil || len(list) != 1 || list[0].Open() {
			t.Errorf("%v: %+v, %v", texts, list, err)
		}
	}
}

func (s *scripted) attempts(context.Context) ([]Attempt, error) { return s.past, s.unknown }
func (s *scripted) saveAttempts(_ context.Context, list []Attempt) error {
	s.past = list
	return s.act("remember")
}

// TestRemedyIsRecheckedAndRecorded: under the lock, a remedy is checked again and recorded before anything is done.
// One that did not help has failed.
func TestRemedyIsRecheckedAndRecorded(t *testing.T) {
	no := errors.New("no")
	for _, c := range []struct {
		name           string
		wanted, helped error
		alter          func(*scripted)
		did            string
		failed         string
	}{
		{name: "it helps", did: "remember, lead 2, remember"},
		{name: "it does not help", helped: no, did: "remember, lead 2, remember", failed: "no"},
		{name: "no longer wanted", wanted: no, failed: "no"},
		{name: "the history is not known", alter: func(s *scripted) { s.unknown = errors.New("timeout") }, failed: "read the remedy history: timeout"},
		{
			name: "it cannot be recorded", alter: func(s *scripted) { s.before = func(string) error { return errors.New("no quorum") } },
			did: "remember", failed: "record the remedy: no quorum",
		},
	} {
		s := &scripted{facts: healthy(3)}
		if c.alter != nil {
			c.alter(s)
		}
		o := Remedy{
			Operation: HandOver{"m2"}, Policy: "x", By: "ann",
			Wanted: func(context.Context, []Attempt) error { return c.wanted }, Helped: func(context.Context) error { return c.helped },
		}

		r := runner{client: s, timeouts: Timeouts{Check: 20 * time.Millisecond, Settle: 20 * time.Millisecond}}
		result, err := r.run(t.Context(), o, o.Plan(s.facts))
		if got := strings.Join(s.did, ", "); got != c.did || (err == nil) != (c.failed == "") || err != nil && !strings.Contains(result.Error, c.failed) || s.locked {
			t.Errorf("%s: did %q, %v, locked %t", c.name, got, err, s.locked)
		}
		if !strings.Contains(c.did, "lead") {
			continue
		}
		if a := s.past[0]; a.Open() || a.Helped != (c.failed == "") || a.Failure != c.failed || a.By != "ann" {
			t.Errorf("%s: recorded %+v", c.name, a)
		}
	}
}
