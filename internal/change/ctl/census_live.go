package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// runLive implements --live: it watches the cluster and counts the writes. If the watch ends early, it prints
// the partial result and returns an error.
func (c *censusCommand) runLive(ctx context.Context, stdout, stderr io.Writer) error {
	if c.file != "" {
		return cli.UsageError(fmt.Errorf("--live watches a running cluster and cannot be combined with the backup file %s", c.file))
	}
	c.target.Warn(stderr,
		cli.NoEffectRule{When: true, Flags: "work-dir min-free", Why: "--live takes no snapshot"},
		cli.NoEffectRule{When: true, Flags: "since push", Why: "--live counts writes, not stored data"})

	cluster, facts, err := c.target.open(ctx)
	if err != nil {
		return err
	}
	defer cluster.Close()

	counter := census.NewLiveCounter()
	watched, err := cluster.WatchWrites(ctx, &facts, ops.WatchOptions{
		Duration: c.watchDuration, Count: counter.Count,
		Started: func(member string) {
			fmt.Fprintf(stderr, "etcd-monitor: watching all keys on %s for %s; Ctrl-C prints the result so far\n", member, config.FormatDuration(c.watchDuration))
		},
	})
	if err != nil && ctx.Err() != nil {
		err = cli.Interrupted(ctx, errors.New("the watch was interrupted"))
	}
	if watched.Started.IsZero() {
		return err
	}

	window := census.Window{
		Cluster: cluster.Settings().Name, ClusterID: watched.Cluster.String(), Member: watched.Member,
		StartedAt: watched.Started.UTC(), Seconds: watched.Duration.Seconds(), From: watched.From, To: watched.To,
	}
	if err != nil {
		window.Incomplete = err.Error()
	}
	result := counter.Result(window, memberSpaceUsage(&facts))

	if c.target.output == "json" {
		return errors.Join(err, printJSON(stdout, result))
	}
	return errors.Join(err, result.WriteText(stdout))
}

// memberSpaceUsage returns the used database space and the quota of each started member.
func memberSpaceUsage(f *ops.Facts) []census.Space {
	var list []census.Space
	for _, m := range f.Members {
		if !m.Started {
			continue
		}
		s := census.Space{Member: m.Label, Quota: f.Quotas[m.ID].Bytes, Alarm: f.NoSpace()}
		if m.Status != nil {
			s.InUse = m.Status.DBInUse
		}
		list = append(list, s)
	}
	return list
}
