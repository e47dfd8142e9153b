package store

import (
	"cmp"
	"crypto/rand"
	"slices"
	"strconv"
	"sync"
	"time"
)

// Outcome is the result of an attempted change in the audit log.
type Outcome string

// All outcomes.
const (
	Done    Outcome = "done"
	Refused Outcome = "refused" // the caller lacks the permission
	Failed  Outcome = "failed"  // the caller has the permission, but the change did not work
)

// Change is a change that a user made or tried to make.
type Change struct {
	ID      uint64
	Time    time.Time
	User    string // "" if the caller was not authenticated
	Way     string // how the caller was authenticated
	Action  string // method and route
	Cluster string // "" if no cluster is involved or it was not yet known when the change was refused
	From    string // address of the caller
	Outcome Outcome
	Status  int    // HTTP status of the response
	Reason  string // why it was refused or failed
	Request string // request ID; "" if there is none
}

// maxAuditEntries is how many changes by authenticated users are kept. The same number is kept separately for
// unauthenticated callers.
const maxAuditEntries = 1000

// Audit is the in-memory audit log of recent changes. Unauthenticated callers cannot evict the entries of
// authenticated users. It is safe for concurrent use.
type Audit struct {
	processID string // distinguishes our changes from those of other processes
	keeper    Keeper // persists changes; may be nil

	mu                       sync.Mutex // guards the fields below
	lastID                   uint64     // last ID used
	authenticated, anonymous ring[Change]
}

// NewAudit returns an empty Audit. IDs are derived from the start time, so they are larger than those of the
// previous process. If k is not nil, changes are also persisted through it.
func NewAudit(start time.Time, k Keeper) *Audit {
	return &Audit{
		processID: rand.Text()[:8], keeper: k, lastID: firstID(start),
		authenticated: ring[Change]{max: maxAuditEntries}, anonymous: ring[Change]{max: maxAuditEntries},
	}
}

// Add stores a change and assigns its ID.
func (a *Audit) Add(c Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lastID++
	c.ID = a.lastID
	a.push(c)
	if a.keeper == nil {
		return
	}
	if r, err := NewRecord(ChangeKind, strconv.FormatUint(c.ID, 10)+"-"+a.processID, c.Time, c.Cluster, c.User, c); err == nil {
		a.keeper.Keep(r)
	}
}

// Refill inserts changes from earlier processes before those of this process, as far as capacity allows. They
// must be sorted by time.
func (a *Audit) Refill(changes []Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	newer := slices.Concat(a.authenticated.all(), a.anonymous.all())
	first := a.lastID + 1
	for _, c := range newer {
		first = min(first, c.ID)
	}
	a.authenticated, a.anonymous = ring[Change]{max: maxAuditEntries}, ring[Change]{max: maxAuditEntries}
	for _, c := range append(renumberBelow(changes, first, func(c *Change) *uint64 { return &c.ID }), newer...) {
		a.push(c)
	}
}

func (a *Audit) push(c Change) {
	if c.User == "" {
		a.anonymous.push(c)
	} else {
		a.authenticated.push(c)
	}
}

// List returns all stored changes, newest first.
func (a *Audit) List() []Change {
	a.mu.Lock()
	defer a.mu.Unlock()
	list := slices.Concat(a.authenticated.all(), a.anonymous.all())
	slices.SortFunc(list, func(x, y Change) int { return cmp.Compare(y.ID, x.ID) })
	return list
}
