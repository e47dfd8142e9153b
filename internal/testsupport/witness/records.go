package witness

import (
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// record is the outcome of one request.
type record struct {
	kind        string
	sent, ended time.Time
	err         error
	status      *pb.StatusResponse
}

// hasLatency reports whether the request was answered or timed out. Any other failure has no latency.
func (r record) hasLatency() bool {
	return r.err == nil || strings.Contains(r.err.Error(), "timed out")
}

// recent returns the requests of one kind that ended within the last period.
func (w *Witness) recent(kind string, period time.Duration) (found []record) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.records {
		if r.kind == kind && time.Since(r.ended) <= period {
			found = append(found, r)
		}
	}
	return found
}

// statuses returns the successful Status requests within the last period.
func (w *Witness) statuses(period time.Duration) []record {
	return slices.DeleteFunc(w.recent(Status, period), func(r record) bool { return r.err != nil })
}

// Latencies returns the sorted latencies, in seconds, of one kind of request within the last period.
func (w *Witness) Latencies(kind string, period time.Duration) (seconds []float64) {
	for _, r := range w.recent(kind, period) {
		if r.hasLatency() {
			seconds = append(seconds, r.ended.Sub(r.sent).Seconds())
		}
	}
	slices.Sort(seconds)
	return seconds
}

// Requests counts all requests of the last period, and those that failed.
func (w *Witness) Requests(period time.Duration) (all, failed float64) {
	for _, kind := range w.opts.Kinds {
		for _, r := range w.recent(kind, period) {
			all++
			if r.err != nil {
				failed++
			}
		}
	}
	return all, failed
}

// Latest returns the member's last status.
func (w *Witness) Latest() *pb.StatusResponse {
	answers := w.statuses(requestTimeout)
	return answers[len(answers)-1].status
}

// Growth returns how fast the database's total size and in-use size grew during the last period, in bytes per second.
func (w *Witness) Growth(period time.Duration) (file, inUse float64) {
	answers := w.statuses(period)
	first, last := answers[0], answers[len(answers)-1]
	seconds := last.ended.Sub(first.ended).Seconds()

	file = float64(last.status.GetDbSize()-first.status.GetDbSize()) / seconds
	inUse = float64(last.status.GetDbSizeInUse()-first.status.GetDbSizeInUse()) / seconds
	return file, inUse
}

// LeaderChanges returns the number of new Raft terms that had a leader within the last period.
func (w *Witness) LeaderChanges(period time.Duration) int {
	terms := map[uint64]bool{}
	for _, r := range w.statuses(period) {
		if r.status.GetLeader() != 0 {
			terms[r.status.GetRaftTerm()] = true
		}
	}
	return len(terms) - 1
}

// Stalls counts how often the member left serializable reads unanswered for at least the given length.
func (w *Witness) Stalls(length, period time.Duration) (n int) {
	var lastEnd time.Time
	for _, r := range w.recent(Serializable, period) {
		long := r.err == nil && r.ended.Sub(r.sent) >= length
		if long && r.sent.After(lastEnd) {
			lastEnd = r.ended
			n++
		}
	}
	return n
}
