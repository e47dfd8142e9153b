package ops

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// Only one operation may change a cluster at a time, no matter who starts it or where. The lock is stored in
// the cluster itself, without a lease. If the process crashes, the lock remains, with its holder's name and
// start time, until an operator has checked the cluster and removed it.
//
// The lock is stored as a note; see notes.go. An operation first creates its own lock and then checks whether
// another lock exists. If two operations start at the same time, at most one of them continues.
const (
	lockKey        = "/etcd-monitor/operation"
	lockRolePrefix = "etcd-monitor-operation "
)

// lockTimeout is the timeout for taking or releasing the lock. It allows for
// elections.
const lockTimeout = 20 * time.Second

// Holder identifies the operation that holds the lock of a cluster.
type Holder struct {
	ID        string    `json:"id"`
	Operation string    `json:"operation"`
	By        string    `json:"by"`
	Host      string    `json:"host"`
	Since     time.Time `json:"since"`
}

// storedHolder is the JSON content of a lock as stored in the cluster.
type storedHolder struct {
	Holder

	PID int `json:"pid,omitempty"` // 0 if the lock does not say
}

// String returns a human-readable description of the holder.
func (h Holder) String() string {
	if h.ID == "" {
		return "an unknown operation"
	}
	return fmt.Sprintf("%s (%s on %s, since %s)", h.Operation, h.By, h.Host, h.Since.Format(time.RFC3339))
}

// maxLockAge is the age at which a lock is reported as stale.
const maxLockAge = 15 * time.Minute

// IsStale reports whether a lock is so old that its operation has probably crashed. It uses the absolute
// age, so that a timestamp in the future cannot hide a stale lock for long.
func (h Holder) IsStale(now time.Time) bool { return now.Sub(h.Since).Abs() >= maxLockAge }

// awaitsOperator reports whether the operation has a step that ends only when the operator has started a member.
func (h Holder) awaitsOperator() bool {
	return h.Operation == AddToCluster{}.Name() || h.Operation == Replace{}.Name()
}

// Locked is the error returned if another operation holds the cluster lock.
type Locked struct {
	Holder Holder

	unlock string // the command that releases the lock
}

// Error implements error.
func (l Locked) Error() string {
	text := "another operation holds the cluster lock: " + l.Holder.String()
	if l.Holder.awaitsOperator() {
		text += "; it may be waiting for the new member: start that member, or interrupt the operation, which releases the lock"
	}
	return text + "; if it has crashed, release the lock with " + cmp.Or(l.unlock, new(Facts).quotedCommand("unlock"))
}

var errNeedsRoot = errors.New("permission denied: operations need an etcd user with the root role: " +
	"specify one with --user or under the operations key in the configuration")

// errLockLost is returned if our lock was released by someone else.
var errLockLost = errors.New("this operation's lock was released by someone else")

// releaseError is returned if our lock could not be released.
type releaseError struct{ error }

func (e releaseError) Unwrap() error { return e.error }

// lock is a cluster lock held by this process. It implements heldLock.
type lock struct {
	c    *Cluster
	text string // the Holder, as JSON
}

// lock takes the lock of the cluster.
func (c *Cluster) lock(ctx context.Context, operation string) (heldLock, error) {
	host, _ := os.Hostname()
	holder := Holder{ID: rand.Text(), Operation: operation, By: c.opts.By, Host: host, Since: time.Now().UTC().Truncate(time.Second)}
	text, err := json.Marshal(storedHolder{Holder: holder, PID: os.Getpid()})
	if err != nil {
		return nil, err
	}
	l := &lock{c: c, text: string(text)}

	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()

	// Deleting the remains of earlier locks also verifies that etcd accepts our requests. If this fails, our
	// lock has not been created yet, so there is nothing to release.
	err = c.retry(ctx, func(ctx context.Context, conn *etcd.Conn) error { return sweepTombstones(ctx, conn, lockKey) })
	if err != nil {
		return nil, c.explainReadError(err)
	}
	if operation == undeleteName {
		if err := c.unlockKilledUndelete(ctx, host); err != nil {
			return nil, fmt.Errorf("release any lock left by an undelete command that was killed: %w", err)
		}
	}

	err = l.store(ctx)
	if errors.Is(err, rpctypes.ErrPermissionDenied) { // The write was rejected, so there is no lock to release.
		return nil, errNeedsRoot
	}
	if err == nil {
		err = l.checkHeld(ctx)
	}
	if err == nil {
		return l, nil
	}

	if _, taken := errors.AsType[Locked](err); !taken {
		err = fmt.Errorf("acquire the cluster lock: %w", err)
	}
	// Release the lock, because the write may have succeeded despite the error.
	return nil, errors.Join(err, l.release(context.WithoutCancel(ctx)))
}

