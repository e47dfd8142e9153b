package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const unlockHelp = "Release the lock left behind by a crashed operation. The lock prevents concurrent operations on the same cluster. " +
	"The lock's owner is printed first; make sure that its operation is no longer running."

// UnlockResult is the JSON output of the unlock command.
type UnlockResult struct {
	Holders  []ops.Holder `json:"holders"`
	Released bool         `json:"released"`
}

func addUnlock(cmd *kingpin.CmdClause, t *target) cli.Action {
	change := addChangeFlags(cmd, t)
	return func(ctx context.Context, stdout, stderr io.Writer) error {
		c, facts, err := t.open(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		holders, err := c.Holders(ctx)
		if err != nil {
			return err
		}

		text := stdout
		if t.output == "json" {
			text = stderr
		}
		released, err := change.releaseLock(ctx, c, holders, text, stderr)
		if change.dryRun && len(holders) > 0 {
			fmt.Fprintf(text, "If that operation is no longer running, release the lock with: %s unlock\n", facts.Ctl(nil))
		}

		if t.output != "json" {
			return err
		}
		return errors.Join(err, printJSON(stdout, UnlockResult{append([]ops.Holder{}, holders...), released}))
	}
}

// releaseLock prints the lock's holders to the writer text, and releases the lock if the user confirms.
func (f *changeFlags) releaseLock(ctx context.Context, c *ops.Cluster, holders []ops.Holder, text, stderr io.Writer) (released bool, err error) {
	for _, h := range holders {
		_, _ = fmt.Fprintf(text, "The lock is held by %s.\n", h)
	}
	switch {
	case len(holders) == 0:
		_, err = fmt.Fprintln(text, "The cluster is not locked.")
		return false, err
	case f.dryRun:
		return false, nil
	case !f.yes && !f.target.confirm(ctx, stderr):
		return false, f.target.notConfirmedError()
	}

	if err := c.Unlock(ctx, holders); err != nil {
		return false, err
	}
	_, err = fmt.Fprintln(text, "The lock was released.")
	return true, err
}
