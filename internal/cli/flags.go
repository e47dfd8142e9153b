package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// flag is a kingpin.Value that parses its input into a variable. Unlike kingpin's built-in values, it
// includes the flag's name in errors.
type flag[T any] struct {
	name  string
	parse func(string) (T, error)
	to    *T
	text  string
}

// Set implements kingpin.Value.
func (f *flag[T]) Set(s string) error {
	v, err := f.parse(s)
	if err != nil {
		return fmt.Errorf("--%s: %w", f.name, err)
	}
	*f.to, f.text = v, s
	return nil
}

// String implements kingpin.Value.
func (f *flag[T]) String() string { return f.text }

// IsBoolFlag reports whether the flag is given without a value, as --name or --no-name.
func (f *flag[T]) IsBoolFlag() bool {
	_, is := any(f.to).(*bool)
	return is
}

// SetFlag adds a flag whose value is converted by parse and stored in *to. def is the default value, or "" for none.
func SetFlag[T any](cmd *kingpin.CmdClause, to *T, name, def, help string, parse func(string) (T, error)) *kingpin.FlagClause {
	clause := cmd.Flag(name, help)
	if def != "" {
		clause.Default(def)
	}
	clause.SetValue(&flag[T]{name: name, parse: parse, to: to})
	return clause
}

// TextFlag is a flag that is parsed later, so that all errors can be reported together.
type TextFlag struct {
	Text     string
	IsSwitch bool
	Given    bool // set on the command line, not by an environment variable or a default
}

// Set implements kingpin.Value.
func (f *TextFlag) Set(s string) error {
	f.Text = s
	return nil
}

// String implements kingpin.Value.
func (f *TextFlag) String() string { return f.Text }

// IsBoolFlag reports whether the flag is given without a value.
func (f *TextFlag) IsBoolFlag() bool { return f.IsSwitch }

// Duration returns a parser for durations that rejects values below the given minimum.
func Duration(minimum time.Duration) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		d, err := config.ParseDuration(s)
		if err != nil {
			return 0, fmt.Errorf("%q %w", s, err)
		}
		if d < minimum {
			return 0, fmt.Errorf("%s is less than %s", s, minimum)
		}
		return d, nil
	}
}

// OrZero wraps a duration parser so that it also accepts 0, which disables the feature.
func OrZero(parse func(string) (time.Duration, error)) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		if d, err := config.ParseDuration(s); err == nil && d == 0 {
			return 0, nil
		}
		return parse(s)
	}
}

// Bool parses true or false.
func Bool(s string) (bool, error) {
	v, err := strconv.ParseBool(s)
	if err != nil {
		return false, fmt.Errorf("%q is not true or false", s)
	}
	return v, nil
}

// Number parses a number between 0 and 10^12.
func Number(s string) (float64, error) {
	v, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a number", s)
	}
	if !(v >= 0 && v <= 1e12) { // also rejects NaN
		return 0, fmt.Errorf("%s is not between 0 and 10^12", s)
	}
	return v, nil
}

// OneOf returns a parser that accepts only the given words.
func OneOf(words ...string) func(string) (string, error) {
	return func(s string) (string, error) {
		if !slices.Contains(words, s) {
			return "", fmt.Errorf("%q is not one of %s", s, strings.Join(words, ", "))
		}
		return s, nil
	}
}

// KeyFlag is a flag that sets a configuration key.
type KeyFlag struct {
	config.Flag
	TextFlag
}
