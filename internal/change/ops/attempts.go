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

// The last remedies are a note beside the lock, whose holder alone changes them.
const (
	attemptsKey  = "/etcd-monitor/remedies"
	attemptsRole = "etcd-monitor-remedies "
)

// Attempt is a remedy that was begun, as it is kept in the cluster.
type Attempt struct {
	Policy string    `json:"policy"`
	Begun  time.Time `json:"begun"`
	Helped bool      `json:"helped"` // false also while it runs, and if the process was killed

	// Release 0.1.0 has not recorded the other fields.
	Ended   time.Time `json:"ended,omitzero"`
	Failure string    `json:"failure,omitempty"`
	By      string    `json:"by,omitempty"`
	Host    string    `json:"host,omitempty"`
}

// Open reports whether no result of the attempt is recorded.
func (a Attempt) Open() bool { return !a.Helped && a.Ended.IsZero() }

// Record is what a cluster keeps about operations.
type Record struct {
	Attempts []Attempt // the last remedies, oldest first
	Holders  []Holder  // of the lock; none if it is free
}

// MaxFailures is the number of failures in a row after which a policy stops. The record keeps as
// many attempts of each policy, however old they are.
const MaxFailures = 3

// WithAttempt returns the record of remedies with one more, and without those that no limit needs
// any longer.
func WithAttempt(past []Attempt, next Attempt) []Attempt {
	kept := []Attempt{next}
	count := map[string]int{next.Policy: 1}
	for _, a := range slices.Backward(past) {
		count[a.Policy]++
		if count[a.Policy] <= MaxFailures || next.Begun.Sub(a.Begun) < 25*time.Hour { // a day, and an hour for other clocks
			kept = append(kept, a)
		}
	}

	slices.Reverse(kept)
	return kept
}

// Record reads the record of a cluster, with the login for operations.
func (j *Jobs) Record(ctx context.Context, settings config.Cluster) (r Record, err error) {
	c, err := j.open(settings, "")
	if err != nil {
		return Record{}, err
	}
	defer c.Close()

	c.last = Facts{Verdict: c.observer.Observe(ctx).Verdict} // Nobody else has this Cluster.
	r, err = readRecord(ctx, c.attempts, c.Holders)
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		err = errNeedsRoot
	}
	return r, err
}

// readRecord reads the two parts of a record so that they fit together.
func readRecord(ctx context.Context, attempts func(context.Context) ([]Attempt, error), holders func(context.Context) ([]Holder, error)) (r Record, err error) {
	if r.Attempts, err = attempts(ctx); err != nil {
		return Record{}, err
	}
	if r.Holders, err = holders(ctx); err != nil {
		return Record{}, err
	}

	// A remedy that has ended between the two reads would look as if it had been killed, whether
	// the lock is free by then or has passed to another operation.
	if n := len(r.Attempts); n > 0 && r.Attempts[n-1].Open() {
		r.Attempts, err = attempts(ctx)
	}
	return r, err
}

var errBadRecord = errors.New("the stored remedy history is invalid; delete it with `etcd-monitor remedies reset`")

// Forget removes the record of the last remedies, so that policies which were stopped can act
// again. It takes the lock, because a remedy that is running would write the record back.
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
		return dropRoles(ctx, conn, func(name string) bool { return strings.HasPrefix(name, attemptsRole) })
	})
}

// attempts implements clusterClient.
func (c *Cluster) attempts(ctx context.Context) ([]Attempt, error) {
	texts, err := c.readNotes(ctx, attemptsKey, attemptsRole)
	if err != nil {
		return nil, err
	}
	return newest(texts)
}

// newest returns the record with the latest attempt. There are several if the process was
// killed while it replaced one.
func newest(texts []string) (list []Attempt, err error) {
	for _, text := range texts {
		var one []Attempt
		if json.Unmarshal([]byte(text), &one) != nil || len(one) == 0 {
			return nil, errBadRecord
		}
		if len(list) == 0 || later(one[len(one)-1], list[len(list)-1]) {
			list = one
		}
	}
	return list, nil
}

// later reports whether a was recorded after b. An attempt is recorded at its beginning and at its
// end, and once more if it turns out to have failed after all.
func later(a, b Attempt) bool {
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
	role := attemptsRole + string(text)
	inRole, err := c.storeNote(ctx, putKey(attemptsKey, string(text)), role)
	if err != nil {
		return err
	}

	return c.retry(ctx, func(ctx context.Context, conn *etcd.Conn) error {
		return dropRoles(ctx, conn, func(name string) bool { return strings.HasPrefix(name, attemptsRole) && (!inRole || name != role) })
	})
}
