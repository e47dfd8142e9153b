package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// backupInterval is the time between two checks of a cluster's backups.
const backupInterval = time.Minute

// backupCheckTimeout limits a backup check, in case the object store stops responding.
const backupCheckTimeout = 5 * time.Minute

// Backups is the result of the last check of a cluster's backups.
type Backups struct {
	backup.State
	// OK is true if the check succeeded. If it is false, State is empty.
	OK      bool
	Failure string // the error, if the check failed
	Denied  bool   // it failed because this process may not read the files
	// Proof is set if the configuration requires test restores.
	Proof bool
	List  []store.Backup // newest first
}

// ConfirmBackup makes the copy with the given time count as a new backup, if there is one. It is for a process that has
// just started, and has learnt that time from one that saw the cluster idle until then.
func (v *View) ConfirmBackup(taken, now time.Time) {
	if v.Backups == nil || !slices.ContainsFunc(v.Backups.NewerCopies, taken.Equal) {
		return
	}

	b := *v.Backups // All views share the original.
	b.Last, b.NewerCopies = taken, lists.Filter(b.NewerCopies, taken.Before)
	v.Backups = &b

	isAboutAge := func(f check.Finding) bool { return f.ID == check.SnapshotTooOld }
	v.Health.Findings = slices.DeleteFunc(slices.Clone(v.Health.Findings), isAboutAge)
	v.Health = v.Health.With(lists.Filter(check.Assess(v.Evidence(now)).Findings, isAboutAge)...)
}

// monitorBackups periodically checks the configured backups until ctx ends. A check can hang
// forever on a dead network file system, so it runs in a separate goroutine. A hung check blocks
// further checks with the same settings, because each would take up a thread, but it does not block shutdown.
func (m *monitor) monitorBackups(ctx context.Context, wg *sync.WaitGroup, scan func(context.Context, config.Backups, backup.Owner) *Backups) {
	stored := map[string]store.Backup{}
	owner := backup.Owner{Name: m.name}

	background.Repeat(ctx, wg, m.startOffset%backupInterval, func() time.Duration {
		cfg, _ := m.settings()
		v, observed := m.store.Latest()
		if !observed { // We need the cluster ID to recognise the cluster's backups.
			return time.Second
		}

		owner = backupOwner(v, owner)
		owner.Idle = m.idle.all()
		if cfg.Backups.Place != "" {
			owner.Configured = m.clusterNames()
			owner.Homes = lists.Map(cfg.Endpoints, func(endpoint string) backup.Home { return backup.HomeOf(endpoint, nil) })
		}

		checkCtx, cancel := context.WithCancel(ctx)
		defer cancel()
		result := make(chan *Backups, 1)
		go func(owner backup.Owner) { result <- scan(checkCtx, cfg.Backups, owner) }(owner)
		b, finished := m.awaitBackups(ctx, cfg.Backups, result)
		if !finished {
			return 0
		}

		m.backups.Store(b)
		if b != nil && b.OK {
			stored = m.persistBackups(b.List, stored)
		}
		return backupInterval
	})
}

// awaitBackups waits for the result of a check, and shows the backups as unreadable while it is overdue.
// It gives up when ctx ends or a reload has changed the settings.
func (m *monitor) awaitBackups(ctx context.Context, c config.Backups, result <-chan *Backups) (b *Backups, finished bool) {
	for waited := backupInterval; ; waited += backupInterval {
		select {
		case b = <-result:
			return b, ctx.Err() == nil
		case <-ctx.Done():
			return nil, false
		case <-time.After(backupInterval):
		}

		if current, _ := m.settings(); current.Backups != c {
			return nil, false
		}
		if waited > backupCheckTimeout {
			overdue := &Backups{Proof: c.Proven, Failure: fmt.Sprintf("reading %s has not finished after %s", c.Place, display.Duration(waited))}
			m.logBackups(c.Place, overdue)
			m.backups.Store(overdue)
		}
	}
}

// backupOwner returns the identity used to match backups to this cluster. If the round found no
// cluster ID, it returns the previous identity.
func backupOwner(v cluster.Verdict, before backup.Owner) backup.Owner {
	if v.MainCluster == 0 {
		return before
	}
	o := backup.Owner{Name: before.Name, ID: v.MainCluster.String(), Seen: v.Start}
	for m := range v.EachMember {
		if m.Status != nil && m.ClusterID == v.MainCluster {
			o.Revision = max(o.Revision, m.Status.Revision.Or(o.Revision))
		}
	}
	return o
}

