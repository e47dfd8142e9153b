package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// OwnPrefix is that of the keys which etcd-monitor writes for itself, such as the lock.
const OwnPrefix = "/etcd-monitor/"

const undeleteName = "undelete"

// IsLockKey reports whether a key is the lock of operations.
func IsLockKey(key []byte) bool { return string(key) == lockKey }

// IsUndeleteLock reports whether a value of the lock is that of [Undelete].
func IsUndeleteLock(value []byte) bool { return holderOf(string(value)).Operation == undeleteName }

// Undelete creates keys that were deleted. It never changes a key that exists. Package undelete
// chooses the keys.
type Undelete struct {
	Stages []KeyStage // in this order
	// WithoutLease creates a key without its lease if that ends before the key is written.
	// Otherwise, the key is left out.
	WithoutLease bool

	// These are passed on to the plan.
	Keys     KeyPlan
	Refusals []string
	Advice   []string
}

// KeyStage is a step of [Undelete]. No transaction has keys of two stages.
type KeyStage struct {
	Name string // what the keys are, such as "namespaces"; may be empty
	Keys []NewKey
	// Pause is how long to wait after the previous step, if there is one, so that watchers see its keys first.
	Pause time.Duration
}

// NewKey is a key to create.
type NewKey struct {
	Key   string
	Lease int64 // 0 for none
	Size  int   // of the value, in bytes
	Value func() ([]byte, error)
}

// KeyPlan is the part of a plan that concerns keys. Their names are those of [ShowKey].
type KeyPlan struct {
	// Source says where the values come from, for people.
	Source string `json:"source"`
	// Groups are the deletions in the history, the latest first.
	Groups []KeyGroup `json:"groups"`
	// Lists have the keys that are created, and those that are left out or need attention.
	Lists []KeyList `json:"lists"`
	// Command undoes the same deletions, whatever is deleted in the meantime. It is empty if no key is created.
	Command string `json:"command,omitempty"`
	// Choices is empty if it is clear which deletion is meant.
	Choices []KeyChoice `json:"choices,omitempty"`
}

// KeyChoice is a deletion, or a series of them, with the command that undoes it.
type KeyChoice struct {
	Text    string `json:"text"`
	Command string `json:"command"`
}

// KeyGroup describes keys that were deleted together.
type KeyGroup struct {
	Revision int64  `json:"revision"` // the first one that deleted any of them
	Keys     int    `json:"keys"`
	Missing  int    `json:"missing_keys"` // those that do not exist now
	First    string `json:"first_key"`
	Chosen   bool   `json:"chosen"`
	// UndatedUntil is not 0 if the keys were deleted at unknown revisions, from Revision to this one.
	UndatedUntil int64 `json:"undated_until,omitempty"`
}

// KeyList is a list of keys in a plan.
type KeyList struct {
	Name  string   `json:"name"`  // for programs, such as "lease_gone"
	Title string   `json:"title"` // for people
	Keys  []string `json:"keys"`
}

// KeyCounts says what has become of the keys of a step so far.
type KeyCounts struct {
	Planned int `json:"planned"`
	Created int `json:"created"`
	// Verified keys were read back with the same bytes. The others that were created had been
	// changed or deleted by another client by then.
	Verified  int `json:"verified"`
	Existed   int `json:"existed"`    // they have appeared since the plan, and were not changed
	LeaseGone int `json:"lease_gone"` // their lease has ended since the plan, and they were left out
	TooLarge  int `json:"too_large"`  // for a request to this cluster
}

// Handled returns the number of keys that are no longer waiting.
func (c KeyCounts) Handled() int { return c.Created + c.Existed + c.LeaseGone + c.TooLarge }

// ShowKey returns a key as it is if it is plain text, otherwise in quotes with the escapes of Go.
func ShowKey(key string) string {
	special := func(r rune) bool { return !strconv.IsPrint(r) || r == ' ' || r == '"' }
	if key == "" || !utf8.ValidString(key) || strings.ContainsFunc(key, special) {
		return strconv.Quote(key)
	}
	return key
}

// Name implements Operation.
func (Undelete) Name() string { return undeleteName }

// Plan implements Operation.
func (u Undelete) Plan(f Facts) Plan {
	p := newPlan(u, &f)
	p.Keys = &u.Keys
	p.Refusals = append(p.Refusals, u.Refusals...)
	p.Advice = append(p.Advice, u.Advice...)

	var space int64
	for _, stage := range u.Stages {
		if len(stage.Keys) == 0 {
			continue
		}
		if len(p.Steps) == 0 {
			stage.Pause = 0
		}
		s := p.step(CreateKeys, nil, stage.describe())
		s.Keys = &KeyCounts{Planned: len(stage.Keys)}
		s.creation = creation{waiting: stage.Keys, pause: stage.Pause, space: spaceOf(stage.Keys), withoutLease: u.WithoutLease, maxKeys: maxTxnKeys, maxBytes: maxTxnBytes}
		space += s.creation.space
	}
	if len(p.Steps) == 0 {
		return p
	}

	p.refuse(f.checkRoom(space))
	if i := slices.IndexFunc(f.Members, func(m cluster.Member) bool { return m.Status != nil && f.Quotas[m.ID].Bytes == 0 }); i >= 0 {
		p.advise(fmt.Sprintf("The quota of %s is unknown, so etcd's default of %s is assumed. "+
			"If that is wrong, set db_quota_bytes in the cluster's configuration.",
			f.Members[i].Label, display.Bytes(cluster.DefaultQuota)))
	}
	return p
}

