package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/promcheck"
)

// checkPrometheus asks a running Prometheus whether our alerts can fire and reach a receiver.
type checkPrometheus struct {
	settings *settings
	options  promcheck.Options
	share    []string // the names in --cluster
	format   string
	timeout  time.Duration
}

func addCheckPrometheus(check *kingpin.CmdClause) command {
	cmd := check.Command("prometheus", "Ask a running Prometheus, Thanos, Mimir or VictoriaMetrics which targets are down, "+
		"which rules are missing, which alerts cannot fire, and where each alert would go. The check is read-only. "+
		"Exit codes: 0 no problems, 1 the check failed, 2 invalid flags, 3 warnings, 4 critical problems, 5 not everything could be checked.")
	return command{name: cmd.FullCommand(), run: newCheckPrometheus(cmd).run}
}

func newCheckPrometheus(cmd *kingpin.CmdClause) *checkPrometheus {
	c := &checkPrometheus{settings: addOfflineSettings(cmd, "prometheus")}
	cmd.Arg("URL", "URL of the server, without /api/v1.").Required().StringVar(&c.options.Prometheus.URL)
	cli.SetFlag(cmd, &c.format, "format", "text", "Output format: text or json.", cli.OneOf("text", "json")).NoEnvar()
	cli.SetFlag(cmd, &c.timeout, "timeout", "1m", "Timeout for the whole check.", cli.Duration(time.Second)).NoEnvar()
	cmd.Flag("allow-unchecked", "Do not exit with code 5 if this item cannot be checked: one of "+strings.Join(promcheck.Subjects, ", ")+
		". Can be repeated.").PlaceHolder("SUBJECT").NoEnvar().EnumsVar(&c.options.AllowUnchecked, promcheck.Subjects...)
	cmd.Flag("cluster", "Expect only this cluster of the configuration, because other servers scrape the rest. Can be repeated.").
		PlaceHolder("NAME").NoEnvar().StringsVar(&c.share)
	addServerFlags(cmd, "Prometheus", &c.options.Prometheus)

	cmd.Flag("alertmanager.url", "Also check the routes and inhibition rules of this Alertmanager.").
		PlaceHolder("URL").NoEnvar().StringVar(&c.options.Alertmanager.URL)
	addServerFlags(cmd, "Alertmanager", &c.options.Alertmanager)
	return c
}

// addServerFlags adds a server's TLS and authentication flags, prefixed with the program name, as in
// --prometheus.username.
func addServerFlags(cmd *kingpin.CmdClause, program string, s *promcheck.Server) {
	flag := func(name, value, help string) *kingpin.FlagClause {
		return cmd.Flag(strings.ToLower(program)+"."+name, fmt.Sprintf(help, program)).PlaceHolder(value).NoEnvar()
	}
	flag("username", "NAME", "User name for basic authentication to %s.").StringVar(&s.Username)
	flag("password-file", "FILE", "File containing the password for %s.").StringVar(&s.PasswordFile)
	flag("token-file", "FILE", "File containing a bearer token for %s.").StringVar(&s.TokenFile)
	flag("tenant", "NAME", "Tenant, sent to %s as X-Scope-OrgID.").StringVar(&s.Tenant)
	flag("ca-file", "FILE", "File containing the CA certificates used to verify %s.").StringVar(&s.CAFile)
	flag("cert-file", "FILE", "File containing the client certificate for %s.").StringVar(&s.CertFile)
	flag("key-file", "FILE", "File containing the client certificate's private key for %s.").StringVar(&s.KeyFile)
	flag("insecure-skip-verify", "", "Do not verify the certificate of %s.").BoolVar(&s.InsecureSkipVerify)
}

// checkServer rejects conflicting flags for a server, and warns about flags that have no effect.
func (c *checkPrometheus) checkServer(stderr io.Writer, name string, s promcheck.Server) error {
	if err := s.Validate(); err != nil {
		return cli.UsageError(fmt.Errorf("%s: %w", name, err))
	}
	tlsFlags := fmt.Sprintf("%[1]s.ca-file %[1]s.cert-file %[1]s.key-file %[1]s.insecure-skip-verify", name)
	c.settings.Warn(stderr,
		cli.NoEffectRule{When: strings.HasPrefix(strings.ToLower(s.URL), "http:"), Flags: tlsFlags, Why: "the URL does not begin with https"},
		cli.NoEffectRule{When: s.InsecureSkipVerify, Flags: name + ".ca-file", Why: "the certificate is not verified"},
	)
	return nil
}

// load validates the flags and fills in the options that come from the configuration.
func (c *checkPrometheus) load(ctx context.Context, stderr io.Writer) error {
	if err := c.checkServer(stderr, "prometheus", c.options.Prometheus); err != nil {
		return err
	}
	if c.options.Alertmanager.URL == "" {
		c.settings.Warn(stderr, cli.NoEffectRule{When: true, Flags: "alertmanager.*", Why: "it needs --alertmanager.url"})
		c.options.Alertmanager = promcheck.Server{}
	} else if err := c.checkServer(stderr, "alertmanager", c.options.Alertmanager); err != nil {
		return err
	}

	file, err := c.settings.loadForRules(ctx, stderr)
	if err != nil {
		return err
	}
	c.options.Site, c.options.Watchdog = file.Prometheus(), file.WatchdogHasReceiver()
	c.options.CustomRules, c.options.DataVolumes = file.CustomRules(), file.DataVolumes()

	// A file that only has a prometheus section describes no cluster, although it has the default one.
	c.options.Clusters = lists.Filter(file.Clusters(), func(one config.Cluster) bool {
		return file.HasExplicitEndpoints() || one.Name != config.DefaultName
	})
	return c.narrowToShare()
}

// narrowToShare drops the clusters that --cluster leaves to other servers.
func (c *checkPrometheus) narrowToShare() error {
	if len(c.share) == 0 {
		return nil
	}

	configured := lists.Map(c.options.Clusters, func(one config.Cluster) string { return one.Name })
	for _, name := range c.share {
		if !slices.Contains(configured, name) {
			return cli.UsageError(fmt.Errorf("--cluster: --config.file has no cluster %q", name))
		}
	}

	c.options.Clusters = lists.Filter(c.options.Clusters, func(one config.Cluster) bool { return slices.Contains(c.share, one.Name) })
	return nil
}

func (c *checkPrometheus) run(ctx context.Context, stdout, stderr io.Writer) error {
	if err := c.load(ctx, stderr); err != nil {
		return err
	}

	checkCtx, cancel := context.WithTimeoutCause(ctx, c.timeout, fmt.Errorf("no response within the --timeout of %s", c.timeout))
	defer cancel()
	report, err := promcheck.Check(checkCtx, c.options)
	if ctx.Err() != nil {
		return cli.Interrupted(ctx, errors.New("interrupted"))
	}
	if err != nil {
		return err
	}

	if err := c.print(stdout, &report); err != nil {
		return fmt.Errorf("cannot write to standard output: %w", err)
	}
	for _, e := range healthExitCodes {
		if e.state == report.Health {
			return cli.ExitError(e.code, fmt.Errorf("the monitoring health is %s", e.state))
		}
	}
	return nil
}

func (c *checkPrometheus) print(stdout io.Writer, report *promcheck.Report) error {
	if c.format == "text" {
		_, err := io.WriteString(stdout, report.Text())
		return err
	}
	encoder := json.NewEncoder(stdout)
	encoder.SetIndent("", "  ")
	return encoder.Encode(report)
}
