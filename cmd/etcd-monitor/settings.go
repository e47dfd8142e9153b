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

// settings holds the configuration file and the flags that override its keys. The values are
// parsed in internal/config, together with the file.
type settings struct {
	cli.Input

	file  string // "" for none
	flags []*cli.KeyFlag
	// collectors returns which collectors are on; nil for commands that have none.
	collectors func() map[string]bool
	// offline says that the command needs no etcd, so a wrong variable for one must not stop it.
	offline bool
	local   bool   // the clusters are those of this host
	found   string // what --local has found
}

// labelKeys are the keys that say how a site labels series and alerts.
var labelKeys = []string{"prometheus.cluster_label", "prometheus.keep_labels"}

// ruleKeys are the keys that only change rendered rules.
var ruleKeys = []string{"prometheus.helper_alerts", "prometheus.native_limits"}

// addSettings adds --config.file to a command, and the flags of these sections or keys. Without any, it
// adds those of all keys that a running exporter uses.
func addSettings(cmd *kingpin.CmdClause, sections ...string) *settings {
	s := &settings{}
	s.Record(cmd)
	cmd.Flag("config.file", "Configuration file. Flags and ETCD_MONITOR_* variables override its settings.").
		PlaceHolder("FILE").StringVar(&s.file)
	for _, k := range config.Flags() {
		within := func(section string) bool { return strings.HasPrefix(k.Key+".", section+".") }
		if !slices.ContainsFunc(sections, within) && (len(sections) > 0 || slices.ContainsFunc(ruleKeys, within)) {
			continue
		}
		f := &cli.KeyFlag{Flag: k, TextFlag: cli.TextFlag{IsSwitch: k.Switch}}
		clause := cmd.Flag(k.Name, k.Help).Envar(k.Variable).IsSetByUser(&f.Given)
		if k.Default != "" {
			clause.Default(k.Default)
		}
		clause.SetValue(f)
		s.flags = append(s.flags, f)
	}
	return s
}

// load reads the configuration file and applies flags and variables.
func (s *settings) load(ctx context.Context, with cli.Loader) (*config.File, []config.Warning, error) {
	o := config.Overrides{Flags: map[string]string{}, LookupEnv: os.LookupEnv}
	for _, f := range s.flags {
		if f.Given {
			o.Flags[f.Name] = f.Text
		}
	}
	if s.offline && s.file == "" {
		o.LookupEnv = s.ownVariable
	}
	if s.collectors != nil {
		o.Collectors = s.collectors()
	}

	file, warnings, err := cli.LoadConfig(ctx, with, s.file, o)
	if err == nil && s.local {
		file, s.found, err = cli.Local(ctx, file)
	}
	return file, warnings, err
}

// addLocal adds --local. It has no variable, so that only a command line can make a command write to what is found.
func (s *settings) addLocal(cmd *kingpin.CmdClause) {
	cmd.Flag("local", cli.LocalHelp).NoEnvar().BoolVar(&s.local)
}

// overridesConnection reports whether a flag says how to connect.
func (s *settings) overridesConnection() bool {
	return slices.ContainsFunc(s.flags, func(k *cli.KeyFlag) bool { return k.Given && strings.HasPrefix(k.Key, "etcd.") })
}

// addSiteSettings is addSettings for a command that only prints a bundled file for a site.
func addSiteSettings(cmd *kingpin.CmdClause, sections ...string) *settings {
	s := addSettings(cmd, sections...)
	s.offline = true
	return s
}

// ownVariable looks up a variable if it belongs to one of the command's flags.
func (s *settings) ownVariable(name string) (string, bool) {
	if !slices.ContainsFunc(s.flags, func(f *cli.KeyFlag) bool { return f.Variable == name }) {
		return "", false
	}
	return os.LookupEnv(name)
}

// clusterSections are the sections that say which clusters there are.
var clusterSections = []string{"etcd", "clusters"}

// use loads the configuration for a command that uses these sections, and warns about what has no
// effect in them.
func (s *settings) use(ctx context.Context, stderr io.Writer, sections ...string) (*config.File, error) {
	file, _, err := s.load(ctx, config.Load)
	if err != nil {
		return nil, asUsageError(err)
	}
	if s.found != "" {
		fmt.Fprintln(stderr, "etcd-monitor: "+s.found)
	}
	s.WarnOfKeys(stderr, file, sections...)
	return file, nil
}

// asUsageError turns problems into a usage error if none of them is in a file.
func asUsageError(err error) error {
	problems, ok := errors.AsType[config.Problems](err)
	if !ok || slices.ContainsFunc(problems, func(p config.Problem) bool { return p.Origin.Source == config.InFile }) {
		return err
	}
	return cli.UsageError(err)
}
