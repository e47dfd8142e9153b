package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func addCheckRules(check *kingpin.CmdClause) command {
	cmd := check.Command("rules", "Check Prometheus rule files or PrometheusRule objects for unknown etcd-monitor metrics, "+
		"unknown severities, missing annotations and invalid templates. To check the expressions, also run promtool check rules.")
	return fileCheckCommand(cmd, func(file string) ([]error, error) { return rules.CheckRules(file, isMetric) })
}

func addCheckAlertmanager(check *kingpin.CmdClause) command {
	cmd := check.Command("alertmanager", "Check Alertmanager configuration files, including problems that Alertmanager notices only when it sends an alert: missing secret files, failing templates, and global settings that divert our messages or leak through our receivers. Run it on the Alertmanager host. "+
		"To check the other values, also run amtool check-config.")
	return fileCheckCommand(cmd, func(file string) ([]error, error) {
		warnings, err := filecheck.Alertmanager(file)
		if err != nil {
			return nil, err
		}
		return warnings.Unwrap(), nil
	})
}

// fileCheckCommand returns a command that calls the check function for each file argument and reports all
// failures.
func fileCheckCommand(cmd *kingpin.CmdClause, check func(file string) (warnings []error, _ error)) command {
	files := cmd.Arg("FILE", "Files to check.").Required().Strings()
	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, _ io.Writer) error {
		var errs []error
		for _, file := range *files {
			warnings, err := textfile.Await(ctx, func() ([]error, error) { return check(file) })
			for _, warning := range warnings {
				fmt.Fprintf(stdout, "WARNING: %v\n", warning)
			}

			if err != nil {
				errs = append(errs, err)
				continue
			}
			fmt.Fprintf(stdout, "SUCCESS: %s\n", file)
		}
		return errors.Join(errs...)
	}}
}

// isMetric reports whether name is a metric produced by the exporter, the operator, a benchmark or a keyspace census.
func isMetric(name string) bool {
	// Importing the operator for its exact names would link the Kubernetes client into this program.
	if strings.HasPrefix(name, "etcd_monitor_operator_") {
		return true
	}
	return slices.Contains(collector.Names(), name) || slices.Contains(benchmark.MetricNames(), name) || slices.Contains(census.MetricNames(), name)
}
