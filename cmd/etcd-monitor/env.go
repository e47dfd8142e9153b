package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// serviceLink matches the environment variables that Kubernetes adds to a pod for each Service. If a Service
// is named etcd-monitor, they have the same prefix as our own variables.
var serviceLink = lazyregexp.New(`_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\d+_.+)=|_PORT=(tcp|udp|sctp)://`)

// buildVariable matches the environment variables that control this project's build and tests.
var buildVariable = lazyregexp.New(`^ETCD_MONITOR_(TOOLS|SOAK|CENSUS_MIB|SEED|RECORD_RELEASE|ETCD_\d+)=`)

// unknownVariables returns a warning for each ETCD_MONITOR_ environment variable that no command uses.
func unknownVariables(environ []string) []config.Warning {
	knownNames := sync.OnceValue(knownVariables)
	var warnings []config.Warning
	for _, v := range environ {
		name, value, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "ETCD_MONITOR_") || value == "" || serviceLink.MatchString(v) || buildVariable.MatchString(v) {
			continue
		}
		if slices.Contains(knownNames(), name) {
			continue
		}

		reason := "no command uses this variable"
		if suggestion := config.ClosestMatch(name, knownNames()); suggestion != "" {
			reason += " (did you mean " + suggestion + "?)"
		}
		warnings = append(warnings, cli.NoEffectWarning(config.Origin{Source: config.Environment, Name: name}, reason))
	}
	return warnings
}

// knownVariables returns the names of all environment variables that any command uses.
func knownVariables() []string {
	app, _ := newApp(io.Discard, io.Discard)
	_, _ = app.ParseContext(nil) // kingpin assigns the variable names on the first parse.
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

// checkVariables rejects ETCD_MONITOR_ environment variables whose values are wrapped in quotes. The quotes
// would otherwise become part of a file name or password.
func checkVariables(environ []string) error {
	var errs []error
	for _, v := range environ {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "ETCD_MONITOR_") && textfile.Quoted(value) {
			errs = append(errs, fmt.Errorf("%s: the quotes around the value must be removed (docker --env-file keeps them as part of the value)", name))
		}
	}
	return errors.Join(errs...)
}

// trimVariables strips trailing carriage returns from environment variables. They appear when the variables
// are loaded from a file with Windows line endings.
func trimVariables() {
	for _, v := range os.Environ() {
		name, value, _ := strings.Cut(v, "=")
		if trimmed := strings.TrimSuffix(value, "\r"); trimmed != value && (strings.HasPrefix(name, "ETCD_MONITOR_") || strings.HasPrefix(name, ctl.VariablePrefix)) {
			_ = os.Setenv(name, trimmed)
		}
	}
}