// checkBackups scans the backup location and logs any changes. It returns nil if backups are not
// monitored.
func (m *monitor) checkBackups(ctx context.Context, c config.Backups, owner backup.Owner) *Backups {
	if !c.Watched || c.Place == "" {
		return nil
	}
	state, err := m.findBackups(ctx, c, owner)
	if err != nil {
		b := &Backups{Proof: c.Proven, Failure: err.Error(), Denied: errors.Is(err, fs.ErrPermission)}
		if ctx.Err() == nil {
			m.logBackups(c.Place, b)
		}
		return b
	}

	b := &Backups{State: state, OK: true, Proof: c.Proven}
	for _, f := range state.All {
		r := f.Record
		b.List = append(b.List, store.Backup{
			Time: r.TakenAt, Cluster: m.name, File: f.Name, By: r.By, Size: r.Size, SHA256: r.SHA256, Revision: r.Revision, Keys: r.Keys, Proven: r.ProvenAt,
		})
	}
	slices.SortStableFunc(b.List, func(a, b store.Backup) int { return b.Time.Compare(a.Time) })
	m.logBackups(c.Place, b)
	return b
}

// logBackups logs what has changed since the last check, so that a problem is not repeated
// every minute.
func (m *monitor) logBackups(place string, current *Backups) {
	log, last := m.log.With("place", place), cmp.Or(m.backups.Load(), &Backups{OK: true})
	if !current.OK {
		if last.OK {
			log.Warn("backups cannot be read", "err", current.Failure)
		}
		return
	}
	if !last.OK {
		log.Info("backups can be read again")
	}

	if len(current.Hazards) != len(last.Hazards) {
		for _, h := range current.Hazards {
			log.Warn("etcd-monitor's record files put another tool's backups at risk", "detail", h.Text, "remedy", "etcd-monitor ctl snapshot check moves them")
		}
	}
	for _, g := range changedGroups(current.Unread, last.Unread) {
		level := slog.LevelWarn
		if g.First.Reason == backup.Sealed {
			level = slog.LevelInfo
		}
		log.Log(context.Background(), level, "some files in the backup location cannot be read",
			"reason", g.First.Reason, "count", g.Count, "first", g.First.File, "detail", g.First.Text)
	}
	for _, g := range changedGroups(current.LeftOut, last.LeftOut) {
		level := slog.LevelInfo
		if current.Count == 0 || g.First.Reason.Misleading() {
			level = slog.LevelWarn
		}
		log.Log(context.Background(), level, "some files are not counted as backups",
			"reason", g.First.Reason, "count", g.Count, "first", g.First.File, "detail", g.First.Text)
	}
}

// changedGroups groups the notes by reason and returns the groups whose size has changed since the
// last check.
func changedGroups(current, last []backup.Note) []backup.Group {
	before := backup.Groups(last)
	return slices.DeleteFunc(backup.Groups(current), func(g backup.Group) bool {
		return slices.ContainsFunc(before, func(b backup.Group) bool { return b.First.Reason == g.First.Reason && b.Count == g.Count })
	})
}

// backupCache holds what one backup check passes on to the next.
type backupCache struct {
	finder      backup.Finder
	objectStore objectStore
}

// objectStore caches a connection to an object store, including the backup records already read
// through it.
type objectStore struct {
	cfg     config.Backups
	backend backup.Backend
}

// findBackups finds the backups of the cluster. The connection to an object store is kept until
// it fails.
func (m *monitor) findBackups(ctx context.Context, c config.Backups, owner backup.Owner) (backup.State, error) {
	ctx, cancel := context.WithTimeout(ctx, backupCheckTimeout)
	defer cancel()

	cache := cmp.Or(m.backupCache.Swap(nil), &backupCache{})
	defer m.backupCache.CompareAndSwap(nil, cache)

	backend := cache.objectStore.backend
	if backend == nil || cache.objectStore.cfg != c {
		var err error
		backend, err = objectstore.Find(c.Place, c.Store)
		if err != nil {
			return backup.State{}, err
		}
	}
	state, err := cache.finder.Scan(ctx, backend, owner)
	cache.objectStore = objectStore{}
	// Keep the cached records after a timeout too, so that the next check has less to read.
	if config.IsObjectAddress(c.Place) && (err == nil || ctx.Err() != nil) {
		cache.objectStore = objectStore{c, backend}
	}
	return state, cmp.Or(err, state.MountErr)
}

// persistBackups writes new and newly verified backups to the history, so that they are still
// listed after their files are deleted. It returns all current backups by ID.
func (m *monitor) persistBackups(list []store.Backup, stored map[string]store.Backup) map[string]store.Backup {
	current := make(map[string]store.Backup, len(list))
	for _, b := range list {
		current[b.ID()] = b
		if m.opts.Records == nil || stored[b.ID()] == b {
			continue
		}
		if r, err := b.Record(); err == nil { // JSON encoding cannot fail here.
			m.opts.Records.Keep(r)
		}
	}
	return current
}
