package remedy

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// TestTrackerWaitsUntilProblemHasLasted: a problem must last as long as its policy says. One round without figures changes
// nothing. One that measures no problem begins anew, as do a longer gap and a clock that was set
// back.
func TestTrackerWaitsUntilProblemHasLasted(t *testing.T) {
	only := config.Remediation{Enabled: true, Policies: []config.Policy{bundled(t, "fragmentation")}}
	well, ill, silent := healthy(3), healthy(3, fragmented), healthy(3, down(3))
	during := func(from, to time.Duration) func(time.Duration) bool {
		return func(at time.Duration) bool { return at >= from && at <= to }
	}
	const round = 10 * time.Second
	for _, c := range []struct {
		name  string
		step  time.Duration
		other *fleet.View
		when  func(at time.Duration) bool // the cluster is as in other
		back  bool                        // the clock is set back after 20 minutes
		want  time.Duration               // of the first proposal; 0 for none
	}{
		{name: "without interruption", step: round, want: 30 * time.Minute},
		{name: "one round without an answer", step: round, other: &silent, when: during(20*time.Minute, 20*time.Minute), want: 30 * time.Minute},
		{name: "one round without the problem", step: round, other: &well, when: during(20*time.Minute, 20*time.Minute), want: 50*time.Minute + round},
		{name: "the problem in one round of six", step: round, other: &well, when: func(at time.Duration) bool { return at%time.Minute != 0 }},
		{name: "a gap of two minutes", step: round, other: &silent, when: during(20*time.Minute, 22*time.Minute), want: 52*time.Minute + round},
		{name: "the clock is set back", step: round, back: true, want: 50*time.Minute + round},
		{name: "rare history", step: 10 * time.Minute, want: 30 * time.Minute},
	} {
		var tracker Tracker
		var first time.Duration
		for at := time.Duration(0); at < time.Hour && first == 0; at += c.step {
			view, now := &ill, noon.Add(at)
			if c.when != nil && c.when(at) {
				view = c.other
			}
			if c.back && at > 20*time.Minute {
				now = now.Add(-5 * time.Hour)
			}
			if r := tracker.Next(view, Record{}, Settings{Remediation: only, Interval: c.step}, now); len(r.Proposals) > 0 {
				first = at
			}
		}
		if first != c.want {
			t.Errorf("%s: proposed after %s, want %s", c.name, first, c.want)
		}
	}
}

// TestProposalEventRepeatsOnlyWhenUnblocked checks that a proposal is reported once, and once more when it becomes unblocked.
func TestProposalEventRepeatsOnlyWhenUnblocked(t *testing.T) {
	events := store.NewEvents(0, noon, nil)
	view := healthy(3, fragmented, down(3))
	w := New(Options{Logger: slog.New(slog.DiscardHandler), Views: func() []fleet.View { return []fleet.View{view} }, Events: events})
	s := Settings{Enabled: true, Policies: config.BundledPolicies(), Interval: time.Minute, File: "my file.yml"}
	for minute := range 40 {
		if minute == 35 {
			view = healthy(3, fragmented)
		}
		w.decide(w.Views(), s, noon.Add(time.Duration(minute)*time.Minute))
	}
	list, _ := events.List(store.EventFilter{Types: []store.EventType{store.RemedyProposed}})
	if len(list) != 2 || !strings.Contains(list[0].Message, "Not now: ") || strings.Contains(list[1].Message, "Not now") || list[1].Data["command"] != "etcd-monitor ctl --config.file='my file.yml' --cluster=east defrag" {
		t.Errorf("%+v", list)
	}
	if p := w.Report("east").Proposals; len(p) != 1 || len(w.Report("west").Proposals) > 0 {
		t.Errorf("%+v", p)
	}
	view = healthy(3)
	w.decide(w.Views(), s, noon.Add(42*time.Minute))
	if p := w.Report("east").Proposals; len(p) > 0 {
		t.Errorf("although the problem is over: %+v", p)
	}
}

