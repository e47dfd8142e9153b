package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/promcheck"
	"github.com/etcd-monitor/etcd-monitor/internal/show/bundle"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// renderAlertmanager generates an Alertmanager configuration from etcd-monitor's configuration.
type renderAlertmanager struct {
	settings   *settings
	out        string
	secretsDir string
}

func addRenderAlertmanager(render *kingpin.CmdClause) command {
	cmd := render.Command("alertmanager", "Generate an Alertmanager configuration from the alerts section of the configuration file. "+
		"The result refers to secrets by file name and does not contain them.")
	r := &renderAlertmanager{settings: addSettings(cmd, labelKeys...)}
	cmd.Flag("out", "Write alertmanager.yml and the templates and secrets directories to this directory instead of printing the "+
		"configuration. The secrets are taken from the configuration file.").PlaceHolder("DIR").NoEnvar().StringVar(&r.out)
	addSecretsDir(cmd, &r.secretsDir)
	return command{name: cmd.FullCommand(), run: r.run}
}

func addSecretsDir(cmd *kingpin.CmdClause, dir *string) {
	cmd.Flag("secrets-dir", "Path to the secrets directory on the Alertmanager host, if it differs from the local path.").
		PlaceHolder("DIR").NoEnvar().StringVar(dir)
}

func (r *renderAlertmanager) run(ctx context.Context, stdout, stderr io.Writer) error {
	secretsDir, err := secretsPath(r.secretsDir, r.out)
	if err != nil {
		return err
	}
	c, err := r.settings.loadWithRoutes(ctx, stderr, "alerts", "alertmanager", "prometheus")
	if err != nil {
		return err
	}
	if err := checkInlineSecrets(c, r.out); err != nil {
		return err
	}

	exporter := exporterURL(c)
	routes, err := explainCustomRoutes(c, false)
	if err != nil {
		return err
	}
	d, err := alertmanagerConfig(stderr, c, exporter, secretsDir, routes)
	if routes.LosesPages() {
		return errors.New(noFallback(c))
	}
	if err != nil {
		return err
	}
	if c.ExternalURL() == nil && c.Alerts().UsesBundledReceiver("console") {
		fmt.Fprintf(stderr, "%sAlertmanager will send alerts to etcd-monitor at %s for logging: set api.external_url if this address is wrong\n",
			cli.WarningPrefix, exporter)
	}
	warnIfWebhookTokenMissing(stderr, c, exporter)

	if r.out == "" {
		_, err = stdout.Write(d.Config)
		return err
	}

	files, err := bundle.Alertmanager(d, c.Prometheus())
	if err != nil {
		return err
	}
	if err := bundle.Write(r.out, files); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "SUCCESS: %s, %s, %s\n", filepath.Join(r.out, "alertmanager.yml"),
		display.Count(len(files)-1-len(d.Secrets), "template"), display.Count(len(d.Secrets), "secret"))
	for _, sentence := range d.Requirements {
		fmt.Fprintln(stdout, sentence)
	}
	return nil
}

// secretsPath returns the directory in which Alertmanager will look for secrets. It returns "" without --out,
// because no secrets are written then.
func secretsPath(flagValue, out string) (string, error) {
	switch {
	case flagValue != "" && out == "":
		return "", cli.UsageError(errors.New("--secrets-dir needs --out"))
	case flagValue != "" && !filepath.IsAbs(flagValue):
		return "", cli.UsageError(fmt.Errorf("--secrets-dir: %s is not an absolute path", flagValue))
	case flagValue != "" || out == "":
		return flagValue, nil
	}
	return filepath.Abs(filepath.Join(out, "secrets"))
}

// alertmanagerConfig generates the Alertmanager configuration, and says which alerts would page
// unexpectedly, or notify nobody.
func alertmanagerConfig(stderr io.Writer, c *config.File, exporter *url.URL, secretsDir string, routes promcheck.CustomRoutesReport) (*rules.Delivery, error) {
	options := rules.DeliveryOptions{ConsoleURL: exporter.String(), SecretsDir: secretsDir, Site: c.Prometheus(), Gaps: routes.Gaps}
	d, err := rules.Alertmanager(c.Alerts(), options)
	if errors.Is(err, rules.ErrSecrets) {
		return nil, fmt.Errorf("%w; use --out=DIR", err)
	}

	if len(c.Alerts().NoPaging) > 0 {
		fmt.Fprintf(stderr, "etcd-monitor: alerts.no_paging misses the native and API server alerts of targets without the label %s, "+
			"because they are named after their job: list that name too\n", c.Prometheus().Label())
	}

	for _, note := range routes.Notes {
		fmt.Fprintf(stderr, "etcd-monitor: %s\n", note)
	}
	for _, warning := range routes.Warnings {
		fmt.Fprintf(stderr, "%s%s\n", cli.WarningPrefix, warning)
	}

	fate := "will only be written to etcd-monitor's log"
	if !c.Alerts().Console.Enabled {
		fate = "will be discarded"
	}
	if c.CustomRoutesFile() != "" {
		fate += ", unless one of your routes matches them"
	}
	for _, severity := range unroutedSeverities(c, routes) {
		fmt.Fprintf(stderr, "%salerts of severity %s %s: enable Slack, e-mail or the webhook, or set alerts.routes.%[2]s\n", cli.WarningPrefix, severity, fate)
	}
	return d, err
}

// warnIfWebhookTokenMissing warns if the exporter would reject Alertmanager's webhook calls for lack of a
// token. That failure would otherwise be visible only in Alertmanager's log.
func warnIfWebhookTokenMissing(stderr io.Writer, c *config.File, exporter *url.URL) {
	console, host := c.Alerts().Console, exporter.Hostname()
	local := host == "localhost" || net.ParseIP(host).IsLoopback()
	if !c.Alerts().UsesBundledReceiver("console") || console.TokenFile != "" || local {
		return
	}

	fmt.Fprintf(stderr, "%setcd-monitor will reject the alerts that Alertmanager sends it for logging, because no token is configured: "+
		"set alertmanager.webhook_token_file, or set alerts.console.enabled to false\n", cli.WarningPrefix)
}

// unroutedSeverities returns the lesser severities that have no configured route and whose alerts therefore notify nobody.
// It returns nil unless PagerDuty or custom routes are configured, which is a sign that the user expects notifications.
func unroutedSeverities(c *config.File, custom promcheck.CustomRoutesReport) []string {
	alerts := c.Alerts()
	if !alerts.Enabled("pagerduty") && c.CustomRoutesFile() == "" {
		return nil
	}

	var unrouted []string
	for _, severity := range []string{"warning", "info"} {
		hasRoute := slices.ContainsFunc(c.Values(), func(v config.Value) bool { return v.Key == "alerts.routes."+severity })
		onlyLogged := slices.Equal(alerts.Routes[severity], []string{"console"}) && alerts.UsesBundledReceiver("console")
		if (onlyLogged || alerts.CatchAll() == "") && !hasRoute && !custom.Delivers(severity) {
			unrouted = append(unrouted, severity)
		}
	}
	return unrouted
}

// exporterURL returns the URL at which Prometheus and Alertmanager can reach etcd-monitor. If
// api.external_url is not set, it guesses the URL from the listen address.
func exporterURL(c *config.File) *url.URL {
	if u := c.ExternalURL(); u != nil {
		return u
	}

	address, _ := c.ListenAddress()
	host, port, _ := net.SplitHostPort(address) // The configuration has been validated.
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return &url.URL{Scheme: "http", Host: net.JoinHostPort(host, port)}
}
