package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/textfile"
)

// settings holds the configuration file and the flags that override its keys. The values are
// parsed in internal/config, together with the file.
type settings struct {
	file  string // "" for none
	flags []*keyFlag
}

// keyFlag is the flag of one key.
type keyFlag struct {
	config.Flag
	textFlag
}

// addSettings adds --config.file and the flags of all configuration keys to a command or, if
// sections are given, only the flags of the keys in these sections.
func addSettings(cmd *kingpin.CmdClause, sections ...string) *settings {
	s := &settings{}
	cmd.Flag("config.file", "Configuration file. Flags and ETCD_MONITOR_* variables override its settings.").
		PlaceHolder("FILE").StringVar(&s.file)
	for _, k := range config.Flags() {
		within := func(section string) bool { return strings.HasPrefix(k.Key, section+".") }
		if len(sections) > 0 && !slices.ContainsFunc(sections, within) {
			continue
		}
		f := &keyFlag{k, textFlag{isSwitch: k.Switch}}
		clause := cmd.Flag(k.Name, k.Help).IsSetByUser(&f.given)
		if k.Default != "" {
			clause.Default(k.Default)
		}
		clause.SetValue(f)
		s.flags = append(s.flags, f)
	}
	return s
}

// load reads the configuration file and applies flags and variables.
func (s *settings) load(ctx context.Context) (*config.File, []config.Warning, error) {
	o := config.Overrides{Flags: map[string]string{}, LookupEnv: os.LookupEnv}
	for _, f := range s.flags {
		if f.given {
			o.Flags[f.Name] = f.text
		}
	}
	return loadConfig(ctx, s.file, o)
}

// loadConfig is config.Load, which ends with ctx even if the file is a pipe to which nobody
// writes.
func loadConfig(ctx context.Context, file string, o config.Overrides) (*config.File, []config.Warning, error) {
	var warnings []config.Warning
	f, err := textfile.Await(ctx, func() (f *config.File, err error) {
		f, warnings, err = config.Load(file, o)
		return f, err
	})
	if err != nil {
		return nil, nil, err
	}
	return f, warnings, nil
}

// blame turns problems into a usageError if none of them is in a file.
func blame(err error) error {
	problems, ok := errors.AsType[config.Problems](err)
	if !ok || slices.ContainsFunc(problems, func(p config.Problem) bool { return p.Origin.Source == config.InFile }) {
		return err
	}
	return usageError{err}
}
