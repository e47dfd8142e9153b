package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// serviceLink matches the variables that Kubernetes sets in a pod for each service, such as one
// that is called etcd-monitor.
var serviceLink = regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\d+_.+)=|_PORT=(tcp|udp|sctp)://`)

// ofMakefile matches the variables that steer our own build and tests, which run this program.
var ofMakefile = regexp.MustCompile(`^ETCD_MONITOR_(TOOLS|SOAK|CENSUS_MIB|SEED|RECORD_RELEASE|ETCD_\d+)=`)

// unknownVariables returns a warning for each ETCD_MONITOR_ variable that no command has.
func unknownVariables(environ []string) []config.Warning {
	var known []string
	var list []config.Warning
	for _, v := range environ {
		name, value, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "ETCD_MONITOR_") || value == "" || serviceLink.MatchString(v) || ofMakefile.MatchString(v) {
			continue
		}
		if known == nil {
			known = variables()
		}
		if slices.Contains(known, name) {
			continue
		}

		why := "no command uses this variable"
		if best := config.Nearest(name, known); best != "" {
			why += " (did you mean " + best + "?)"
		}
		list = append(list, cli.NoEffectWarning(config.Origin{Source: config.Environment, Name: name}, why))
	}
	return list
}

// variables returns the names of the variables of all commands.
func variables() []string {
	app, _ := newApp(io.Discard, io.Discard)
	_, _ = app.ParseContext(nil) // which names the variables; an empty command line is valid
	model := app.Model()

	var names []string
	for _, c := range slices.Concat(model.Commands, model.FlattenedCommands()) {
		for _, f := range c.Flags {
			if f.Envar != "" {
				names = append(names, f.Envar)
			}
		}
	}
	return names
}

// checkVariables rejects variables whose value is still in quotes, whatever it is for: with
// them, a file has another name and a password is wrong.
func checkVariables(environ []string) error {
	var found []error
	for _, v := range environ {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "ETCD_MONITOR_") && textfile.Quoted(value) {
			found = append(found, fmt.Errorf("%s: the quotes around the value must be removed (docker --env-file keeps them as part of the value)", name))
		}
	}
	return errors.Join(found...)
}

// trimVariables removes the carriage return at the end of variables, which is there if they come
// from a file with the line ends of Windows.
func trimVariables() {
	for _, v := range os.Environ() {
		name, value, _ := strings.Cut(v, "=")
		if trimmed := strings.TrimSuffix(value, "\r"); trimmed != value && (strings.HasPrefix(name, "ETCD_MONITOR_") || strings.HasPrefix(name, ctl.VariablePrefix)) {
			_ = os.Setenv(name, trimmed)
		}
	}
}
