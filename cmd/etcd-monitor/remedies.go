package main

import (
	"context"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

func addRemedies(a *kingpin.Application) []verb {
	remedies := a.Command("remedies", "Remediation policies.")
	return []verb{addRemediesTest(remedies), addRemediesReset(remedies)}
}

func addRemediesReset(remedies *kingpin.CmdClause) verb {
	cmd := remedies.Command("reset",
		"Forget the last remedies of a cluster, so that policies which have failed too often can act again. Repair the cluster first.")
	s := addSettings(cmd, "etcd")
	name := cmd.Flag("cluster", "Name of the cluster, if the configuration has several.").NoEnvar().String()
	return verb{cmd.FullCommand(), func(ctx context.Context, stdout, stderr io.Writer) error {
		s.warn(stderr, idle{true, "db-quota-bytes metrics-urls member-metrics", "this command only deletes a key"})
		file, err := s.use(ctx, stderr, clusterSections...)
		if err != nil {
			return err
		}
		c, err := (&target{loaded: file, name: *name, login: loginOperations}).configured(ctx)
		if err != nil {
			return err
		}
		s.warn(stderr, idle{c.Operations.Enabled, "cert key username password-file", "the login for operations in the configuration replaces it"})
		if c, err = withEndpoints(ctx, c); err != nil {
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
		_, err = fmt.Fprintf(stdout, "The last remedies of cluster %s are forgotten.\n", c.Name)
		return err
	}}
}
