package observe

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// revisionCheckBudget limits the time spent re-reading suspicious revisions. Once it is used up,
	// only the passes required to confirm a finding are run.
	revisionCheckBudget = time.Second
	// revisionCheckTimeout is the timeout for a whole revision check. It is long because two passes
	// over five members take 20 round trips.
	revisionCheckTimeout = 8 * time.Second
)

// Mark returns the cluster's revision high-water mark and the related findings.
func (o *Observer) Mark() cluster.RevisionMark {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.mark
}

// Resume merges in a revision high-water mark saved by a previous process or Observer.
func (o *Observer) Resume(stored cluster.RevisionMark) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mark = o.mark.Resume(stored)
}

// checkRevisions compares the round's revisions with the high-water mark and returns any new
// findings. It sends requests only to confirm a suspicious revision. These requests have a separate
// deadline, because one hanging member could use up the deadline of every round.
func (r *round) checkRevisions(result *Round) []cluster.RevisionFinding {
	check := r.mark.Check(result.Observation, &result.Verdict)
	return r.observer.settleRevisions(&check, result.Verdict.MainCluster, lists.Map(r.queries, func(q *query) *endpoint { return q.endpoint }))
}

// CompareRevisions settles at once whether the members of a finished round have diverged, which otherwise takes
// several rounds. It sends requests only if their revisions differed. Mark has the result.
func (o *Observer) CompareRevisions(r Round) {
	if check := cluster.CheckAtOnce(r.Observation, &r.Verdict); check.NeedsPass(false) {
		o.settleRevisions(&check, r.Verdict.MainCluster, o.currentEndpoints())
	}
}

// settleRevisions reads the members' revisions again for as long as the check needs it. It then updates the
// high-water mark, and returns the new findings.
func (o *Observer) settleRevisions(check *cluster.RevisionCheck, clusterID cluster.ID, endpoints []*endpoint) []cluster.RevisionFinding {
	if check.NeedsPass(false) {
		o.confirmRevisions(check, clusterID, endpoints)
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	mark, newFindings := o.mark.Next(check, time.Now())
	o.mark = mark
	return newFindings
}

// confirmRevisions re-reads the members' revisions until check.NeedsPass returns false.
func (o *Observer) confirmRevisions(check *cluster.RevisionCheck, clusterID cluster.ID, endpoints []*endpoint) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(o.ctx, revisionCheckTimeout)
	defer cancel()

	members := &revisionReader{cluster: clusterID, endpoints: map[cluster.ID]*endpoint{}}
	for id, url := range check.Endpoints {
		if e, found := lists.Find(endpoints, func(e *endpoint) bool { return e.URL == url }); found {
			members.endpoints[id] = e
		}
	}

	for check.NeedsPass(time.Since(began) > revisionCheckBudget) {
		check.Passes = append(check.Passes, members.pass(ctx))
	}
}

// revisionReader reads the revisions of members. A member that fails once is not asked again.
type revisionReader struct {
	cluster cluster.ID

	mu        sync.Mutex // guards the field below
	endpoints map[cluster.ID]*endpoint
}

// remaining returns the members that have not failed.
func (r *revisionReader) remaining() []cluster.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.endpoints))
}

// pass runs one confirmation pass. For each member, it reads that member's revision and then reads
// all the others concurrently.
func (r *revisionReader) pass(ctx context.Context) (pass []cluster.Comparison) {
	for _, id := range r.remaining() {
		first, ok := r.read(ctx, id)
		if !ok {
			continue
		}

		others := slices.DeleteFunc(r.remaining(), func(other cluster.ID) bool { return other == id })
		readings := make([]cluster.Reading, len(others))
		var wg sync.WaitGroup
		for i, other := range others {
			wg.Go(func() { readings[i], _ = r.read(ctx, other) })
		}
		wg.Wait()

		readings = slices.DeleteFunc(readings, func(r cluster.Reading) bool { return r.Member == 0 })
		pass = append(pass, cluster.Comparison{First: first, Others: readings})
	}
	return pass
}

// read returns the member's current revision, or false on failure. If the read is denied, it uses
// Status instead. This is safe because etcd checks permissions only after the member has caught up,
// so the Status is at least as recent as the read would have been.
func (r *revisionReader) read(ctx context.Context, id cluster.ID) (cluster.Reading, bool) {
	r.mu.Lock()
	e := r.endpoints[id]
	r.mu.Unlock()
	if e == nil {
		return cluster.Reading{}, false
	}

	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	a := cluster.Answer{Read: e.ConfirmingRead(ctx)}
	if a.Read.Outcome == cluster.ReadDenied {
		a.Status, a.StatusFailure = e.Status(ctx)
	}
	if reading, ok := a.Reading(r.cluster); ok && reading.Member == id {
		return reading, true
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.endpoints, id)
	return cluster.Reading{}, false
}
