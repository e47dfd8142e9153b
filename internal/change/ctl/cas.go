package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// ExitNotSwapped is the exit code if the key does not have the expected value.
const ExitNotSwapped = 3

const casHelp = "Compare and swap: set a key to a new value if it still has the old one. " +
	"Prints true or false. The key keeps its lease. Exit codes: 0 swapped, 1 failed, 3 the key has a different value."

type cas struct {
	target      *target
	key         string
	values      []string
	absent      bool
	revision    int64
	hasRevision bool // whether --prev-revision was given
}

func addCAS(cmd *kingpin.CmdClause, t *target) cli.Action {
	c := &cas{target: t}
	cmd.Arg("KEY", "The key.").Required().StringVar(&c.key)
	cmd.Arg("VALUES", "OLD and NEW, or only NEW with --absent or --prev-revision. "+
		"If NEW is omitted, it is read from standard input.").StringsVar(&c.values)
	cmd.Flag("absent", "Write only if the key does not exist.").BoolVar(&c.absent)
	cmd.Flag("prev-revision", "Write only if the key was last modified at this revision (mod_revision in the output of get -w json).").
		PlaceHolder("N").IsSetByUser(&c.hasRevision).Int64Var(&c.revision)
	return c.run
}

// request builds the compare-and-swap request from the flags and arguments. It reads the new value from standard
// input if that argument is omitted.
func (c *cas) request() (ops.Swap, error) {
	s := ops.Swap{Key: c.key, Absent: c.absent, Revision: c.revision}
	values := c.values
	switch {
	case c.absent && c.hasRevision:
		return s, cli.UsageError(errors.New("--absent and --prev-revision cannot be combined"))
	case c.hasRevision && c.revision < 1:
		return s, cli.UsageError(errors.New("--prev-revision must be at least 1; use --absent if the key does not exist"))
	case !c.absent && !c.hasRevision:
		if len(values) == 0 {
			return s, cli.UsageError(errors.New("OLD is missing"))
		}
		s.Old, values = values[0], values[1:]
	}

	switch len(values) {
	case 0:
		if c.target.stdin == nil {
			return s, cli.UsageError(errors.New("NEW is missing"))
		}
		text, err := io.ReadAll(c.target.stdin)
		if err != nil {
			return s, fmt.Errorf("standard input: %w", err)
		}
		if len(text) == 0 { // The command that feeds the pipe has probably failed.
			return s, cli.UsageError(errors.New(`NEW is missing and standard input is empty; to store an empty value, pass "" as NEW`))
		}
		s.New = string(text)
	case 1:
		s.New = values[0]
	default:
		return s, cli.UsageError(fmt.Errorf("unexpected argument %q", values[1]))
	}
	return s, nil
}

func (c *cas) run(ctx context.Context, stdout, _ io.Writer) error {
	s, err := textfile.Await(ctx, c.request)
	if err != nil {
		return err
	}

	cluster, err := c.target.cluster(ctx)
	if err != nil {
		return err
	}
	r, err := ops.CompareAndSwap(ctx, cluster, s, c.target.commandTimeout)
	if err != nil {
		return err
	}

	if c.target.output == "json" {
		err = json.NewEncoder(stdout).Encode(r)
	} else {
		_, err = fmt.Fprintln(stdout, r.Swapped)
	}

	switch {
	case err != nil:
		return fmt.Errorf("cannot write to standard output: %w", err)
	case r.Swapped:
		return nil
	case c.absent:
		return cli.ExitError(ExitNotSwapped, fmt.Errorf("the key %s already exists, with revision %d", c.key, r.ModRevision))
	case r.ModRevision == 0:
		return cli.ExitError(ExitNotSwapped, fmt.Errorf("there is no key %s", c.key))
	}
	return cli.ExitError(ExitNotSwapped, fmt.Errorf("the key %s has changed: its revision is %d", c.key, r.ModRevision))
}
