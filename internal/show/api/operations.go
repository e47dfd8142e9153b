package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// Operations changes clusters. Every change is planned first, then started by a user.
type Operations interface {
	// Plan plans an operation for the current state of the cluster.
	Plan(ctx context.Context, c config.Cluster, by string, o ops.Operation) (ops.Job, error)
	// StartThen starts running a plan on a cluster, and returns without waiting for it to finish. It calls
	// onDone with the operation's error, or nil, when the operation has ended.
	StartThen(c config.Cluster, id, by string, onDone func(error)) (ops.Job, error)
	// List lists the plans and operations, newest first.
	List() []ops.Job
	// Cancel stops an operation after its current step. It returns false if the operation is not running.
	Cancel(id string) bool
}

// operationRequest is the body of a request to plan an operation on a cluster.
type operationRequest struct {
	ops.Request

	Cluster string `json:"cluster"`
}

// planOperation creates a plan. It changes nothing, but it reads the cluster with the credentials for
// operations, so it requires the same permission as running the plan.
func (a *api) planOperation(w http.ResponseWriter, r *http.Request) error {
	q := a.newRequest(r)
	var b operationRequest
	if err := q.parseBody(w, &b, &b.Cluster); err != nil {
		return err
	}
	c, err := a.clusterToChange(r, b.Cluster, b.Membership())
	if err != nil {
		return err
	}

	var defaults config.Defragment
	if f := a.Configuration(); f != nil {
		defaults = f.Defragment()
	}
	o, err := b.Parse(defaults)
	if err != nil {
		return newProblem(http.StatusBadRequest, "invalid_parameter", "%s", err)
	}

	job, err := a.Operations.Plan(r.Context(), c, callerName(r), o)
	if err != nil {
		return newProblem(http.StatusBadGateway, "cluster_unreachable", "%s", err)
	}
	auditRecordOf(r).Reason = describeJob(&job)
	return a.sendCreated(w, job, "/operations/"+job.ID, http.StatusCreated)
}

// clusterToChange returns the configuration of the named cluster, or an error if the caller may not change
// it. Membership changes require the admin role.
func (a *api) clusterToChange(r *http.Request, name string, membership bool) (config.Cluster, error) {
	if err := a.authorizeChange(r, name); err != nil {
		return config.Cluster{}, err
	}
	c, ok := a.configOf(name)
	if !ok {
		return c, a.newRequest(r).mapError(fleet.ErrUnknownCluster)
	}
	may := rightsOf(r)
	return c, may.require(!membership || may.hasRole(name, c.Labels, config.Admin), "changing cluster membership requires the admin role (api.auth.bindings)")
}

// configOf returns the configuration of a cluster; ok is false if there is none.
func (a *api) configOf(name string) (c config.Cluster, ok bool) {
	return lists.Find(a.Fleet.Configs(), func(c config.Cluster) bool { return c.Name == name })
}

func callerName(r *http.Request) string { return cmp.Or(httpserver.CallerOf(r.Context()).Name, "api") }

// sendCreated responds with a newly created resource, and sets the Location header to path, which is relative
// to the API root.
func (a *api) sendCreated(w http.ResponseWriter, v any, path string, code int) error {
	e, err := encode(v)
	if err != nil {
		return err
	}
	w.Header().Set("Location", a.Prefix+apiRoot+path)
	w.Header().Set("Content-Type", e.contentType)
	w.WriteHeader(code)
	_, _ = w.Write(e.body)
	return nil
}

var errNoOperation = newProblem(http.StatusNotFound, "", "there is no such operation, or it was deleted")

// jobOf returns an operation that the caller may see.
func (a *api) jobOf(id string) (job ops.Job, ok bool) {
	return lists.Find(a.Operations.List(), func(j ops.Job) bool { return j.ID == id })
}

// redacted removes the key prefixes from an operation unless the caller of r may change the cluster.
func (a *api) redacted(r *http.Request, job ops.Job) ops.Job {
	if a.requireOperatorOn(rightsOf(r), job.Cluster) != nil {
		job.Plan.KeyUsage = ops.KeyUsage{}
	}
	return job
}

func (a *api) operations(q *apiRequest) (any, error) {
	list := lists.Map(a.Operations.List(), func(job ops.Job) ops.Job { return a.redacted(q.Request, job) })
	return counted("operations", list), nil
}

func (a *api) getOperation(q *apiRequest) (any, error) {
	job, ok := a.jobOf(q.PathValue("id"))
	if !ok {
		return nil, errNoOperation
	}
	return a.redacted(q.Request, job), nil
}

// startOperation runs a plan.
func (a *api) startOperation(w http.ResponseWriter, r *http.Request) error {
	job, ok := a.jobOf(r.PathValue("id"))
	if !ok {
		return errNoOperation
	}
	c, err := a.clusterToChange(r, job.Cluster, job.Plan.Membership())
	if err != nil {
		return err
	}

	auditRecordOf(r).Reason = describeJob(&job)
	job, err = a.Operations.StartThen(c, job.ID, callerName(r), a.resultAuditor(w, r, &job))
	switch {
	case errors.Is(err, ops.ErrNoJob):
		return errNoOperation
	case err != nil:
		return newProblem(http.StatusConflict, "operation_refused", "%s", err)
	}
	return a.sendCreated(w, job, "/operations/"+job.ID, http.StatusAccepted)
}

func (a *api) cancelOperation(w http.ResponseWriter, r *http.Request) error {
	job, ok := a.jobOf(r.PathValue("id"))
	if !ok {
		return errNoOperation
	}
	if _, err := a.clusterToChange(r, job.Cluster, false); err != nil {
		return err
	}
	if !a.Operations.Cancel(job.ID) {
		return newProblem(http.StatusConflict, "not_running", "the operation is not running")
	}
	auditRecordOf(r).Reason = describeJob(&job)
	w.WriteHeader(http.StatusNoContent)
	return nil
}
