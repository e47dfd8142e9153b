package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/run/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose/top"
)

func addTop(a *kingpin.Application) verb {
	cmd := a.Command("top", "Show live cluster health in the terminal, worst first, with details for each cluster and member. This does not write to etcd.")
	s := addSettings(cmd, "etcd", "monitoring.thresholds")
	return verb{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		s.Warn(stderr, unusedThresholds()...)
		if !cli.IsTerminal(stdout) {
			return errors.New("top needs a terminal: use diagnose to print a report")
		}
		file, err := s.use(ctx, stderr, clusterSections...)
		if err != nil {
			return err
		}
		monitor, err := startFleet(file, "", 5*time.Second)
		if err != nil {
			return err
		}
		defer monitor.Stop()
		return top.Run(ctx, func(ctx context.Context) []diagnose.Report {
			return reportsOf(monitor, monitor.Recent(ctx, time.Second), nil, s, check.Logs{})
		})
	}}
}
