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
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// OwnPrefix is the prefix of the keys that etcd-monitor writes for its own use, such as the lock.
const OwnPrefix = "/etcd-monitor/"

const undeleteName = "undelete"

// IsLockKey reports whether key is the key that stores the cluster lock.
func IsLockKey(key []byte) bool { return string(key) == lockKey }

// IsUndeleteLock reports whether a value of the lock key was written by an [Undelete] operation.
func IsUndeleteLock(value []byte) bool { return parseHolder(string(value)).Operation == undeleteName }

// Undelete recreates deleted keys. It never changes an existing key. Package undelete selects the keys.
type Undelete struct {
	Stages []KeyStage // executed in order
	// WithoutLease creates a key without a lease if its lease expires or is revoked before the key is
	// written. Otherwise, such a key is skipped.
	WithoutLease bool

	// The fields below are copied to the plan.
	Keys     KeyPlan
	Refusals []string
	Advice   []string
}

// KeyStage is a group of keys that [Undelete] creates in one step. A transaction never mixes keys from
// different stages.
type KeyStage struct {
	Name string // what the keys are, such as "namespaces"; may be empty
	Keys []NewKey
	// Pause is how long to wait after the previous stage, so that watchers see that stage's keys first. It is
	// ignored if there is no previous step.
	Pause time.Duration
}

// NewKey is a key to create.
type NewKey struct {
	Key   string
	Lease int64 // 0 for none
	Size  int   // the size of the value, in bytes
	Value func() ([]byte, error)
}

// KeyPlan is the part of a plan that describes keys. All key names in it are formatted by [FormatKey].
type KeyPlan struct {
	// Source is a human-readable description of where the values come from.
	Source string `json:"source"`
	// Groups are the deletions in the history, the latest first.
	Groups []KeyGroup `json:"groups"`
	// Lists contains the keys that will be created, and the keys that are skipped or need attention.
	Lists []KeyList `json:"lists"`
	// Command is a command line that undoes exactly these deletions, even if more keys are deleted in the
	// meantime. It is empty if the plan creates no keys.
	Command string `json:"command,omitempty"`
	// Choices lists the deletions to choose from. It is empty if the intended deletion is unambiguous.
	Choices []KeyChoice `json:"choices,omitempty"`
}

// KeyChoice is a deletion, or a series of them, with the command that undoes it.
type KeyChoice struct {
	Text    string `json:"text"`
	Command string `json:"command"`
}

// KeyGroup describes keys that were deleted together.
type KeyGroup struct {
	Revision int64  `json:"revision"` // the first revision that deleted any of the keys
	Keys     int    `json:"keys"`
	Missing  int    `json:"missing_keys"` // how many of the keys do not currently exist
	First    string `json:"first_key"`
	Chosen   bool   `json:"chosen"`
	// UndatedUntil is non-zero if the exact revisions of the deletions are unknown. They then lie between
	// Revision and UndatedUntil.
	UndatedUntil int64 `json:"undated_until,omitempty"`
}

// KeyList is a list of keys in a plan.
type KeyList struct {
	Name  string   `json:"name"`  // a machine-readable name, such as "lease_gone"
	Title string   `json:"title"` // a human-readable heading
	Keys  []string `json:"keys"`
}

// KeyCounts counts a step's keys by their outcome so far.
type KeyCounts struct {
	Planned int `json:"planned"`
	Created int `json:"created"`
	// Verified counts the created keys that were read back unchanged. The remaining created keys had already
	// been changed or deleted by another client when they were read back.
	Verified  int `json:"verified"`
	Existed   int `json:"existed"`    // skipped because they were created after planning
	LeaseGone int `json:"lease_gone"` // skipped because their lease ended after planning
	TooLarge  int `json:"too_large"`  // skipped because they exceed the request size limit
}

// Handled returns the number of keys that have been created or skipped.
func (c KeyCounts) Handled() int { return c.Created + c.Existed + c.LeaseGone + c.TooLarge }