// TestProposalSummaryAlwaysGivesReason: every proposal has a reason, also those without a figure.
func TestProposalSummaryAlwaysGivesReason(t *testing.T) {
	for trigger, want := range map[string]string{
		"nospace": "Policy nospace would repair nospace, because the NOSPACE alarm is active",
		"learner": "Policy learner would promote member, because a learner has caught up",
	} {
		if p := (Proposal{Policy: bundled(t, trigger)}); p.Summary() != want {
			t.Errorf("%q, want %q", p.Summary(), want)
		}
	}
}

// TestDisabledControllerObservesNoClusters: as long as remediation is off, the clusters are not even looked at.
func TestDisabledControllerObservesNoClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		looked := 0
		w := New(Options{Logger: slog.New(slog.DiscardHandler), Views: func() []fleet.View {
			looked++
			return nil
		}})
		go w.Run(t.Context())
		after := func(s Settings) int {
			looked = 0
			w.Follow(s)
			time.Sleep(time.Hour - time.Second)
			synctest.Wait()
			return looked
		}
		on := Settings{Enabled: true, Interval: time.Minute}
		if off, active, again := after(Settings{}), after(on), after(Settings{}); off != 0 || active != 60 || again != 0 {
			t.Errorf("looked %d, %d and %d times within an hour", off, active, again)
		}
	})
}

// If a reload removes the operations credentials, the proposal gives that as a blocker instead of appearing
// ready to run.
func TestRemovedCredentialsBlockProposal(t *testing.T) {
	s, views := acting(t), []fleet.View{healthy(3, fragmented)}
	login := config.Cluster{Name: "east", Operations: config.Operations{Enabled: true}}
	w := New(Options{Logger: slog.New(slog.DiscardHandler), Clusters: func() []config.Cluster { return []config.Cluster{login} }})
	w.clusters["east"] = &clusterState{record: recordOf()}

	for _, want := range []string{"", "no operations credentials are configured for the cluster"} {
		w.decide(views, s, noon)
		if held := strings.Join(w.Report("east").Proposals[0].Held, "; "); held != want {
			t.Errorf("held by %q, want %q", held, want)
		}
		login.Operations.Enabled = false
	}
}

// A postponed remedy is decided again at its own time. In the next round, it would meet the other
// process at the lock again.
func TestControllerDecidesWhenBlockerExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(noon))
		var looked []time.Duration
		w := New(Options{
			Logger: slog.New(slog.DiscardHandler), Jobs: ops.NewJobs(slog.New(slog.DiscardHandler), nil),
			Clusters: func() []config.Cluster {
				return []config.Cluster{{Name: "east", Operations: config.Operations{Enabled: true}}}
			},
			Views: func() []fleet.View {
				looked = append(looked, time.Since(noon))
				return []fleet.View{healthy(3, fragmented)}
			},
		})

		// With this mode and a reading under way, the Controller makes no requests.
		w.settings = acting(t)
		w.settings.Policies[0].Mode = config.Approve
		c := &clusterState{record: recordOf(), readingRecord: true}
		w.clusters["east"] = c
		w.decide([]fleet.View{healthy(3, fragmented)}, w.settings, noon)
		c.tracker.Postpone("x", "the lock is held", noon.Add(7*time.Second))

		go w.Run(t.Context())
		time.Sleep(90 * time.Second)
		synctest.Wait()
		if want := []time.Duration{0, 7 * time.Second, 67 * time.Second}; !slices.Equal(looked, want) {
			t.Errorf("decided after %v, want %v", looked, want)
		}
	})
}

// A problem that cannot be measured under the lock is not reported to be over.
func TestUnknownConditionsDeclineRemedy(t *testing.T) {
	w := New(Options{View: func(context.Context, string) (fleet.View, error) { return healthy(3, down(3)), nil }})
	w.Follow(acting(t))

	_, err := w.confirm(t.Context(), &Proposal{Policy: acting(t).Policies[0], Since: noon}, recordOf())
	if err == nil || !strings.Contains(err.Error(), "cannot be evaluated") {
		t.Error(err)
	}
}
