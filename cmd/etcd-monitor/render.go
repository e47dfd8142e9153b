package main

import (
	"context"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// addRender adds the commands that print the files bundled in the binary.
func addRender(app *kingpin.Application) []command {
	cmd := app.Command("render", "Print the bundled files for Prometheus, Alertmanager and Grafana, or a configuration for this host.")
	runbooks := cmd.Flag("runbook-base-url", "Base URL for links to runbooks, for sites without internet access.").
		NoEnvar().PlaceHolder("URL").String()

	var in cli.Input
	in.Record(cmd)
	warnIfRunbookURL := func(c command) command {
		return command{name: c.name, run: func(ctx context.Context, stdout, stderr io.Writer) error {
			in.Warn(stderr, cli.NoEffectRule{When: true, Flags: "runbook-base-url", Why: "only rules and dashboards link to runbooks"})
			return c.run(ctx, stdout, stderr)
		}}
	}
	return []command{
		addRenderAll(cmd, runbooks), addRenderRules(cmd, runbooks), addRenderPrometheusRule(cmd, runbooks),
		addRenderTests(cmd, runbooks), addRenderDashboards(cmd, runbooks),
		warnIfRunbookURL(addRenderAlertmanager(cmd)), warnIfRunbookURL(addRenderTemplates(cmd)), warnIfRunbookURL(addRenderRunbook(cmd)),
		warnIfRunbookURL(addRenderConfig(cmd)),
	}
}

// printCommand returns a command that calls text and prints the result.
func printCommand(cmd *kingpin.CmdClause, text func(ctx context.Context, stderr io.Writer) ([]byte, error)) command {
	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		b, err := text(ctx, stderr)
		if err == nil {
			_, err = stdout.Write(b)
		}
		return err
	}}
}
