package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// ruleFlags holds the rule options that can only be set by flags.
type ruleFlags struct {
	grafana, runbooks *string
	quotas            *[]string
}

func addRuleFlags(cmd *kingpin.CmdClause, runbooks *string) ruleFlags {
	f := ruleFlags{runbooks: runbooks}
	f.quotas = cmd.Flag("quota", "Set etcd's database quota, such as 8GiB. Required for the apiserver rule set. "+
		"Use CLUSTER=SIZE to set the quota for one cluster. Can be repeated.").PlaceHolder("SIZE").NoEnvar().Strings()
	f.grafana = cmd.Flag("dashboard-base-url", "Base URL of Grafana, for links to dashboards.").PlaceHolder("URL").NoEnvar().String()
	return f
}

// options builds the rule options from the flags and the configuration. The path argument names the
// configuration file.
func (f ruleFlags) options(c *config.File, path string) (rules.Options, error) {
	if err := c.CheckRules(); err != nil {
		return rules.Options{}, err
	}

	quotas, err := rules.ParseQuotas(*f.quotas)
	if err != nil {
		return rules.Options{}, cli.UsageError(fmt.Errorf("--quota: %w", err))
	}

	o := rules.Options{
		Links: rules.Links{Runbooks: *f.runbooks, Dashboards: *f.grafana}, Site: c.Prometheus(), Quotas: quotas,
		NoHelpers: !c.HelperAlerts(), Watchdog: c.WatchdogHasReceiver(), ExporterURL: exporterURL(c).String(),
	}
	o = o.WithDataVolumes(c.DataVolumes())
	o = o.WithCustomRules(c.CustomRules())
	o = o.WithPlatforms(c.Clusters())
	if u := c.ExternalURL(); u != nil {
		o.StatusPage = u.String()
	}

	// The commands suggested in alerts can include the path of the configuration file. Include it only if it
	// will still work later: it must be an absolute path to a regular file that defines endpoints.
	stablePath := filepath.IsAbs(path) && !strings.HasPrefix(path, "/dev/")
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && stablePath && c.HasExplicitEndpoints() {
		o.ConfigFile = path
	}
	return o, nil
}

// ruleSet is a rule set that the user has asked for, with the settings for it.
type ruleSet struct {
	name    string
	options rules.Options
	config  *config.File
}

// ruleSetCommand returns a command that renders one rule set with the format function and prints it.
func ruleSetCommand(cmd *kingpin.CmdClause, runbooks *string, format func(set ruleSet, stderr io.Writer) ([]byte, error)) command {
	flags, s := addRuleFlags(cmd, runbooks), addOfflineSettings(cmd, "prometheus", "api.external_url")
	name := cmd.Arg("NAME", "Rule set: exporter uses etcd-monitor's metrics, native uses only etcd's own metrics, "+
		"and apiserver uses only the Kubernetes API server's metrics. "+
		"data-volume is the part that etcd.data_volume adds to exporter.").
		Default(rules.Exporter).Enum(append(slices.Clone(rules.Names), rulefile.DataVolume)...)

	return printCommand(cmd, func(ctx context.Context, stderr io.Writer) ([]byte, error) {
		s.Warn(stderr, cli.NoEffectRule{
			When: *name != rules.Native, Flags: "prometheus.etcd-selector native-limit.*", Why: "it applies only to the native rule set",
		})
		c, err := s.loadForRules(ctx, stderr)
		if err != nil {
			return nil, err
		}

		o, err := flags.options(c, s.file)
		switch {
		case err != nil:
			return nil, err
		case *name == rulefile.DataVolume && len(c.DataVolumes()) == 0:
			return nil, cli.UsageError(errors.New("no cluster has the key data_volume: set it in the file that --config.file names"))
		case *name == rules.APIServer && len(o.Quotas) == 0:
			return nil, cli.UsageError(errors.New("--quota is required, because the API server does not report etcd's quota: " +
				"use your provider's limit, or 2GiB (etcd's default) if you do not know the limit"))
		case *name != rules.APIServer && len(o.Quotas) > 0:
			return nil, cli.UsageError(fmt.Errorf("--quota applies only to the apiserver rule set: the %s rules read the quota from metrics", *name))
		}

		if *name == rules.Native {
			s.Print(stderr, config.NativeLimitNotes(c))
			printDataVolumeNote(stderr, c, cmd.FullCommand())
		}
		printRuleNotes(stderr, c, *name)
		o = o.WithWarnings(func(text string) { fmt.Fprintln(stderr, cli.WarningPrefix+text) })
		return format(ruleSet{name: *name, options: o, config: c}, stderr)
	})
}

