package main

import (
	"context"
	"errors"
	"io"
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
	input

	file  string // "" for none
	flags []*keyFlag
	// collectors returns which collectors are on; nil for commands that have none.
	collectors func() map[string]bool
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
	s.record(cmd)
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
func (s *settings) load(ctx context.Context, with loader) (*config.File, []config.Warning, error) {
	o := config.Overrides{Flags: map[string]string{}, LookupEnv: os.LookupEnv}
	for _, f := range s.flags {
		if f.given {
			o.Flags[f.Name] = f.text
		}
	}
	if s.collectors != nil {
		o.Collectors = s.collectors()
	}
	return loadConfig(ctx, with, s.file, o)
}

// clusterSections are the sections that say which clusters there are.
var clusterSections = []string{"etcd", "clusters"}

// use loads the configuration for a command that uses these sections, and warns about what has no
// effect in them.
func (s *settings) use(ctx context.Context, stderr io.Writer, sections ...string) (*config.File, error) {
	file, _, err := s.load(ctx, config.Load)
	if err != nil {
		return nil, blame(err)
	}
	s.warnOfKeys(stderr, file, sections...)
	return file, nil
}

// loader is config.Load or config.Reload.
type loader func(file string, o config.Overrides) (*config.File, []config.Warning, error)

// loadConfig calls load, but ends with ctx even if the file is a pipe to which nobody writes.
func loadConfig(ctx context.Context, load loader, file string, o config.Overrides) (*config.File, []config.Warning, error) {
	var warnings []config.Warning
	f, err := textfile.Await(ctx, func() (f *config.File, err error) {
		f, warnings, err = load(file, o)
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
