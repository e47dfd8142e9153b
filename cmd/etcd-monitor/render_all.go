package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/show/bundle"
)

// renderAll writes all the Prometheus, Alertmanager and Grafana files for one installation.
type renderAll struct {
	settings   *settings
	rules      ruleFlags
	out        string
	secretsDir string
}

func addRenderAll(render *kingpin.CmdClause, runbooks *string) command {
	cmd := render.Command("all", "Write everything a site needs: the scrape job, rules, Alertmanager configuration, dashboards, "+
		"and a filter for the series they use. Then print what to add to an existing Prometheus and Alertmanager.")
	r := &renderAll{settings: addOfflineSettings(cmd, "prometheus", "api.external_url", "api.telemetry_path"), rules: addRuleFlags(cmd, runbooks)}
	cmd.Flag("out", "Write to this directory, which is created if it does not exist. Required.").
		PlaceHolder("DIR").NoEnvar().StringVar(&r.out)
	addSecretsDir(cmd, &r.secretsDir)
	return command{name: cmd.FullCommand(), run: r.run}
}

func (r *renderAll) run(ctx context.Context, stdout, stderr io.Writer) error {
	if r.out == "" {
		return cli.UsageError(errors.New("--out is required: specify the output directory"))
	}
	b, err := r.bundle(ctx, stderr)
	if err != nil {
		return err
	}

	// Render everything before writing anything, so that an error leaves the existing files intact.
	files, err := b.Files()
	if err != nil {
		return err
	}
	instructions, err := b.Instructions(r.checkCommand(b.Config))
	if err != nil {
		return err
	}
	if err := bundle.Write(b.Dir, files); err != nil {
		return err
	}

	if b.Omitted != "" {
		explainOmission(stderr, b)
	}
	if b.Config.ExternalURL() == nil {
		fmt.Fprintf(stderr, "%sPrometheus and Alertmanager will look for etcd-monitor at %s: "+
			"set api.external_url or --web.external-url if this address is wrong\n", cli.WarningPrefix, b.Exporter)
	}
	if b.HasChannels() || slices.Contains(b.Config.Alerts().CustomRoutes().Used, "console") {
		warnIfWebhookTokenMissing(stderr, b.Config, b.Exporter)
	}
	_, err = fmt.Fprintf(stdout, "Wrote %s to %s\n\n%s", display.Count(len(files), "file"), b.Dir, instructions)
	return err
}

func (r *renderAll) bundle(ctx context.Context, stderr io.Writer) (b bundle.Bundle, err error) {
	if b.Dir, err = filepath.Abs(r.out); err != nil {
		return b, err
	}
	secretsDir, err := secretsPath(r.secretsDir, b.Path(bundle.AlertmanagerDir))
	if err != nil {
		return b, err
	}

	if b.Config, err = r.settings.loadWithRoutes(ctx, stderr, "prometheus", "alerts", "alertmanager"); err != nil {
		return b, err
	}
	if err := checkInlineSecrets(b.Config, b.Path(bundle.AlertmanagerDir)); err != nil {
		return b, err
	}
	r.settings.Print(stderr, config.NativeLimitNotes(b.Config))

	configFile, err := filepath.Abs(r.settings.file)
	if err != nil {
		return b, err
	}
	if b.Rules, err = r.rules.options(b.Config, configFile); err != nil {
		return b, err
	}
	printRuleNotes(stderr, b.Config, b.RuleSets()...)

	b.Exporter = exporterURL(b.Config)
	routes, err := explainCustomRoutes(b.Config, !b.HasChannels())
	if err != nil {
		return b, err
	}
	if b.Delivery, err = alertmanagerConfig(stderr, b.Config, b.Exporter, secretsDir, routes); err != nil {
		return b, err
	}

	switch {
	case routes.LosesPages() && routes.NoAdditions:
		return b, errors.New("neither alertmanager.yml nor additions.yml can be written, because some pages would reach nobody: " +
			"enable a channel, or change the routes as the warnings above say")
	case routes.LosesPages():
		b.Omitted = bundle.AlertmanagerConfig
	case routes.NoAdditions:
		b.Omitted = bundle.AlertmanagerAdditions
	}
	return b, nil
}

// explainOmission says why one of Alertmanager's files was not written. An earlier one stays, because an Alertmanager
// that uses it would not start without it.
func explainOmission(stderr io.Writer, b bundle.Bundle) {
	purpose, other, reason := "a new", "the additions", noFallback(b.Config)
	if b.Omitted == bundle.AlertmanagerAdditions {
		purpose, other, reason = "an existing", "alertmanager.yml", "two of your routes conflict there, as a warning above says"
	}

	file := b.Path(b.Omitted)
	if _, err := os.Stat(file); err == nil {
		fmt.Fprintf(stderr, "%s%s is out of date, so delete it if you use %s. It was not replaced, because %s\n", cli.WarningPrefix, file, other, reason)
		return
	}
	fmt.Fprintf(stderr, "etcd-monitor: there is no %s for %s Alertmanager, because %s\n", filepath.Base(file), purpose, reason)
}

// checkCommand returns a "check prometheus" command line with the same settings as this command.
func (r *renderAll) checkCommand(c *config.File) string {
	alertmanager := "http://localhost:9093"
	if configured := c.Alertmanagers(); len(configured) > 0 {
		alertmanager = config.Masked(configured[0])
	}
	words := []string{"etcd-monitor check prometheus http://localhost:9090", "--alertmanager.url=" + display.ShellQuote(alertmanager)}

	if r.settings.file != "" {
		words = append(words, "--config.file="+display.ShellQuote(r.settings.file))
	}
	for _, f := range r.settings.flags {
		if f.Given && strings.HasPrefix(f.Key, "prometheus.") {
			words = append(words, "--"+f.Name+"="+display.ShellQuote(f.Text))
		}
	}
	return strings.Join(words, " ")
}