// printDataVolumeNote tells a site that loads only the native rules how to get the alerts on its data volumes.
// Including them would duplicate them at a site that loads both sets.
func printDataVolumeNote(stderr io.Writer, c *config.File, command string) {
	if len(c.DataVolumes()) > 0 {
		fmt.Fprintf(stderr, "etcd-monitor: the alerts for data_volume are in the exporter rule set: "+
			"if you do not load that set, also load the output of `%s %s`\n", command, rulefile.DataVolume)
	}
}

// printRuleNotes says where the rendered rules may differ from what the configuration seems to ask for.
func printRuleNotes(stderr io.Writer, c *config.File, sets ...string) {
	for _, note := range config.CustomRuleNotes(c, sets...) {
		fmt.Fprintln(stderr, "etcd-monitor: "+note)
	}
	for _, name := range c.UnkeptLabels() {
		fmt.Fprintf(stderr, "etcd-monitor: the clusters' label %s reaches no alert: to route by it, add it to prometheus.keep_labels\n", name)
	}
}

func addRenderRules(render *kingpin.CmdClause, runbooks *string) command {
	cmd := render.Command("rules", "Print the alerting rules for Prometheus.")
	return ruleSetCommand(cmd, runbooks, func(set ruleSet, _ io.Writer) ([]byte, error) { return rules.Render(set.name, set.options) })
}

func addRenderPrometheusRule(render *kingpin.CmdClause, runbooks *string) command {
	cmd := render.Command("prometheusrule", "Print the alerting rules as a PrometheusRule object for the Prometheus Operator.")
	m := rules.Manifest{Labels: map[string]string{}}
	cmd.Flag("name", "Name of the object.").NoEnvar().StringVar(&m.Name)
	cmd.Flag("namespace", "Namespace of the object.").NoEnvar().StringVar(&m.Namespace)
	cmd.Flag("label", "Label to add to the object, such as release=kube-prometheus. Prometheus uses labels to select rules. "+
		"Can be repeated.").PlaceHolder("KEY=VALUE").NoEnvar().StringMapVar(&m.Labels)
	return ruleSetCommand(cmd, runbooks, func(set ruleSet, _ io.Writer) ([]byte, error) { return m.Render(set.name, set.options) })
}

func addRenderTemplates(render *kingpin.CmdClause) command {
	cmd := render.Command("templates", "Print the notification templates for Alertmanager.")
	s := addOfflineSettings(cmd, "prometheus.cluster_label")
	return printCommand(cmd, func(ctx context.Context, stderr io.Writer) (text []byte, err error) {
		c, err := s.loadAndWarn(ctx, stderr, "prometheus")
		if err != nil {
			return nil, err
		}
		all, err := rules.RenderTemplates(c.Prometheus())
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(all)) {
			text = append(text, all[name]...)
		}
		return text, nil
	})
}

func addRenderRunbook(render *kingpin.CmdClause) command {
	cmd := render.Command("runbook", "Print the runbook for an alert. Without a name, list all runbooks.")
	name := cmd.Arg("ALERT", "Name of the alert, such as EtcdQuorumLost, "+
		"or README for the prerequisites of the commands in all runbooks.").String()
	return printCommand(cmd, func(context.Context, io.Writer) ([]byte, error) {
		switch *name {
		case "":
			return []byte(strings.Join(docs.Runbooks(), "\n") + "\n"), nil
		case "README": // The runbooks link to this page as README.
			return docs.RunbookCommands(), nil
		}
		page, err := docs.Runbook(*name)
		if !errors.Is(err, fs.ErrNotExist) {
			return page, err
		}
		if best := config.ClosestMatch(*name, docs.Runbooks()); best != "" {
			return nil, cli.UsageError(fmt.Errorf("there is no runbook %q (did you mean %s?)", *name, best))
		}
		return nil, cli.UsageError(fmt.Errorf("there is no runbook %q: `render runbook` lists all runbooks", *name))
	})
}
