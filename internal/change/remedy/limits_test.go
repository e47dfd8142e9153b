package remedy

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// did returns a remedy that began that long before noon, and took a minute.
func did(policy string, ago time.Duration, helped bool) ops.Attempt {
	return ops.Attempt{Policy: policy, Begun: noon.Add(-ago), Ended: noon.Add(time.Minute - ago), Helped: helped}
}

func recordOf(attempts ...ops.Attempt) Record {
	return Record{Attempts: attempts, Read: true}
}

// acting returns settings in which the policy x defragments at once.
func acting(t *testing.T) Settings {
	p := bundled(t, "fragmentation")
	p.Name, p.Mode, p.When.For = "x", config.Act, 0
	return Settings{Enabled: true, Cooldown: 30 * time.Minute, Policies: []config.Policy{p}, Interval: time.Minute, File: "m.yml"}
}

// A proposal says what holds it back and until when.
func TestProposalReportsBlockersAndTheirExpiry(t *testing.T) {
	const hour = time.Hour
	lockedSince := func(ago time.Duration) Record {
		return Record{Holders: []ops.Holder{{ID: "1", Since: noon.Add(-ago)}}, Read: true}
	}
	started := func(term uint64) change {
		return func(v *fleet.View) {
			v.Track.FirstLeader, v.Verdict.Leader.Term = cluster.Known(noon.Add(-time.Minute)), term
		}
	}

	for _, c := range []struct {
		name   string
		record Record
		change change
		hours  string
		why    string        // part of the reasons; "" for none
		until  time.Duration // after noon; 0 for unknown
	}{
		{name: "the first one", record: recordOf()},
		{name: "after the pause", record: recordOf(did("x", 31*time.Minute, true))},
		{name: "the pause begins at the end", record: recordOf(did("y", 30*time.Minute, true)), why: "after the last remedy (y)", until: time.Minute},
		{name: "no end is recorded", record: recordOf(ops.Attempt{Policy: "y", Begun: noon.Add(-10 * time.Minute), Helped: true}), why: "cooldown: 30m", until: 20 * time.Minute},
		{name: "twice today", record: recordOf(did("x", 20*hour, true), did("x", 2*hour, false)), why: "has acted 2 times within 24 hours", until: 4 * hour},
		{name: "the limit was lowered", record: recordOf(did("x", 20*hour, true), did("x", 9*hour, true), did("x", 2*hour, true)), why: "max_per_day: 2", until: 15 * hour},
		{name: "another policy, twice today", record: recordOf(did("y", 20*hour, true), did("y", 2*hour, true))},
		{name: "three failures", record: recordOf(did("x", 90*hour, false), did("x", 60*hour, false), did("x", 30*hour, false)), why: "remedies reset --config.file=m.yml --cluster=east"},
		{name: "two failures since a success", record: recordOf(did("x", 99*hour, false), did("x", 90*hour, true), did("x", 60*hour, false), did("x", 30*hour, false))},
		{name: "the clock was set back", record: recordOf(did("x", -hour, true)), why: "a clock was set back", until: 91 * time.Minute},
		{name: "not read", why: "have not been read yet"},
		{name: "not readable", record: Record{Read: true, Err: errors.New("timeout")}, why: "cannot be read: timeout"},
		{name: "a fresh lock", record: lockedSince(time.Minute), why: "another operation holds the lock"},
		{name: "an old lock", record: lockedSince(hour), why: "--cluster=east unlock"},
		{name: "outside the policy's hours", record: recordOf(), hours: "22:00-05:30", why: "outside the policy's hours", until: 10 * hour},
		{name: "after the hours", record: recordOf(), hours: "09:00-11:00", why: "outside the policy's hours", until: 21 * hour},
		{name: "just started", record: recordOf(), change: started(3), why: "may have changed just before", until: 4 * time.Minute},
		{name: "just started, with the first leader", record: recordOf(), change: started(2)},
		{name: "a pause and a member that is down", record: recordOf(did("y", 5*time.Minute, true)), change: down(3), why: "cooldown"},
	} {
		s := acting(t)
		policy, view := s.Policies[0], healthy(3, fragmented)
		policy.Hours, _ = config.ParseHours(c.hours)
		if c.change != nil {
			c.change(&view)
		}

		p, ok := Decide(Case{View: view, Policy: policy, Since: noon, Now: noon, Record: c.record, Settings: s})
		held := strings.Join(p.Held, "; ")
		if !ok || (held == "") != (c.why == "") || !strings.Contains(held, c.why) {
			t.Errorf("%s: held by %q, want %q", c.name, held, c.why)
		}
		if c.until == 0 && !p.Until.IsZero() || c.until != 0 && !p.Until.Equal(noon.Add(c.until)) {
			t.Errorf("%s: held until %s, want %s after noon", c.name, p.Until, c.until)
		}
	}
}