func (s KeyStage) describe() string {
	var size int
	for _, k := range s.Keys {
		size += len(k.Key) + k.Size
	}

	text := "create " + display.Count(len(s.Keys), "key")
	if size >= 1<<10 {
		text += " (" + display.Bytes(float64(size)) + ")"
	}
	if s.Name != "" {
		text += ": " + s.Name
	}
	if s.Pause > 0 {
		text = fmt.Sprintf("wait %s, then %s", s.Pause, text)
	}
	return text
}

// spaceOf returns the maximum space that keys take in the database, in bytes. Each has its
// revisions and a header, and at worst they leave half of every page empty.
func spaceOf(keys []NewKey) (space int64) {
	for _, k := range keys {
		space += 2 * int64(len(k.Key)+k.Size+64)
	}
	return space
}

// checkRoom returns an error if a member cannot store that many more bytes within its quota.
func (f *Facts) checkRoom(space int64) error {
	remedy := "Freeing space compacts the history, so first save a backup with " + f.quoted("snapshot save FILE") +
		", then run " + f.quoted("repair nospace") + " or raise the quota, and then undelete with --from=FILE"
	if f.NoSpace() {
		return errors.New("the NOSPACE alarm is active, so etcd is rejecting writes. " + remedy)
	}

	for _, m := range f.Members {
		if m.Status == nil {
			continue // It will store the same as the others.
		}
		size, known := m.Status.DBSize.Get()
		if !known {
			return fmt.Errorf("the database size of %s is unknown", m.Label)
		}

		// Free pages may be too scattered for large values, so the file must also have room to grow
		// until the next check. Sizes lag behind the writes, by up to another round.
		needed := max(m.Status.DBInUse.Or(size)+space, size+min(space, 2*roundSpace))
		quota := f.Quotas[m.ID].Bytes
		switch {
		case float64(needed) < cmp.Or(quota, cluster.DefaultQuota):
		case quota == 0:
			return fmt.Errorf("the database of %s could grow to %s, and its quota is unknown (default: %s): "+
				"set db_quota_bytes in the cluster's configuration",
				m.Label, display.Bytes(float64(needed)), display.Bytes(cluster.DefaultQuota))
		default:
			return fmt.Errorf("the keys need up to %s, so the database of %s could grow to %s and reach its quota of %s. %s",
				display.Bytes(float64(space)), m.Label, display.Bytes(float64(needed)), display.Bytes(quota), remedy)
		}
	}
	return nil
}

// guardInterval is how often the size of the databases is read during a guarded snapshot.
const guardInterval = 50 * time.Millisecond

// GuardSnapshot calls take, which takes a snapshot. If that could fill a database (see
// [Facts.CheckSnapshotSpace]), it is cancelled as soon as one has used half of the room that it had left.
func (c *Cluster) GuardSnapshot(ctx context.Context, f *Facts, take func(context.Context) error) error {
	risk := f.CheckSnapshotSpace()
	if risk == nil {
		return take(ctx)
	}

	limits := map[cluster.ID]int64{}
	for _, m := range f.Members {
		if m.Status == nil {
			continue
		}
		size, known := m.Status.DBSize.Get()
		quota := int64(cmp.Or(f.Quotas[m.ID].Bytes, cluster.DefaultQuota))
		if !known || size >= quota {
			return fmt.Errorf("the database could reach its quota while the snapshot is being taken: %w", risk)
		}
		limits[m.ID] = size + (quota-size)/2
	}

	guarded, cancel := context.WithCancel(ctx)
	defer cancel()
	grown := make(chan error, 1)
	go func() {
		grown <- c.awaitGrowth(guarded, limits)
		cancel()
	}()

	err := take(guarded)
	cancel()
	if why := <-grown; why != nil && err != nil {
		return fmt.Errorf("the snapshot was aborted because %w. Stop the heaviest writers or raise the quota: %w", why, risk)
	}
	return err
}

// awaitGrowth returns an error when a database is larger than its limit or cannot be measured, and
// nil when ctx ends.
func (c *Cluster) awaitGrowth(ctx context.Context, limits map[cluster.ID]int64) error {
	for background.Sleep(ctx, guardInterval) {
		for id, limit := range limits {
			conn, err := c.conn(id)
			if err != nil {
				return err
			}

			status, failure := conn.Status(ctx)
			switch {
			case ctx.Err() != nil:
				return nil
			case failure != nil:
				return fmt.Errorf("the size of the database at %s is unknown (%s)", conn.URL, failure.Text)
			case status.DBSize.Or(limit) >= limit:
				return fmt.Errorf("the database at %s was growing towards the quota", conn.URL)
			}
		}
	}
	return nil
}
