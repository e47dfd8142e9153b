package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	amrouting "github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/run/app"
)

func addCheck(app *kingpin.Application) []command {
	check := app.Command("check", "Validate configuration files, or check a running Prometheus. All problems are listed. "+
		"When validating files, the exit code is 1 if any problem is found.")
	return []command{addCheckConfig(check), addCheckRules(check), addCheckAlertmanager(check), addCheckPrometheus(check)}
}

// checkConfig implements "check config", which validates a configuration exactly as the serve command does.
type checkConfig struct {
	serve       *serveFlags
	file        string
	fileFlagSet bool
	print       bool
}

func addCheckConfig(check *kingpin.CmdClause) command {
	cmd := check.Command("config", "Validate a configuration file, together with any serve flags and the ETCD_MONITOR_* variables.")
	c := &checkConfig{serve: newServeFlags(cmd)}
	cmd.GetFlag("config.file").IsSetByUser(&c.fileFlagSet)
	cmd.Flag("print", "Print every setting with its value and where it was set. Secrets are masked.").NoEnvar().BoolVar(&c.print)
	cmd.Arg("FILE", "The configuration file, as an alternative to --config.file.").StringVar(&c.file)
	return command{name: cmd.FullCommand(), run: c.run}
}

func (c *checkConfig) run(ctx context.Context, stdout, stderr io.Writer) error {
	if c.file != "" {
		if c.fileFlagSet && c.file != c.serve.settings.file {
			return cli.UsageError(errors.New("use either FILE or --config.file, not both"))
		}
		c.serve.settings.file = c.file
	}

	loaded, err := c.serve.load(ctx, config.Load)
	if err != nil {
		return err
	}
	if err := c.serve.check(ctx, loaded); err != nil {
		return err
	}
	f := loaded.File
	if problems := f.Unusable(); len(problems) > 0 {
		return problems
	}

	f, routeWarnings, err := checkCustomRoutes(f)
	if err != nil {
		return err
	}

	for _, secret := range inlineSecrets(f) {
		routeWarnings = append(routeWarnings, config.Warning(secret))
	}

	routes, err := explainCustomRoutes(f, !f.Alerts().HasChannels())
	if err != nil {
		return err
	}
	for _, w := range slices.Concat(loaded.Warnings, routeWarnings, routes.Warnings, checkHistory(ctx, f)) {
		if w.Key != "" { // A warning without a key applies to the whole file.
			w.Message = w.Key + ": " + w.Message
		}
		fmt.Fprintf(stderr, "%s: warning: %s\n", w.Origin, w.Message)
	}

	if c.print {
		for _, v := range f.Values() {
			fmt.Fprintf(stdout, "%s: %s # %s\n", v.Key, v.Text, v.Origin)
		}
		return nil
	}

	name := cmp.Or(c.serve.settings.file, "the configuration from flags and variables")
	fmt.Fprintf(stdout, "SUCCESS: %s is valid (%s)\n", name, display.Count(len(f.Clusters()), "cluster"))
	for _, sentence := range amrouting.VersionRequirements(f.Alerts()) {
		fmt.Fprintln(stdout, sentence)
	}
	printAccess(stdout, f, c.serve.listeners(f))
	printRemedies(stdout, f)
	for _, note := range config.LimitNotes(f) {
		fmt.Fprintf(stdout, "%s: note: %s: %s\n", note.Origin, note.Key, note.Message)
	}
	return nil
}

// check returns the errors that the serve command would report on startup with this configuration.
func (f *serveFlags) check(ctx context.Context, c app.Configuration) error {
	if l := c.File.Logging(); l.Output == "file" {
		if err := disk.CheckWritable(l.File.Path); err != nil {
			return fmt.Errorf("logging.file.path: %w", err)
		}
	}
	options, err := f.options(ctx, c)
	if err != nil {
		return cli.UsageError(err)
	}
	options.Logger, options.LogLevel = slog.New(slog.DiscardHandler), new(slog.LevelVar)
	return app.Check(options)
}

// checkHistory returns a warning if the stored history cannot be used.
func checkHistory(ctx context.Context, f *config.File) []config.Warning {
	path := f.Storage().Path
	if path == "" {
		return nil
	}
	err := sql.Inspect(ctx, path)
	for _, v := range f.Values() {
		if v.Key == "storage.path" && err != nil {
			return []config.Warning{{Key: v.Key, Origin: v.Origin, Message: fmt.Sprintf("%s: %v", path, err)}}
		}
	}
	return nil
}