// A failure is reported even without a proposal, whichever process ran the remedy, and only until the
// original problem is gone.
func TestFailureIsReportedUntilProblemIsGone(t *testing.T) {
	s, record := acting(t), recordOf(did("x", time.Minute, false))
	well, ill, silent := healthy(3), healthy(3, fragmented), healthy(3, down(3))

	var tracker Tracker
	for _, step := range []struct {
		name   string
		after  time.Duration
		view   *fleet.View
		failed bool
	}{
		{"at once, although the problem is not seen", 0, &well, true},
		{"while the problem cannot be measured", 10 * time.Minute, &silent, true},
		{"while it lasts", 20 * time.Minute, &ill, true},
		{"when it is gone", 25 * time.Minute, &well, false},
		{"when it returns", 26 * time.Minute, &ill, false},
	} {
		if r := tracker.Next(step.view, record, s, noon.Add(step.after)); (len(r.Failures) == 1) != step.failed {
			t.Errorf("%s: %+v", step.name, r.Failures)
		}
	}

	// The cluster had no quorum when the next remedy failed, so it only has its start.
	later := noon.Add(time.Hour)
	record.Attempts = append(record.Attempts, ops.Attempt{Policy: "x", Begun: later.Add(-20 * time.Minute)})
	tracker.Fail(ops.Attempt{Policy: "x", Begun: later.Add(-21 * time.Minute), Ended: later, Failure: "no quorum"})
	if r := tracker.Next(&silent, record, s, later); len(r.Failures) != 1 || r.Failures[0].Failure != "no quorum" {
		t.Errorf("a failure that is not recorded: %+v", r.Failures)
	}

	record.Attempts = append(record.Attempts, did("x", -61*time.Minute, true))
	if r := tracker.Next(&ill, record, s, later.Add(2*time.Minute)); len(r.Failures) > 0 {
		t.Errorf("after a remedy that has helped: %+v", r.Failures)
	}
}

// A long-running remedy in another process is not a failure, and the lock is not stale while this process is
// running an operation.
func TestLongRunningRemedyIsNotAFailure(t *testing.T) {
	record := recordOf(ops.Attempt{Policy: "x", Begun: noon.Add(-20 * time.Minute)})
	record.Holders = []ops.Holder{{ID: "1", Since: noon.Add(-20 * time.Minute)}}
	for _, ours := range []bool{false, true} {
		record.Busy = ours
		r := new(Tracker).Next(new(healthy(3)), record, acting(t), noon)
		if len(r.Failures) > 0 || r.Outcomes[0].Result != Running || (len(r.LeftBehind) == 0) != ours {
			t.Errorf("ours %t: %+v", ours, r)
		}
	}
}

func TestProposalListsUncheckedGuards(t *testing.T) {
	checked := func(v *fleet.View) {
		v.Hash = &fleet.HashReport{Mismatch: cluster.Known(false)}
		for i := range v.Verdict.Members {
			v.Verdict.Members[i].Status.DowngradeEnabled = cluster.Known(false)
		}
	}
	for want, view := range map[int]fleet.View{0: healthy(3, fragmented, checked), 2: healthy(3, fragmented)} {
		if p, _ := Decide(Case{View: view, Policy: bundled(t, "fragmentation"), Since: noon.Add(-time.Hour), Now: noon}); len(p.Unchecked) != want {
			t.Errorf("%q, want %d", p.Unchecked, want)
		}
	}
}
