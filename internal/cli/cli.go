// Package cli has what the commands of etcd-monitor share: flags and help, warnings about flags
// that have no effect, standard output and the terminal, errors with their exit codes, and the
// choice of a cluster.
package cli

import (
	"context"
	"io"
	"text/template"

	"github.com/alecthomas/kingpin/v2"
)

// Action runs a command. It returns a UsageError if the command line is invalid.
type Action func(ctx context.Context, stdout, stderr io.Writer) error

// NewApp returns a parser with the help of etcd-monitor. examples has a command line for the
// help of each command, by its full name. overview ends the help of the program itself.
func NewApp(help, overview string, examples map[string]string, stdout, stderr io.Writer) *kingpin.Application {
	app := kingpin.New("etcd-monitor", help)
	app.UsageWriter(helpWriter{stdout}).ErrorWriter(stderr)
	app.UsageTemplate(usageTemplate).UsageFuncs(template.FuncMap{
		"Groups":       groupFlags,
		"WithDefaults": withDefaults,
		"Overview":     func() string { return overview },
		"Example":      func(command string) string { return examples[command] },
	})
	return app
}
