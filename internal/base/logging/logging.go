// Package logging sets up the process's logger.
//
// Callers use log/slog. Lines are written by go-kit/log, through slog-gokit. That is slower, but users know the
// format from other exporters. [SilentZap] silences the etcd libraries that need a zap logger. All lines share
// one level and one format, and their values are sanitised in one place:
//
//   - In JSON, numbers and booleans keep their types.
//   - If a value cannot be encoded, only that value is lost, not the line.
//   - An attribute named level, msg, time or caller cannot be mistaken for the built-in field.
//   - Anything that looks like a credential is masked (see [maskByKey]). This is a second line of
//     defence, since secrets already have a type that hides them.
//
// Keys are snake_case and come from a short list (cluster, member, endpoint, op,
// duration_seconds, err). Messages are constant and lower-case.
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

// Formats are the values of [Options.Format].
var Formats = []string{"logfmt", "json"}

// Levels are the values of [Options.Level], most verbose first.
var Levels = []string{"debug", "info", "warn", "error"}

// Options configures the log.
type Options struct {
	Writer io.Writer // defaults to standard error; receives one write per line, serialised
	Level  string    // one of Levels; defaults to info
	Format string    // one of Formats; defaults to logfmt
	// LevelVar is initialised with Level. Use it with SetLevel to change the level later. It may be nil.
	LevelVar *slog.LevelVar
}

// New returns a logger and a flush function that the caller must call once at exit. Lines are not buffered:
// flush only returns an error if some lines could not be written, since that failure cannot itself be logged.
func New(o Options) (logger *slog.Logger, flush func() error, err error) {
	level := cmp.Or(o.LevelVar, &slog.LevelVar{})
	if err := SetLevel(level, o.Level); err != nil {
		return nil, nil, err
	}

	if o.Writer == nil {
		o.Writer = os.Stderr
	}
	w := log.NewSyncWriter(o.Writer)
	s := &sink{}
	switch o.Format {
	case "", "logfmt":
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
