package main

import (
	"context"
	"io"

	"github.com/alecthomas/kingpin/v2"
)

// addRender adds the commands that print the files bundled in the binary.
func addRender(app *kingpin.Application) []verb {
	cmd := app.Command("render", "Print the bundled files for Prometheus, Alertmanager and Grafana.")
	runbooks := cmd.Flag("runbook-base-url", "Base URL for links to runbooks, for sites without internet access.").
		NoEnvar().PlaceHolder("URL").String()
	return []verb{
		addRenderRules(cmd, runbooks), addRenderPrometheusRule(cmd, runbooks), addRenderDashboards(cmd, runbooks),
		addRenderAlertmanager(cmd), addRenderTemplates(cmd), addRenderRunbook(cmd),
	}
}

// printing completes a command that prints a text.
func printing(cmd *kingpin.CmdClause, text func() ([]byte, error)) verb {
	return verb{cmd.FullCommand(), func(_ context.Context, stdout, _ io.Writer) error {
		b, err := text()
		if err == nil {
			_, err = stdout.Write(b)
		}
		return err
	}}
}
