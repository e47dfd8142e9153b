package ops

// This file describes jobs as events. The start has an event of its own, so that it is listed before the
// elections and pauses that the job causes.

import (
	"errors"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// RefusedState is the state in the event of a job that was not allowed to change anything.
const RefusedState = "refused"

// publish adds an event about a job. A remedy has its own events, which also say whether it has helped.
func (j *Jobs) publish(job *Job, e store.Event) {
	if _, isRemedy := job.operation.(Remedy); !isRemedy {
		j.events.Add(e)
	}
}

// event returns an event about the job. Its message ends with outcome.
func (job *Job) event(kind store.EventType, by, state, outcome string) store.Event {
	subject := job.Plan.Operation
	if members := job.Plan.Members(); len(members) > 0 {
		subject += " (" + strings.Join(members, ", ") + ")"
	}
	return store.Event{
		Time: time.Now().UTC(), Type: kind, Severity: store.Info, Cluster: job.Cluster,
		Message: "The operation " + subject + " by " + by + " " + outcome,
		Data:    map[string]any{"id": job.ID, "operation": job.Plan.Operation, "by": by, "state": state},
	}
}

func (job *Job) startEvent(by string) store.Event {
	return job.event(store.OperationStarted, by, Running, "has started")
}

func (job *Job) refusalEvent(by string, reason error) store.Event {
	return job.event(store.OperationFailed, by, RefusedState, "was refused: "+FailureMessage(reason))
}

// endEvent returns the event for the result of a job. Only a failure is a warning, because a refusal and a
// cancellation are intended.
func (job *Job) endEvent(by string, r Result, err error) store.Event {
	_, isLocked := errors.AsType[Locked](err)
	_, isUnsafe := errors.AsType[Refused](err)

	switch {
	case r.State == Done:
		outcome := "succeeded after " + display.Seconds(r.Took)
		if r.Gained > 0 {
			outcome += ", and freed " + display.Bytes(float64(r.Gained))
		}
		return job.event(store.OperationSucceeded, by, Done, outcome)
	case r.State == Cancelled:
		return job.event(store.OperationFailed, by, Cancelled, "was "+r.Error)
	case isLocked || isUnsafe:
		return job.refusalEvent(by, err)
	}

	e := job.event(store.OperationFailed, by, Failed, "failed: "+FailureMessage(err))
	e.Severity = store.Warning
	return e
}
