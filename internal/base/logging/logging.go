// Package logging is the log of the process.
//
// Callers use log/slog. Lines are written by go-kit/log, through slog-gokit. [SilentZap] silences
// those of etcd's libraries that need a zap logger. There is one level, one format and one place
// where values are made safe:
//
//   - In JSON, numbers and booleans keep their types.
//   - If a value cannot be encoded, only that value is lost, not the line.
//   - An attribute named level, msg, time or caller cannot be mistaken for the line's own. Anything
//     that looks like a credential is masked (see [masked]). This is a second line of defence:
//     secrets have a type that hides them.
//
// Keys are snake_case from one short list (cluster, member, endpoint, op,
// duration_seconds, err); messages are constant and lower-case.
package logging

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/go-kit/log"
	sloggokit "github.com/tjhop/slog-gokit"
)

// Formats are the values of [Options.Format]. console is an alias of logfmt, because other
// tools use that name for readable lines.
var Formats = []string{"logfmt", "json", "console"}

// Levels are the values of [Options.Level], most verbose first.
var Levels = []string{"debug", "info", "warn", "error"}

// Options configures the log.
type Options struct {
	Writer io.Writer // nil: standard error. Writes are serialised, one per line
	Level  string    // one of Levels; "": info
	Format string    // one of Formats; "": logfmt
	// Var is initialised with Level. Use it with SetLevel to change the level later. It may be nil.
	Var *slog.LevelVar
}

// New returns a logger, and a function flush that the caller must call once at the end.
// Lines are not buffered; flush returns an error if some could not be written, which cannot
// be logged.
func New(o Options) (logger *slog.Logger, flush func() error, err error) {
	level := cmp.Or(o.Var, &slog.LevelVar{})
	if err := SetLevel(level, o.Level); err != nil {
		return nil, nil, err
	}

	if o.Writer == nil {
		o.Writer = os.Stderr
	}
	w := log.NewSyncWriter(o.Writer)
	s := &sink{}
	switch o.Format {
	case "", "logfmt", "console":
		s.next = log.NewLogfmtLogger(w)
	case "json":
		s.next, s.json = log.NewJSONLogger(w), true
	default:
		return nil, nil, fmt.Errorf("unknown log format %q: use one of %s", o.Format, strings.Join(Formats, ", "))
	}

	return slog.New(sloggokit.NewGoKitHandler(s, level)), s.flush, nil
}

// SetLevel sets the minimum level to one of Levels; "" means info.
func SetLevel(v *slog.LevelVar, name string) error {
	name = cmp.Or(name, "info")
	var level slog.Level
	// Accept only these four names. slog would also accept "INFO+2".
	if !slices.Contains(Levels, name) || level.UnmarshalText([]byte(name)) != nil {
		return fmt.Errorf("unknown log level %q: use one of %s", name, strings.Join(Levels, ", "))
	}
	v.Set(level)
	return nil
}
