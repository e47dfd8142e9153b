package fleet

// This file stores what the exporter remembers of a cluster, and loads it after a restart.

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Without the memory, a monitor would list an old fault once more, and one dead endpoint as an outage. So while the
// database is opening, the record waits for recallGrace, or for blindRecallGrace if nothing responds.
const recallGrace, blindRecallGrace = 2 * time.Second, 2 * time.Minute

// recallState says how far the loading of the memory has come.
type recallState struct {
	began time.Time
	// loaded is closed when the memory has been read, or if there is none. Nothing is stored until then.
	loaded chan struct{}

	mu         sync.Mutex // guards the fields below
	loadedAt   time.Time  // zero until loaded is closed
	hasGivenUp bool       // the record has begun without the memory
}

func (r *recallState) begin(hasStore bool) {
	r.began, r.loaded = time.Now(), make(chan struct{})
	if !hasStore {
		r.finish()
	}
}

func (r *recallState) finish() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.loadedAt.IsZero() {
		r.loadedAt = time.Now()
		close(r.loaded)
	}
}

func (r *recallState) isLoaded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.loadedAt.IsZero()
}

// covers reports whether a round had the memory, or must do without it.
func (r *recallState) covers(v *cluster.Verdict) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	hadMemory := !r.loadedAt.IsZero() && !v.Start.Before(r.loadedAt)
	waited := v.Start.Sub(r.began)
	r.hasGivenUp = r.hasGivenUp || (!hadMemory && ((v.Up && waited >= recallGrace) || waited >= blindRecallGrace))
	return hadMemory || r.hasGivenUp
}

// savedMemory is what was last stored.
type savedMemory struct {
	owner  store.MemoryOwner
	memory cluster.Memory
	at     time.Time
}

// endpointSetting returns what the user has set for the endpoints, not what discovery has made of it.
func endpointSetting(c *config.Cluster) string {
	return fmt.Sprintf("%q %q %q %q", slices.Sorted(slices.Values(c.Endpoints)), c.DNSSRV, c.DNSSRVName, c.TargetsFile)
}

func (m *monitor) memoryOwner() store.MemoryOwner {
	cfg, _ := m.settings()
	return store.MemoryOwner{Cluster: m.name, Setting: endpointSetting(&cfg), Host: m.opts.Host}
}

// awaitRecall waits for the memory during the first moments of the monitor, and reports whether it has been read.
func (m *monitor) awaitRecall(ctx context.Context) bool {
	ctx, cancel := context.WithDeadline(ctx, m.recall.began.Add(maxLoadWait))
	defer cancel()
	background.Await(ctx, m.recall.loaded)
	return m.recall.isLoaded()
}

// loadMemory reads the stored memory, unless that has been done. It returns false if the archive could not be read.
func (m *monitor) loadMemory(ctx context.Context) bool {
	if m.recall.isLoaded() {
		return true
	}

	owner := m.memoryOwner()
	records, err := m.opts.Archive.Records(ctx, store.RecordFilter{Kind: store.MemoryKind, ID: owner.RecordID()})
	if err != nil { // The storage layer reports its failures.
		m.log.Debug("stored memory of the cluster is not available yet", "err", err)
		return false
	}

	for _, r := range records {
		memory, err := store.DecodeMemory(owner, r)
		if err != nil {
			m.log.Warn("failed to decode the stored memory of the cluster; its members must be found again", "err", err)
		}
		m.resume(&memory)
	}
	m.recall.finish()
	return true
}

// inheritMemory continues with what the monitor knew that a reload replaces.
func (m *monitor) inheritMemory(old *monitor) {
	old.recordMu.Lock()
	old.flushJournal()
	memory := old.memory()
	old.recordMu.Unlock()

	if len(memory.Members) > 0 {
		m.resume(&memory)
		m.journal.remembered = false // Nothing has been missed. No round is running yet, so this needs no lock.
		m.recall.finish()
	}
}

// resume goes on from a memory, unless the rounds have already found a member.
func (m *monitor) resume(memory *cluster.Memory) {
	m.observer.Recall(*memory)

	m.recordMu.Lock()
	defer m.recordMu.Unlock()
	j := &m.journal
	if len(j.state.members) > 0 {
		return
	}

	listed, labels := faults{}, memory.Labels()
	j.state.members = map[cluster.ID]memberState{}
	for i, member := range memory.List() {
		state := memberState{label: labels[member.ID], started: member.Started()}
		if since := memory.Members[i].DownSince; !since.IsZero() {
			state.up, listed[fault{store.MemberDown, member.ID}] = cluster.Known(false), since
		}
		j.state.members[member.ID] = state
	}

	if since := memory.QuorumLostSince; !since.IsZero() {
		j.remembersLostQuorum, listed[fault{kind: store.QuorumLost}] = true, since
	}
	if since := memory.UnreachableSince; !since.IsZero() {
		j.state.up, listed[fault{kind: store.ClusterUnreachable}] = cluster.Known(false), since
	}

	j.track, j.remembered = memory.Track(), len(memory.Members) > 0
	j.listed.Store(&listed)
}

// memory returns what is to be remembered. The caller must hold recordMu.
func (m *monitor) memory() cluster.Memory {
	memory, listed, leader := m.observer.Memory(), m.journal.faults(), m.journal.track.Leader()
	memory.Leader, memory.Term = leader.Leader, leader.Term
	memory.QuorumLostSince, memory.UnreachableSince = listed[fault{kind: store.QuorumLost}], listed[fault{kind: store.ClusterUnreachable}]
	for i := range memory.Members {
		member := &memory.Members[i]
		member.DownSince = listed[fault{store.MemberDown, member.ID}]
	}
	return memory
}

// persistMemory stores the memory if it has changed, or might otherwise expire. The caller must hold recordMu.
func (m *monitor) persistMemory() {
	if m.opts.Records == nil || !m.recall.isLoaded() || m.retired.Load() { // A successor may have stored its own.
		return
	}

	current, saved := savedMemory{owner: m.memoryOwner(), memory: m.memory(), at: time.Now()}, &m.savedMemory
	isUnchanged := current.owner == saved.owner && reflect.DeepEqual(current.memory, saved.memory)
	if isUnchanged && current.at.Sub(saved.at) < markRefresh {
		return
	}

	*saved = current
	if r, err := store.MemoryRecord(current.owner, current.at, current.memory); err == nil { // JSON encoding cannot fail here.
		m.opts.Records.Keep(r)
	}
}
