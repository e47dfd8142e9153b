package fleet

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// backupInterval is the time between two checks of a cluster's backups.
const backupInterval = time.Minute

// backupCheckTimeout ends a check of backups in an object store that no longer answers.
const backupCheckTimeout = 5 * time.Minute

// Backups is the result of the last check of a cluster's backups.
type Backups struct {
	backup.State
	OK      bool   // the check succeeded; otherwise State is empty
	Failure string // why it did not
	// Proof is set if the configuration requires test restores.
	Proof bool
	List  []store.Backup // newest first
}

// monitorBackups checks the backups until ctx ends, if any are configured. They may
// be on a network file system whose server has gone away, and then a check can
// hang forever. So a running check delays the next one, but not the end.
func (m *monitor) monitorBackups(ctx context.Context, wg *sync.WaitGroup) {
	kept := map[string]store.Backup{}
	owner := backup.Owner{Name: m.name}

	background.Repeat(ctx, wg, m.turn%backupInterval, func() time.Duration {
		cfg, _ := m.settings()
		v, observed := m.store.Latest()
		if !observed { // it is not known yet which backups belong to the cluster
			return time.Second
		}

		owner = ownerOf(v, owner)
		if cfg.Backups.Place != "" {
			owner.Configured = m.configured()
		}

		checked := make(chan *Backups, 1)
		go func() { checked <- m.checkBackups(ctx, cfg.Backups, owner) }()
		select {
		case <-ctx.Done():
		case b := <-checked:
			m.mu.Lock()
			m.backups = b
			m.mu.Unlock()
			if b != nil && b.OK {
				kept = m.keepBackups(b.List, kept)
			}
		}
		return backupInterval
	})
}

// ownerOf returns what identifies the backups of the cluster: as before, if no member
// answered.
func ownerOf(v cluster.Verdict, before backup.Owner) backup.Owner {
	if v.MainCluster == 0 {
		return before
	}
	o := backup.Owner{Name: before.Name, ID: v.MainCluster.String(), Seen: v.Start}
	for i := range v.Members {
		if m := &v.Members[i]; m.Status != nil && m.ClusterID == v.MainCluster {
			o.Revision = max(o.Revision, m.Status.Revision.Or(o.Revision))
		}
	}
	return o
}

// checkBackups returns nil if no backups are configured.
func (m *monitor) checkBackups(ctx context.Context, c config.Backups, of backup.Owner) *Backups {
	if !c.Watched || c.Place == "" {
		return nil
	}
	state, err := m.findBackups(ctx, c, of)
	if err != nil {
		b := &Backups{Proof: c.Proven, Failure: err.Error()}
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
func (m *monitor) logBackups(place string, now *Backups) {
	log, last := m.log.With("place", place), m.lastBackups()
	if last == nil {
		last = &Backups{OK: true}
	}
	if !now.OK {
		if last.OK {
			log.Warn("backups cannot be read", "err", now.Failure)
		}
		return
	}
	if !last.OK {
		log.Info("backups can be read again")
	}

	if len(now.Hazards) != len(last.Hazards) {
		for _, h := range now.Hazards {
			log.Warn("etcd-monitor's record files put another tool's backups at risk", "detail", h.Text, "remedy", "etcd-monitor ctl snapshot check moves them")
		}
	}
	for _, g := range newGroups(now.Unread, last.Unread) {
		level := slog.LevelWarn
		if g.First.Reason == backup.Sealed {
			level = slog.LevelInfo
		}
		log.Log(context.Background(), level, "some files in the backup location cannot be read",
			"reason", g.First.Reason, "count", g.Count, "first", g.First.File, "detail", g.First.Text)
	}
	for _, g := range newGroups(now.LeftOut, last.LeftOut) {
		level := slog.LevelInfo
		if now.Count == 0 || g.First.Reason.Foreign() {
			level = slog.LevelWarn
		}
		log.Log(context.Background(), level, "some files are not counted as backups",
			"reason", g.First.Reason, "count", g.Count, "first", g.First.File, "detail", g.First.Text)
	}
}

// newGroups returns the groups of notes whose size has changed.
func newGroups(now, last []backup.Note) []backup.Group {
	before := backup.Groups(last)
	return slices.DeleteFunc(backup.Groups(now), func(g backup.Group) bool {
		return slices.ContainsFunc(before, func(b backup.Group) bool { return b.First.Reason == g.First.Reason && b.Count == g.Count })
	})
}

// objectStore is a connection to an object store, with the records that were read.
type objectStore struct {
	of config.Backups
	at backup.Backend
}

// findBackups finds the backups of the cluster. The connection to an object store is kept until
// it fails.
func (m *monitor) findBackups(ctx context.Context, c config.Backups, of backup.Owner) (backup.State, error) {
	ctx, cancel := context.WithTimeout(ctx, backupCheckTimeout)
	defer cancel()
	at := m.objectStore.at
	if at == nil || m.objectStore.of != c {
		var err error
		at, err = objectstore.Find(c.Place, c.Store)
		if err != nil {
			return backup.State{}, err
		}
	}
	state, err := m.finder.Scan(ctx, at, of)
	m.objectStore = objectStore{}
	if config.IsObjectAddress(c.Place) && (err == nil || ctx.Err() != nil) { // after a timeout, the next check needs less time
		m.objectStore = objectStore{c, at}
	}
	return state, err
}

// keepBackups stores the backups that are new, or that were proven since, so that
// they are known when their files are gone. It returns all of them by ID.
func (m *monitor) keepBackups(list []store.Backup, kept map[string]store.Backup) map[string]store.Backup {
	now := make(map[string]store.Backup, len(list))
	for _, b := range list {
		now[b.ID()] = b
		if m.opts.Records == nil || kept[b.ID()] == b {
			continue
		}
		if r, err := b.Record(); err == nil { // cannot fail: it can be encoded as JSON
			m.opts.Records.Keep(r)
		}
	}
	return now
}

func (m *monitor) lastBackups() *Backups {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.backups
}
