package main

import (
	"context"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// addRender adds the commands that print the files bundled in the binary.
func addRender(app *kingpin.Application) []verb {
	cmd := app.Command("render", "Print the bundled files for Prometheus, Alertmanager and Grafana, or a configuration for this host.")
	runbooks := cmd.Flag("runbook-base-url", "Base URL for links to runbooks, for sites without internet access.").
		NoEnvar().PlaceHolder("URL").String()

	var in cli.Input
	in.Record(cmd)
	withoutLinks := func(v verb) verb {
		return verb{name: v.name, run: func(ctx context.Context, stdout, stderr io.Writer) error {
			in.Warn(stderr, cli.NoEffect{When: true, Flags: "runbook-base-url", Why: "only rules and dashboards link to runbooks"})
			return v.run(ctx, stdout, stderr)
		}}
	}
	return []verb{
		addRenderAll(cmd, runbooks), addRenderRules(cmd, runbooks), addRenderPrometheusRule(cmd, runbooks), addRenderDashboards(cmd, runbooks),
		withoutLinks(addRenderAlertmanager(cmd)), withoutLinks(addRenderTemplates(cmd)), withoutLinks(addRenderRunbook(cmd)),
		withoutLinks(addRenderConfig(cmd)),
	}
}

// printVerb completes a command that prints a text.
func printVerb(cmd *kingpin.CmdClause, text func(ctx context.Context, stderr io.Writer) ([]byte, error)) verb {
	return verb{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		b, err := text(ctx, stderr)
		if err == nil {
			_, err = stdout.Write(b)
		}
		return err
	}}
}
