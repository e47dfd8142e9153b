package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose/top"
)

func addTop(a *kingpin.Application) command {
	cmd := a.Command("top", "Show live cluster health in the terminal, worst first, with details for each cluster and member. "+
		"Nothing is written to etcd.")
	s := addSettings(cmd, "etcd", "monitoring.thresholds")
	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		s.Warn(stderr, unusedThresholds()...)
		if !cli.IsTerminal(stdout) {
			return errors.New("top needs a terminal: use diagnose to print a report")
		}
		file, err := s.loadAndWarn(ctx, stderr, clusterSections...)
		if err != nil {
			return err
		}

		connections := s.connections(file)

		// Inspect the host only to find out how to connect. Findings about the host are not displayed, because they
		// would never be refreshed.
		file, hosts := s.discoverLocalClusters(ctx, file)
		for _, h := range hosts {
			if len(h.Members) == 0 && h.noMemberRunning() {
				return cli.ExitError(exitHealthUnknown, cli.NoMemberError(h.Host))
			}
		}
		for _, c := range file.Clusters() {
			if h := hosts[c.Name]; h != nil && (h.discovered || len(h.Doubts()) > 0) {
				fmt.Fprintln(stderr, "etcd-monitor: "+h.Summary(host.PrintableConfig(c))+cli.Doubts(h.Host))
			}
			if h := hosts[c.Name]; h != nil && h.acceptsAutoTLS {
				fmt.Fprintln(stderr, cli.WarningPrefix+unverifiedNote)
			}
		}

		monitor, err := startFleet(ctx, file, "", 5*time.Second, hosts)
		if err != nil {
			return err
		}
		defer monitor.Stop()
		return top.Run(ctx, func(ctx context.Context) []diagnose.Report {
			return reporter{monitor: monitor, connections: connections}.reports(ctx, monitor.Recent(ctx, time.Second))
		})
	}}
}