// FormatKey formats a key for display. Plain text is returned unchanged, and anything else as a quoted Go string.
func FormatKey(key string) string {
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
		s := p.addStep(CreateKeys, nil, stage.describe())
		s.Keys = &KeyCounts{Planned: len(stage.Keys)}
		s.creation = keyCreation{pendingKeys: stage.Keys, pause: stage.Pause, neededBytes: estimateSpace(stage.Keys), withoutLease: u.WithoutLease, maxKeys: maxTxnKeys, maxBytes: maxTxnBytes}
		space += s.creation.neededBytes
	}
	if len(p.Steps) == 0 {
		return p
	}

	p.refuse(f.checkQuotaHeadroom(space))
	if i := slices.IndexFunc(f.Members, func(m cluster.Member) bool { return m.Status != nil && f.Quotas[m.ID].Bytes == 0 }); i >= 0 {
		p.advise(fmt.Sprintf("The quota of %s is unknown, so etcd's default of %s is assumed. "+
			"If that is wrong, set db_quota_bytes in the cluster's configuration.",
			f.Members[i].Label, display.Bytes(cluster.DefaultQuota)))
	}
	return p
}

func (s KeyStage) describe() string {
	size := lists.Sum(s.Keys, func(k NewKey) int { return len(k.Key) + k.Size })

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

// estimateSpace returns an upper bound on the database space that the keys take, in bytes. It allows for each key's
// revisions and header, and for the worst case in which every page is half empty.
func estimateSpace(keys []NewKey) int64 {
	return lists.Sum(keys, func(k NewKey) int64 { return 2 * int64(len(k.Key)+k.Size+64) })
}

// roomAdvice explains how to make room for the keys without losing them.
func (f *Facts) roomAdvice() string {
	outage := ""
	if f.voterCount() < 3 { // So few voters cannot spare one for a defragmentation.
		outage = " --allow-outage"
	}

	free := f.quotedCommand("repair nospace" + outage)
	if !f.NoSpace() { // Without the alarm, that command does nothing.
		free = f.quotedCommand("compaction --keep-revisions=0") + " and " + f.quotedCommand("defrag --min-gain=0"+outage)
	}
	return "Raise the quota, or free space. That compacts the history, so first save a backup with " +
		f.quotedCommand("snapshot save --leave-room FILE") + ". Then run " + free +
		", and undelete with --from=FILE, unless the keys come from another backup"
}

// checkQuotaHeadroom returns an error if a member cannot store that many more bytes within its quota.
func (f *Facts) checkQuotaHeadroom(space int64) error {
	remedy := f.roomAdvice()
	if f.NoSpace() {
		return errors.New("the NOSPACE alarm is active, so etcd is rejecting writes. " + remedy)
	}

	for _, m := range f.Members {
		if m.Status == nil {
			continue // Assume that an unresponsive member stores as much as the others.
		}
		size, known := m.Status.DBSize.Get()
		if !known {
			return fmt.Errorf("the database size of %s is unknown", m.Label)
		}

		// Free pages may be too fragmented for large values, so the file must also have room to grow until
		// the next check. Allow for two rounds of transactions, because the reported size can be one round
		// out of date.
		needed := max(m.Status.DBInUse.Or(size)+space, size+min(space, 2*maxRoundBytes))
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

// sizePollInterval is how often the database sizes are polled while [Cluster.GuardSnapshot] takes a snapshot.
const sizePollInterval = 50 * time.Millisecond

// GuardSnapshot calls take, which must take a snapshot. If the snapshot could fill a database (see
// [Facts.CheckSnapshotSpace]), GuardSnapshot cancels it as soon as any database has used half of the space
// that remained below its quota.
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

// awaitGrowth polls the database sizes. It returns an error as soon as a database reaches its limit or cannot
// be measured, and nil when ctx ends.
func (c *Cluster) awaitGrowth(ctx context.Context, limits map[cluster.ID]int64) error {
	for background.Sleep(ctx, sizePollInterval) {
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
