package fleet

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// markRefresh is how often an unchanged high-water mark or memory is saved again to keep it from expiring.
const markRefresh = 24 * time.Hour

// storedMark tracks the persisted copy of the cluster's revision high-water mark. The exporter
// often restarts together with etcd, and without this copy it could not detect that the cluster was
// restored in the meantime.
type storedMark struct {
	// loaded is true once the stored high-water mark has been read. Nothing is saved until then, to
	// avoid overwriting it.
	loaded atomic.Bool
	// foreign is true if the stored mark may belong to another cluster. See inherit.
	foreign bool

	mu      sync.Mutex // guards the fields below
	saved   cluster.RevisionMark
	savedAt time.Time
}

// loadMark loads the stored revision high-water mark, if there is one. It returns false if the
// archive could not be read.
func (m *monitor) loadMark(ctx context.Context) bool {
	if m.opts.Archive == nil || m.opts.Records == nil || m.mark.foreign {
		m.mark.loaded.Store(true)
		return true
	}

	records, err := m.opts.Archive.Records(ctx, store.RecordFilter{Kind: store.MarkKind, ID: m.name})
	// Log only at debug level, because the storage layer already reports its failures.
	if err != nil {
		m.log.Debug("stored revision high-water mark is not available yet", "err", err)
		return false
	}

	marks := store.DecodeRecords[cluster.RevisionMark](records)
	if len(marks) < len(records) {
		m.log.Warn("failed to decode the stored revision high-water mark; a restore from before startup will go undetected")
	}
	for _, mark := range marks {
		m.observer.Resume(mark)
	}
	m.mark.loaded.Store(true)
	return true
}

// inherit copies the memory, the revision high-water mark and the lease count from the old monitor, which may be nil.
// It is needed when a reload replaces a monitor, for example after a password change.
//
// They are not copied if all endpoints have changed. A matching cluster ID would not prove that
// it is the same cluster, because all single-member clusters with etcd's default flags share one
// ID.
func (m *monitor) inherit(old *monitor) {
	if old == nil {
		return
	}

	before, _ := old.settings()
	current, _ := m.settings()
	if endpointSetting(&before) == endpointSetting(&current) {
		m.inheritMemory(old)
	}

	shared := func(e string) bool { return slices.Contains(before.Endpoints, e) }
	if slices.Equal(before.Endpoints, current.Endpoints) || slices.ContainsFunc(current.Endpoints, shared) {
		m.observer.Resume(old.observer.Mark())
		m.leases.inherit(&old.leases)
		m.availability.inherit(&old.availability)
		return
	}

	// The same goes for the stored mark, unless the endpoints are discovered and so cannot be compared.
	m.mark.foreign = len(before.Endpoints) > 0 && len(current.Endpoints) > 0
}

// persistMark saves the revision high-water mark if it has changed or was last saved more than
// markRefresh ago.
func (m *monitor) persistMark() {
	if m.opts.Records == nil || !m.mark.loaded.Load() {
		return
	}

	m.mark.mu.Lock()
	defer m.mark.mu.Unlock()
	mark, saved := m.observer.Mark(), &m.mark.saved
	same := mark.Cluster == saved.Cluster && mark.Revision == saved.Revision && slices.Equal(mark.Findings, saved.Findings)
	if len(mark.Read) == 0 || same && time.Since(m.mark.savedAt) < markRefresh {
		return
	}

	m.mark.saved, m.mark.savedAt = mark, time.Now()
	if r, err := store.MarkRecord(m.name, m.mark.savedAt, mark); err == nil { // JSON encoding cannot fail here.
		m.opts.Records.Keep(r)
	}
}

// revisionEvents returns an event for each new finding of a round.
func revisionEvents(v *cluster.Verdict, findings []cluster.RevisionFinding) []event {
	var events []event
	for _, f := range findings {
		kind, member := store.RevisionWentBack, ""
		if f.Member != 0 {
			kind, member = store.MemberDataDiffers, v.LabelOf(f.Member)
		}
		e := newEvent(kind, member, f.Describe(member), slog.Int64("revision", f.Revision), slog.Int64("expected", f.Expected))
		events = append(events, e.at(f.First, v.Cluster))
	}
	return capEvents(events)
}
