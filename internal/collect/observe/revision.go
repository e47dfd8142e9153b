package observe

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// checkPatience is how long a check of the revision may begin passes that are optional.
	checkPatience = time.Second
	// checkLimit bounds the whole check. Two passes over five members take 20 round trips.
	checkLimit = 8 * time.Second
)

// Mark returns the highest revision that the cluster has returned, with the findings about it.
func (c *Observer) Mark() cluster.RevisionMark {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.mark
}

// Resume continues from the mark of an earlier process.
func (c *Observer) Resume(stored cluster.RevisionMark) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mark = c.mark.Resume(stored)
}

// checkRevisions compares the revisions of a round with the mark, and returns the new findings.
// It makes requests only to confirm a suspicion. These have a deadline of their own: one member
// that hangs can use up the time of every round.
func (r *round) checkRevisions(result *Round) []cluster.RevisionFinding {
	check := r.mark.Check(result.Observation, &result.Verdict)
	if check.NeedsPass(false) {
		r.confirm(&check, result.Verdict.MainCluster)
	}

	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	mark, news := r.c.mark.Next(&check, time.Now())
	r.c.mark = mark
	return news
}

// confirm makes the passes that the check needs.
func (r *round) confirm(check *cluster.RevisionCheck, of cluster.ID) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(r.c.ctx, checkLimit)
	defer cancel()

	members := &revisionReader{cluster: of, endpoints: map[cluster.ID]*endpoint{}}
	for id, url := range check.Endpoints {
		if i := slices.IndexFunc(r.asked, func(q *question) bool { return q.e.URL == url }); i >= 0 {
			members.endpoints[id] = r.asked[i].e
		}
	}

	for check.NeedsPass(time.Since(began) > checkPatience) {
		check.Passes = append(check.Passes, members.pass(ctx))
	}
}

// revisionReader reads the revisions of members. A member that fails once is not asked again.
type revisionReader struct {
	cluster cluster.ID

	mu        sync.Mutex // guards the field below
	endpoints map[cluster.ID]*endpoint
}

// left returns the members that have not failed.
func (r *revisionReader) left() []cluster.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.endpoints))
}

// pass reads each member in turn and, right after each, all the others at once.
func (r *revisionReader) pass(ctx context.Context) (pass []cluster.Comparison) {
	for _, id := range r.left() {
		first, ok := r.read(ctx, id)
		if !ok {
			continue
		}

		others := slices.DeleteFunc(r.left(), func(other cluster.ID) bool { return other == id })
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

// read returns the revision of a member, or zero and false. etcd denies a read only after the
// member has caught up, so a Status that follows it is no older than the read would have been.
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
