package main

import (
	"context"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func addRemedies(a *kingpin.Application) []command {
	remedies := a.Command("remedies", "Test or reset remediation policies.")
	return []command{addRemediesTest(remedies), addRemediesReset(remedies)}
}

func addRemediesReset(remedies *kingpin.CmdClause) command {
	cmd := remedies.Command("reset",
		"Clear the record of a cluster's recent remedies so that policies that have failed too often can act again. Repair the cluster first.")
	s := addSettings(cmd, "etcd")
	name := cmd.Flag("cluster", "Name of the cluster, if several are configured.").NoEnvar().String()

	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		if err := s.CheckTarget(); err != nil {
			return err
		}

		s.Warn(stderr, cli.NoEffectRule{When: true, Flags: "db-quota-bytes metrics-urls member-metrics", Why: "this command only deletes a key"})
		file, err := s.loadAndWarn(ctx, stderr, clusterSections...)
		if err != nil {
			return err
		}

		c, err := cli.SelectCluster(file.Clusters(), *name)
		if err != nil {
			return cli.UsageError(err)
		}
		if operator, ok := c.ForOperations(); ok {
			c = operator
		}
		s.Warn(stderr, cli.NoEffectRule{
			When:  c.Operations.Enabled,
			Flags: "cert key username password-file",
			Why:   "the configured operations credentials override it",
		})
		if c, err = cli.WithEndpoints(ctx, c); err != nil {
			return err
		}

		cluster, err := ops.Open(ops.Options{Cluster: c})
		if err != nil {
			return err
		}
		defer cluster.Close()
		if err := cluster.Forget(ctx); err != nil {
			return fmt.Errorf("cluster %s: %w", c.Name, err)
		}
		_, err = fmt.Fprintf(stdout, "Cleared the record of recent remedies for cluster %s.\n", c.Name)
		return err
	}}
}
