package ops

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// The history of remedy runs is stored in the cluster, in a key or else in the name of a role (see notes.go).
// Only the holder of the cluster lock changes it.
const (
	attemptsKey        = "/etcd-monitor/remedies"
	attemptsRolePrefix = "etcd-monitor-remedies "
)

// Attempt is one run of a remedy, as stored in the cluster's remedy history.
type Attempt struct {
	Policy string    `json:"policy"`
	Begun  time.Time `json:"begun"`
	Helped bool      `json:"helped"` // whether the remedy fixed the problem; false if it has not finished

	// A stored attempt may lack the fields below.
	Ended   time.Time `json:"ended,omitzero"`
	Failure string    `json:"failure,omitempty"`
	By      string    `json:"by,omitempty"`
	Host    string    `json:"host,omitempty"`
}

// Open reports whether the attempt has no recorded result.
func (a Attempt) Open() bool { return !a.Helped && a.Ended.IsZero() }

// Record is the state that operations store in a cluster: the remedy history and the lock.
type Record struct {
	Attempts []Attempt // the remedy history, oldest first
	Holders  []Holder  // the lock holders; empty if the lock is free
}

// MaxFailures is the number of consecutive failures after which a policy stops. The remedy history keeps at
// least this many of each policy's latest attempts, regardless of their age.
const MaxFailures = 3

// WithAttempt returns the remedy history with next appended. It drops old attempts that count towards neither
// the daily limit nor [MaxFailures].
func WithAttempt(past []Attempt, next Attempt) []Attempt {
	kept := []Attempt{next}
	count := map[string]int{next.Policy: 1}
	for _, a := range slices.Backward(past) {
		count[a.Policy]++
		if count[a.Policy] <= MaxFailures || next.Begun.Sub(a.Begun) < 25*time.Hour { // a day, plus an hour for clock skew
			kept = append(kept, a)
		}
	}

	slices.Reverse(kept)
	return kept
}

// Record reads a cluster's remedy history and lock holders, using the operations credentials.
func (j *Jobs) Record(ctx context.Context, settings config.Cluster) (r Record, err error) {
	c, err := j.open(settings, "")
	if err != nil {
		return Record{}, err
	}
	defer c.Close()

	c.lastFacts = Facts{Verdict: c.looker.Observer.Observe(ctx).Verdict} // c is not shared, so no locking is needed.
	r, err = readRecord(ctx, c.attempts, c.Holders)
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		err = errNeedsRoot
	}
	return r, err
}

// readRecord reads the remedy history and the lock holders so that they are consistent with each other.
func readRecord(ctx context.Context, attempts func(context.Context) ([]Attempt, error), holders func(context.Context) ([]Holder, error)) (r Record, err error) {
	if r.Attempts, err = attempts(ctx); err != nil {
		return Record{}, err
	}
	if r.Holders, err = holders(ctx); err != nil {
		return Record{}, err
	}

	// Read the history again if its last attempt has no result. A remedy that finished between the two reads
	// would otherwise appear to have been killed, because the lock is by then free or held by another
	// operation.
	if n := len(r.Attempts); n > 0 && r.Attempts[n-1].Open() {
		r.Attempts, err = attempts(ctx)
	}
	return r, err
}

var errBadHistory = errors.New("the stored remedy history is invalid; delete it with `etcd-monitor remedies reset`")

// Forget deletes the remedy history, so that stopped policies can act again. It takes the lock, because a
// running remedy would write the history back.
func (c *Cluster) Forget(ctx context.Context) (err error) {
	if _, err := c.Observe(ctx); err != nil {
		return err
	}
	lock, err := c.lock(ctx, "reset remedies")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.release(context.WithoutCancel(ctx))) }()

	return c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		if _, err := conn.KV.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(attemptsKey)}); err != nil {
			return err
		}
		return dropRoles(ctx, conn, func(name string) bool { return strings.HasPrefix(name, attemptsRolePrefix) })
	})
}

// attempts implements clusterClient.
func (c *Cluster) attempts(ctx context.Context) ([]Attempt, error) {
	texts, err := c.readNotes(ctx, attemptsKey, attemptsRolePrefix)
	if err != nil {
		return nil, err
	}
	return newestHistory(texts)
}

// newestHistory parses the stored copies of the remedy history and returns the most recent copy. Several copies
// exist if a process was killed while it was replacing the history.
func newestHistory(texts []string) (list []Attempt, err error) {
	for _, text := range texts {
		var one []Attempt
		if json.Unmarshal([]byte(text), &one) != nil || len(one) == 0 {
			return nil, errBadHistory
		}
		if len(list) == 0 || recordedAfter(one[len(one)-1], list[len(list)-1]) {
			list = one
		}
	}
	return list, nil
}

// recordedAfter reports whether a was recorded after b. An attempt is recorded when it begins, when it ends, and once
// more if it is later found to have failed.
func recordedAfter(a, b Attempt) bool {
	return a.Begun.After(b.Begun) || a.Begun.Equal(b.Begun) && (b.Open() || a.Ended.After(b.Ended))
}

// saveAttempts implements clusterClient.
func (c *Cluster) saveAttempts(ctx context.Context, list []Attempt) error {
	text, err := json.Marshal(list)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	role := attemptsRolePrefix + string(text)
	inRole, err := c.storeNote(ctx, putKey(attemptsKey, string(text)), role)
	if err != nil {
		return err
	}

	return c.retry(ctx, func(ctx context.Context, conn *etcd.Conn) error {
		return dropRoles(ctx, conn, func(name string) bool {
			return strings.HasPrefix(name, attemptsRolePrefix) && (!inRole || name != role)
		})
	})
}
