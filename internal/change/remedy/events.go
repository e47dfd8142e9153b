package remedy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// newEvents returns an event for each new proposal in r, and for each stale lock that the previous report did
// not list.
func newEvents(before, r *Report, now time.Time) []store.Event {
	var list []store.Event
	for _, p := range r.Proposals {
		if p.New {
			list = append(list, p.event())
		}
	}

	for _, holder := range r.LeftBehind {
		if slices.Contains(before.LeftBehind, holder) {
			continue
		}
		list = append(list, store.Event{
			Time: now.UTC(), Type: store.LockLeftBehind, Severity: store.Warning, Cluster: r.Cluster,
			Message: fmt.Sprintf("No operation or remedy can start, because the lock is held by %s. "+
				"If that operation has crashed, release the lock with `%s`",
				holder, r.Unlock),
			Data: map[string]any{"lock": holder.ID, "command": r.Unlock},
		})
	}
	return list
}

// publish logs an event and adds it to the event store.
func (ctrl *Controller) publish(e store.Event) {
	switch e.Type {
	case store.RemedyProposed:
		ctrl.Logger.Info("remedy proposed",
			"cluster", e.Cluster, "policy", e.Data["policy"], "action", e.Data["action"], "held_back_by", e.Data["held_back_by"])
	case store.RemedyFailed:
		ctrl.Logger.Warn("remedy failed", "cluster", e.Cluster, "policy", e.Data["policy"], "reason", e.Message)
	case store.LockLeftBehind:
		ctrl.Logger.Warn("operation lock may be stale", "cluster", e.Cluster, "command", e.Data["command"])
	}
	ctrl.Events.Add(e)
}

// event returns the RemedyProposed event that announces the proposal.
func (p *Proposal) event() store.Event {
	message := p.Summary()
	if len(p.Held) > 0 {
		message += ". Not now: " + strings.Join(p.Held, "; ")
	}
	return store.Event{
		Time: p.Plan.Time, Type: store.RemedyProposed, Severity: store.Info, Cluster: p.Cluster, Message: message,
		Data: map[string]any{"policy": p.Policy.Name, "action": p.Policy.Action, "command": p.Command, "held_back_by": p.Held, "unchecked": p.Unchecked},
	}
}

// triggerReasons maps each trigger that has no numeric condition to the reason that Summary gives for it.
var triggerReasons = map[string]string{"nospace": "the NOSPACE alarm is active", "learner": "a learner has caught up"}

// Summary describes the proposal in one line.
func (p *Proposal) Summary() string {
	var why []string
	if reason := triggerReasons[p.Policy.Trigger]; reason != "" {
		why = append(why, reason)
	}
	for _, f := range p.Figures {
		why = append(why, f.String())
	}

	text := "Policy " + p.Policy.Name + " would " + p.actionInWords()
	if len(why) > 0 {
		text += ", because " + strings.Join(why, " and ")
	}
	return text
}

// event returns an event about the remedy. Its message says who ran the remedy, and ends with outcome.
func (r *remedyRun) event(kind store.EventType, outcome string, now time.Time) store.Event {
	p := &r.proposal
	who := "unattended"
	if r.approved {
		who = "approved by " + r.requestedBy
	}
	return store.Event{
		Time: now.UTC(), Type: kind, Severity: store.Info, Cluster: p.Cluster,
		Message: "Policy " + p.Policy.Name + " (" + who + ") " + outcome,
		Data:    map[string]any{"policy": p.Policy.Name, "action": p.Policy.Action, "by": r.requestedBy},
	}
}

func (r *remedyRun) startEvent(now time.Time) store.Event {
	return r.event(store.RemedyStarted, "has started: "+r.proposal.actionInWords(), now)
}

// refusalEvent returns the event for an approval that has started nothing. It is no RemedyFailed, because the
// policy was not tried.
func (r *remedyRun) refusalEvent(reason error, now time.Time) store.Event {
	e := r.event(store.OperationFailed, "was refused: "+ops.FailureMessage(reason), now)
	e.Data["state"] = ops.RefusedState
	return e
}

func (p *Proposal) actionInWords() string { return strings.ReplaceAll(p.Policy.Action, "_", " ") }

// outcome returns the event and the audit log entry for a finished remedy. failure is "" if the remedy succeeded.
func (r *remedyRun) outcome(failure string, now time.Time) (store.Event, store.Change) {
	p := &r.proposal
	e := r.event(store.RemedySucceeded, "succeeded: "+p.actionInWords(), now)
	c := store.Change{
		Time: e.Time, User: r.requestedBy, Way: "remediation", Action: p.Policy.Action, Cluster: p.Cluster, Outcome: store.Done,
		Reason: "before: " + formatFigures(r.before) + "; after: " + formatFigures(r.after),
	}

	if failure != "" {
		e = r.event(store.RemedyFailed, "failed: "+failure, now)
		e.Severity = store.Warning
		e.Data["command"] = p.Command // The user can run this command to finish the remedy.
		c.Outcome, c.Reason = store.Failed, failure+"; "+c.Reason
	}
	e.Data["before"], e.Data["after"] = r.before, r.after
	return e, c
}

// formatFigures formats figures as a list of names and values, sorted by name.
func formatFigures(values map[string]float64) string {
	if len(values) == 0 {
		return "unknown"
	}

	parts := lists.Map(slices.Sorted(maps.Keys(values)), func(name string) string { return fmt.Sprintf("%s %.3g", name, values[name]) })
	return strings.Join(parts, ", ")
}
