package ops

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// maxJobs is the maximum number of jobs kept in memory. Running jobs are never dropped.
	maxJobs = 50
	// MaxPlanAge is the age after which a plan can no longer be started, because the cluster may have changed
	// since it was made.
	MaxPlanAge = 15 * time.Minute
)

// Planned is the state of a job that has not been started.
const Planned = "planned"

// Job is an operation that was requested through the API. It begins as a plan;
// once started, it also has a result.
type Job struct {
	ID      string    `json:"id"`
	Cluster string    `json:"cluster"`
	By      string    `json:"by"`
	State   string    `json:"state"` // planned, running, done, failed, cancelled
	Created time.Time `json:"created"`
	Plan    Plan      `json:"plan"`
	Result  *Result   `json:"result"` // null until the job is started

	operation Operation
	cancel    context.CancelFunc
}

// Errors returned by the methods of [Jobs].
var (
	ErrNoJob          = errors.New("no such operation; it may have been deleted")
	ErrAlreadyStarted = errors.New("the operation was already started")
	ErrPlanTooOld     = errors.New("the plan is older than 15 minutes: create a new one")
	ErrNoOperations   = errors.New("no operations credentials are configured for the cluster")
	ErrStopping       = errors.New("etcd-monitor is stopping")
)

// Jobs plans and runs the operations that are requested through the API. It is
// safe for concurrent use. The lock in the cluster prevents them from running at
// the same time as other operations or each other.
type Jobs struct {
	log         *slog.Logger
	events      *store.Events
	baseCtx     context.Context // the parent context of all running jobs
	cancel      context.CancelFunc
	runningJobs sync.WaitGroup

	mu   sync.Mutex // guards jobs and the cancellation of base, after which no job starts
	jobs []*Job     // oldest first
}

// NewJobs returns an empty Jobs. It adds the start and the result of each job to events, which may be nil.
func NewJobs(log *slog.Logger, events *store.Events) *Jobs {
	j := &Jobs{log: log, events: events}
	j.baseCtx, j.cancel = context.WithCancel(context.Background())
	return j
}

// Stop cancels all running jobs and waits for each to finish its current step.
func (j *Jobs) Stop() {
	j.mu.Lock()
	j.cancel()
	j.mu.Unlock()
	j.runningJobs.Wait()
}

// Plan plans an operation for the current state of a cluster.
func (j *Jobs) Plan(ctx context.Context, c config.Cluster, by string, o Operation) (Job, error) {
	cluster, err := j.open(c, by)
	if err != nil {
		return Job{}, err
	}
	defer cluster.Close()

	f, err := cluster.Observe(ctx)
	if err != nil {
		return Job{}, err
	}
	p := cluster.Plan(ctx, o, f, func(err error) {
		j.log.Warn("failed to find the largest key prefixes", "cluster", c.Name, "err", err)
	})

	job := &Job{ID: rand.Text(), Cluster: c.Name, By: by, State: Planned, Created: time.Now().UTC().Truncate(time.Millisecond), Plan: p, operation: o}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.jobs = append(j.jobs, job)
	j.prune()
	return *job, nil
}

// open opens the cluster with the credentials for operations.
func (j *Jobs) open(c config.Cluster, by string) (*Cluster, error) {
	c, ok := c.ForOperations()
	if !ok {
		return nil, ErrNoOperations
	}
	return Open(Options{Cluster: c, By: by, Logger: j.log})
}

// prune drops the oldest jobs that are not running. The caller holds mu.
func (j *Jobs) prune() {
	for i := 0; len(j.jobs) > maxJobs && i < len(j.jobs); {
		if j.jobs[i].State == Running {
			i++
			continue
		}
		j.jobs = slices.Delete(j.jobs, i, i+1)
	}
}

// StartThen runs a planned job in the background and returns immediately. When the job finishes, it calls
// onDone, if there is one, with the operation's error or nil.
func (j *Jobs) StartThen(c config.Cluster, id, by string, onDone func(error)) (Job, error) {
	j.mu.Lock()
	defer j.mu.Unlock()

	job := j.find(id)
	switch {
	case job == nil || job.Cluster != c.Name:
		return Job{}, ErrNoJob
	case j.baseCtx.Err() != nil:
		return Job{}, ErrStopping
	case job.State != Planned:
		return Job{}, ErrAlreadyStarted
	}

	cluster, err := j.admit(job, c, by)
	if err != nil {
		j.publish(job, job.refusalEvent(by, err))
		return Job{}, err
	}
	j.publish(job, job.startEvent(by))

	ctx, cancel := context.WithCancel(j.baseCtx)
	job.State, job.By, job.cancel = Running, by, cancel
	j.runningJobs.Go(func() {
		defer cancel()
		defer cluster.Close()

		r, err := cluster.Run(ctx, job.operation, job.Plan, func(r Result) { j.setResult(job, r) })
		j.setResult(job, r)
		j.publish(job, job.endEvent(by, r, err))
		j.log.Info("operation ended", "cluster", job.Cluster, "operation", r.Operation, "state", r.State, "by", by, "gained_bytes", r.Gained, "err", err)
		if onDone != nil {
			onDone(err)
		}
	})
	return *job, nil
}

// admit opens the cluster for a job, unless its plan must not run.
func (j *Jobs) admit(job *Job, c config.Cluster, by string) (*Cluster, error) {
	switch {
	case time.Since(job.Created) > MaxPlanAge:
		return nil, ErrPlanTooOld
	case !job.Plan.Allowed():
		return nil, Refused{job.Plan}
	}
	return j.open(c, by)
}

func (j *Jobs) setResult(job *Job, r Result) {
	j.mu.Lock()
	defer j.mu.Unlock()
	job.State, job.Result = r.State, &r
}

// find returns the job, or nil if there is none. The caller holds mu.
func (j *Jobs) find(id string) *Job {
	return lists.First(j.jobs, func(job *Job) bool { return job.ID == id })
}

// List returns the stored jobs, newest first.
func (j *Jobs) List() []Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	list := lists.MapNonNil(j.jobs, func(job *Job) Job { return *job })
	slices.Reverse(list)
	return list
}

// Busy reports whether a job is running on that cluster.
func (j *Jobs) Busy(cluster string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.ContainsFunc(j.jobs, func(job *Job) bool { return job.Cluster == cluster && job.State == Running })
}

// Cancel ends a job after its current step. It returns false if the job is not
// running.
func (j *Jobs) Cancel(id string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	job := j.find(id)
	if job == nil || job.State != Running {
		return false
	}
	job.cancel()
	return true
}
