package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// settings holds the path of the configuration file and the flags that override it. Package config parses both
// the file and the flag values.
type settings struct {
	cli.Input

	file  string // empty if there is no configuration file
	flags []*cli.KeyFlag
	// collectors reports which collectors are enabled. It is nil for commands without collectors.
	collectors func() map[string]bool
	// offline is true if the command never connects to etcd. Unless a configuration file is given, such a command
	// ignores unrelated environment variables, so that an invalid one cannot make it fail.
	offline      bool
	local        bool   // --local was given
	localSummary string // describes the members that --local detected
}

// labelKeys are the configuration keys that control the labels on series and alerts.
var labelKeys = []string{"prometheus.cluster_label", "prometheus.keep_labels"}

// ruleKeys are the configuration keys that affect only the generated Prometheus rules.
var ruleKeys = []string{"prometheus.custom_rules", "prometheus.helper_alerts", "prometheus.native_limits"}

// addSettings adds --config.file to a command, along with the flags for the given configuration sections or
// keys. If none are given, it adds the flags for every key that the exporter uses.
func addSettings(cmd *kingpin.CmdClause, sections ...string) *settings {
	s := &settings{}
	s.Record(cmd)
	cmd.Flag("config.file", "Configuration file. Flags and ETCD_MONITOR_* variables override its settings.").
		PlaceHolder("FILE").StringVar(&s.file)
	for _, k := range config.Flags() {
		inSection := func(section string) bool { return strings.HasPrefix(k.Key+".", section+".") }
		if !slices.ContainsFunc(sections, inSection) && (len(sections) > 0 || slices.ContainsFunc(ruleKeys, inSection)) {
			continue
		}
		f := &cli.KeyFlag{Flag: k, IsSwitch: k.IsBool}
		clause := cmd.Flag(k.Name, k.Help).Envar(k.EnvVar).IsSetByUser(&f.Given)
		if k.Default != "" {
			clause.Default(k.Default)
		}
		clause.SetValue(f)
		s.flags = append(s.flags, f)
	}
	return s
}

// load reads the configuration file and applies flags and environment variables.
func (s *settings) load(ctx context.Context, loader cli.Loader) (*config.File, []config.Warning, error) {
	o := config.Overrides{Flags: map[string]string{}, LookupEnv: s.lookupEnv}
	for _, f := range s.flags {
		if f.Given {
			o.Flags[f.Name] = f.Text
		}
	}
	if s.collectors != nil {
		o.Collectors = s.collectors()
	}

	file, warnings, err := cli.LoadConfig(ctx, loader, s.file, o)
	if err == nil && s.local {
		file, _, s.localSummary, err = cli.LocalMembers(ctx, file, false)
	}
	return file, warnings, err
}

// addLocal adds --local. The flag deliberately has no environment variable: a command should write to an
// auto-detected cluster only if the command line asks for it.
func (s *settings) addLocal(cmd *kingpin.CmdClause) {
	cmd.Flag("local", cli.LocalHelp).NoEnvar().BoolVar(&s.local)
}

// overridesConnection reports whether any etcd connection flag was given.
func (s *settings) overridesConnection() bool {
	return slices.ContainsFunc(s.flags, func(k *cli.KeyFlag) bool { return k.Given && strings.HasPrefix(k.Key, "etcd.") })
}

// addOfflineSettings is like addSettings, for commands that never connect to etcd.
func addOfflineSettings(cmd *kingpin.CmdClause, sections ...string) *settings {
	s := addSettings(cmd, sections...)
	s.offline = true
	return s
}

// lookupEnv is like os.LookupEnv, but hides the variables that do not apply to this command.
func (s *settings) lookupEnv(name string) (string, bool) {
	hasFlag := slices.ContainsFunc(s.flags, func(f *cli.KeyFlag) bool { return f.EnvVar == name })
	isUnrelated := s.offline && s.file == "" && !hasFlag
	if isUnrelated || s.local && name == cli.OverriddenByLocal {
		return "", false
	}
	return os.LookupEnv(name)
}

// clusterSections are the configuration sections that define clusters.
var clusterSections = []string{"etcd", "clusters"}

// loadAndWarn loads the configuration. It prints a warning if a setting in one of the given sections has no
// effect.
func (s *settings) loadAndWarn(ctx context.Context, stderr io.Writer, sections ...string) (*config.File, error) {
	file, _, err := s.load(ctx, config.Load)
	if err != nil {
		return nil, asUsageError(err)
	}
	if s.localSummary != "" {
		fmt.Fprintln(stderr, "etcd-monitor: "+s.localSummary)
	}
	s.WarnUnusedKeys(stderr, file, sections...)
	return file, nil
}

// asUsageError marks configuration problems as a usage error unless one of them comes from a file.
func asUsageError(err error) error {
	problems, ok := errors.AsType[config.Problems](err)
	if !ok || slices.ContainsFunc(problems, func(p config.Problem) bool { return p.Origin.Source == config.InFile }) {
		return err
	}
	return cli.UsageError(err)
}
