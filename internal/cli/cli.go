// Package cli contains the code shared by etcd-monitor's commands: flag parsing and help, warnings about
// flags that have no effect, standard output and terminal handling, errors and exit codes, and cluster
// selection.
package cli

import (
	"context"
	"io"
	"text/template"

	"github.com/alecthomas/kingpin/v2"
)

// Action runs a command. It returns a UsageError if the command line is invalid.
type Action func(ctx context.Context, stdout, stderr io.Writer) error

// NewApp returns a kingpin parser that uses etcd-monitor's help format. examples maps each command's full
// name to an example command line for its help. overview is appended to the top-level help.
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