// unlockKilledUndelete releases a lock left by an undelete whose process on this host has exited. Unlike
// other operations, an interrupted undelete leaves nothing that an operator must check. The process could
// still be running in a container with the same host name. It would then stop at its next lock check, and
// neither process can overwrite a key.
func (c *Cluster) unlockKilledUndelete(ctx context.Context, host string) error {
	return c.unlockWhere(ctx, func(text string) bool {
		var h storedHolder
		return json.Unmarshal([]byte(text), &h) == nil && h.Operation == undeleteName && h.Host == host && h.PID > 0 && !processRuns(h.PID)
	})
}

// store writes the lock to the cluster. It waits for the response even if ctx is cancelled, because etcd could
// apply an abandoned write after the lock has been released.
func (l *lock) store(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockTimeout)
	defer cancel()

	_, err := l.c.storeNote(ctx, l.put, lockRolePrefix+l.text)
	return err
}

// put creates the lock key unless it already exists.
func (l *lock) put(ctx context.Context, c *etcd.Conn) error {
	_, err := c.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision(lockKey), "=", 0)).
		Then(clientv3.OpPut(lockKey, l.text)).
		Commit() // The response is ignored, because checkHeld later determines who owns the key.
	return err
}

// checkHeld implements heldLock. It returns an error unless our lock exists and is the only one.
func (l *lock) checkHeld(ctx context.Context) error {
	all, err := l.c.holders(ctx)
	if err != nil {
		return err
	}
	for _, text := range all {
		if text != l.text {
			return Locked{parseHolder(text), l.c.quotedCommand("unlock")}
		}
	}
	if len(all) == 0 {
		return errLockLost
	}
	return nil
}

// release implements heldLock. It never removes another operation's lock.
func (l *lock) release(ctx context.Context) error {
	if err := l.c.unlock(ctx, l.text); err != nil {
		return releaseError{fmt.Errorf("release the cluster lock: %w; the lock may still be held: "+
			"once the cluster has a quorum, release it with %s",
			err, l.c.quotedCommand("unlock"))}
	}
	return nil
}

// leftovers implements heldLock.
func (l *lock) leftovers(ctx context.Context) ([]string, error) {
	all, err := l.c.holders(ctx)
	if err != nil {
		return nil, err
	}

	left := l.c.deleteStaleNames(ctx)
	if slices.Contains(all, l.text) {
		left = append(left, "this operation's lock is still held: release it with "+l.c.quotedCommand("unlock"))
	}
	return left, nil
}

// holders returns the JSON text of every lock in the cluster. There may briefly be more than one, until the
// operation that lost the race has removed its lock.
func (c *Cluster) holders(ctx context.Context) ([]string, error) {
	return c.readNotes(ctx, lockKey, lockRolePrefix)
}

// unlock removes the lock with the given text, whether it is stored as a key or as a role.
func (c *Cluster) unlock(ctx context.Context, text string) error {
	return c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		if err := c.dropKey(ctx, conn, lockKey, text); err != nil {
			return err
		}
		if err := dropRoles(ctx, conn, func(name string) bool { return name == lockRolePrefix+text }); err != nil {
			return err
		}
		return sweepTombstones(ctx, conn, lockKey)
	})
}

// explainReadError explains why the lock could not be read.
func (c *Cluster) explainReadError(err error) error {
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		return errNeedsRoot
	}

	f := c.latestFacts()
	why := f.checkOperable()
	switch {
	case f.CannotConnect() && !errors.Is(err, context.Canceled): // err would only repeat that the connection or the login failed.
		return why
	case why != nil:
		return fmt.Errorf("read the cluster lock: %w; %w", err, why)
	}
	return fmt.Errorf("read the cluster lock: %w", err)
}

// quotedCommand formats a ctl command for this cluster in backticks, for use in a message.
func (c *Cluster) quotedCommand(command string) string {
	return (&Facts{Printed: c.opts.Printed}).quotedCommand(command)
}

// Holders returns the holders of the cluster lock. The result is empty if the lock is free.
func (c *Cluster) Holders(ctx context.Context) ([]Holder, error) {
	texts, err := c.holders(ctx)
	if err != nil {
		return nil, c.explainReadError(err)
	}
	return lists.Map(texts, parseHolder), nil
}

// Unlock releases the locks of these holders, as returned by Holders. Another
// operation that has started since keeps its lock.
func (c *Cluster) Unlock(ctx context.Context, dead []Holder) error {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	return c.unlockWhere(ctx, func(text string) bool { return slices.Contains(dead, parseHolder(text)) })
}

func (c *Cluster) unlockWhere(ctx context.Context, isDead func(text string) bool) error {
	texts, err := c.holders(ctx)
	if err != nil {
		return c.explainReadError(err)
	}

	for _, text := range lists.Filter(texts, isDead) {
		if err := c.unlock(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// parseHolder parses the text of a lock, which is untrusted input. It returns the zero Holder if the text is invalid.
func parseHolder(text string) Holder {
	var h Holder
	if json.Unmarshal([]byte(text), &h) != nil {
		return Holder{}
	}
	return h
}
